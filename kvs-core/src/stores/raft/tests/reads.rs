//! Reads that bypass the log. The leader must know that it still leads: either a majority confirms a new round of
//! heartbeats (read index), or it has confirmed one recently (lease).
//!
//! A `Bench` runs the server `ME`. The test plays the two others, `YOU` and `THIRD`.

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

/// Thesis, section 6.4: a read waits for a round that starts after the read arrived, not for the one in progress.
#[test]
fn reads_wait_for_a_new_round() {
    let mut bench = Bench::with_options(|options| options.reads = ReadMode::ReadIndex).elected();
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
    let mut bench = Bench::with_options(|options| {
        options.reads = ReadMode::ReadIndex;
        options.rules = options.rules.with(Rule::ReadsStartRound, false);
    })
    .elected();
    let in_progress = bench.step(Event::Timer(Timer::Heartbeat));
    assert_eq!(bench.submit(1, get()), []);

    confirm_round(&mut bench, &in_progress);
    assert_eq!(bench.host.replies.len(), 1);
}

/// A rejection answers a message from an earlier term, in which this server had other rounds.
#[test]
fn rejections_confirm_no_round() {
    let mut bench = Bench::with_options(|options| options.reads = ReadMode::ReadIndex).elected();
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

/// The leader sends a heartbeat, and the reply takes 150 ms. Returns when the heartbeat was sent.
fn renew_lease_slowly(leader: &mut Bench) -> Instant {
    let asked = Instant::START + Span::from_ms(100);
    leader.host.now = asked;
    leader.step(Event::Timer(Timer::Heartbeat));

    leader.host.now = asked + Span::from_ms(150);
    leader.receive(
        YOU,
        Message::AppendReply {
            term: 1,
            round: 2,
            result: AppendResult::UpTo(1),
        },
    );
    asked
}

const MICROSECOND: Span = Span::from_us(1);

#[test]
fn lease_starts_when_the_leader_asks_for_it() {
    let mut leader = Bench::with_options(|options| options.reads = ReadMode::Lease).elected();
    let lease = leader.raft.options.lease();
    let asked = renew_lease_slowly(&mut leader);

    leader.host.now = asked + (lease - MICROSECOND);
    leader.submit(1, get());
    assert_eq!(leader.host.replies.len(), 1, "the lease is still valid");

    leader.host.now = asked + lease;
    leader.submit(2, get());
    assert_eq!(leader.host.replies.len(), 0, "the lease has ended");
}

#[test]
fn lease_that_starts_with_the_reply_lasts_too_long() {
    let mut leader = Bench::with_options(|options| {
        options.reads = ReadMode::Lease;
        options.lease_from_request = false;
    })
    .elected();
    let lease = leader.raft.options.lease();
    let asked = renew_lease_slowly(&mut leader);

    leader.host.now = asked + (lease - MICROSECOND);
    leader.submit(1, get());
    assert_eq!(leader.host.replies.len(), 1, "the lease is still valid");

    leader.host.now = asked + lease;
    leader.submit(2, get());
    assert_eq!(leader.host.replies.len(), 1, "the leader still trusts its lease");
}

#[test]
fn lease_is_shorter_than_the_election_timeout() {
    let timeout = RaftOptions::default().election_timeout;
    let lease = RaftOptions::default().lease();

    assert!(lease < timeout, "a lease of {lease} outlasts the timeout of {timeout}");
}

#[test]
fn follower_that_granted_a_lease_ignores_candidates_for_an_election_timeout() {
    let mut follower = Bench::with_options(|options| options.reads = ReadMode::Lease);
    let timeout = follower.raft.options.election_timeout;
    follower.receive(YOU, Append::in_term(1));

    follower.host.now = Instant::START + (timeout - MICROSECOND);
    assert_eq!(follower.receive(THIRD, request_vote(2, FAR_AHEAD)), []);

    follower.host.now = Instant::START + timeout;
    let sent = follower.receive(THIRD, request_vote(2, FAR_AHEAD));
    assert_eq!(sent, [(THIRD, vote_granted(2))]);
}
