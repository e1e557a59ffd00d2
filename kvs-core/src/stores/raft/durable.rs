//! State that survives a crash: the term, the vote, and the log with its snapshot. Figure 2, "persistent state on all
//! servers".

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::disk::journal::Journal;
use kvs_process::disk::{Disk, StorageFault};
use kvs_process::process::{NodeId, StoreContext};
use serde::{Deserialize, Serialize};

use super::log::{Entry, Log, Position};
use super::{Cx, Raft, Rule};
use crate::storage::MachineSnapshot;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Durable {
    pub(super) term: u64,
    pub(super) voted_for: Option<NodeId>,
    pub(super) log: Log,
    pub(super) snapshot: Arc<MachineSnapshot>,
    pub(super) lost: Position,
}

impl Durable {
    /// Replays journal records on top of the checkpoint.
    fn after(mut self, records: Vec<Record>) -> Self {
        self.log.find_changes();
        for record in records {
            match record {
                Record::Vote { term, voted_for } => (self.term, self.voted_for) = (term, voted_for),
                Record::Entries { after, entries } => self.log.replace_after(after, &entries),
            }
        }
        self
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Record {
    /// A term, and the server's vote in it.
    Vote { term: u64, voted_for: Option<NodeId> },
    /// Replaces everything after index `after` with these entries.
    Entries { after: u64, entries: Vec<Entry> },
}

/// What a server has promised: its term, its vote (0: none), and the last position of its log.
type HardState = [u64; 4];

pub(super) type RaftJournal = Journal<Durable, Record, 4>;

const CHECKPOINT_AFTER_RECORDS: u32 = 256;
/// The size of a snapshot, in bytes, from which on it takes long to send it to another server.
const LARGE: u32 = 1 << 16;
/// The maximum number of entries that are kept although a large snapshot covers them. Even a follower that is a second
/// behind needs no more.
const COVERED_MAX: u32 = 10_000;

impl Raft {
    /// Reads the state from the journal. None: the disk is empty.
    ///
    /// If entries are damaged, the server still knows its promises. It keeps its term and its vote, and votes only for
    /// candidates that are as up to date as its log was. So every new leader has the committed entries that this server
    /// has lost, and sends them. Until then, this server can't lead. This is the rule of Alagappan et al.,
    /// *Protocol-Aware Recovery for Consensus-Based Storage*, FAST 2018, section 3.4. Fails if the promises are
    /// damaged, too.
    pub(super) fn recover(&mut self, cx: &mut Cx<'_>) -> Result<Option<Durable>, StorageFault> {
        let damaged = match self.journal.recover(cx.disk()) {
            Ok(found) => return Ok(found.map(|(durable, records)| durable.after(records))),
            Err(damaged) => *damaged,
        };
        let [term, vote, last_term, last_index] = damaged.promise.ok_or(damaged.fault)?;
        let before = damaged.before.map(|(durable, records)| durable.after(records));
        let mut durable = before.unwrap_or_else(|| Durable { log: self.log.clone(), ..Durable::default() });
        durable.term = term;
        durable.voted_for = vote.checked_sub(1).and_then(|vote| u32::try_from(vote).ok()).map(NodeId);
        durable.lost = Position { term: last_term, index: last_index };
        cx.mark(super::LOST_ENTRIES, durable.log.last().index + 1);
        Ok(Some(durable))
    }

    /// Returns the last position that this server's log has or, before its disk was damaged, had.
    pub(super) fn last_known(&self) -> Position {
        self.log.last().max(self.lost)
    }

    fn promise(&self) -> HardState {
        let Position { term, index } = self.last_known();
        [self.term, self.kept_vote().map_or(0, |vote| u64::from(vote.0) + 1), term, index]
    }

    /// Returns the log stored on a disk.
    pub(super) fn kept_log(disk: &Disk) -> Option<Log> {
        let kept = RaftJournal::look(disk);
        kept.map(|(durable, records)| durable.after(records).log)
    }

    fn kept_vote(&self) -> Option<NodeId> {
        if self.options.rules.is_on(Rule::KeepVote) { self.voted_for } else { None }
    }

    pub(super) fn keep_vote(&mut self, cx: &mut Cx<'_>) {
        let voted_for = if cx.rule(Rule::KeepVote, self.voted_for.is_some()) { self.voted_for } else { None };
        self.append_record(&Record::Vote { term: self.term, voted_for }, cx);
    }

    /// Replaces all entries after an index, in memory and in the journal.
    pub(super) fn replace_after(&mut self, after: u64, entries: &[Entry], cx: &mut Cx<'_>) {
        self.log.replace_after(after, entries);
        self.append_record(&Record::Entries { after, entries: entries.to_vec() }, cx);
    }

    fn append_record(&mut self, record: &Record, cx: &mut Cx<'_>) {
        self.journal.promise(self.promise());
        self.journal.append(cx.disk(), record);
        let enough = self.options.limits.records(CHECKPOINT_AFTER_RECORDS);
        // If enough entries are committed, a snapshot will soon replace them.
        if !self.may_compact(self.commit) && self.journal.is_due(enough, cx.disk()) {
            self.checkpoint(cx);
        }
    }

    /// Starts the journal anew with a checkpoint of the durable state.
    pub(super) fn checkpoint(&mut self, cx: &mut Cx<'_>) {
        let (term, voted_for) = (self.term, self.kept_vote());
        let (log, snapshot) = (self.log.clone(), self.snapshot.clone());
        self.journal.promise(self.promise());
        self.journal.checkpoint(cx.disk(), &Durable { term, voted_for, log, snapshot, lost: self.lost });
        let limits = self.options.limits;
        let is_large = self.journal.snapshot_bytes(cx.disk()) >= limits.records(LARGE) as usize;
        self.log.keep_covered(if is_large { limits.records(COVERED_MAX) as usize } else { 0 });
    }

    /// Whether a snapshot of all entries up to an index would replace enough of them.
    pub(super) fn may_compact(&self, upto: u64) -> bool {
        upto.saturating_sub(self.log.base().index) >= u64::from(self.options.snapshot_every)
    }

    /// Replaces the entries up to `last` with a snapshot. If it is large, the newest of them stay in memory, for
    /// followers that lack only these.
    pub(super) fn compact(&mut self, snapshot: MachineSnapshot, last: Position, cx: &mut Cx<'_>) {
        self.log.compact(last.index);
        self.snapshot = Arc::new(snapshot);
        self.checkpoint(cx);
        cx.mark(super::COMPACTED, last.index);
    }
}
