//! Multi-Paxos: the number of messages per operation. `P2a` asks an acceptor to accept a command, and `P2b` is its
//! vote.

use std::collections::BTreeMap;

use kvs_sim::schedule::message_kinds;

use crate::helpers::{parse, sent_messages};

const STEADY: &str = "zoo linearizable clients=3 latency-min=10ms latency-max=10ms sync-latency=1ms";

/// Returns how many messages of each kind the statements cause, without the periodic ones.
fn cost(options: &str, statements: &str) -> Vec<(&'static str, u32)> {
    let warm_up = format!(
        "{STEADY} {options}
         run 600ms
         C1: put a=1 expect ok
         run 600ms\n"
    );
    let before = sent_messages(&warm_up);
    let after = sent_messages(&format!("{warm_up}{statements}\nrun 600ms\n"));

    let periodic = ["IAmLeader", "Applied", "Truncate"];
    let costs = message_kinds(&parse(&warm_up).config)
        .into_iter()
        .filter(|kind| !periodic.contains(&kind.name))
        .map(|kind| (kind.name, after[kind.name] - before[kind.name]));
    costs.filter(|(_, count)| *count > 0).collect()
}

const THROUGH_THE_LOG: [(&str, u32); 6] = [
    ("Request", 1),
    ("Response", 4),
    ("Propose", 1),
    ("P2a", 3),
    ("P2b", 3),
    ("Decide", 3),
];

#[test]
fn write_takes_one_round_trip_to_the_acceptors() {
    let sent = cost("", "C1: put b=2 expect ok");

    assert_eq!(sent, THROUGH_THE_LOG);
}

#[test]
fn read_through_the_log_costs_as_much_as_a_write() {
    let sent = cost("", "C1: get a expect 1");

    assert_eq!(sent, THROUGH_THE_LOG);
}

#[test]
fn write_goes_to_five_acceptors_if_two_may_fail() {
    let sent = cost("f=2", "C1: put b=2 expect ok");

    assert_eq!(
        sent,
        [
            ("Request", 1),
            ("Response", 4),
            ("Propose", 1),
            ("P2a", 5),
            ("P2b", 5),
            ("Decide", 3)
        ]
    );
}

#[test]
fn local_read_skips_the_leader() {
    let sent = cost("reads=local", "C1: get a expect 1");

    assert_eq!(sent, [("Request", 1), ("Response", 2), ("LocalRead", 1)]);
}

// With `roles=together`, each server has all roles. C1 talks to the leader, and C2 to a follower.

/// The leader's own vote is a message, because it waits for the disk.
#[test]
fn leader_with_all_roles_sends_itself_only_its_vote() {
    let sent = cost("roles=together", "C1: put b=2 expect ok");

    assert_eq!(
        sent,
        [("Request", 1), ("Response", 1), ("P2a", 2), ("P2b", 3), ("Decide", 2)]
    );
}

#[test]
fn follower_forwards_a_write_with_one_more_message() {
    let sent = cost("roles=together", "C2: put b=2 expect ok");

    assert_eq!(
        sent,
        [
            ("Request", 1),
            ("Response", 1),
            ("Propose", 1),
            ("P2a", 2),
            ("P2b", 3),
            ("Decide", 2)
        ]
    );
}

fn slots_for_three_concurrent_puts(options: &str) -> u32 {
    const DECIDES_PER_SLOT: u32 = 3;
    let puts = "C1: put x=1
                C2: put y=1
                C3: put z=1";
    let sent = BTreeMap::from_iter(cost(options, puts));
    sent["Decide"] / DECIDES_PER_SLOT
}

#[test]
fn requests_share_a_slot_only_if_they_wait_and_fit_in_a_batch() {
    assert_eq!(slots_for_three_concurrent_puts("window=1 batch=4"), 2);
    assert_eq!(slots_for_three_concurrent_puts("window=1 batch=1"), 3);
    assert_eq!(slots_for_three_concurrent_puts("window=4 batch=4"), 3);
}
