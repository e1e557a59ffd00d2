//! Describes how each step of a timed run changes a server.
//!
//! A [`ServerTracker`] keeps a snapshot of every server. After a step, it compares the server's new state with the old
//! snapshot, and writes a sentence for each change of the role, the log or the data. It also looks at the other servers
//! to point out anything suspicious, such as a new leader that lacks a committed entry.
//!
//! This file covers roles and data, and [`log_changes`] covers the log.

mod log_changes;

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::status::{LogEntry, ServerRole, Term};
use kvs_process::store::{ClusterConfig, Names};

use super::data::key_of;
use super::facts::FactKind;
use super::fields::FieldChanges;
use super::logs::{self, KnownEntries};
use super::messages::{Quoting, StepCause};
use super::repeats::without_digits;
use super::snapshot::ServerSnapshot;
use super::words::term_words;
use crate::world::World;

/// The state of every server after its latest step.
pub(super) struct ServerTracker<'a> {
    config: &'a ClusterConfig,
    names: &'a Names,
    /// Indexed by server.
    snapshots: Vec<ServerSnapshot>,
    /// The log entries that any server has had so far. Indexed by replica group, since each has a log of its own.
    known_entries: Vec<KnownEntries>,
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
        let known_entries = config.server_ids().map(|_| KnownEntries::default()).collect();
        let mut tracker = Self {
            config,
            names,
            snapshots,
            known_entries,
        };
        for server in config.server_ids() {
            let group = tracker.group(server);
            for entry in tracker.snapshots[server.index()].log() {
                tracker.known_entries[group].add(entry);
                tracker.known_entries[group].note_commit(entry);
            }
        }
        tracker
    }

    /// Returns the term of a node, or `None` if the node is a client or has no term.
    pub(super) fn term(&self, node: NodeId) -> Option<Term> {
        self.snapshots.get(node.index())?.term
    }

    /// Describes the state of a server in one line, as it was after its last complete step.
    pub(super) fn summary(&self, server: NodeId) -> String {
        self.snapshots[server.index()].summary()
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

        // If a shard has only one server, that server always leads and commits everything that it appends. So only
        // mention roles and commits if it has peers.
        if self.has_peers() {
            self.describe_role(&mut step);
        }
        self.describe_removed_entries(&mut step);
        self.track_added_entries(&mut step);
        if self.has_peers() {
            self.describe_rollback(&mut step);
            self.track_commits(&mut step);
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
            let cause = step.take_cause_clause(self.names, Quoting::Kind);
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
            let cause = step.take_cause_clause(self.names, Quoting::Kind);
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
        let entries = &self.known_entries[self.group(step.server)];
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

    /// If a message from another server has caused `step`, returns that server's name and log. Returns `None` if the
    /// sender is in another replica group, or if the receiver has no log.
    fn sender_log(&self, step: &ServerStep<'_>) -> Option<(&'a str, &[LogEntry])> {
        let sender = step.cause.peer()?;
        if self.group(sender) != self.group(step.server) || !step.now.has_log() {
            return None;
        }
        let snapshot = self.snapshots.get(sender.index())?;
        Some((self.names.name(sender), snapshot.log()))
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
        let changed: Vec<String> = now
            .data
            .iter()
            .filter(|line| !before.data.contains(line))
            .cloned()
            .collect();
        if now.has_debug_fields {
            if !changed.is_empty() {
                let cause = cause.describe(self.names, Quoting::Content);
                let changes = FieldChanges::new(server, &changed, cause);
                let text = changes.sentence(self.names);
                step.add(FactKind::Fields(changes), text);
            }
            return;
        }

        if !changed.is_empty() {
            let kind = if matches!(cause, StepCause::Timer(_)) {
                let pattern = without_digits(&changed.join(", "));
                FactKind::Tick { server, pattern }
            } else {
                FactKind::Change
            };
            let text = if cause.peer().is_some() {
                format!(
                    "{name} has {}{}",
                    changed.join(", "),
                    cause.clause(self.names, Quoting::Kind)
                )
            } else {
                format!("{name} now has {}", changed.join(", "))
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

    /// Returns a clause such as ` after its timer fires` the first time that it is called for this step. Later calls
    /// return an empty string, so that the cause is only mentioned once.
    fn take_cause_clause(&mut self, names: &Names, quoting: Quoting) -> String {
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
