//! The methods of [`MoveCaption`] that find out how a [move](crate::moves) has changed a server.
//!
//! They compare the server before and after the move: its role, its log, its [data](data_lines), and the extra
//! [`Field`]s that its protocol reports in its status, such as whom it has voted for.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::status::{Field, FieldValue, LogEntry, StatusSnapshot};
use kvs_process::store::Names;

use super::{MoveCaption, status};
use crate::moves::{MoveInput, Play};
use crate::story::change::{ServerChange, Verb};
use crate::story::data::{abridge, data_lines};
use crate::story::words::{field_words, term_words};
use crate::words::list;

/// The lines of a server's data that a move has added and removed. A changed value shows up in both lists.
pub(super) struct DataChanges {
    pub(super) added: Vec<String>,
    removed: Vec<String>,
}

impl MoveCaption<'_> {
    /// Returns the changes to a server's role and log. For a server without a log, includes the changes to its data.
    pub(super) fn changes(&self, server: NodeId) -> Vec<ServerChange> {
        let mut changes = Vec::new();
        if self.panics(server) {
            return changes;
        }

        if let Some(before) = status(self.before, server).snapshot()
            && let Some(after) = status(self.after, server).snapshot()
        {
            if let Some(change) = role_change(&before, &after) {
                changes.push(change);
            }
            changes.extend(log_changes(&before, &after, self.names));
        }

        if status(self.before, server).log.is_none() && status(self.after, server).log.is_none() {
            let DataChanges { added, removed } = self.data_changes(server);
            if !added.is_empty() {
                changes.push(Verb::Have.with(list(added.iter().map(|line| abridge(line)).collect())));
            } else if !removed.is_empty() {
                changes.push(Verb::NoLongerHave.with(list(removed)));
            }
        }
        changes
    }

    pub(super) fn data_changes(&self, server: NodeId) -> DataChanges {
        let before = data_lines(self.config(), self.before.runner().world(), server);
        let after = data_lines(self.config(), self.after.runner().world(), server);
        DataChanges {
            added: after.iter().filter(|line| !before.contains(line)).cloned().collect(),
            removed: before.iter().filter(|line| !after.contains(line)).cloned().collect(),
        }
    }

    /// Lists the status fields that have changed, as in ` (voted for S1)`. Returns an empty string if there are none.
    pub(super) fn describe_new_fields(&self, server: NodeId) -> String {
        let is_reboot = matches!(self.action, MoveInput::Reboot(_));
        let mut phrases = Vec::new();
        for field in self.new_fields(server) {
            let phrase = match &field.value {
                None if is_reboot => format!("{}: none", field.name),
                // Skip a field that is empty or holds a log entry. The caption already mentions the entry, as a change
                // of the log or as part of a message.
                None | Some(FieldValue::Entry(_)) => continue,
                Some(value) => format!("{} {}", field.name, field_words(value, self.names)),
            };
            // Leave out values with nested structs, which are too hard to read in a sentence.
            if phrase.matches('{').count() <= 1 {
                phrases.push(phrase);
            }
        }
        if phrases.is_empty() {
            String::new()
        } else {
            format!(" ({})", phrases.join(", "))
        }
    }

    /// Returns the status fields that the move has added or changed, with their new values.
    pub(in crate::story) fn new_fields(&self, server: NodeId) -> Vec<Field> {
        fields_only_in(self.after, self.before, server)
    }

    /// Returns the status fields that the move has removed or changed, with their old values.
    pub(in crate::story) fn lost_fields(&self, server: NodeId) -> Vec<Field> {
        fields_only_in(self.before, self.after, server)
    }
}

/// Returns the status fields that a server has in `play`, but that are missing or different in `other`.
fn fields_only_in(play: &Play, other: &Play, server: NodeId) -> Vec<Field> {
    let mut fields = status(play, server).into_fields();
    let other_fields = status(other, server).into_fields();
    fields.retain(|field| !other_fields.contains(field));
    fields
}

fn role_change(before: &StatusSnapshot, after: &StatusSnapshot) -> Option<ServerChange> {
    let role = after.role.name();
    match after.term.map(term_words) {
        Some(term) if after.leads && (!before.leads || before.term != after.term) => {
            Some(Verb::Become.with(format!("{role} of {term}")))
        }
        Some(term) if after.term > before.term => Some(Verb::Enter.with(term)),
        Some(term) if after.term < before.term => Some(Verb::BeBackIn.with(term)),
        _ => (before.leads != after.leads).then(|| Verb::Become.with(role.into())),
    }
}

fn log_changes(before: &StatusSnapshot, after: &StatusSnapshot, names: &Names) -> Vec<ServerChange> {
    let log = after.log_changes(before);
    // An entry that is stored and committed in the same move is only mentioned as committed.
    let stored: Vec<&LogEntry> = log
        .added
        .iter()
        .copied()
        .filter(|entry| !log.committed.contains(entry))
        .collect();

    let mut changes = Vec::new();
    for (verb, entries) in [
        (Verb::Drop, &log.dropped),
        (Verb::Store, &stored),
        (Verb::Commit, &log.committed),
    ] {
        if !entries.is_empty() {
            let phrases = entries.iter().map(|entry| entry_words(entry, names)).collect();
            changes.push(verb.with(list(phrases)));
        }
    }
    changes
}

/// Describes a log entry, as in "Bob's read" or "`seat=Alice` from term 1".
fn entry_words(entry: &LogEntry, names: &Names) -> String {
    let words = match entry.command.as_ref().map(|command| (command, command.requests())) {
        Some((_, [request])) if !request.op.is_write() => format!("{}'s read", names.name(request.id.client.node)),
        Some((command, _)) => format!("`{}`", command.brief()),
        None => "a hole".into(),
    };
    match entry.term {
        Some(term) if term.identifies_entries() => format!("{words} from {term}"),
        _ => words,
    }
}
