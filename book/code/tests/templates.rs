//! The Workshop's two larger templates keep what they claim, and break what their comments say.

#![allow(unreachable_pub, reason = "a template is the root of a reader's crate")]

#[path = "../../src/scenes/quorums/dynamo.rs"]
mod dynamo;
#[path = "../../../kvs-lesson/templates/followers.rs"]
mod followers;

use kvs_zoo::prelude::*;

use crate::effort::effort;

#[test]
fn followers_keep_their_claims() {
    let runs = effort(40, 2_000);
    let usual = followers::server();
    hunt(&usual).runs(runs).check_all().unwrap();

    let waiting = usual.clone().replicas(4).option("wait-for", 2).option("retries", 3).option("crash-fate", "torn");
    hunt(&waiting).runs(runs).check_all().unwrap();
    hunt(&usual.option("leader-reads", "on")).runs(runs).check(Guarantee::Linearizability).unwrap();
}

#[test]
fn followers_lag() {
    let result = hunt(&followers::server()).check(Guarantee::ReadYourWrites);
    assert!(matches!(result, Err(Error::Failed(_))), "{result:?}");
}

#[test]
fn a_failover_loses_writes() {
    let result = hunt(&followers::server().option("failover", "on")).check(Guarantee::Durability);
    assert!(matches!(result, Err(Error::Failed(_))), "{result:?}");
}

/// The follower loses the leader's heartbeats a moment before those of the other follower. That is no majority.
#[test]
fn follower_that_is_cut_off_does_not_take_over() {
    let ms = Duration::from_millis;
    for cut_after in (0..250).step_by(25) {
        let mut cluster = Cluster::new(&followers::server().option("failover", "on"), Seed(1)).unwrap();
        // After these restarts, the three servers send their heartbeats at different times.
        for follower in [NodeId(1), NodeId(2)] {
            cluster.run_for(ms(90)).unwrap();
            cluster.crash(follower).unwrap();
            cluster.restart(follower).unwrap();
        }
        cluster.run_for(ms(1_000 + cut_after)).unwrap();

        cluster.cut([NodeId(1)], [NodeId(0), NodeId(2)]).unwrap();
        cluster.client("Alice").at(NodeId(0)).put("x", "1").unwrap();
        cluster.run_for(ms(3_000)).unwrap();
        cluster.heal().unwrap();
        cluster.run_for(ms(1_000)).unwrap();
        assert_eq!(cluster.client("Bob").at(NodeId(1)).get("x").unwrap().as_deref(), Some("1"), "{cut_after}");
    }
}

#[test]
fn dynamo_keeps_its_claims() {
    let runs = effort(40, 2_000);
    hunt(&dynamo::server()).runs(runs).check_all().unwrap();

    let five = dynamo::server().replicas(5);
    let quick_writes = five.clone().option("r", 3).option("w", 1).option("read-repair", "off");
    hunt(&quick_writes).runs(runs).check_all().unwrap();
    // Only a claim says which faults end it, so a search for one guarantee has to leave those out.
    hunt(&five.option("sloppy", "on")).runs(runs).without(Fault::Skew).check(Guarantee::Durability).unwrap();
}

#[test]
fn dynamo_needs_strict_quorums_that_overlap_and_is_never_linearizable() {
    let usual = dynamo::server();
    for (store, goal) in [
        (usual.clone().option("r", 1), Guarantee::ReadYourWrites),
        (usual.clone().replicas(5).option("sloppy", "on"), Guarantee::ReadYourWrites),
        (usual.clone().option("r", 1).option("w", 3), Guarantee::Linearizability),
        (usual.option("read-repair", "off"), Guarantee::Linearizability),
    ] {
        // A wrong clock would break each of these, whatever the quorums are. A client that stays at one replica always
        // reads its own writes.
        let search = hunt(&store).runs(1_000).without(Fault::Skew).without(Fault::Drift).with(Fault::Roaming);
        let result = search.check(goal);
        assert!(matches!(result, Err(Error::Failed(_))), "{goal:?} of {store:?}: {result:?}");
    }
}
