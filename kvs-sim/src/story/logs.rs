//! Compares logs, and names their entries.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::replication::LogCommand;
use kvs_process::status::{EntryState, LogEntry};

use super::messages::term_words;
use crate::words::list;

/// Returns the entry of a log, which is in order, at an index.
pub(super) fn at(log: &[LogEntry], index: u64) -> Option<&LogEntry> {
    Some(&log[log.binary_search_by_key(&index, |entry| entry.index).ok()?])
}

pub(super) fn has(log: &[LogEntry], entry: &LogEntry) -> bool {
    at(log, entry.index).is_some_and(|own| own.is_copy_of(entry))
}

/// Returns the entries of a log that another one doesn't have.
pub(super) fn without<'a>(log: &'a [LogEntry], other: &[LogEntry]) -> Vec<&'a LogEntry> {
    log.iter().filter(|entry| !has(other, entry)).collect()
}

/// The entries that any server has had so far.
#[derive(Default)]
pub(super) struct Entries {
    /// Each with whether a server has committed it, by index.
    known: Vec<(LogEntry, bool)>,
}

impl Entries {
    fn at(&self, index: u64) -> core::ops::Range<usize> {
        let start = self.known.partition_point(|(entry, _)| entry.index < index);
        start..self.known.partition_point(|(entry, _)| entry.index <= index)
    }

    fn position(&self, entry: &LogEntry) -> Option<usize> {
        self.at(entry.index).find(|position| self.known[*position].0.is_copy_of(entry))
    }

    /// Remembers an entry. Returns whether it is new.
    pub(super) fn add(&mut self, entry: &LogEntry) -> bool {
        let is_new = self.position(entry).is_none();
        if is_new {
            self.known.insert(self.at(entry.index).end, (entry.clone(), false));
        }
        is_new
    }

    /// Returns whether an entry is committed, and no server has committed it before.
    pub(super) fn commit(&mut self, entry: &LogEntry) -> bool {
        match self.position(entry) {
            Some(position) if entry.state >= EntryState::Chosen => {
                !core::mem::replace(&mut self.known[position].1, true)
            }
            _ => false,
        }
    }

    pub(super) fn is_committed(&self, entry: &LogEntry) -> bool {
        self.position(entry).is_some_and(|position| self.known[position].1)
    }

    pub(super) fn committed(&self) -> impl Iterator<Item = &LogEntry> {
        self.known.iter().filter(|(_, is_committed)| *is_committed).map(|(entry, _)| entry)
    }

    /// Names entries: `entry 2`, or `entries 1 to 3`. Adds their terms or commands if their indices are ambiguous.
    pub(super) fn name(&self, entries: &[&LogEntry]) -> String {
        let is_ambiguous = entries.iter().any(|entry| self.at(entry.index).len() > 1);
        name(entries, is_ambiguous)
    }
}

/// Names entries, if `is_exact` with their terms or else their commands.
pub(super) fn name(entries: &[&LogEntry], is_exact: bool) -> String {
    let origin = |entry: &LogEntry| match entry.term {
        _ if !is_exact => String::new(),
        Some(term) if term.identifies_entries() => format!(" of {term}"),
        _ => format!(" ({})", command(entry)),
    };
    let stretches = entries.chunk_by(|one, next| next.index == one.index + 1 && origin(one) == origin(next));
    let words = stretches.map(|stretch| match stretch {
        [first, second] => format!("entries {} and {}{}", first.index, second.index, origin(first)),
        [first, .., last] => format!("entries {} to {}{}", first.index, last.index, origin(first)),
        _ => format!("entry {}{}", stretch[0].index, origin(stretch[0])),
    });
    list(words.collect())
}

/// Returns the requests of an entry between backticks, or what it has in their place.
pub(super) fn command(entry: &LogEntry) -> String {
    match &entry.command {
        Some(command @ (LogCommand::Noop | LogCommand::Members(_))) => command.to_string(),
        Some(command) => format!("`{command}`"),
        None => "nothing".into(),
    }
}

/// Lists the newest entries of a log: `1: x=1 (term 1), 2: get x (term 3)`.
pub(super) fn summary(log: &[LogEntry]) -> String {
    const SHOWN: usize = 6;
    let first = log.len().saturating_sub(SHOWN);
    let mut words: Vec<String> = if first > 0 { vec!["…".into()] } else { Vec::new() };
    for entry in &log[first..] {
        let Some(command) = &entry.command else { continue };
        let term = entry.term.map(|term| format!(" ({})", term_words(term))).unwrap_or_default();
        words.push(format!("{}: {}{term}", entry.index, command.brief()));
    }
    format!("[{}]", words.join(", "))
}
