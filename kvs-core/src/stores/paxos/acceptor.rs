//! The acceptor of Multi-Paxos, whose promises and votes decide which command is chosen for each slot of the log.
//!
//! An acceptor only answers requests. It writes each promise and vote to a journal, and replies only once the record is
//! on disk, so that a crash can't take back what a proposer has already counted.

use alloc::boxed::Box;
use alloc::sync::Arc;

use kvs_process::data::SortedMap;
use kvs_process::disk::journal::Journal;
use kvs_process::message::Label;
use kvs_process::model::{Request, RequestId};
use kvs_process::process::{Context, Inspect, Mark, NodeId, Process, StoreContext};
use kvs_process::replication::ReadMode;
use kvs_process::status::{EntryState, LogEntry, ServerRole, ServerStatus};
use kvs_process::time::Instant;
use serde::{Deserialize, Serialize};

use super::{Ballot, LogValue, Message, P2a, PaxosConfig, PaxosGroup, Rule, Timer};

/// A request was rejected: the acceptor has promised a higher ballot.
pub const STALE_BALLOT: Mark = Mark("refuses, because it has promised a higher ballot");
/// A request was ignored: the acceptor has granted a lease to another leader.
pub const LEASED: Mark = Mark("doesn't answer, because a lease binds it to another ballot");

/// The acceptor won't promise a new ballot, because disk damage may have destroyed some of its votes.
pub const LOST_VOTES: Mark = Mark("makes no promises for now, because its disk is damaged");

/// The minimum number of journal records between checkpoints, unless the `limits` option lowers it.
const CHECKPOINT_AFTER_RECORDS: u32 = 64;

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

/// A journal record, replayed onto [`Durable`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Record {
    Promised(Ballot),
    Accepted(P2a),
    Truncated(u64),
}

impl Durable {
    /// Returns the slot after the last one in which the acceptor may have voted.
    fn next_slot(&self) -> u64 {
        let last = self.accepted.last_key_value();
        last.map_or(self.truncated, |(slot, _)| slot + 1).max(self.lost_before)
    }

    /// Whether disk damage may have destroyed votes for slots that are not truncated yet.
    fn has_lost_votes(&self) -> bool {
        self.truncated < self.lost_before
    }

    /// Returns the promised ballot's number and proposer, and [`next_slot`](Self::next_slot). Every journal record
    /// repeats these three numbers, so that they survive even if some records are damaged.
    fn hard_state(&self) -> [u64; 3] {
        [
            self.promised.num.into(),
            self.promised.proposer_id.into(),
            self.next_slot(),
        ]
    }

    fn apply(&mut self, record: Record) {
        match record {
            Record::Promised(ballot) => self.promised = ballot,
            Record::Accepted(P2a { ballot, slot, command }) => {
                self.promised = self.promised.max(ballot);
                self.accepted.insert(slot, LogValue { ballot, value: command });
            }
            Record::Truncated(upto) => {
                self.truncated = upto;
                self.accepted = self.accepted.split_off(&upto);
            }
        }
    }
}

/// An acceptor's promise to follow only the leader of `ballot` until the lease expires.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Lease {
    pub(super) ballot: Ballot,
    pub(super) until: Instant,
}

/// An acceptor: votes on proposals. It rejects all ballots lower than the highest one it has promised, and reports the
/// commands it has accepted to new proposers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Acceptor {
    #[serde(skip)]
    config: Arc<PaxosConfig>,
    // On disk.
    durable: Durable,
    journal: Journal<Durable, Record, 3>,
    // In memory.
    lease: Option<Lease>,
}

impl Process for Acceptor {
    type Message = Message;
    type Timer = Timer;
    type Options = PaxosGroup;

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        let mut acceptor = Self::new(cx.options());
        acceptor.on_boot(cx);
        acceptor
    }

    /// Ignores the request, because clients send their requests to proxies.
    fn on_request(&mut self, _request: Request, _cx: &mut Context<'_, Self>) {}

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        match message {
            Message::P1a { ballot, from: first } => self.on_p1a(from, ballot, first, cx),
            Message::P2a(proposal) => self.on_p2a(from, proposal, cx),
            Message::Truncate { upto } => self.on_truncate(upto, cx),
            Message::ReadIndex { id } => self.on_read_index(from, id, cx),
            Message::Lease { ballot, round } => self.on_lease(from, ballot, round, cx),
            // Messages for other roles.
            _ => {}
        }
    }

    fn status(&self) -> ServerStatus<'_> {
        ServerStatus {
            term: self.durable.promised.as_term(),
            log: Some(Box::new(self.entries_from(0))),
            ..ServerStatus::new(ServerRole::Acceptor)
        }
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

impl Acceptor {
    /// Creates an acceptor that has not booted.
    pub(super) fn new(group: &PaxosGroup) -> Self {
        Self {
            config: group.config.clone(),
            durable: Durable::default(),
            journal: Journal::default(),
            lease: None,
        }
    }

    /// Recovers the promises and votes from the journal. If the journal is so damaged that even the promised ballot is
    /// lost, the acceptor refuses to start.
    pub(super) fn on_boot(&mut self, cx: &mut Context<'_, Self>) {
        // With this safety rule switched off, a restarted acceptor has forgotten everything.
        if cx.incarnation() > 0 && !cx.rule(Rule::AcceptorJournal, true) {
            return;
        }

        let (recovered, salvaged_hard_state) = match self.journal.recover(cx.disk()) {
            Ok(recovered) => (recovered, None),
            Err(damaged) => match damaged.promise {
                Some(promise) => (damaged.before, Some(promise)),
                None => return cx.refuse_to_start(damaged.fault),
            },
        };
        let (snapshot, records) = recovered.unwrap_or_default();
        self.durable = snapshot;
        for record in records {
            self.durable.apply(record);
        }

        // The journal is damaged, but a copy of `Durable::hard_state` has survived. So the acceptor can keep its
        // promise, and knows in which slots it may have lost votes.
        if let Some([num, proposer_id, next_slot]) = salvaged_hard_state {
            self.durable.promised = Ballot {
                num: u32::try_from(num).unwrap_or(u32::MAX),
                proposer_id: u32::try_from(proposer_id).unwrap_or(u32::MAX),
            };
            self.durable.lost_before = next_slot;
            cx.mark(LOST_VOTES, next_slot);
        }
        self.checkpoint(cx);

        // Leases are not on disk, so assume that one was granted just before the crash.
        if self.config.reads == ReadMode::Lease && self.durable.promised != Ballot::default() {
            self.lease = Some(Lease {
                ballot: self.durable.promised,
                until: cx.now() + self.config.lease,
            });
        }
    }

    /// Phase 1: promises the ballot if it is the highest so far. The reply names the promised ballot.
    ///
    /// The acceptor doesn't reply while a lease binds it to another leader. It also stays silent if disk damage has
    /// destroyed some of its votes, because an incomplete report could hide a chosen command from the new leader.
    fn on_p1a(&mut self, from: NodeId, ballot: Ballot, first: u64, cx: &mut Context<'_, Self>) {
        if self.is_leased_to_another(ballot, cx) {
            cx.mark(LEASED, u64::from(ballot.num));
            return;
        }
        if self.durable.has_lost_votes() {
            cx.mark(LOST_VOTES, self.durable.lost_before);
            return;
        }

        if ballot > self.durable.promised {
            self.persist(&Record::Promised(ballot), cx);
        }
        let Durable {
            promised, truncated, ..
        } = self.durable;
        if promised > ballot {
            cx.mark(STALE_BALLOT, u64::from(ballot.num));
        }

        let accepted = if promised == ballot {
            self.durable
                .accepted
                .range(first..)
                .map(|(slot, value)| (*slot, value.clone()))
                .collect()
        } else {
            Arc::default()
        };
        cx.durably().send(
            from,
            Message::P1b {
                promised,
                ballot,
                accepted,
                truncated,
            },
        );
    }

    /// Phase 2: accepts the command unless a higher ballot is promised or the slot is truncated. The reply always names
    /// the promised ballot.
    fn on_p2a(&mut self, from: NodeId, proposal: P2a, cx: &mut Context<'_, Self>) {
        let P2a { ballot, slot, .. } = proposal;
        if slot >= self.durable.truncated {
            if ballot >= self.durable.promised {
                let value = LogValue {
                    ballot,
                    value: proposal.command.clone(),
                };
                if self.durable.accepted.get(&slot) != Some(&value) {
                    self.persist(&Record::Accepted(proposal), cx);
                }
            } else {
                cx.mark(STALE_BALLOT, u64::from(ballot.num));
            }
        }
        let Durable {
            promised, truncated, ..
        } = self.durable;
        cx.durably().send(
            from,
            Message::P2b {
                promised,
                ballot,
                slot,
                truncated,
            },
        );
    }

    fn on_truncate(&mut self, upto: u64, cx: &mut Context<'_, Self>) {
        if upto > self.durable.truncated {
            self.persist(&Record::Truncated(upto), cx);
        }
    }

    fn on_read_index(&mut self, from: NodeId, id: RequestId, cx: &mut Context<'_, Self>) {
        let next = self.durable.next_slot();
        cx.durably().send(
            from,
            Message::ReadIndexReply {
                id,
                promised: self.durable.promised,
                next,
            },
        );
    }

    fn on_lease(&mut self, from: NodeId, ballot: Ballot, round: u32, cx: &mut Context<'_, Self>) {
        if ballot != self.durable.promised || self.is_leased_to_another(ballot, cx) {
            return;
        }
        self.lease = Some(Lease {
            ballot,
            until: cx.now() + self.config.lease,
        });
        cx.durably().send(from, Message::LeaseGrant { ballot, round });
    }

    /// Whether a lease binds this acceptor to a leader with another ballot.
    fn is_leased_to_another(&self, ballot: Ballot, cx: &mut Context<'_, Self>) -> bool {
        let now = cx.now();
        let is_leased = self
            .lease
            .is_some_and(|lease| lease.ballot != ballot && now < lease.until);
        cx.rule(Rule::LeasesBind, is_leased)
    }

    /// Returns the lease that currently binds this acceptor, if any. `now` is the acceptor's monotonic clock.
    pub(super) fn lease(&self, now: Instant) -> Option<Lease> {
        if !self.config.rules.is_on(Rule::LeasesBind) {
            return None;
        }
        self.lease.filter(|lease| now < lease.until)
    }

    /// Applies a change in memory, and appends it to the journal.
    fn persist(&mut self, record: &Record, cx: &mut Context<'_, Self>) {
        self.durable.apply(record.clone());
        if self.config.rules.is_on(Rule::AcceptorJournal) {
            self.journal.promise(self.durable.hard_state());
            self.journal.append(cx.disk(), record);
        }

        // A checkpoint rewrites every accepted slot. Put it off until the journal has at least that many records, so
        // that it costs no more than writing the records did.
        let accepted = u32::try_from(self.durable.accepted.len()).unwrap_or(u32::MAX);
        let min_records = accepted.max(self.config.limits.records(CHECKPOINT_AFTER_RECORDS));
        if self.journal.is_checkpoint_due(min_records, cx.disk()) {
            self.checkpoint(cx);
        }
    }

    fn checkpoint(&mut self, cx: &mut Context<'_, Self>) {
        if self.config.rules.is_on(Rule::AcceptorJournal) {
            self.journal.promise(self.durable.hard_state());
            self.journal.checkpoint(cx.disk(), &self.durable);
        }
    }

    /// Returns the ballot that the acceptor has promised.
    pub fn promised(&self) -> Ballot {
        self.durable.promised
    }

    /// Returns the accepted commands, by slot.
    pub fn accepted(&self) -> impl Iterator<Item = (u64, &LogValue)> {
        self.durable.accepted.iter().map(|(slot, value)| (*slot, value))
    }

    /// Returns the accepted commands from slot `first` on, as the server's status shows them.
    pub(super) fn entries_from(&self, first: u64) -> impl DoubleEndedIterator<Item = LogEntry> {
        self.durable.accepted.range(first..).map(|(slot, accepted)| {
            LogEntry::new(*slot, &accepted.value, accepted.ballot.as_term(), EntryState::Accepted)
        })
    }

    /// Returns the first slot that is not deleted here.
    pub fn truncated(&self) -> u64 {
        self.durable.truncated
    }
}
