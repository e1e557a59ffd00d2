//! The acceptor of Multi-Paxos, whose promises and votes decide which command is chosen for each slot of the log.
//!
//! An acceptor only answers requests. It writes each promise and vote to a journal, and replies only once the record is
//! on disk, so that a crash can't take back what a proposer has already counted.

mod disk;
mod show;

use alloc::sync::Arc;

use kvs_process::data::SortedMap;
use kvs_process::disk::journal::Journal;
use kvs_process::message::Label;
use kvs_process::model::Request;
use kvs_process::process::{Context, Inspect, Mark, NodeId, Process, StoreContext};
use kvs_process::status::ServerStatus;
use serde::{Deserialize, Serialize};

use super::{Ballot, LogValue, Message, P1b, P2a, P2b, PaxosConfig, PaxosGroup, Timer};

/// A request was rejected: the acceptor has promised a higher ballot.
pub const STALE_BALLOT: Mark = Mark("refuses, because it has promised a higher ballot");

/// The acceptor won't promise a new ballot, because disk damage may have destroyed some of its votes.
pub const LOST_VOTES: Mark = Mark("makes no promises for now, because its disk is damaged");

/// An acceptor: votes on proposals. It rejects all ballots lower than the highest one it has promised, and reports the
/// commands it has accepted to new proposers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Acceptor {
    #[serde(skip)]
    config: Arc<PaxosConfig>,
    durable: Durable,
    journal: Journal<Durable, Record, 3>,
}

/// The acceptor's state on disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Durable {
    promised: Ballot,
    accepted: SortedMap<u64, LogValue>,
    /// The first slot that the acceptor has not deleted. All earlier slots are chosen.
    truncated: u64,
    /// After damage to the disk, votes for slots before this one may be missing from `accepted`. Otherwise 0.
    lost_before: u64,
}

/// A change of [`Durable`]. [`Acceptor::persist`] applies it, and appends it to the journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Record {
    Promised(Ballot),
    Accepted(P2a),
    Truncated(u64),
}

impl Durable {
    fn apply(&mut self, record: Record) {
        match record {
            Record::Promised(ballot) => self.promised = ballot,
            Record::Accepted(P2a { ballot, slot, command }) => {
                // A vote is also a promise.
                self.promised = self.promised.max(ballot);
                self.accepted.insert(slot, LogValue { ballot, value: command });
            }
            Record::Truncated(upto) => {
                self.truncated = upto;
                self.accepted = self.accepted.split_off(&upto);
            }
        }
    }

    fn has_accepted(&self, proposal: &P2a) -> bool {
        let vote = self.accepted.get(&proposal.slot);
        vote.is_some_and(|vote| vote.ballot == proposal.ballot && vote.value == proposal.command)
    }
}

impl Acceptor {
    /// Creates an acceptor that has not booted.
    pub(super) fn new(group: &PaxosGroup) -> Self {
        Self {
            config: group.config.clone(),
            durable: Durable::default(),
            journal: Journal::default(),
        }
    }

    // ANCHOR: acceptor
    /// Phase 1: promises the ballot if it is the highest so far, and reports the votes
    /// from slot `first` on.
    fn on_p1a(&mut self, from: NodeId, ballot: Ballot, first: u64, cx: &mut Context<'_, Self>) {
        if self.durable.has_lost_votes() {
            // An incomplete report could hide a chosen command from the new leader.
            cx.mark(LOST_VOTES, self.durable.lost_before);
            return;
        }
        if ballot > self.durable.promised {
            self.persist(&Record::Promised(ballot), cx);
        }

        let accepted = if ballot == self.durable.promised {
            let votes = self.durable.accepted.range(first..);
            votes.map(|(slot, vote)| (*slot, vote.clone())).collect()
        } else {
            cx.mark(STALE_BALLOT, u64::from(ballot.num));
            Arc::default()
        };
        let reply = P1b {
            promised: self.durable.promised,
            ballot,
            accepted,
            truncated: self.durable.truncated,
        };
        cx.durably().send(from, Message::P1b(reply));
    }

    /// Phase 2: accepts the command, unless a higher ballot is promised.
    fn on_p2a(&mut self, from: NodeId, proposal: P2a, cx: &mut Context<'_, Self>) {
        let P2a { ballot, slot, .. } = proposal;
        // A truncated slot was chosen long ago, and needs no more votes.
        if slot >= self.durable.truncated {
            if ballot < self.durable.promised {
                cx.mark(STALE_BALLOT, u64::from(ballot.num));
            } else if !self.durable.has_accepted(&proposal) {
                // This also promises the ballot.
                self.persist(&Record::Accepted(proposal), cx);
            }
        }

        let reply = P2b {
            promised: self.durable.promised,
            ballot,
            slot,
            truncated: self.durable.truncated,
        };
        cx.durably().send(from, Message::P2b(reply));
    }
    // ANCHOR_END: acceptor

    /// Deletes the slots that enough replicas have in their snapshots.
    fn on_truncate(&mut self, upto: u64, cx: &mut Context<'_, Self>) {
        if upto > self.durable.truncated {
            self.persist(&Record::Truncated(upto), cx);
        }
    }
}

impl Process for Acceptor {
    type Message = Message;
    type Timer = Timer;
    type Options = PaxosGroup;

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        let mut acceptor = Self::new(cx.options());
        acceptor.recover(cx);
        acceptor
    }

    /// Ignores the request, because clients send their requests to proxies.
    fn on_request(&mut self, _request: Request, _cx: &mut Context<'_, Self>) {}

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        match message {
            Message::P1a { ballot, from: first } => self.on_p1a(from, ballot, first, cx),
            Message::P2a(proposal) => self.on_p2a(from, proposal, cx),
            Message::Truncate { upto } => self.on_truncate(upto, cx),
            // Messages for other roles.
            _ => {}
        }
    }

    fn status(&self) -> ServerStatus<'_> {
        self.server_status()
    }

    fn inspect(&self) -> Option<&dyn Inspect> {
        Some(self)
    }

    fn describe(message: &Message) -> Label<'_> {
        message.label()
    }

    fn describe_timer(timer: &Timer) -> Label<'_> {
        timer.label()
    }
}
