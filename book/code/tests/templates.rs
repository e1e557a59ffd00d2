//! The guarantees of the two larger templates from which a reader can start a store: a leader with followers, and a
//! Dynamo.

#![allow(unreachable_pub, reason = "a template is the root of a reader's crate")]

#[path = "../../src/scenes/quorums/dynamo.rs"]
mod dynamo;
#[path = "../../../kvs-lesson/templates/followers.rs"]
mod followers;

use kvs_zoo::Hunt;
use kvs_zoo::prelude::*;

use crate::effort::effort;

const LEADER: NodeId = NodeId(0);
const FOLLOWER: NodeId = NodeId(1);
const OTHER_FOLLOWER: NodeId = NodeId(2);

fn runs() -> u32 {
    effort(40, 2_000)
}

#[test]
fn followers_keep_their_claims_by_default() {
    hunt(&followers::server()).runs(runs()).check_all().unwrap();
}

#[test]
fn followers_keep_their_claims_if_the_leader_waits_for_two() {
    let store = followers::server().replicas(4).option("wait-for", 2).option("retries", 3).option("crash-fate", "torn");

    hunt(&store).runs(runs()).check_all().unwrap();
}

#[test]
fn reads_at_the_leader_are_linearizable() {
    let store = followers::server().option("leader-reads", "on");

    hunt(&store).runs(runs()).check(Guarantee::Linearizability).unwrap();
}

#[test]
fn reads_at_a_follower_can_miss_the_clients_own_write() {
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
        for follower in [FOLLOWER, OTHER_FOLLOWER] {
            cluster.run_for(ms(90)).unwrap();
            cluster.crash(follower).unwrap();
            cluster.restart(follower).unwrap();
        }
        cluster.run_for(ms(1_000 + cut_after)).unwrap();

        cluster.cut([FOLLOWER], [LEADER, OTHER_FOLLOWER]).unwrap();
        cluster.client("Alice").at(LEADER).put("x", "1").unwrap();
        cluster.run_for(ms(3_000)).unwrap();
        cluster.heal().unwrap();
        cluster.run_for(ms(1_000)).unwrap();

        let value = cluster.client("Bob").at(FOLLOWER).get("x").unwrap();
        assert_eq!(value.as_deref(), Some("1"), "a cut after {cut_after} ms loses the write");
    }
}

#[test]
fn dynamo_keeps_its_claims_by_default() {
    hunt(&dynamo::server()).runs(runs()).check_all().unwrap();
}

#[test]
fn dynamo_keeps_its_claims_with_a_write_quorum_of_one() {
    let store = dynamo::server().replicas(5).option("r", 3).option("w", 1).option("read-repair", "off");

    hunt(&store).runs(runs()).check_all().unwrap();
}

#[test]
fn sloppy_quorums_are_durable_without_clock_skew() {
    let store = dynamo::server().replicas(5).option("sloppy", "on");

    hunt(&store).runs(runs()).without(Fault::Skew).check(Guarantee::Durability).unwrap();
}

/// Asserts that the quorums themselves break a guarantee. Clocks are exact, because a wrong one would break it anyway.
/// Clients roam, because one that stays at a replica always reads its own writes.
#[track_caller]
fn assert_quorums_break(search: Hunt, guarantee: Guarantee) {
    let result = search.runs(1_000).without(Fault::Skew).without(Fault::Drift).with(Fault::Roaming).check(guarantee);
    assert!(matches!(result, Err(Error::Failed(_))), "{result:?}");
}

#[test]
fn quorums_that_do_not_overlap_can_miss_the_clients_own_write() {
    let store = dynamo::server().option("r", 1);

    assert_quorums_break(hunt(&store), Guarantee::ReadYourWrites);
}

#[test]
fn sloppy_quorums_can_miss_the_clients_own_write() {
    let store = dynamo::server().replicas(5).option("sloppy", "on");

    assert_quorums_break(hunt(&store), Guarantee::ReadYourWrites);
}

#[test]
fn dynamo_is_not_linearizable_even_if_writes_wait_for_all() {
    let store = dynamo::server().option("r", 1).option("w", 3);

    assert_quorums_break(hunt(&store), Guarantee::Linearizability);
}

#[test]
fn dynamo_is_not_linearizable_without_read_repair() {
    let store = dynamo::server().option("read-repair", "off");

    assert_quorums_break(hunt(&store), Guarantee::Linearizability);
}
