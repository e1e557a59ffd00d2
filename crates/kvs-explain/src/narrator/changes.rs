//! The clauses for the changes of a server, and the line that sums up its state.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::process::{NodeId, part_not_in};
use kvs_process::replication::LogCommand;
use kvs_process::status::{Ballot, EntryState, FieldValue, LogEntry, ServerRole, StatusSnapshot, Term};
use kvs_process::store::Names;
use kvs_sim::words::term_words;

use super::lists::all_of;
use crate::events::{Change, Content, Item, LogChange, LogVerb, ServerState, Shown};

/// A longer field than this, in bytes, is shown with only the part that has changed.
const WHOLE_FIELD_MAX: usize = 48;
/// A longer line than this, in bytes, isn't quoted at all.
const LINE_LENGTH_MAX: usize = 120;
/// The most entries in the summary of a log.
const SUMMARY_ENTRIES_MAX: usize = 6;

pub(crate) fn clauses(changes: &[Change], server: NodeId, names: &Names) -> Vec<String> {
    let mut clauses = Vec::new();
    let mut data = DataChanges::default();
    let mut stored: &[LogEntry] = &[];
    for change in changes {
        match change {
            // A view names its primary, which only starts to lead once the backups are ready.
            Change::Elected(role, term @ Some(Term::View(_))) => {
                clauses.push(format!("now serves as {}{}", with_article(*role), in_term(*term)));
            }
            Change::Elected(role, term) | Change::Role(role, term) => {
                clauses.push(format!("becomes {}{}", with_article(*role), in_term(*term)));
            }
            Change::SteppedDown => clauses.push("steps down".into()),
            Change::LaterTerm(term) => clauses.push(format!("moves on to {}", term_words(*term))),
            Change::EarlierTerm(term) => clauses.push(format!("is back in {}", term_words(*term))),
            Change::Log(change) => {
                clauses.push(log_clause(change, stored, names));
                stored = &change.entries;
            }
            Change::TombstoneDropped(key) => clauses.push(format!("drops its tombstone for `{key}`")),
            Change::TombstoneAdded(key) => clauses.push(format!("stores a tombstone for `{key}`")),
            Change::Compacted(index) => clauses.push(format!("now has a snapshot up to entry {index}")),
            Change::Field(item) if let Some(clause) = vote_clause(item, server, names) => clauses.push(clause),
            Change::Value(Item { old, new: Some(new) }) if old.as_ref() == Some(new) => {
                clauses.push(format!("still has `{}`", new.line));
            }
            Change::Field(Item {
                old: Some(_),
                new: Some(new),
            }) if new.is_empty_collection() => clauses.push(format!("empties `{}`", new.name)),
            Change::Value(Item {
                old: Some(old),
                new: Some(new),
            }) if old.is_held_back() && !new.is_held_back() => {
                clauses.push(format!("now shows `{}` to readers", new.line));
            }
            Change::Value(item) | Change::Field(item) => data.add(item),
        }
    }
    if !data.gained.is_empty() {
        clauses.push(format!("now has {}", all_of(data.gained, "values")));
    }
    if !data.lost.is_empty() {
        clauses.push(format!("no longer has {}", all_of(data.lost, "values")));
    }
    clauses
}

/// Says that a server still leads in an old term.
pub(crate) fn replaced(server: NodeId, role: ServerRole, successor: NodeId, names: &Names) -> String {
    format!(
        "{} still acts as {}, because it hasn't heard that {} has taken over.",
        names.name(server),
        with_article(role),
        names.name(successor)
    )
}

/// A field that all consensus protocols name alike.
pub(super) enum Vote {
    For(NodeId),
    Promise(Ballot),
}

impl Vote {
    pub(super) fn in_field(field: &Shown) -> Option<Self> {
        match (&*field.name, &field.content) {
            ("voted for", Content::Field(FieldValue::Server(candidate))) => Some(Self::For(*candidate)),
            ("promised", Content::Field(FieldValue::Term(Term::Ballot(ballot)))) => Some(Self::Promise(*ballot)),
            _ => None,
        }
    }

    pub(super) fn noun(&self, names: &Names) -> String {
        match self {
            Self::For(candidate) => format!("its vote for {}", names.name(*candidate)),
            Self::Promise(ballot) => format!("its promise for ballot {ballot}"),
        }
    }
}

fn vote_clause(item: &Item, server: NodeId, names: &Names) -> Option<String> {
    let name_of = |candidate| {
        if candidate == server {
            "itself"
        } else {
            names.name(candidate)
        }
    };
    let is_lost = item.new.is_none();
    Some(match Vote::in_field(item.new.as_ref().or(item.old.as_ref())?)? {
        Vote::For(candidate) if is_lost => format!("has forgotten that it voted for {}", name_of(candidate)),
        Vote::For(candidate) => format!("votes for {}", name_of(candidate)),
        Vote::Promise(ballot) if is_lost => format!("has forgotten that it promised {ballot}"),
        Vote::Promise(ballot) => format!("promises ballot {ballot}"),
    })
}

/// The keys and fields that a step has changed, in the form in which they are quoted.
#[derive(Default)]
struct DataChanges {
    gained: Vec<String>,
    lost: Vec<String>,
}

impl DataChanges {
    fn add(&mut self, item: &Item) {
        let [old, new] = [&item.old, &item.new].map(|shown| shown.as_ref().map(|shown| &shown.line));
        let (quotes, line, age) = match (old, new) {
            (Some(old), Some(new)) if new.len() > WHOLE_FIELD_MAX => {
                match (part_not_in(new, old), part_not_in(old, new)) {
                    (None, Some(removed)) => (&mut self.lost, removed, "its old"),
                    (added, _) => (&mut self.gained, added.unwrap_or_else(|| new.clone()), "a new"),
                }
            }
            (_, Some(new)) => (&mut self.gained, new.clone(), "a new"),
            (Some(old), None) => (&mut self.lost, old.clone(), "its old"),
            (None, None) => return,
        };
        if line.len() > LINE_LENGTH_MAX && !item.name().is_empty() {
            quotes.push(format!("{age} value of `{}`", item.name()));
        } else {
            quotes.push(format!("`{line}`"));
        }
    }
}

/// Returns "the leader" or "a follower".
pub(crate) fn with_article(role: ServerRole) -> String {
    match role {
        ServerRole::Idle => "an idle spare".into(),
        ServerRole::NotAMember => "a non-member".into(),
        ServerRole::Acceptor => "an acceptor".into(),
        ServerRole::Middle => "a middle server of the chain".into(),
        _ if role.is_leading() || role == ServerRole::Tail => format!("the {}", role.name()),
        _ => format!("a {}", role.name()),
    }
}

/// Returns " in term 2", " with ballot 2.1", or nothing.
pub(crate) fn in_term(term: Option<Term>) -> String {
    match term {
        Some(term @ Term::Ballot(_)) => format!(" with {}", term_words(term)),
        Some(term) => format!(" in {term}"),
        None => String::new(),
    }
}

/// `just_named` are the entries that the previous clause has listed.
fn log_clause(change: &LogChange, just_named: &[LogEntry], names: &Names) -> String {
    let entries = match &change.entries[..] {
        [_] if change.entries == just_named => "it".into(),
        _ if change.entries == just_named => "them".into(),
        entries => all_of(
            entries
                .iter()
                .map(|entry| entry_words(entry, change.term, names))
                .collect(),
            "entries",
        ),
    };
    match (change.verb, &change.entries[..]) {
        (LogVerb::Lose, _) => format!("has lost {entries}"),
        (LogVerb::Drop, _) => format!("drops {entries}"),
        (LogVerb::Store, [entry]) if change.has_slots => match change.term {
            // These are the words of the papers on Paxos and Rabia, and on Raft.
            Some(Term::Ballot(_)) | None => format!("stores {entries} in slot {}", entry.index),
            Some(_) => format!("appends {entries} as entry {}", entry.index),
        },
        (LogVerb::Store, _) if change.role == Some(ServerRole::Participant) => format!("prepares {entries}"),
        (LogVerb::Store, _) => format!("stores {entries}"),
        (LogVerb::Commit, _) => format!("commits {entries}"),
        (LogVerb::Execute, _) => format!("executes {entries}"),
    }
}

/// Describes a log entry, as in "Bob's read". Adds its term if that isn't the `current` one.
fn entry_words(entry: &LogEntry, current: Option<Term>, names: &Names) -> String {
    let words = match &entry.command {
        Some(LogCommand::Op(request)) if !request.op.is_write() => {
            format!("{}'s read", names.name(request.id.client.node))
        }
        Some(LogCommand::Noop) | None => "a no-op".into(),
        Some(command) => format!("`{}`", command.brief()),
    };
    match entry.term {
        Some(term) if term.identifies_entries() && entry.term != current => format!("{words} from {term}"),
        _ => words,
    }
}

/// Describes a server in one line: `leader in term 1, log [1: x=1 (term 1)], committed up to 1`.
pub(crate) fn summary(server: &ServerState) -> String {
    let mut parts = Vec::new();
    if let Some(status) = &server.status {
        parts.push(format!("{}{}", status.role.name(), in_term(status.term)));
        if server.has_log {
            parts.push(log_summary(status));
        }
    }
    if !server.has_log {
        match &server.values {
            Some(values) => parts.extend(values.iter().map(|key| key.line.clone())),
            None => parts.push("too many keys to list".into()),
        }
        parts.extend(server.fields.iter().map(|field| field.line.clone()));
    }
    if parts.is_empty() {
        "nothing".into()
    } else {
        parts.join(", ")
    }
}

fn log_summary(status: &StatusSnapshot) -> String {
    let mut entries = Vec::new();
    for entry in &status.log {
        let Some(command) = &entry.command else { continue };
        let term = entry.term.map(|term| format!(" ({})", term_words(term)));
        entries.push(format!(
            "{}: {}{}",
            entry.index,
            command.brief(),
            term.unwrap_or_default()
        ));
    }
    if entries.len() > SUMMARY_ENTRIES_MAX {
        entries.splice(..entries.len() - SUMMARY_ENTRIES_MAX, ["…".into()]);
    }

    let log = format!("log [{}]", entries.join(", "));
    match status.log.iter().rfind(|entry| entry.state >= EntryState::Chosen) {
        Some(last) => format!("{log}, committed up to {}", last.index),
        // The committed entries may all have been compacted.
        None if status.next_to_apply > 1 && status.term.is_some_and(Term::identifies_entries) => {
            format!("{log}, committed up to {}", status.next_to_apply - 1)
        }
        None => log,
    }
}
