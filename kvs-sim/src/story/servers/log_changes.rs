//! The methods of [`ServerTracker`] that describe how a step changes a server's replicated log.
//!
//! Each method compares the two snapshots in a [`ServerStep`], `before` and `now`, and adds its sentences to that step.
//! Only the first sentence that [asks for the step's cause](ServerStep::take_cause_clause) gets it, so that the story
//! doesn't repeat itself.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::status::{EntryState, LogEntry, Term};

use super::{ServerStep, ServerTracker};
use crate::story::facts::FactKind;
use crate::story::logs;
use crate::story::messages::{Quoting, StepCause};
use crate::words::list;

impl ServerTracker<'_> {
    pub(super) fn describe_removed_entries(&self, step: &mut ServerStep<'_>) {
        let ServerStep {
            name,
            before,
            now,
            cause,
            ..
        } = *step;
        // Executed entries that vanish from the start of the log have normally been compacted. But if a peer's message
        // empties the whole log, and the server has executed nothing new, we report the entries as dropped.
        let is_wiped = cause.peer().is_some() && now.log().is_empty() && now.next_to_apply <= before.next_to_apply;
        let (compacted, dropped): (Vec<_>, Vec<_>) = logs::difference(before.log(), now.log())
            .into_iter()
            .partition(|entry| now.may_have(entry) && !is_wiped);
        if let Some(last) = compacted.last() {
            step.add(
                FactKind::Change,
                format!("{name} compacts its log up to entry {}", last.index),
            );
        }
        if dropped.is_empty() {
            return;
        }

        let mut entries = logs::full_name(&dropped);
        if dropped
            .iter()
            .all(|entry| self.known_entries[self.group(step.server)].is_committed(entry))
        {
            entries = format!("the committed {entries}");
        }
        if step.is_boot() {
            step.add(FactKind::Change, format!("{name} no longer has {entries}"));
        } else {
            let cause = step.take_cause_clause(self.names, Quoting::Content);
            step.add_unusual(format!("{name} drops {entries}{cause}"));
        }
    }

    /// Records and describes new log entries. The first server to have an entry "appends" it, and any server that gets
    /// the entry later "stores" a copy.
    pub(super) fn track_added_entries(&mut self, step: &mut ServerStep<'_>) {
        let group = self.group(step.server);
        let mut copies = Vec::new();
        for entry in logs::difference(step.now.log(), step.before.log()) {
            let is_new = self.known_entries[group].add(entry);
            if !is_new {
                copies.push(entry);
            } else if self.has_peers() || entry.requests().next().is_some() {
                self.describe_append(step, entry);
            }
        }
        self.describe_copies(step, &copies);
    }

    fn describe_append(&self, step: &mut ServerStep<'_>, entry: &LogEntry) {
        let ServerStep {
            server, name, cause, ..
        } = *step;
        let entry_name = self.known_entries[self.group(server)].name(&[entry]);
        let is_from_client = matches!(cause, StepCause::Message(_)) && cause.peer().is_none();
        let kind = match entry.requests().next() {
            Some(request) if is_from_client && entry.requests().count() == 1 => FactKind::Append {
                request,
                server,
                short: format!("appends it as {entry_name}"),
            },
            _ => FactKind::Change,
        };
        step.add(kind, format!("{name} appends {} as {entry_name}", logs::command(entry)));
    }

    fn describe_copies(&self, step: &mut ServerStep<'_>, copies: &[&LogEntry]) {
        let ServerStep {
            server,
            name,
            now,
            cause,
            ..
        } = *step;
        let Some(first) = copies.first() else { return };
        let mut entries = self.known_entries[self.group(server)].name(copies);
        if cause.is_stale_message() {
            entries += &step.take_cause_clause(self.names, Quoting::Kind);
        }
        let text = format!("{name} stores {entries}");
        step.add(FactKind::Copy { server, entries }, text);

        // If the new entries were copied from the sender's log, the two logs should also agree on all earlier entries.
        // Point out any that differ.
        if let Some((sender, sender_log)) = self.sender_log(step)
            && logs::contains(sender_log, first)
        {
            let earlier = now.log().iter().filter(|entry| entry.index < first.index);
            let conflicting: Vec<_> = earlier
                .filter(|entry| logs::conflict(sender_log, entry).is_some())
                .collect();
            if !conflicting.is_empty() {
                let entries = logs::full_name(&conflicting);
                step.add(
                    FactKind::Change,
                    format!("{name} keeps {entries}, although {sender}'s log differs there"),
                );
            }
        }
    }

    /// Adds a fact if the index of the server's last executed entry has decreased without a restart.
    pub(super) fn describe_rollback(&self, step: &mut ServerStep<'_>) {
        let ServerStep { name, before, now, .. } = *step;
        if now.has_log() && now.next_to_apply < before.next_to_apply && !step.is_boot() {
            let from = before.next_to_apply - 1;
            let to = now.next_to_apply.saturating_sub(1);
            let cause = step.take_cause_clause(self.names, Quoting::Content);
            step.add_unusual(format!(
                "{name}'s last executed entry goes back from {from} to {to}{cause}"
            ));
        }
    }

    /// Records and describes the entries that this step commits before any other server has. Points it out if fewer
    /// than a majority of the servers have the last of them.
    pub(super) fn track_commits(&mut self, step: &mut ServerStep<'_>) {
        let ServerStep {
            server,
            name,
            now,
            cause,
            ..
        } = *step;
        let group = self.group(server);
        let committed = self.note_commits(step);
        let Some(last) = committed.last() else { return };

        let is_from_old_term = last.term.is_some_and(Term::identifies_entries) && last.term < now.term;
        let mut text = match now.term {
            Some(term) if is_from_old_term => format!("{name}, in {term}, commits {}", logs::full_name(&committed)),
            _ => format!("{name} commits {}", self.known_entries[group].name(&committed)),
        };

        if let Some(holders) = self.minority_holders(last, group) {
            text += &step.take_cause_clause(self.names, Quoting::Content);
            let verb = if holders.len() == 1 { "has" } else { "have" };
            let entry = if committed.len() == 1 {
                "it".into()
            } else {
                logs::short_name(&[last])
            };
            text += &format!(". Only {} {verb} {entry}", list(holders));
            if let Some((sender, sender_log)) = self.sender_log(step)
                && let Some(other) = logs::conflict(sender_log, last)
            {
                text += &format!(", and {sender} has {}", logs::full_name(&[other]));
            }
            step.add_unusual(text);
        } else {
            if !now.leads || cause.is_stale_message() {
                text += &step.take_cause_clause(self.names, Quoting::Kind);
            }
            step.add(FactKind::Change, text);
        }
    }

    /// Records and returns the entries that this step commits, and that no server has committed before.
    fn note_commits<'s>(&mut self, step: &ServerStep<'s>) -> Vec<&'s LogEntry> {
        let group = self.group(step.server);
        let mut committed = Vec::new();
        for entry in step.now.log() {
            // Skip an index that this server had already committed. Even if the entry there is new, it only looks
            // committed because it is below the commit index.
            if logs::entry_at(step.before.log(), entry.index).is_some_and(|old| old.state >= EntryState::Chosen) {
                continue;
            }
            let is_first_commit = self.known_entries[group].note_commit(entry);
            if is_first_commit {
                committed.push(entry);
            }
        }
        committed
    }

    /// Returns the names of the servers that have an entry, if they are known to be less than a majority of the group.
    fn minority_holders(&self, entry: &LogEntry, group: usize) -> Option<Vec<String>> {
        // We can only count copies if an entry's term and index identify it, as in Raft. In other protocols, a server
        // may have accepted an entry without showing it in its log.
        if !entry.term.is_some_and(Term::identifies_entries) {
            return None;
        }

        let mut replicas = 0;
        let mut holders = Vec::new();
        for (server, snapshot) in self.config.server_ids().zip(&self.snapshots) {
            if self.group(server) == group && snapshot.has_log() {
                replicas += 1;
                if snapshot.may_have(entry) {
                    holders.push(self.names.name(server).into());
                }
            }
        }
        (holders.len() * 2 <= replicas).then_some(holders)
    }
}
