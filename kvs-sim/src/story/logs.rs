//! Compares the replicated logs of servers, and names their entries for a story.
//!
//! An index is usually enough to name an entry: `entry 2`. But servers can have different entries at the same index, so
//! [`KnownEntries`] remembers all entries of a run, and is more specific where necessary: `entry 2 of term 3`.

use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::ops::Range;

use kvs_process::replication::LogCommand;
use kvs_process::status::{EntryState, LogEntry};

use super::words::term_words;
use crate::words::list;

/// The maximum number of entries in the [`summary`] of a log.
const SUMMARY_ENTRIES_MAX: usize = 6;

/// Returns the entry with the given log index. The log must be sorted by index, but may have gaps.
pub(super) fn entry_at(log: &[LogEntry], index: u64) -> Option<&LogEntry> {
    let position = log.binary_search_by_key(&index, |entry| entry.index).ok()?;
    Some(&log[position])
}

pub(super) fn contains(log: &[LogEntry], entry: &LogEntry) -> bool {
    entry_at(log, entry.index).is_some_and(|own| own.is_copy_of(entry))
}

/// Returns the entry that `log` has at the index of `entry`, if it is a different entry.
pub(super) fn conflict<'a>(log: &'a [LogEntry], entry: &LogEntry) -> Option<&'a LogEntry> {
    entry_at(log, entry.index).filter(|own| !own.is_copy_of(entry))
}

/// Returns the entries of `log` that `other` doesn't have.
pub(super) fn difference<'a>(log: &'a [LogEntry], other: &[LogEntry]) -> Vec<&'a LogEntry> {
    log.iter().filter(|entry| !contains(other, entry)).collect()
}

/// Every entry that any server of a replica group has had so far.
#[derive(Default)]
pub(super) struct KnownEntries {
    /// Sorted by log index. Several entries can have the same index.
    entries: Vec<KnownEntry>,
}

struct KnownEntry {
    entry: LogEntry,
    /// Whether any server has committed the entry.
    is_committed: bool,
}

impl KnownEntries {
    /// Remembers an entry. Returns whether it is new.
    pub(super) fn add(&mut self, entry: &LogEntry) -> bool {
        let is_new = self.position(entry).is_none();
        if is_new {
            let position = self.positions_at(entry.index).end;
            self.entries.insert(
                position,
                KnownEntry {
                    entry: entry.clone(),
                    is_committed: false,
                },
            );
        }
        is_new
    }

    /// If `entry` is committed in the log that it comes from, marks the matching known entry as committed. Returns true
    /// if it wasn't marked before.
    pub(super) fn note_commit(&mut self, entry: &LogEntry) -> bool {
        let Some(position) = self.position(entry) else {
            return false;
        };
        let known = &mut self.entries[position];
        if known.is_committed || entry.state < EntryState::Chosen {
            return false;
        }
        known.is_committed = true;
        true
    }

    pub(super) fn is_committed(&self, entry: &LogEntry) -> bool {
        self.position(entry)
            .is_some_and(|position| self.entries[position].is_committed)
    }

    pub(super) fn committed(&self) -> impl Iterator<Item = &LogEntry> {
        self.entries
            .iter()
            .filter(|known| known.is_committed)
            .map(|known| &known.entry)
    }

    /// Names entries by their indices, and adds their terms or commands if an index is ambiguous.
    pub(super) fn name(&self, entries: &[&LogEntry]) -> String {
        let is_ambiguous = entries.iter().any(|entry| self.positions_at(entry.index).len() > 1);
        if is_ambiguous {
            full_name(entries)
        } else {
            short_name(entries)
        }
    }

    fn position(&self, entry: &LogEntry) -> Option<usize> {
        self.positions_at(entry.index)
            .find(|position| self.entries[*position].entry.is_copy_of(entry))
    }

    /// Returns the positions in `self.entries` of all entries with the given log index.
    fn positions_at(&self, index: u64) -> Range<usize> {
        let start = self.entries.partition_point(|known| known.entry.index < index);
        let end = self.entries.partition_point(|known| known.entry.index <= index);
        start..end
    }
}

/// Names entries by their indices only: `entry 2`, or `entries 1 to 3`.
pub(super) fn short_name(entries: &[&LogEntry]) -> String {
    name_ranges(entries, |_| String::new())
}

/// Names entries by index and term: `entry 2 of term 3`. Where terms don't identify entries, adds the command instead.
pub(super) fn full_name(entries: &[&LogEntry]) -> String {
    name_ranges(entries, |entry| match entry.term {
        Some(term) if term.identifies_entries() => format!(" of {term}"),
        _ => format!(" ({})", command(entry)),
    })
}

/// Lists entries, merging consecutive entries that have the same suffix into a range.
fn name_ranges(entries: &[&LogEntry], suffix: fn(&LogEntry) -> String) -> String {
    let ranges = entries.chunk_by(|entry, next| next.index == entry.index + 1 && suffix(entry) == suffix(next));
    let names = ranges.map(|range| match range {
        [first, second] => format!("entries {} and {}{}", first.index, second.index, suffix(first)),
        [first, .., last] => format!("entries {} to {}{}", first.index, last.index, suffix(first)),
        _ => format!("entry {}{}", range[0].index, suffix(range[0])),
    });
    list(names.collect())
}

/// Describes the command of an entry. Requests are put in backticks, but no-ops and membership changes are not.
pub(super) fn command(entry: &LogEntry) -> String {
    match &entry.command {
        Some(command @ (LogCommand::Noop | LogCommand::Members(_))) => command.to_string(),
        Some(command) => format!("`{command}`"),
        None => "nothing".into(),
    }
}

/// Lists the newest entries of a log: `1: x=1 (term 1), 2: get x (term 3)`.
pub(super) fn summary(log: &[LogEntry]) -> String {
    let first = log.len().saturating_sub(SUMMARY_ENTRIES_MAX);
    let mut words: Vec<String> = if first > 0 { vec!["…".into()] } else { Vec::new() };
    for entry in &log[first..] {
        let Some(command) = &entry.command else { continue };
        let term = entry
            .term
            .map(|term| format!(" ({})", term_words(term)))
            .unwrap_or_default();
        words.push(format!("{}: {}{term}", entry.index, command.brief()));
    }
    format!("[{}]", words.join(", "))
}
