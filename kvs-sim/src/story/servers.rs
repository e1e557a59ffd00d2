//! Describes how each step of a timed run changes a server.
//!
//! A [`ServerTracker`] keeps a snapshot of every server. After a step, it compares the server's new state with the old
//! snapshot, and writes a sentence for each change of the role, the log or the data. It also looks at the other servers
//! to point out anything suspicious, such as a new leader that lacks a committed entry.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::status::{EntryState, LogEntry, ServerRole, Term};
use kvs_process::store::{ClusterConfig, Names};

use super::data::key_of;
use super::facts::FactKind;
use super::logs::{self, KnownEntries};
use super::messages::{Quoting, StepCause};
use super::snapshot::ServerSnapshot;
use super::words::term_words;
use crate::words::list;
use crate::world::World;

/// The state of every server after its latest step.
pub(super) struct ServerTracker<'a> {
    config: &'a ClusterConfig,
    names: &'a Names,
    /// Indexed by server.
    snapshots: Vec<ServerSnapshot>,
    /// Indexed by replica group, since each group has a log of its own.
    entries: Vec<KnownEntries>,
}

/// The description of one step of a server.
#[derive(Default)]
pub(super) struct StepFacts {
    /// The kind and the text of each fact.
    pub(super) facts: Vec<(FactKind, String)>,
    /// Whether the step does something that a correct server seldom does, such as dropping log entries.
    pub(super) is_unusual: bool,
}

impl<'a> ServerTracker<'a> {
    pub(super) fn new(world: &World, config: &'a ClusterConfig, names: &'a Names) -> Self {
        let snapshots = config
            .server_ids()
            .map(|server| ServerSnapshot::new(config, names, world, server))
            .collect();
        let entries = config.server_ids().map(|_| KnownEntries::default()).collect();
        let mut tracker = Self {
            config,
            names,
            snapshots,
            entries,
        };
        for server in config.server_ids() {
            let group = tracker.group(server);
            for entry in tracker.snapshots[server.index()].log() {
                tracker.entries[group].add(entry);
                tracker.entries[group].note_commit(entry);
            }
        }
        tracker
    }

    /// Returns the term of a node, or `None` if the node is a client or has no term.
    pub(super) fn term(&self, node: NodeId) -> Option<Term> {
        self.snapshots.get(node.index())?.term
    }

    /// Describes a server in one line, as it was after its last complete step. `note` is appended to its name.
    pub(super) fn summary(&self, server: NodeId, note: &str) -> String {
        format!(
            "{}{note}: {}",
            self.names.name(server),
            self.snapshots[server.index()].summary()
        )
    }

    /// Updates the snapshot of a server that has just taken a step, and describes what has changed.
    pub(super) fn after_step(&mut self, world: &World, server: NodeId, cause: &StepCause) -> StepFacts {
        let now = ServerSnapshot::new(self.config, self.names, world, server);
        let before = core::mem::replace(&mut self.snapshots[server.index()], now.clone());
        let mut step = ServerStep {
            server,
            name: self.names.name(server),
            cause,
            before: &before,
            now: &now,
            is_cause_mentioned: false,
            output: StepFacts::default(),
        };

        // The only server of a shard always leads and commits all that it appends, so neither is worth mentioning.
        if self.has_peers() {
            self.describe_role(&mut step);
        }
        self.describe_removed_entries(&mut step);
        self.describe_added_entries(&mut step);
        if self.has_peers() {
            self.describe_rollback(&mut step);
            self.describe_commits(&mut step);
        }
        self.describe_data(&mut step);
        step.output
    }

    fn has_peers(&self) -> bool {
        self.config.sharding.is_none() || self.config.group_size() > 1
    }

    /// Returns the index of a server's replica group.
    fn group(&self, server: NodeId) -> usize {
        (server.0 / self.config.group_size().max(1)) as usize
    }

    fn describe_role(&self, step: &mut ServerStep<'_>) {
        let ServerStep { name, before, now, .. } = *step;
        if now.term < before.term
            && let Some(term) = now.term
        {
            let cause = step.mention_cause(self.names, Quoting::Kind);
            step.add(
                FactKind::Change,
                format!("{name} is back in {}{cause}", term_words(term)),
            );
        }

        let Some(role) = now.role else { return };
        let is_elected = now.leads && (!before.leads || now.term != before.term || step.is_boot());
        let is_common_role = matches!(
            role,
            ServerRole::Follower | ServerRole::Candidate | ServerRole::PreCandidate
        );
        if is_elected {
            let term = now
                .term
                .map(|term| format!(" of {}", term_words(term)))
                .unwrap_or_default();
            let cause = step.mention_cause(self.names, Quoting::Kind);
            let missing = self.missing_entries_clause(step);
            step.add(
                FactKind::Election,
                format!("{name} becomes {}{term}{cause}{missing}", role.name()),
            );
            self.compare_with_voter(step);
        } else if before.role != now.role && !is_common_role && !role.is_leading() {
            step.add(FactKind::Change, format!("{name} is now {}", role.name()));
        }
    }

    /// Returns a clause about the committed entries that a new leader lacks, if there are any.
    fn missing_entries_clause(&self, step: &ServerStep<'_>) -> String {
        let entries = &self.entries[self.group(step.server)];
        let missing: Vec<_> = entries.committed().filter(|entry| !step.now.may_have(entry)).collect();
        if missing.is_empty() || !step.now.has_log() {
            return String::new();
        }
        format!(", without the committed {}", entries.name(&missing))
    }

    /// If a new leader lacks the last entry of the server that cast the deciding vote, says where both logs end.
    fn compare_with_voter(&self, step: &mut ServerStep<'_>) {
        let Some((voter, voter_log)) = self.sender_log(step) else {
            return;
        };
        let Some(last) = voter_log.last().filter(|last| !step.now.may_have(last)) else {
            return;
        };
        let own = match step.before.log().last() {
            Some(own) => format!("{}'s ends with {}", step.name, logs::full_name(&[own])),
            None => format!("{}'s is empty", step.name),
        };
        step.add(
            FactKind::Change,
            format!("{voter}'s log ends with {}, while {own}", logs::full_name(&[last])),
        );
    }

    /// Returns the name and the log of the server whose message has caused a step, if the two logs are comparable.
    fn sender_log(&self, step: &ServerStep<'_>) -> Option<(&'a str, &[LogEntry])> {
        let sender = step.cause.peer()?;
        if self.group(sender) != self.group(step.server) || !step.now.has_log() {
            return None;
        }
        let snapshot = self.snapshots.get(sender.index())?;
        Some((self.names.name(sender), snapshot.log()))
    }

    fn describe_removed_entries(&self, step: &mut ServerStep<'_>) {
        let ServerStep {
            name,
            before,
            now,
            cause,
            ..
        } = *step;
        // If a peer's message empties the log, we only call that compaction if the executed index advances, too.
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
            .all(|entry| self.entries[self.group(step.server)].is_committed(entry))
        {
            entries = format!("the committed {entries}");
        }
        if step.is_boot() {
            step.add(FactKind::Change, format!("{name} no longer has {entries}"));
        } else {
            let cause = step.mention_cause(self.names, Quoting::Content);
            step.add_unusual(format!("{name} drops {entries}{cause}"));
        }
    }

    /// The first server to have an entry "appends" it. Any server that gets the entry later "stores" a copy.
    fn describe_added_entries(&mut self, step: &mut ServerStep<'_>) {
        let group = self.group(step.server);
        let mut copies = Vec::new();
        for entry in logs::difference(step.now.log(), step.before.log()) {
            let is_new = self.entries[group].add(entry);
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
        let entry_name = self.entries[self.group(server)].name(&[entry]);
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
        let mut text = self.entries[self.group(server)].name(copies);
        if cause.is_stale_message() {
            text += &step.mention_cause(self.names, Quoting::Kind);
        }
        step.add(FactKind::Copy(server), text);

        // If the entries come from the sender's log, the two logs should also agree on all earlier entries.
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

    fn describe_rollback(&self, step: &mut ServerStep<'_>) {
        let ServerStep { name, before, now, .. } = *step;
        if now.has_log() && now.next_to_apply < before.next_to_apply && !step.is_boot() {
            let from = before.next_to_apply - 1;
            let to = now.next_to_apply.saturating_sub(1);
            let cause = step.mention_cause(self.names, Quoting::Content);
            step.add_unusual(format!(
                "{name}'s last executed entry goes back from {from} to {to}{cause}"
            ));
        }
    }

    fn describe_commits(&mut self, step: &mut ServerStep<'_>) {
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
            _ => format!("{name} commits {}", self.entries[group].name(&committed)),
        };

        if let Some(holders) = self.minority_with(last, group) {
            text += &step.mention_cause(self.names, Quoting::Content);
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
                text += &step.mention_cause(self.names, Quoting::Kind);
            }
            step.add(FactKind::Change, text);
        }
    }

    /// Records and returns the entries that this step commits, and that no server has committed before.
    fn note_commits<'s>(&mut self, step: &ServerStep<'s>) -> Vec<&'s LogEntry> {
        let group = self.group(step.server);
        let mut committed = Vec::new();
        for entry in step.now.log() {
            // An entry that overwrites a committed entry only looks committed, because it is below the commit index.
            if logs::entry_at(step.before.log(), entry.index).is_some_and(|old| old.state >= EntryState::Chosen) {
                continue;
            }
            let is_first_commit = self.entries[group].note_commit(entry);
            if is_first_commit {
                committed.push(entry);
            }
        }
        committed
    }

    /// Returns the names of the servers that have an entry, if they are known to be less than a majority of the group.
    fn minority_with(&self, entry: &LogEntry, group: usize) -> Option<Vec<String>> {
        // Counting only works for protocols like Raft. In others, a server may accept an entry without showing it.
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

    fn describe_data(&self, step: &mut ServerStep<'_>) {
        let ServerStep {
            server,
            name,
            before,
            now,
            cause,
            ..
        } = *step;
        let new: Vec<String> = now
            .data
            .iter()
            .filter(|line| !before.data.contains(line))
            .cloned()
            .collect();
        if now.has_debug_fields {
            if !new.is_empty() {
                step.add(
                    FactKind::Fields { server, new },
                    cause.clause(self.names, Quoting::Content),
                );
            }
            return;
        }

        if !new.is_empty() {
            let kind = if matches!(cause, StepCause::Timer(_)) {
                FactKind::Tick(server)
            } else {
                FactKind::Change
            };
            let text = if cause.peer().is_some() {
                format!(
                    "{name} has {}{}",
                    new.join(", "),
                    cause.clause(self.names, Quoting::Kind)
                )
            } else {
                format!("{name} now has {}", new.join(", "))
            };
            step.add(kind, text);
        }

        let still_has_key = |key: &str| now.data.iter().any(|line| key_of(line) == key);
        let gone: Vec<String> = before
            .data
            .iter()
            .filter(|line| !still_has_key(key_of(line)))
            .cloned()
            .collect();
        if !gone.is_empty() {
            step.add(FactKind::Change, format!("{name} no longer has {}", gone.join(", ")));
        }
    }
}

/// The step that is being described, with the facts found so far.
struct ServerStep<'a> {
    server: NodeId,
    name: &'a str,
    cause: &'a StepCause,
    before: &'a ServerSnapshot,
    now: &'a ServerSnapshot,
    is_cause_mentioned: bool,
    output: StepFacts,
}

impl ServerStep<'_> {
    fn add(&mut self, kind: FactKind, text: String) {
        self.output.facts.push((kind, text));
    }

    fn add_unusual(&mut self, text: String) {
        self.output.is_unusual = true;
        self.add(FactKind::Change, text);
    }

    /// Returns a clause about the step's cause on the first call, and an empty string afterward to avoid repetition.
    fn mention_cause(&mut self, names: &Names, quoting: Quoting) -> String {
        if self.is_cause_mentioned {
            return String::new();
        }
        self.is_cause_mentioned = true;
        self.cause.clause(names, quoting)
    }

    fn is_boot(&self) -> bool {
        matches!(self.cause, StepCause::Boot)
    }
}
