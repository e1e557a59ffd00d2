//! Owned copies of a server's status. Figures and explanations compare two copies to find out what a step has changed.

use alloc::vec::Vec;

use super::{Activity, LogEntry, ServerRole, Term};
use crate::time::Span;

/// An owned copy of the role, the term and the end of the log in a [`ServerStatus`](super::ServerStatus).
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the fields are those of `ServerStatus`")]
pub struct StatusSnapshot {
    pub role: ServerRole,
    pub leads: bool,
    pub term: Option<Term>,
    pub activity: Option<Activity>,
    /// The newest entries of the log, in order: at most [`LOG_MAX`](Self::LOG_MAX).
    pub log: Vec<LogEntry>,
    pub next_to_apply: u64,
    pub votes: Option<(u32, u32)>,
    pub timer: Option<(&'static str, Span)>,
}

impl StatusSnapshot {
    /// The maximum number of entries in [`log`](Self::log).
    pub const LOG_MAX: usize = 8;

    /// Whether the server is a voting member.
    pub fn is_member(&self) -> bool {
        !matches!(self.role, ServerRole::Learner | ServerRole::NotAMember)
    }

    /// Returns how the log has changed since `before`, an earlier status of the same server.
    pub fn log_changes<'a>(&'a self, before: &'a Self) -> LogChanges<'a> {
        let mut changes = LogChanges::default();
        // When a long log gets shorter, older entries come into view. They aren't new, although `before` lacks them.
        for entry in self.entries().filter(|entry| !before.had_no_room_for(entry)) {
            let old_copy = before.find_copy(entry);
            if old_copy.is_none() {
                changes.added.push(entry);
            }
            if entry.is_committed() && !old_copy.is_some_and(LogEntry::is_committed) {
                changes.committed.push(entry);
            }
        }

        for entry in before.entries() {
            if self.find_copy(entry).is_none() && !self.starts_after(entry) && !self.has_moved(entry) {
                changes.dropped.push(entry);
            }
        }
        changes
    }

    /// Iterates over the log, skipping gaps (entries without a command).
    fn entries(&self) -> impl Iterator<Item = &LogEntry> {
        self.log.iter().filter(|entry| entry.command.is_some())
    }

    fn find_copy(&self, entry: &LogEntry) -> Option<&LogEntry> {
        self.entries().find(|own| own.is_copy_of(entry))
    }

    /// Whether `entry` is older than everything in `self.log`. That happens if the server has compacted it, or if it
    /// isn't among the newest [`Self::LOG_MAX`] entries.
    fn starts_after(&self, entry: &LogEntry) -> bool {
        let first_index = self.log.first().map_or(self.next_to_apply, |first| first.index);
        entry.index < first_index
    }

    fn had_no_room_for(&self, entry: &LogEntry) -> bool {
        self.log.len() == Self::LOG_MAX && self.starts_after(entry)
    }

    /// Whether `entry`, which is no longer at its old index, is now elsewhere in this log. Protocols without terms may
    /// reorder entries that aren't committed yet.
    fn has_moved(&self, entry: &LogEntry) -> bool {
        let may_move = entry.term.is_none() && !entry.is_committed();
        may_move && self.entries().any(|own| own.command == entry.command)
    }
}

/// The differences between two logs of a server. Each list is in log order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LogChanges<'a> {
    /// The entries that are new.
    pub added: Vec<&'a LogEntry>,
    /// The entries that were removed or replaced. Entries that were merely compacted don't count.
    pub dropped: Vec<&'a LogEntry>,
    /// The entries that have become committed since the earlier log. An entry can be both here and in `added`.
    pub committed: Vec<&'a LogEntry>,
}

#[cfg(test)]
mod tests {
    use core::ops::RangeInclusive;

    use super::*;

    fn follower_with(indices: RangeInclusive<u64>) -> StatusSnapshot {
        let entry = |index| LogEntry {
            index,
            ..LogEntry::no_op().in_term(1_u64)
        };
        StatusSnapshot {
            role: ServerRole::Follower,
            leads: false,
            term: None,
            activity: None,
            log: indices.map(entry).collect(),
            next_to_apply: 1,
            votes: None,
            timer: None,
        }
    }

    #[test]
    fn truncating_a_long_log_adds_no_entries() {
        let before = follower_with(3..=10);
        let after = follower_with(1..=6);
        let changes = after.log_changes(&before);
        assert!(changes.added.is_empty(), "{changes:?}");
        assert!(changes.dropped.iter().map(|entry| entry.index).eq(7..=10));
    }
}
