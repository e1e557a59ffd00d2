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

/// The end of a log that is more up to date than any other in these tests.
const FAR_AHEAD: Position = Position { term: 9, index: 9 };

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

    fn with_rule(rule: Rule, is_on: bool) -> Self {
        Self::new(|options| options.rules = options.rules.with(rule, is_on))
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
        let index = self.raft.log.last().index;
        self.receive(YOU, stored_up_to(term, index));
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

fn request_vote(term: u64, last: Position) -> Message {
    Message::RequestVote { term, last }
}

fn vote_reply(term: u64, granted: bool) -> Message {
    Message::VoteReply { term, granted }
}

/// A follower's reply in the first round: it stores the log up to `index`.
fn stored_up_to(term: u64, index: u64) -> Message {
    Message::AppendReply {
        term,
        round: 1,
        result: AppendResult::UpTo(index),
    }
}

fn reply(term: u64, result: AppendResult) -> Vec<(NodeId, Message)> {
    [(YOU, Message::AppendReply { term, round: 1, result })].into()
}
