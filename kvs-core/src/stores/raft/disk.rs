//! State that survives a crash: the term, the vote, and the log with its snapshot. This is the "persistent state on all
//! servers" in figure 2 of the Raft paper.
//!
//! The state is kept in a journal: a checkpoint ([`Durable`]), followed by a [`Record`] for each later change. Every
//! write also repeats the [`HardState`], so that the server can still vote safely if part of the journal is damaged.
//!
//! This module adds the methods that read and write the journal to [`Raft`].

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::disk::journal::Journal;
use kvs_process::disk::{Disk, StorageFault};
use kvs_process::process::{NodeId, StoreContext};
use serde::{Deserialize, Serialize};

use super::log::{Entry, Log, Position};
use super::{Cx, Raft, Rule};
use crate::storage::MachineSnapshot;

/// The minimum number of journal records before a checkpoint is written just to shorten the journal.
const CHECKPOINT_AFTER_RECORDS: u32 = 256;
/// The size from which a snapshot counts as large. A large snapshot is slow to send, so the server also keeps the
/// newest log entries that the snapshot covers.
const LARGE_SNAPSHOT_BYTES: u32 = 1 << 16;
/// How many log entries a server keeps, at most, after a large snapshot has covered them. This is enough to catch up a
/// follower that is one second behind.
const COVERED_MAX: u32 = 10_000;

/// A checkpoint of all the state on disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Durable {
    term: u64,
    voted_for: Option<NodeId>,
    log: Log,
    snapshot: Arc<MachineSnapshot>,
    /// Where the log ended before disk damage destroyed entries. Zero if the disk was never damaged.
    last_before_damage: Position,
}

impl Durable {
    /// Replays journal records on top of the checkpoint.
    fn replay(mut self, records: Vec<Record>) -> Self {
        self.log.reindex_changes();
        for record in records {
            match record {
                Record::Vote { term, voted_for } => {
                    self.term = term;
                    self.voted_for = voted_for;
                }
                Record::Entries { after, entries } => self.log.replace_after(after, &entries),
            }
        }
        self
    }
}

/// A change since the last checkpoint.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Record {
    /// A term, and the server's vote in it.
    Vote { term: u64, voted_for: Option<NodeId> },
    /// Replaces everything after index `after` with these entries.
    Entries { after: u64, entries: Vec<Entry> },
}

/// The state that must survive even a damaged log, in the journal's format: `[term, vote, last term, last index]`. The
/// vote is the candidate's node ID plus 1, or 0 if the server has not voted.
type HardState = [u64; 4];

pub(super) type RaftJournal = Journal<Durable, Record, 4>;

impl Raft {
    /// Recovers the state from disk. State that was only in memory starts empty and is learned again.
    pub(super) fn on_boot(&mut self, cx: &mut Cx<'_>) {
        let durable = match self.recover(cx) {
            Ok(durable) => durable,
            Err(fault) => return cx.refuse_to_start(fault),
        };
        if let Some(durable) = durable {
            self.term = durable.term;
            self.voted_for = durable.voted_for;
            self.log = durable.log;
            self.snapshot = durable.snapshot;
            self.last_before_damage = durable.last_before_damage;
            let is_restored = cx.restore(&self.snapshot);
            if !is_restored {
                return;
            }
            // The server may have granted a lease before the crash, so it acts as if it had just heard from a leader.
            self.heard_at = Some(cx.now());
        }

        self.commit = self.log.base().index;
        self.applied = self.commit;
        self.checkpoint(cx);
        if self.may_start_election() {
            self.reset_election_timer(cx);
        }
    }

    /// Reads the state from the journal. Returns None if the disk is empty.
    ///
    /// If log entries are damaged, the server falls back on its [`HardState`]. It keeps its term and its vote, and
    /// votes only for candidates whose logs are as up to date as its own was before the damage. Any new leader
    /// therefore has the committed entries that this server has lost, and resends them. Until they arrive, this server
    /// can't lead. This follows Alagappan et al., *Protocol-Aware Recovery for Consensus-Based Storage*, FAST 2018,
    /// section 3.4.
    ///
    /// Fails if the hard state is damaged, too.
    fn recover(&mut self, cx: &mut Cx<'_>) -> Result<Option<Durable>, StorageFault> {
        let damaged = match self.journal.recover(cx.disk()) {
            Ok(found) => return Ok(found.map(|(durable, records)| durable.replay(records))),
            Err(damaged) => *damaged,
        };

        let [term, vote, last_term, last_index] = damaged.promise.ok_or(damaged.fault)?;
        let before = damaged.before.map(|(durable, records)| durable.replay(records));
        let mut durable = before.unwrap_or_else(|| Durable {
            log: self.log.clone(),
            ..Durable::default()
        });
        durable.term = term;
        durable.voted_for = vote
            .checked_sub(1)
            .and_then(|vote| u32::try_from(vote).ok())
            .map(NodeId);
        durable.last_before_damage = Position {
            term: last_term,
            index: last_index,
        };
        cx.mark(super::LOST_ENTRIES, durable.log.last().index + 1);
        Ok(Some(durable))
    }

    /// Returns the last position of the log, counting entries that a damaged disk has lost.
    pub(super) fn last_known(&self) -> Position {
        self.log.last().max(self.last_before_damage)
    }

    fn hard_state(&self) -> HardState {
        let Position { term, index } = self.last_known();
        let vote = self.vote_to_persist().map_or(0, |candidate| u64::from(candidate.0) + 1);
        [self.term, vote, term, index]
    }

    /// Returns the log stored on a disk.
    pub(super) fn log_on_disk(disk: &Disk) -> Option<Log> {
        let (durable, records) = RaftJournal::peek(disk)?;
        Some(durable.replay(records).log)
    }

    fn vote_to_persist(&self) -> Option<NodeId> {
        if self.options.rules.is_on(Rule::KeepVote) {
            self.voted_for
        } else {
            None
        }
    }

    /// Writes the current term and vote to the journal.
    pub(super) fn persist_vote(&mut self, cx: &mut Cx<'_>) {
        let voted_for = if cx.rule(Rule::KeepVote, self.voted_for.is_some()) {
            self.voted_for
        } else {
            None
        };
        self.append_record(
            &Record::Vote {
                term: self.term,
                voted_for,
            },
            cx,
        );
    }

    /// Replaces all entries after an index, in memory and in the journal.
    pub(super) fn replace_after(&mut self, after: u64, entries: &[Entry], cx: &mut Cx<'_>) {
        self.log.replace_after(after, entries);
        self.append_record(
            &Record::Entries {
                after,
                entries: entries.to_vec(),
            },
            cx,
        );
    }

    fn append_record(&mut self, record: &Record, cx: &mut Cx<'_>) {
        self.journal.promise(self.hard_state());
        self.journal.append(cx.disk(), record);

        let min_records = self.options.limits.records(CHECKPOINT_AFTER_RECORDS);
        // Skip the checkpoint if a snapshot is about to be taken, because that writes a checkpoint anyway.
        if !self.is_compaction_due(self.commit) && self.journal.is_checkpoint_due(min_records, cx.disk()) {
            self.checkpoint(cx);
        }
    }

    /// Starts the journal anew with a checkpoint of the durable state.
    pub(super) fn checkpoint(&mut self, cx: &mut Cx<'_>) {
        let durable = Durable {
            term: self.term,
            voted_for: self.vote_to_persist(),
            log: self.log.clone(),
            snapshot: self.snapshot.clone(),
            last_before_damage: self.last_before_damage,
        };
        self.journal.promise(self.hard_state());
        self.journal.checkpoint(cx.disk(), &durable);
        // Drop the copy of the log first. It shares its entries with `self.log`, so `keep_covered` would otherwise have
        // to clone them.
        drop(durable);

        // Keep some of the entries that a large snapshot covers, so that a follower that is only slightly behind can
        // catch up without receiving the whole snapshot.
        let limits = self.options.limits;
        let is_large = self.journal.snapshot_bytes(cx.disk()) >= limits.records(LARGE_SNAPSHOT_BYTES) as usize;
        self.log.keep_covered(if is_large {
            limits.records(COVERED_MAX) as usize
        } else {
            0
        });
    }

    /// Whether a snapshot up to this index would replace at least `snapshot_every` entries.
    pub(super) fn is_compaction_due(&self, upto: u64) -> bool {
        upto.saturating_sub(self.log.base().index) >= u64::from(self.options.snapshot_every)
    }

    /// Replaces the entries up to `last` with a snapshot. If the snapshot is large, the newest of these entries stay in
    /// memory, so that a follower that is only slightly behind doesn't need the whole snapshot.
    pub(super) fn compact(&mut self, snapshot: MachineSnapshot, last: Position, cx: &mut Cx<'_>) {
        self.log.compact(last.index);
        self.snapshot = Arc::new(snapshot);
        self.checkpoint(cx);
        cx.mark(super::COMPACTED, last.index);
    }
}
