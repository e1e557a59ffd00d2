//! A cluster with damaged nodes goes on without losing a write, or says why it can't.

mod nodes;

use tempfile::tempdir;

use self::nodes::{Nodes, damage_journals, put_everywhere, restart_damaged};
use super::{REMOVE, flip_bit, zero_last_block};
use crate::program::assert_contains;
use crate::servers::{Result, ask, ask_until_answered, wait_for_bootstrap};

#[test]
fn a_damaged_abd_replica_does_not_bring_an_old_value_back() -> Result<()> {
    let nodes = Nodes::new("abd", ["R1", "R2", "R3"])?;
    let [r1, r2, r3] = wait_for_bootstrap([nodes.start("R1")?, nodes.start("R2")?, nodes.start("R3")?])?;
    let folders = [nodes.folder("R2"), nodes.folder("R3")];
    put_everywhere(nodes.address("R1"), "x", "old", &folders)?;
    put_everywhere(nodes.address("R1"), "y", "2222", &folders)?;

    // Only R1 and R2 get the newer value. Then an earlier record of R2 is damaged.
    drop(r3);
    assert_eq!(ask(nodes.address("R1"), "put x newer")?, "ok\n");
    drop((r1, r2));
    flip_bit(&nodes.folder("R2"), "2222")?;

    // R2 must not form a majority with R3.
    assert_contains(&nodes.spawn("R2")?.refusal()?, "is damaged at byte");
    let _r3 = nodes.start("R3")?;
    assert_eq!(ask(nodes.address("R3"), "get x")?, "unavailable\n");

    let _r1 = nodes.start("R1")?;
    assert_eq!(ask(nodes.address("R3"), "get x")?.trim_end(), "newer");
    Ok(())
}

#[test]
fn a_damaged_raft_server_does_not_elect_a_leader_that_lacks_a_confirmed_write() -> Result<()> {
    let nodes = Nodes::new("raft", ["S1", "S2", "S3"])?;
    let [s1, s2, s3] = wait_for_bootstrap([nodes.start("S1")?, nodes.start("S2")?, nodes.start("S3")?])?;
    let address = nodes.address("S2");
    assert_eq!(ask_until_answered(address, "put x old"), "ok\n");

    // Only S1 and S2 get the new value. Then S2 loses it.
    drop(s3);
    assert_eq!(ask_until_answered(address, "put x new"), "ok\n");
    drop((s1, s2));
    damage_journals(&nodes.folder("S2"), zero_last_block)?;

    // S2 and S3 are a majority, but must wait for S1.
    let s2 = nodes.start("S2")?;
    let _s3 = nodes.start("S3")?;
    assert_eq!(ask(address, "get x")?, "unavailable\n");

    let _s1 = nodes.start("S1")?;
    assert_eq!(ask_until_answered(address, "get x"), "new\n");
    assert_contains(
        &s2.stop()?,
        "warning: S2: can't lead for now, because its disk is damaged",
    );
    Ok(())
}

struct Case {
    store: &'static str,
    damaged_node: &'static str,
    running_processes: usize,
    warning: &'static str,
}

fn assert_serves_with_a_warning(case: &Case) -> Result<()> {
    let store = case.store;
    let data = tempdir()?;

    let (mut cluster, servers) = restart_damaged(store, &[case.damaged_node], zero_last_block, data.path())?;

    assert_eq!(servers.split(',').count(), case.running_processes, "{store}");
    assert_eq!(ask_until_answered(&servers, "get x"), "1\n", "{store}");
    assert_eq!(ask_until_answered(&servers, "put x 2"), "ok\n", "{store}");
    cluster.wait_for_line(case.warning)?;
    Ok(())
}

#[test]
fn abd_goes_on_without_a_damaged_replica() -> Result<()> {
    assert_serves_with_a_warning(&Case {
        store: "abd",
        damaged_node: "R2",
        running_processes: 2,
        warning: "warning: R2 did not start",
    })
}

#[test]
fn raft_goes_on_with_a_damaged_server() -> Result<()> {
    assert_serves_with_a_warning(&Case {
        store: "raft",
        damaged_node: "S1",
        running_processes: 3,
        warning: "warning: S1: can't lead for now, because its disk is damaged",
    })
}

#[test]
fn paxos_goes_on_with_a_damaged_acceptor() -> Result<()> {
    assert_serves_with_a_warning(&Case {
        store: "paxos",
        damaged_node: "A1",
        running_processes: 3,
        warning: "warning: A1: makes no promises for now, because its disk is damaged",
    })
}

#[test]
fn sharded_raft_goes_on_with_a_damaged_server() -> Result<()> {
    assert_serves_with_a_warning(&Case {
        store: "sharded-raft replicas=3",
        damaged_node: "B2",
        running_processes: 3,
        warning: "warning: B2: can't lead for now, because its disk is damaged",
    })
}

#[test]
fn rabia_goes_on_with_a_damaged_node() -> Result<()> {
    assert_serves_with_a_warning(&Case {
        store: "rabia",
        damaged_node: "N1",
        running_processes: 3,
        warning: "warning: N1: ",
    })
}

#[test]
fn primary_backup_goes_on_with_a_damaged_server() -> Result<()> {
    assert_serves_with_a_warning(&Case {
        store: "primary-backup journal=on",
        damaged_node: "S1",
        running_processes: 3,
        warning: "warning: S1: starts with no data, because its disk is damaged",
    })
}

/// Removes the journals of `nodes`. The refusal must mention each of them as missing.
fn assert_cannot_restart(store: &str, nodes: &[&str], expected: &str) -> Result<()> {
    let data = tempdir()?;

    let (cluster, servers) = restart_damaged(store, nodes, REMOVE, data.path())?;

    assert_eq!(servers, "", "{store}");
    let message = cluster.refusal()?;
    assert!(message.contains(expected), "{store}: {message}");
    assert_eq!(
        message.matches("this file is missing").count(),
        nodes.len(),
        "{store}: {message}"
    );
    Ok(())
}

#[test]
fn abd_cannot_restart_without_a_majority_of_journals() -> Result<()> {
    assert_cannot_restart("abd", &["R1", "R3"], "The store can't run without R1 and R3.")
}

#[test]
fn a_local_store_cannot_restart_without_its_journal() -> Result<()> {
    assert_cannot_restart(
        "local journal=on",
        &["S1"],
        "without S1. If a file is damaged or missing, restore it",
    )
}

#[test]
fn primary_backup_cannot_restart_without_the_journal_of_its_view_service() -> Result<()> {
    assert_cannot_restart("primary-backup journal=on", &["VS"], "The store can't run without VS.")
}

#[test]
fn a_single_raft_server_cannot_restart_without_its_journal() -> Result<()> {
    assert_cannot_restart("raft replicas=1", &["S1"], "no other node has a copy of its data")
}

#[test]
fn transactions_cannot_restart_without_the_journal_of_a_server() -> Result<()> {
    assert_cannot_restart("transactions", &["S1"], "The store can't run without S1,T1.")
}

#[test]
fn primary_backup_cannot_restart_if_it_keeps_no_journals() -> Result<()> {
    assert_cannot_restart(
        "primary-backup journal=off",
        &[],
        "stops for good once all its processes exit",
    )
}
