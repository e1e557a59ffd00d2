//! Reads that bypass the log: read index and leases.

use kvs_process::replication::ReadMode;
use kvs_process::time::Span;

use super::*;
use crate::consensus::Reply;
use crate::consensus::test_host::get;

/// Thesis, section 6.4: a read waits for a round that starts after the read arrived, not for the one in progress.
#[test]
fn reads_wait_for_a_new_round() {
    let round = |sent: &[(NodeId, Message)]| match sent.first() {
        Some((_, Message::AppendEntries { round, .. })) => *round,
        other => panic!("{other:?}"),
    };
    let answer = |round| Message::AppendReply {
        term: 1,
        round,
        result: AppendResult::UpTo(1),
    };
    for reads_start_round in [true, false] {
        let change = |options: &mut RaftOptions| {
            options.reads = ReadMode::ReadIndex;
            options.rules = options.rules.with(Rule::ReadsStartRound, reads_start_round);
        };
        let mut bench = Bench::new(change).elected();

        let in_progress = round(&bench.step(Event::Timer(Timer::Heartbeat)));
        assert_eq!(bench.submit(1, get()), []);
        let sent = bench.receive(THIRD, answer(in_progress));
        assert_eq!(bench.host.replies.len(), usize::from(!reads_start_round));

        if reads_start_round {
            bench.receive(THIRD, answer(round(&sent)));
            assert!(matches!(bench.host.replies[..], [Reply::Answer(..)]));
        }
    }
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

    assert!(bench.host.replies.is_empty());
}

/// A lease starts when the leader asks for it, however late the replies arrive.
#[test]
fn lease_starts_when_the_leader_asks_for_it() {
    let asked = Instant::START + Span::from_ms(100);
    for lease_from_request in [true, false] {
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
        assert_eq!(bench.host.replies.len(), 1);

        bench.host.now = asked + lease;
        bench.submit(2, get());
        assert_eq!(bench.host.replies.len(), usize::from(!lease_from_request));
    }
}

#[test]
fn follower_ignores_candidates_until_after_the_lease_has_ended() {
    let wait = RaftOptions::default().election_timeout;
    assert!(RaftOptions::default().lease() < wait);

    for (after, votes) in [(wait.as_us() - 1, 0), (wait.as_us(), 1)] {
        let mut follower = Bench::new(|options| options.reads = ReadMode::Lease);
        follower.receive(YOU, entries(1, at(0, 0), &[], 0));
        follower.host.now = Instant::START + Span::from_us(after);
        assert_eq!(
            follower.receive(THIRD, request_vote(2, at(9, 9))).len(),
            votes,
            "after {after} µs"
        );
    }
}
