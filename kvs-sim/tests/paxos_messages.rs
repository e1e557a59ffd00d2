//! Multi-Paxos: the number of messages per operation.

use kvs_sim::schedule::message_kinds;

use crate::helpers::{parse, sent_messages};

/// Returns how many messages of each kind the lines `rest` cause, without the periodic ones.
fn cost(head: &str, rest: &str) -> Vec<(&'static str, u32)> {
    let head = format!("{head}\nrun 600ms\nC1: put a=1 expect ok\nrun 600ms\n");
    let before = sent_messages(&head);
    let after = sent_messages(&format!("{head}{rest}\nrun 600ms\n"));

    let periodic = ["IAmLeader", "Applied", "Lease", "LeaseGrant", "Truncate"];
    let costs = message_kinds(&parse(&head).config)
        .into_iter()
        .filter(|kind| !periodic.contains(&kind.name))
        .map(|kind| (kind.name, after[kind.name] - before[kind.name]));
    costs.filter(|(_, count)| *count > 0).collect()
}

const STEADY: &str = "zoo linearizable clients=3 latency-min=10ms latency-max=10ms sync-latency=1ms";

#[test]
fn with_a_stable_leader_an_operation_takes_one_round_trip() {
    let write = [
        ("Request", 1),
        ("Response", 4),
        ("Propose", 1),
        ("P2a", 3),
        ("P2b", 3),
        ("Decide", 3),
    ];
    assert_eq!(cost(STEADY, "C1: put b=2 expect ok"), write);
    assert_eq!(cost(STEADY, "C1: get a expect 1"), write);

    let of_five = [
        ("Request", 1),
        ("Response", 4),
        ("Propose", 1),
        ("P2a", 5),
        ("P2b", 5),
        ("Decide", 3),
    ];
    assert_eq!(cost(&format!("{STEADY} f=2"), "C1: put b=2 expect ok"), of_five);
}

#[test]
fn reads_outside_the_log_need_fewer_messages() {
    let read = |mode: &str| cost(&format!("{STEADY} reads={mode}"), "C1: get a expect 1");
    let asked = [("ReadIndex", 3), ("ReadIndexReply", 3)];
    let read_at = [("ReadAt", 1)];
    let ends = [("Request", 1), ("Response", 2)];
    let by_leader = [("Propose", 1)];

    assert_eq!(read("read-index"), [&ends[..], &by_leader, &asked, &read_at].concat());
    assert_eq!(read("lease"), [&ends[..], &by_leader, &read_at].concat());
    assert_eq!(read("local"), [&ends[..], &read_at].concat());
}

/// C1 asks the leader, and C2 a follower. The leader's own vote is a message, because it waits for the disk.
#[test]
fn roles_of_one_server_need_no_messages() {
    let together = format!("{STEADY} roles=together");
    let ends = [("Request", 1), ("Response", 1)];
    let round = [("P2a", 2), ("P2b", 3), ("Decide", 2)];
    assert_eq!(cost(&together, "C1: put b=2 expect ok"), [&ends[..], &round].concat());
    assert_eq!(
        cost(&together, "C2: put b=2 expect ok"),
        [&ends[..], &[("Propose", 1)], &round].concat()
    );

    let leased = format!("{together} reads=lease");
    assert_eq!(cost(&leased, "C1: get a expect 1"), ends);
    assert_eq!(
        cost(&leased, "C2: get a expect 1"),
        [&ends[..], &[("Propose", 1), ("ReadAt", 1)]].concat()
    );
}

#[test]
fn requests_share_a_slot_only_if_they_wait_and_fit_in_a_batch() {
    const DECIDES_PER_SLOT: u32 = 3;
    let three = "C1: put x=1\nC2: put y=1\nC3: put z=1";
    let slots = |options: &str| {
        let costs = cost(&format!("{STEADY} {options}"), three);
        costs
            .iter()
            .find(|(kind, _)| *kind == "Decide")
            .map(|(_, count)| count / DECIDES_PER_SLOT)
    };

    assert_eq!(slots("window=1 batch=4"), Some(2));
    assert_eq!(slots("window=1 batch=1"), Some(3));
    assert_eq!(slots("window=4 batch=4"), Some(3));
}
