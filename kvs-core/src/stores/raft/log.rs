//! A Raft server's log.
//!
//! Indices count from 1. A snapshot replaces all entries up to the log's *base*, so the log holds only later ones. The
//! log also defines the members of the cluster, because each membership change is an entry.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SharedVec;
use kvs_process::replication::{LogCommand, Members};
use serde::{Deserialize, Serialize};

/// An index in a log, with the term of the entry there. To find the more up-to-date of two logs, compare their last
/// positions: the later term wins, then the longer log. Section 5.4.1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Position {
    /// The entry's term; 0 before the first entry.
    pub term: u64,
    /// The entry's index, from 1; 0 before the first entry.
    pub index: u64,
}

/// A log entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// The term of the leader that created the entry.
    pub term: u64,
    /// What the state machine executes once the entry is committed.
    pub command: LogCommand,
}

/// A log: the entries after a snapshot.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Log {
    /// The last position that the snapshot covers.
    base: Position,
    /// The members at the end of the snapshot.
    base_members: Members,
    entries: SharedVec<Entry>,
    /// The newest of the entries that the snapshot has replaced. They stay in memory so that a follower that is only
    /// slightly behind doesn't need the snapshot.
    #[serde(skip)]
    covered: SharedVec<Entry>,
    /// The indices of the membership changes in `entries`.
    #[serde(skip)]
    changes: SharedVec<u64>,
}

impl Log {
    /// Creates a log that continues after a snapshot, which ends at `base` with the members `base_members`.
    pub(super) fn new(base: Position, base_members: Members, entries: Vec<Entry>) -> Self {
        let mut log = Self {
            base,
            base_members,
            entries: entries.into(),
            covered: SharedVec::new(),
            changes: SharedVec::new(),
        };
        log.reindex_changes();
        log
    }

    /// Rebuilds `changes`. Call this after reading a log from disk, because that field isn't stored.
    pub(super) fn reindex_changes(&mut self) {
        let changes = self
            .iter()
            .filter(|(_, entry)| matches!(entry.command, LogCommand::Members(_)));
        self.changes = changes.map(|(index, _)| index).collect();
    }

    pub(super) fn base_members(&self) -> &Members {
        &self.base_members
    }

    /// Returns the membership changes after the snapshot with their indices, newest first.
    pub(super) fn changes(&self) -> impl DoubleEndedIterator<Item = (u64, &Members)> {
        self.changes
            .iter()
            .rev()
            .filter_map(|index| match &self.get(*index)?.command {
                LogCommand::Members(members) => Some((*index, members)),
                _ => None,
            })
    }

    /// Returns the current members: those of the newest membership entry, committed or not.
    pub(super) fn members(&self) -> &Members {
        self.changes().next().map_or(&self.base_members, |(_, members)| members)
    }

    /// Returns the index of the newest membership entry. If the snapshot covers it, returns the snapshot's last index.
    pub(super) fn last_change_index(&self) -> u64 {
        self.changes().next().map_or(self.base.index, |(index, _)| index)
    }

    /// Returns the last position that the snapshot covers.
    pub(super) fn base(&self) -> Position {
        self.base
    }

    pub(super) fn last(&self) -> Position {
        let term = self.entries.last().map_or(self.base.term, |entry| entry.term);
        Position {
            term,
            index: self.base.index.saturating_add(self.entries.len() as u64),
        }
    }

    /// Converts a log index to an index into `entries`. None if the snapshot covers it.
    fn offset(&self, index: u64) -> Option<usize> {
        usize::try_from(index.checked_sub(self.base.index)?.checked_sub(1)?).ok()
    }

    /// Returns the entry at an index. None if it does not exist or the snapshot has replaced it.
    pub fn get(&self, index: u64) -> Option<&Entry> {
        self.entries.get(self.offset(index)?)
    }

    /// Returns the term of the entry at an index. Also works for the last entry that the snapshot covers.
    pub(super) fn term_at(&self, index: u64) -> Option<u64> {
        if index == self.base.index {
            return Some(self.base.term);
        }
        self.get(index).map(|entry| entry.term)
    }

    /// Returns the position at an index, if its term is known.
    pub(super) fn position(&self, index: u64) -> Option<Position> {
        Some(Position {
            term: self.term_at(index)?,
            index,
        })
    }

    /// Returns the entries with their indices.
    pub(super) fn iter(&self) -> impl DoubleEndedIterator<Item = (u64, &Entry)> + ExactSizeIterator {
        let first = self.base.index.saturating_add(1);
        self.entries
            .iter()
            .enumerate()
            .map(move |(offset, entry)| (first.saturating_add(offset as u64), entry))
    }

    /// Returns up to `at_most` entries that follow `index`.
    pub(super) fn after(&self, index: u64, at_most: u32) -> Arc<[Entry]> {
        let rest = self
            .offset(index.saturating_add(1))
            .and_then(|offset| self.entries.get(offset..))
            .unwrap_or_default();
        rest.iter().take(at_most as usize).cloned().collect()
    }

    /// Returns the position at `index` and up to `at_most` entries after it, even if the snapshot covers them. None if
    /// they are no longer in memory.
    pub(super) fn following(&self, index: u64, at_most: u32) -> Option<(Position, Arc<[Entry]>)> {
        if let Some(position) = self.position(index) {
            return Some((position, self.after(index, at_most)));
        }

        // The snapshot may cover `index`. The last entry of `covered` is the one at `base`, so count back from there.
        let from_end = usize::try_from(self.base.index.checked_sub(index)?).ok()?;
        let offset = self.covered.len().checked_sub(from_end)?;
        let term = self.covered.get(offset.checked_sub(1)?)?.term;
        let entries = self.covered[offset..].iter().take(at_most as usize).cloned().collect();
        Some((Position { term, index }, entries))
    }

    /// Returns the first index of the term that the entry at `index` belongs to.
    pub(super) fn first_of_term_at(&self, index: u64) -> u64 {
        let Some(term) = self.term_at(index) else { return index };
        let earlier = self.iter().rev().skip_while(|(at, _)| *at > index);
        earlier
            .take_while(|(_, entry)| entry.term == term)
            .last()
            .map_or(index, |(first, _)| first)
    }

    /// Returns the last index of a term, if the log has an entry of it.
    pub(super) fn last_of_term(&self, term: u64) -> Option<u64> {
        self.iter()
            .rev()
            .find(|(_, entry)| entry.term == term)
            .map(|(index, _)| index)
    }

    /// Replaces everything after `index` with `entries`. Does nothing if `index` is before the end of the snapshot.
    pub(super) fn replace_after(&mut self, index: u64, entries: &[Entry]) {
        let Some(offset) = self.offset(index.saturating_add(1)) else {
            return;
        };
        let all = self.entries.to_mut();
        all.truncate(offset);
        all.extend_from_slice(entries);

        if self.changes.last().is_some_and(|last| *last > index) {
            self.changes.to_mut().retain(|change| *change <= index);
        }
        for (index, entry) in (index.saturating_add(1)..).zip(entries) {
            if matches!(entry.command, LogCommand::Members(_)) {
                self.changes.to_mut().push(index);
            }
        }
    }

    /// Moves the entries up to an index to `covered`, because a snapshot has replaced them.
    pub(super) fn compact(&mut self, upto: u64) {
        let Some(base) = self.position(upto) else { return };
        let Some(offset) = self.offset(upto.saturating_add(1)) else {
            return;
        };

        let last_covered_change = self.changes().find(|(index, _)| *index <= upto);
        if let Some((_, members)) = last_covered_change {
            self.base_members = members.clone();
        }

        let rest = self.entries.to_mut().split_off(offset);
        let newly_covered = core::mem::replace(&mut self.entries, rest.into());
        self.covered.to_mut().extend_from_slice(&newly_covered);
        self.changes = self.changes.iter().copied().filter(|index| *index > upto).collect();
        self.base = base;
    }

    /// Keeps the newest `at_most` of the entries that the snapshot covers, and drops the rest.
    pub(super) fn keep_covered(&mut self, at_most: usize) {
        let surplus = self.covered.len().saturating_sub(at_most);
        if surplus > 0 {
            self.covered.to_mut().drain(..surplus);
        }
    }
}

#[cfg(test)]
mod tests {
    use kvs_process::process::NodeId;

    use super::*;

    fn log(base: (u64, u64), terms: &[u64]) -> Log {
        let entries = terms
            .iter()
            .map(|&term| Entry {
                term,
                command: LogCommand::Noop,
            })
            .collect();
        Log::new(
            Position {
                term: base.0,
                index: base.1,
            },
            Members::default(),
            entries,
        )
    }

    #[test]
    fn positions_stay_correct_after_compaction() {
        let mut log = log((0, 0), &[1, 1, 2, 2, 2, 5]);
        assert_eq!(log.last(), Position { term: 5, index: 6 });
        assert_eq!(
            [log.term_at(0), log.term_at(3), log.term_at(7)],
            [Some(0), Some(2), None]
        );
        log.compact(4);
        assert_eq!(
            (log.base(), log.last()),
            (Position { term: 2, index: 4 }, Position { term: 5, index: 6 })
        );
        assert_eq!(
            [log.term_at(3), log.term_at(4), log.term_at(5)],
            [None, Some(2), Some(2)]
        );
        assert_eq!(
            (log.after(4, 9).len(), log.after(5, 9).len(), log.after(3, 9).len()),
            (2, 1, 0)
        );
        log.compact(6);
        assert_eq!((log.base(), log.iter().count()), (Position { term: 5, index: 6 }, 0));
    }

    #[test]
    fn membership_follows_appends_rollbacks_and_compaction() {
        let members = |view| Members::new(view, (0..view).map(NodeId));
        let change = |view| Entry {
            term: 1,
            command: LogCommand::Members(members(view)),
        };
        let mut log = Log::new(Position::default(), members(1), [change(2), change(3)].into());
        assert_eq!((log.members(), log.last_change_index()), (&members(3), 2));
        log.replace_after(1, &[]);
        assert_eq!((log.members(), log.last_change_index()), (&members(2), 1));
        log.compact(1);
        assert_eq!(
            (log.base_members(), log.last_change_index(), log.changes().count()),
            (&members(2), 1, 0)
        );
    }

    #[test]
    fn finds_first_and_last_entries_of_terms() {
        let log = log((1, 2), &[1, 3, 3, 4]);
        assert_eq!(
            [
                log.first_of_term_at(5),
                log.first_of_term_at(6),
                log.first_of_term_at(3)
            ],
            [4, 6, 3]
        );
        assert_eq!([log.last_of_term(3), log.last_of_term(2)], [Some(5), None]);
    }

    #[test]
    fn replaces_entries_after_an_index() {
        let mut log = log((1, 2), &[1, 3, 3]);
        log.replace_after(
            3,
            &[Entry {
                term: 4,
                command: LogCommand::Noop,
            }],
        );
        assert_eq!(log.last(), Position { term: 4, index: 4 });
        log.replace_after(1, &[]);
        assert_eq!(log.last().index, 4, "entries in the snapshot can't be deleted");
    }

    #[test]
    fn up_to_date_compares_terms_before_lengths() {
        let at = |term, index| Position { term, index };
        assert!(at(3, 1) > at(2, 9) && at(3, 2) > at(3, 1));
    }
}
