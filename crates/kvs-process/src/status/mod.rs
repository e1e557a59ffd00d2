//! A protocol-independent description of a server's state.
//!
//! Figures, explanations and the search don't know a protocol's own types. Instead, each server describes itself in
//! common terms: a [`ServerStatus`] has its [role](ServerRole), its [`Term`] and its [log](LogEntry), and
//! [`ServerValues`] has the data that it stores.
//!
//! Invariants ask for a status after every step, so a status borrows from the server, and computes its expensive parts
//! lazily. A [`StatusSnapshot`] is an owned copy for comparing with later states.

mod field;
mod log;
mod memory;
mod role;
mod snapshot;
mod storage;
mod term;
mod wait;

use alloc::boxed::Box;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

pub use self::field::{Field, FieldValue};
pub use self::log::{EntryState, LogEntry};
pub use self::memory::{DecodeFile, Lookup, Memory, Record};
pub use self::role::ServerRole;
pub use self::snapshot::{LogChanges, StatusSnapshot};
pub use self::storage::{KeyLine, MergedValues, StorageRef};
pub use self::term::{Ballot, Term};
pub use self::wait::{Blocked, Need, Wait};
use crate::model::{Key, SubscriptionId, Value};
use crate::node_id::NodeId;
use crate::routing::map::ShardMap;
use crate::routing::view::ShardName;
use crate::time::Span;

/// The function of [`ServerStatus::describe_version`].
pub type DescribeVersion<'a> = Box<dyn FnOnce(&Key) -> Option<String> + 'a>;

/// The function of [`ServerStatus::has_hot_rumor`].
pub type HasHotRumor<'a> = Box<dyn FnOnce(&Key) -> bool + 'a>;

/// The protocol state of a server. All fields are optional: a process fills in the fields that apply to it.
///
/// ```
/// # use kvs_process::model::{KVSOperation, RequestId};
/// # use kvs_process::status::{LogEntry, ServerRole, ServerStatus};
/// # struct Entry { term: u32, id: RequestId, op: KVSOperation }
/// # struct Server { term: u32, log: Vec<Entry>, applied: usize }
/// # impl Server {
/// fn status(&self) -> ServerStatus<'_> {
///     let log = self.log.iter().map(|entry| LogEntry::of(entry.id, entry.op.clone()).in_term(entry.term));
///     ServerStatus::new(ServerRole::Leader).in_term(self.term).with_log(log, self.applied)
/// }
/// # }
/// ```
#[derive(Default)]
pub struct ServerStatus<'a> {
    /// The server's current role, or `None` if the protocol has no roles. Figures only show the term and the log of a
    /// server that has a role.
    pub role: Option<ServerRole>,
    /// Whether the server is acting as the leader. This can lag behind `role`: a new primary only starts to lead once
    /// it has copied its state to the backups.
    pub leads: bool,
    /// The current term, view or ballot.
    pub term: Option<Term>,
    /// A counter that figures show in place of a term, such as the current slot.
    pub activity: Option<Activity>,
    /// All entries of the log, in order. This is an iterator, so that entries are only computed when needed.
    pub log: Option<Box<dyn DoubleEndedIterator<Item = LogEntry> + 'a>>,
    /// The index of the entry that the server will execute next. Earlier ones may be in a snapshot, and not in `log`.
    pub next_to_apply: u64,
    /// Whether the protocol allows servers to disagree about who leads a term or which requests were executed, as can
    /// happen after a failover without consensus. If so, the [standard
    /// invariants](crate::store::invariant::ConsensusInvariants) aren't checked.
    pub may_diverge: bool,
    /// Whether the server's log counts as a vote. An entry is then chosen as soon as a majority of all voters has
    /// accepted it in the entry's own term or ballot. Must not change during a run.
    pub is_voter: bool,
    /// For a candidate: the votes received and the votes needed.
    pub votes: Option<(u32, u32)>,
    /// The timer that detects failures, such as Raft's election timer: its name, and the longest time it can be set to.
    pub timer: Option<(&'static str, Span)>,
    /// The number of requests and updates that are blocked, waiting for other requests or updates.
    pub waiting: usize,
    /// The number of updates that the server still has to pass on to other servers, for example by gossip or hinted
    /// handoff.
    pub spreading: usize,
    /// Whether those updates are rumors, which the server may stop spreading before they have reached all others.
    pub spreads_rumors: bool,
    /// Tells whether the server is spreading a rumor about a key. With this, the stage shows which servers haven't
    /// heard of the latest write, which spread it, and which have stopped.
    pub has_hot_rumor: Option<HasHotRumor<'a>>,
    /// In a sharded store, the server's shard map and the progress of its key handoffs.
    pub shards: Option<ShardStatus<'a>>,
    /// The values that reads are served from, if the server uses a separate copy for reads that may be stale.
    pub read_copy: Option<StorageRef<'a>>,
    /// The keys that have been deleted, if the server stores its tombstones separately from its values.
    pub tombstones: Vec<&'a Key>,
    /// The clients' subscriptions to changes of keys.
    pub subscribers: Vec<SubscriberStatus<'a>>,
    /// Formats one line for each stored key, to replace the default format `x = 1` in figures.
    pub lines: Option<Box<dyn FnOnce() -> Vec<KeyLine> + 'a>>,
    /// Returns the version by which replicas compare their values of a key, such as `tag 2.1`, for the stage. CRDTs
    /// don't need this, because they [describe themselves](crate::model::MergeBasis).
    pub describe_version: Option<DescribeVersion<'a>>,
    /// Computes protocol-specific fields for figures to show, such as the server's vote: see
    /// [`with_fields`](Self::with_fields).
    pub fields: Option<Box<dyn FnOnce() -> Vec<Field> + 'a>>,
    /// Computes the contents of the memory: see [`with_memory`](Self::with_memory).
    pub memory: Option<Box<dyn FnOnce() -> Memory + 'a>>,
    /// If the server confirms writes without waiting for another server: what the store gains and loses by that, in a
    /// sentence or two.
    pub trade_off: Option<&'static str>,
}

impl<'a> ServerStatus<'a> {
    /// Creates a status with a role. The server leads if the role is a [leading](ServerRole::is_leading) one.
    pub fn new(role: ServerRole) -> Self {
        Self {
            role: Some(role),
            leads: role.is_leading(),
            ..Self::default()
        }
    }

    /// Adds the number of the current term.
    #[must_use]
    pub fn in_term(self, term: impl Into<u64>) -> Self {
        Self {
            term: Some(Term::Election(term.into())),
            ..self
        }
    }

    /// Like [`in_term`](Self::in_term), for protocols in which a term may have several leaders: see [`Term::Ranked`].
    /// `leader` is the server that this server follows or has voted for, which may be itself.
    #[must_use]
    pub fn in_term_of(self, term: impl Into<u64>, leader: NodeId) -> Self {
        Self {
            term: Some(Term::Ranked(term.into(), leader)),
            ..self
        }
    }

    /// Adds a log, and numbers its entries from 1. The first `applied` entries are committed and executed.
    #[must_use]
    pub fn with_log<L>(self, entries: L, applied: usize) -> Self
    where
        L: IntoIterator<Item = LogEntry, IntoIter: DoubleEndedIterator + ExactSizeIterator + 'a>,
    {
        self.with_log_after(0, entries, applied as u64)
    }

    /// Adds a log whose oldest entries have been replaced by a snapshot. `snapshot` is the index of the last entry that
    /// the snapshot covers, or 0 if there is no snapshot. `entries` is the rest of the log. `applied` is the index of
    /// the last entry that is committed and executed.
    ///
    /// Leave out the entries that the snapshot covers, even if the server still stores them. If the snapshot came from
    /// the leader, the server's own entries at those indexes may never have been committed.
    #[must_use]
    pub fn with_log_after<L>(self, snapshot: u64, entries: L, applied: u64) -> Self
    where
        L: IntoIterator<Item = LogEntry, IntoIter: DoubleEndedIterator + ExactSizeIterator + 'a>,
    {
        let log = entries.into_iter().enumerate().map(move |(offset, entry)| {
            let index = snapshot + offset as u64 + 1;
            let state = if index <= applied {
                EntryState::Applied
            } else {
                entry.state
            };
            LogEntry { index, state, ..entry }
        });
        Self {
            log: Some(Box::new(log)),
            next_to_apply: applied.max(snapshot) + 1,
            ..self
        }
    }

    /// Adds protocol-specific fields, such as the server's vote. The space-time diagram shows them in the box that
    /// summarizes the server's state.
    ///
    /// If the server has no term, the diagram labels the server's timeline with the first field instead. The `fields`
    /// closure is only called on demand: for figures, for reports, and in the smallest runs of a search.
    #[must_use]
    pub fn with_fields(self, fields: impl FnOnce() -> Vec<Field> + 'a) -> Self {
        Self {
            fields: Some(Box::new(fields)),
            ..self
        }
    }

    /// Adds a description of the server's memory for the [`Disk`](crate::store::Figure::Disk) figure. Without one, that
    /// figure shows the server's keys and values.
    #[must_use]
    pub fn with_memory(self, memory: impl FnOnce() -> Memory + 'a) -> Self {
        Self {
            memory: Some(Box::new(memory)),
            ..self
        }
    }

    /// Computes the [fields](Self::with_fields).
    pub fn into_fields(self) -> Vec<Field> {
        self.fields.map(|fields| fields()).unwrap_or_default()
    }

    /// Copies the role, the term and the end of the log. `None` if the server has no role.
    pub fn snapshot(self) -> Option<StatusSnapshot> {
        let Self {
            role,
            leads,
            term,
            activity,
            log,
            next_to_apply,
            votes,
            timer,
            ..
        } = self;
        let mut log: Vec<LogEntry> = match log {
            Some(log) => log.rev().take(StatusSnapshot::LOG_MAX).collect(),
            None => Vec::new(),
        };
        log.reverse();
        Some(StatusSnapshot {
            role: role?,
            leads,
            term,
            activity,
            log,
            next_to_apply,
            votes,
            timer,
        })
    }
}

/// The keys and values that a server holds. You can build this from an iterator of key-value pairs:
/// `self.data.iter().collect()`.
#[derive(Debug)]
pub enum ServerValues<'a> {
    /// The process doesn't expose its values, so checks can't inspect them for lost writes.
    Hidden,
    /// Keys with their values. A later value of a key replaces an earlier one.
    Pairs(Vec<(&'a Key, &'a Value)>),
    /// Like `Pairs`, for a store that keeps concurrent values of a key. All values are drawn, but checks see only the
    /// last value of each key.
    Siblings(Vec<(&'a Key, &'a Value)>),
    /// A reference to the server's storage. The built-in stores use this instead of listing their pairs.
    Storage(StorageRef<'a>),
}

impl<'a> FromIterator<(&'a Key, &'a Value)> for ServerValues<'a> {
    fn from_iter<I: IntoIterator<Item = (&'a Key, &'a Value)>>(pairs: I) -> Self {
        Self::Pairs(pairs.into_iter().collect())
    }
}

/// A server's shard map, and the keys that it still has to send or receive since that map last changed.
#[derive(Clone, Copy, Debug)]
pub struct ShardStatus<'a> {
    /// The shard map that the server uses.
    pub map: &'a Arc<ShardMap>,
    /// The name of the server's replica group, if shards are replica groups. The map may list only some of a group's
    /// servers.
    pub group: Option<&'a ShardName>,
    /// A shard from which this server is still waiting to receive keys, if there is one.
    pub waits_for: Option<&'a ShardName>,
    /// Whether the server is handing keys over to another shard, which hasn't confirmed receiving them yet.
    pub is_handing_over: bool,
    /// The data that is being handed over, if the server keeps it apart from its other data.
    pub leaving: Option<StorageRef<'a>>,
    /// Whether the server is ready for the next shard map.
    pub is_settled: bool,
}

/// A client's subscription, as the server sees it.
#[derive(Clone, Copy, Debug)]
pub struct SubscriberStatus<'a> {
    /// The client that has subscribed.
    pub client: NodeId,
    /// The subscription covers all keys that start with this prefix.
    pub prefix: &'a Key,
    /// The subscription's ID.
    pub id: SubscriptionId,
    /// Whether the server is still waiting for the client to acknowledge the latest change notification.
    pub is_unacknowledged: bool,
}

/// A labeled counter that shows a server's progress, such as `slot 3`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Activity {
    /// The word before the number.
    pub name: &'static str,
    /// The number.
    pub number: u64,
    /// Whether the number is still unconfirmed. If so, it is shown with a question mark.
    pub is_tentative: bool,
}

impl Activity {
    /// Creates a counter that is not tentative.
    pub fn new(name: &'static str, number: u64) -> Self {
        Self {
            name,
            number,
            is_tentative: false,
        }
    }
}

impl fmt::Display for Activity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let suffix = if self.is_tentative { "?" } else { "" };
        write!(f, "{} {}{suffix}", self.name, self.number)
    }
}
