//! Tests of single messages, following figure 2 of the Raft paper.

mod election;
mod members;
mod reads;
mod replication;
mod snapshots;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::model::KVSOperation;
use kvs_process::replication::LogCommand;

use super::*;
use crate::consensus::test_host::{ME, THIRD, TestHost, YOU, request};

/// The end of a log without entries.
const EMPTY_LOG: Position = Position { term: 0, index: 0 };
/// The end of a log that is more up to date than any other in these tests.
const FAR_AHEAD: Position = Position { term: 9, index: 9 };

/// One of three servers, with its machine and its disk.
struct Bench {
    raft: Raft,
    host: TestHost,
}

impl Bench {
    /// Creates a server that follows figure 2, without pre-votes.
    fn new() -> Self {
        Self::with_options(|_| {})
    }

    fn with_options(change: impl FnOnce(&mut RaftOptions)) -> Self {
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

    fn without(rule: Rule) -> Self {
        Self::with_options(|options| options.rules = options.rules.with(rule, false))
    }

    /// Handles an event and returns the messages sent.
    fn step(&mut self, event: Event<Message, Timer>) -> Vec<(NodeId, Message)> {
        self.with(|raft, cx| raft.step(event, cx))
    }

    fn with(&mut self, act: impl FnOnce(&mut Raft, &mut ReplicaContext<'_, Raft>)) -> Vec<(NodeId, Message)> {
        let Self { raft, host } = self;
        host.step(|cx| act(raft, cx))
    }

    fn receive(&mut self, from: NodeId, message: impl Into<Message>) -> Vec<(NodeId, Message)> {
        let message = message.into();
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
        let index = self.raft.log.last().index;
        self.receive(YOU, stored_up_to(Position { term, index }));
        assert_eq!(self.raft.commit, index);
        self
    }

    /// Returns the terms of the log entries.
    fn terms(&self) -> Vec<u64> {
        self.raft.log.iter().map(|(_, entry)| entry.term).collect()
    }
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

/// Builds an `AppendEntries` message. By default, it has no entries, follows an empty log, and commits nothing.
struct Append {
    term: u64,
    prev: Position,
    entries: Arc<[Entry]>,
    commit: u64,
}

impl Append {
    fn in_term(term: u64) -> Self {
        Self {
            term,
            prev: EMPTY_LOG,
            entries: noops(&[]),
            commit: 0,
        }
    }

    fn after(mut self, prev: Position) -> Self {
        self.prev = prev;
        self
    }

    fn entry_terms(mut self, terms: &[u64]) -> Self {
        self.entries = noops(terms);
        self
    }

    fn commit(mut self, index: u64) -> Self {
        self.commit = index;
        self
    }
}

impl From<Append> for Message {
    fn from(append: Append) -> Self {
        Self::AppendEntries {
            term: append.term,
            prev: append.prev,
            entries: append.entries,
            commit: append.commit,
            round: 1,
        }
    }
}

fn request_vote(term: u64, last: Position) -> Message {
    Message::RequestVote { term, last }
}

fn vote_granted(term: u64) -> Message {
    Message::VoteReply { term, granted: true }
}

fn vote_refused(term: u64) -> Message {
    Message::VoteReply { term, granted: false }
}

/// A follower's reply in the first round of `term`: it stores the log up to `index`.
fn stored_up_to(Position { term, index }: Position) -> Message {
    Message::AppendReply {
        term,
        round: 1,
        result: AppendResult::UpTo(index),
    }
}

fn reply(term: u64, result: AppendResult) -> Vec<(NodeId, Message)> {
    [(YOU, Message::AppendReply { term, round: 1, result })].into()
}

fn messages_to(sent: &[(NodeId, Message)], server: NodeId) -> usize {
    sent.iter().filter(|(to, _)| *to == server).count()
}
