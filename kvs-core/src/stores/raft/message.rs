//! The messages and timers of Raft.
//!
//! Sections and figures are those of the Raft paper, unless Ongaro's thesis is named.

use alloc::sync::Arc;

use kvs_process::replication::Members;
use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use super::log::{Entry, Position};
use crate::storage::MachineSnapshot;

/// A message between servers. The Raft paper's figure 2 uses remote procedure calls. Here, requests and replies are
/// separate messages, because either can get lost.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr, VariantNames)]
pub enum Message {
    /// Asks whether the receiver would vote for the sender. Thesis, section 9.6.
    PreVote {
        /// The term that the sender would start.
        term: u64,
        /// The last position of the sender's log.
        last: Position,
    },
    /// The reply to a pre-vote request.
    PreVoteReply {
        /// If granted, the term that the candidate would start; otherwise the replying server's term.
        term: u64,
        /// Whether the server would vote for the candidate.
        granted: bool,
    },
    /// Asks for a vote. Section 5.2.
    RequestVote {
        /// The candidate's term.
        term: u64,
        /// The last position of the candidate's log.
        last: Position,
    },
    /// The reply to a vote request.
    VoteReply {
        /// The voter's term.
        term: u64,
        /// Whether the vote is granted.
        granted: bool,
    },
    /// The next log entries; without entries, a heartbeat. Section 5.3.
    AppendEntries {
        /// The leader's term.
        term: u64,
        /// The position right before the entries.
        prev: Position,
        /// The entries to append after `prev`.
        entries: Arc<[Entry]>,
        /// The leader's commit index.
        commit: u64,
        /// The number of the leader's heartbeat round. A reply to it proves that the follower still followed this
        /// leader after the round started.
        round: u64,
    },
    /// The reply to `AppendEntries` and to `InstallSnapshot`.
    AppendReply {
        /// The follower's term.
        term: u64,
        /// The round that the reply belongs to.
        round: u64,
        /// The result of the log consistency check.
        result: AppendResult,
    },
    /// A snapshot of the state after all entries up to a position, sent in one piece. Section 7.
    InstallSnapshot {
        /// The leader's term.
        term: u64,
        /// The last position that the snapshot covers.
        last: Position,
        /// The values, and the last response to each client.
        machine: Arc<MachineSnapshot>,
        /// The members at that position.
        members: Members,
        /// The number of the leader's heartbeat round.
        round: u64,
    },
}

/// The result of AppendEntries at a follower.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AppendResult {
    /// Success: the follower's log matches the leader's up to this index.
    UpTo(u64),
    /// The entry before the new ones is missing or has another term. The fields let the leader skip a whole
    /// term of conflicting entries, as described near the end of section 5.3.
    Refused {
        /// The term of the follower's conflicting entry, if it has one at that index.
        term: Option<u64>,
        /// The index of the follower's first entry with the conflicting term. If the follower's log is too short, the
        /// index just past its end.
        index: u64,
    },
    /// Rejected without a check: the sender's term is outdated.
    TermIsOver,
}

impl Message {
    /// Returns the sender's term. For a [`PreVote`](Self::PreVote), or a reply that grants one, returns the term that
    /// the candidate would start instead.
    pub fn term(&self) -> u64 {
        match self {
            Self::PreVote { term, .. }
            | Self::PreVoteReply { term, .. }
            | Self::RequestVote { term, .. }
            | Self::VoteReply { term, .. }
            | Self::AppendEntries { term, .. }
            | Self::AppendReply { term, .. }
            | Self::InstallSnapshot { term, .. } => *term,
        }
    }
}

/// A server's timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, IntoStaticStr, VariantNames)]
pub enum Timer {
    /// Election timeout: no heartbeat from a leader. At a leader: time to check that a majority still replies.
    Election,
    /// Time to send heartbeats.
    Heartbeat,
}
