//! Tests of single messages, following figure 2.

mod members;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::model::{KVSOperation, Snapshot};
use kvs_process::replication::{LogCommand, ReadMode};
use kvs_process::time::Span;

use super::*;
use crate::consensus::Reply;
use crate::consensus::test_host::{ME, THIRD, TestHost, YOU, get, put, request};

/// One of three servers, with its machine and its disk.
struct Bench {
    raft: Raft,
    host: TestHost,
}

impl Bench {
    /// Creates a server that follows figure 2, without pre-votes.
    fn new(change: impl FnOnce(&mut RaftOptions)) -> Self {
        let mut options = RaftOptions {
            pre_vote: false,
            ..RaftOptions::default()
        };
        change(&mut options);
        let host = TestHost::with_options(&options);
        let mut bench = Self {
            raft: Raft::new(Arc::new(options), [ME, YOU, THIRD].into(), ME),
            host,
        };
        bench.step(Event::Boot);
        bench
    }

    /// Handles an event and returns the messages sent.
    fn step(&mut self, event: Event<Message, Timer>) -> Vec<(NodeId, Message)> {
        self.with(|raft, cx| raft.step(event, cx))
    }

    fn with(&mut self, act: impl FnOnce(&mut Raft, &mut ReplicaContext<'_, Raft>)) -> Vec<(NodeId, Message)> {
        let Self { raft, host } = self;
        host.step(|cx| act(raft, cx))
    }

    fn receive(&mut self, from: NodeId, message: Message) -> Vec<(NodeId, Message)> {
        self.step(Event::Receive { from, message })
    }

    fn submit(&mut self, sequence: u32, op: KVSOperation) -> Vec<(NodeId, Message)> {
        self.with(|raft, cx| raft.submit(&request(sequence, op), cx))
    }

    /// Wins the election of the next term and commits its first entry.
    fn elected(mut self) -> Self {
        self.step(Event::Timer(Timer::Election));
        let term = self.raft.term;
        self.receive(YOU, Message::VoteReply { term, granted: true });
        assert!(self.raft.leads());
        let (index, round) = (self.raft.log.last().index, 1);
        self.receive(
            YOU,
            Message::AppendReply {
                term,
                round,
                result: AppendResult::UpTo(index),
            },
        );
        assert_eq!(self.raft.commit, index);
        self
    }

    /// Returns the terms of the log entries.
    fn terms(&self) -> Vec<u64> {
        self.raft.log.iter().map(|(_, entry)| entry.term).collect()
    }
}

fn at(term: u64, index: u64) -> Position {
    Position { term, index }
}

fn noops(terms: &[u64]) -> Arc<[Entry]> {
    terms
        .iter()
        .map(|&term| Entry {
            term,
            command: LogCommand::Noop,
        })
        .collect()
}

fn entries(term: u64, prev: Position, terms: &[u64], commit: u64) -> Message {
    Message::AppendEntries {
        term,
        prev,
        entries: noops(terms),
        commit,
        round: 1,
    }
}

fn reply(term: u64, result: AppendResult) -> Vec<(NodeId, Message)> {
    [(YOU, Message::AppendReply { term, round: 1, result })].into()
}

/// "RequestVote 1. Reply false if term < currentTerm."
#[test]
fn no_vote_in_an_old_term() {
    let mut bench = Bench::new(|_| {});
    bench.receive(YOU, entries(3, at(0, 0), &[], 0));
    let sent = bench.receive(
        THIRD,
        Message::RequestVote {
            term: 2,
            last: at(9, 9),
        },
    );
    assert_eq!(
        sent,
        [(
            THIRD,
            Message::VoteReply {
                term: 3,
                granted: false
            }
        )]
    );
}

/// "RequestVote 2. If votedFor is null or candidateId […] grant vote", also after a crash.
#[test]
fn one_vote_per_term_even_after_a_crash() {
    for (persist_vote, second) in [(true, false), (false, true)] {
        let mut bench = Bench::new(|options| options.rules = options.rules.with(Rule::KeepVote, persist_vote));
        let vote_request = Message::RequestVote {
            term: 1,
            last: at(0, 0),
        };
        let vote = Message::VoteReply { term: 1, granted: true };
        assert_eq!(bench.receive(YOU, vote_request.clone()), [(YOU, vote.clone())]);
        assert_eq!(
            bench.receive(YOU, vote_request.clone()),
            [(YOU, vote)],
            "a retry gets the same reply"
        );
        assert_eq!(
            bench.receive(THIRD, vote_request.clone()),
            [(
                THIRD,
                Message::VoteReply {
                    term: 1,
                    granted: false
                }
            )]
        );
        bench.raft = Raft::new(bench.raft.options.clone(), bench.raft.servers.clone(), ME);
        bench.step(Event::Boot);
        assert_eq!(bench.raft.term, 1);
        assert_eq!(
            bench.receive(THIRD, vote_request),
            [(
                THIRD,
                Message::VoteReply {
                    term: 1,
                    granted: second
                }
            )]
        );
    }
}

/// "RequestVote 2. […] and candidate's log is at least as up-to-date as receiver's log."
#[test]
fn no_vote_for_an_outdated_log() {
    for (last, granted) in [(at(1, 9), false), (at(2, 2), false), (at(2, 3), true), (at(3, 1), true)] {
        let mut bench = Bench::new(|_| {});
        bench.receive(YOU, entries(2, at(0, 0), &[1, 2, 2], 0));
        let sent = bench.receive(THIRD, Message::RequestVote { term: 4, last });
        assert_eq!(sent, [(THIRD, Message::VoteReply { term: 4, granted })]);
    }
}

/// "AppendEntries 1. Reply false if term < currentTerm."
#[test]
fn entries_from_a_stale_leader_are_rejected() {
    let mut bench = Bench::new(|_| {});
    bench.receive(THIRD, entries(3, at(0, 0), &[], 0));
    assert_eq!(
        bench.receive(YOU, entries(2, at(0, 0), &[2], 0)),
        reply(3, AppendResult::TermIsOver)
    );
    assert!(bench.terms().is_empty());
}

/// "AppendEntries 2. Reply false if log doesn't contain an entry at prevLogIndex whose term matches prevLogTerm." The
/// reply also says where the leader should continue.
#[test]
fn mismatched_entries_are_rejected_with_a_hint() {
    let mut bench = Bench::new(|_| {});
    bench.receive(YOU, entries(2, at(0, 0), &[1, 2, 2], 0));
    let (beyond, other) = (
        AppendResult::Refused { term: None, index: 4 },
        AppendResult::Refused {
            term: Some(2),
            index: 2,
        },
    );
    assert_eq!(bench.receive(YOU, entries(3, at(3, 7), &[3], 0)), reply(3, beyond));
    assert_eq!(bench.receive(YOU, entries(3, at(3, 3), &[3], 0)), reply(3, other));
    assert_eq!(bench.terms(), [1, 2, 2]);
}

/// "AppendEntries 3. If an existing entry conflicts with a new one, delete the existing entry and all that follow
/// it. 4. Append any new entries not already in the log."
#[test]
fn only_conflicting_entries_are_deleted() {
    let mut bench = Bench::new(|_| {});
    bench.receive(YOU, entries(2, at(0, 0), &[1, 2, 2], 0));
    assert_eq!(
        bench.receive(YOU, entries(2, at(0, 0), &[1], 0)),
        reply(2, AppendResult::UpTo(1))
    );
    assert_eq!(bench.terms(), [1, 2, 2], "a delayed message deletes nothing");
    bench.receive(YOU, entries(3, at(1, 1), &[2, 3], 0));
    assert_eq!(bench.terms(), [1, 2, 3]);

    let mut truncating = Bench::new(|options| options.rules = options.rules.with(Rule::TruncateOnConflict, false));
    truncating.receive(YOU, entries(2, at(0, 0), &[1, 2, 2], 0));
    truncating.receive(YOU, entries(2, at(0, 0), &[1], 0));
    assert_eq!(truncating.terms(), [1]);
}

/// "AppendEntries 5. If leaderCommit > commitIndex, set commitIndex = min(leaderCommit, index of last new entry)."
#[test]
fn only_entries_that_match_the_leader_are_committed() {
    let mut bench = Bench::new(|_| {});
    bench.receive(YOU, entries(1, at(0, 0), &[1, 1, 1], 0));
    bench.receive(YOU, entries(2, at(1, 1), &[], 3));
    assert_eq!((bench.raft.commit, bench.raft.applied), (1, 1));
}

/// "If RPC request or response contains term T > currentTerm: set currentTerm = T, convert to follower."
#[test]
fn leader_steps_down_on_a_higher_term_but_not_on_a_pre_vote() {
    let mut bench = Bench::new(|_| {}).elected();
    bench.receive(
        THIRD,
        Message::PreVote {
            term: 7,
            last: at(9, 9),
        },
    );
    assert!(bench.raft.leads());
    bench.receive(
        THIRD,
        Message::VoteReply {
            term: 7,
            granted: false,
        },
    );
    assert_eq!((bench.raft.leads(), bench.raft.term), (false, 7));
}

/// "Leaders: if there exists an N such that […] a majority of matchIndex[i] >= N, and log[N].term == currentTerm: set
/// commitIndex = N."
#[test]
fn earlier_terms_are_committed_with_an_entry_of_the_current_term() {
    for (commit_own_term, early) in [(true, 0), (false, 2)] {
        let mut bench = Bench::new(|options| options.rules = options.rules.with(Rule::CommitOwnTerm, commit_own_term));
        bench.receive(THIRD, entries(1, at(0, 0), &[1, 1], 0));
        bench.step(Event::Timer(Timer::Election));
        bench.receive(YOU, Message::VoteReply { term: 2, granted: true });
        bench.receive(
            YOU,
            Message::AppendReply {
                term: 2,
                round: 1,
                result: AppendResult::UpTo(2),
            },
        );
        assert_eq!(bench.raft.commit, early);
        bench.receive(
            YOU,
            Message::AppendReply {
                term: 2,
                round: 1,
                result: AppendResult::UpTo(3),
            },
        );
        assert_eq!(bench.raft.commit, 3);
    }
}

/// Requests that arrive while others are in flight share one message.
#[test]
fn waiting_requests_are_batched() {
    let mut bench = Bench::new(|_| {}).elected();
    // THIRD has acknowledged nothing, so the first entry is still in flight to it.
    let to_you = |sent: Vec<(NodeId, Message)>| sent.into_iter().filter(|(to, _)| *to == YOU).count();
    assert_eq!(to_you(bench.submit(1, put())), 1);
    assert_eq!([to_you(bench.submit(2, put())), to_you(bench.submit(3, put()))], [0, 0]);
    assert_eq!(bench.submit(3, put()), [], "a retry is not appended again");
    let sent = bench.receive(
        YOU,
        Message::AppendReply {
            term: 1,
            round: 1,
            result: AppendResult::UpTo(2),
        },
    );
    assert!(
        matches!(&sent[..], [(YOU, Message::AppendEntries { entries, .. })] if entries.len() == 2),
        "{sent:?}"
    );
    assert_eq!(bench.host.replies.len(), 1);
}

/// Figure 2, "volatile state on leaders": a follower may have lost entries that it had in an earlier term.
#[test]
fn replies_of_earlier_terms_are_ignored() {
    for (replies_by_term, commit) in [(true, 0), (false, 2)] {
        let mut bench = Bench::new(|options| options.rules = options.rules.with(Rule::RepliesByTerm, replies_by_term));
        bench.receive(THIRD, entries(1, at(0, 0), &[1], 0));
        bench.step(Event::Timer(Timer::Election));
        bench.receive(YOU, Message::VoteReply { term: 2, granted: true });
        assert_eq!(bench.terms(), [1, 2]);
        bench.receive(
            YOU,
            Message::AppendReply {
                term: 1,
                round: 1,
                result: AppendResult::UpTo(2),
            },
        );
        assert_eq!(bench.raft.commit, commit);
    }
}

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

/// A lease starts when the leader asks for it, however late the replies arrive. It ends before the followers' timeout
/// does.
#[test]
fn lease_ends_before_another_leader_can_be_elected() {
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

    let wait = RaftOptions::default().election_timeout;
    assert!(RaftOptions::default().lease() < wait);
    for (after, votes) in [(wait.as_us() - 1, 0), (wait.as_us(), 1)] {
        let mut follower = Bench::new(|options| options.reads = ReadMode::Lease);
        follower.receive(YOU, entries(1, at(0, 0), &[], 0));
        follower.host.now = Instant::START + Span::from_us(after);
        assert_eq!(
            follower
                .receive(
                    THIRD,
                    Message::RequestVote {
                        term: 2,
                        last: at(9, 9)
                    }
                )
                .len(),
            votes
        );
    }
}

/// "If existing log entry has same index and term as snapshot's last included entry, retain log entries following it."
#[test]
fn snapshot_replaces_only_the_entries_it_covers() {
    let members = || Members::new(1, [ME, YOU, THIRD]);
    let install = |last| Message::InstallSnapshot {
        term: 2,
        last,
        machine: Arc::default(),
        members: members(),
        round: 1,
    };
    for (last, kept) in [(at(1, 2), &[2][..]), (at(2, 2), &[]), (at(2, 9), &[])] {
        let mut bench = Bench::new(|_| {});
        bench.receive(YOU, entries(2, at(0, 0), &[1, 1, 2], 0));
        assert_eq!(
            bench.receive(YOU, install(last)),
            reply(2, AppendResult::UpTo(last.index))
        );
        assert_eq!(
            (bench.raft.log.base(), &bench.terms()[..], bench.raft.applied),
            (last, kept, last.index)
        );
        assert_eq!(bench.receive(YOU, install(at(1, 1))), reply(2, AppendResult::UpTo(1)));
        assert_eq!(bench.raft.applied, last.index, "an old snapshot has no effect");
    }
}

#[test]
fn snapshot_that_cannot_be_decoded_is_ignored() {
    let mut bench = Bench::new(|_| {});
    bench.receive(YOU, entries(2, at(0, 0), &[1, 1, 2], 0));
    let machine = MachineSnapshot {
        state: Some(Snapshot::Encoded(Arc::new(vec![9]))),
        ..MachineSnapshot::default()
    };
    let members = bench.raft.members().clone();
    let install = Message::InstallSnapshot {
        term: 2,
        last: at(2, 9),
        machine: machine.into(),
        members,
        round: 1,
    };
    assert_eq!(bench.receive(YOU, install), []);
    assert_eq!((bench.terms(), bench.raft.applied), (vec![1, 1, 2], 0));
}
