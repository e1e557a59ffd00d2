//! Reads that bypass the log: read index and leases.

use kvs_process::replication::ReadMode;
use kvs_process::time::Span;

use super::*;
use crate::consensus::Reply;
use crate::consensus::test_host::get;

/// Confirms the round that the leader has started by sending `sent`. Returns what the leader sends next.
fn confirm_round(bench: &mut Bench, sent: &[(NodeId, Message)]) -> Vec<(NodeId, Message)> {
    let Some(&(_, Message::AppendEntries { round, .. })) = sent.first() else {
        panic!("no round has started: {sent:?}");
    };
    let result = AppendResult::UpTo(1);
    bench.receive(THIRD, Message::AppendReply { term: 1, round, result })
}

fn read_index_leader(reads_start_round: bool) -> Bench {
    let change = |options: &mut RaftOptions| {
        options.reads = ReadMode::ReadIndex;
        options.rules = options.rules.with(Rule::ReadsStartRound, reads_start_round);
    };
    Bench::new(change).elected()
}

/// Thesis, section 6.4: a read waits for a round that starts after the read arrived, not for the one in progress.
#[test]
fn reads_wait_for_a_new_round() {
    let mut bench = read_index_leader(true);
    let in_progress = bench.step(Event::Timer(Timer::Heartbeat));
    assert_eq!(bench.submit(1, get()), []);

    let next = confirm_round(&mut bench, &in_progress);
    assert_eq!(bench.host.replies.len(), 0);

    confirm_round(&mut bench, &next);
    let replies = &bench.host.replies;
    assert!(matches!(replies[..], [Reply::Answer(..)]), "{replies:?}");
}

#[test]
fn without_the_new_round_rule_the_round_in_progress_confirms_a_read() {
    let mut bench = read_index_leader(false);
    let in_progress = bench.step(Event::Timer(Timer::Heartbeat));
    assert_eq!(bench.submit(1, get()), []);

    confirm_round(&mut bench, &in_progress);
    assert_eq!(bench.host.replies.len(), 1);
}

/// A rejection answers a message from an earlier term, in which this server had other rounds.
#[test]
fn rejections_confirm_no_round() {
    let mut bench = Bench::new(|options| options.reads = ReadMode::ReadIndex).elected();
    bench.step(Event::Timer(Timer::Heartbeat));
    bench.submit(1, get());
    bench.receive(
        THIRD,
        Message::AppendReply {
            term: 1,
            round: 9,
            result: AppendResult::TermIsOver,
        },
    );

    assert!(bench.host.replies.is_empty(), "{:?}", bench.host.replies);
}

/// Counts the answers to a read one lease period after the leader asked for the lease, if the reply came late.
fn reads_answered_after_the_lease(lease_from_request: bool) -> usize {
    let asked = Instant::START + Span::from_ms(100);
    let change = |options: &mut RaftOptions| {
        options.reads = ReadMode::Lease;
        options.lease_from_request = lease_from_request;
    };
    let mut bench = Bench::new(change).elected();
    let lease = bench.raft.options.lease();
    bench.host.now = asked;
    bench.step(Event::Timer(Timer::Heartbeat));
    bench.host.now = asked + Span::from_ms(150);
    bench.receive(
        YOU,
        Message::AppendReply {
            term: 1,
            round: 2,
            result: AppendResult::UpTo(1),
        },
    );

    bench.host.now = asked + Span::from_us(lease.as_us() - 1);
    bench.submit(1, get());
    assert_eq!(bench.host.replies.len(), 1, "a read just before the period ends");

    bench.host.now = asked + lease;
    bench.submit(2, get());
    bench.host.replies.len()
}

#[test]
fn lease_starts_when_the_leader_asks_for_it() {
    assert_eq!(reads_answered_after_the_lease(true), 0);
}

#[test]
fn lease_that_starts_with_the_reply_lasts_too_long() {
    assert_eq!(reads_answered_after_the_lease(false), 1);
}

#[test]
fn follower_ignores_candidates_until_after_the_lease_has_ended() {
    let wait = RaftOptions::default().election_timeout;
    let lease = RaftOptions::default().lease();
    assert!(lease < wait, "a lease of {lease} outlasts the timeout of {wait}");

    for (after, votes) in [(wait.as_us() - 1, 0), (wait.as_us(), 1)] {
        let mut follower = Bench::new(|options| options.reads = ReadMode::Lease);
        follower.receive(YOU, entries(1, at(0, 0), &[], 0));
        follower.host.now = Instant::START + Span::from_us(after);
        assert_eq!(
            follower.receive(THIRD, request_vote(2, FAR_AHEAD)).len(),
            votes,
            "after {after} µs"
        );
    }
}
