//! Captures the state of a server, so that a story can compare it before and after a step, and print it at the end.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::status::{EntryState, LogEntry, ServerRole, Term};
use kvs_process::store::{ClusterConfig, Names};

use super::data::{data_lines, shows_debug_fields};
use super::logs;
use super::words::{field_words, term_words};
use crate::world::World;

/// An owned copy of a server's [status](kvs_process::status::ServerStatus) and data.
#[derive(Clone)]
pub(super) struct ServerSnapshot {
    pub(super) role: Option<ServerRole>,
    pub(super) leads: bool,
    pub(super) term: Option<Term>,
    /// The log entries that have a command, or `None` if the server doesn't expose a log.
    log: Option<Vec<LogEntry>>,
    /// The index of the log entry that the server will execute next.
    pub(super) next_to_apply: u64,
    /// The server's data, with one line per key or field. Empty if the server has a log, because the story then
    /// describes the log instead.
    pub(super) data: Vec<String>,
    /// Whether `data` holds the `Debug` fields of the server's process rather than keys and values.
    pub(super) has_debug_fields: bool,
}

impl ServerSnapshot {
    pub(super) fn new(config: &ClusterConfig, names: &Names, world: &World, node: NodeId) -> Self {
        let status = world.node(node).status();
        let log: Option<Vec<_>> = status
            .log
            .map(|log| log.filter(|entry| entry.command.is_some()).collect());
        let data = if log.is_none() {
            data_with_status_fields(config, names, world, node)
        } else {
            Vec::new()
        };
        Self {
            role: status.role,
            leads: status.leads,
            term: status.term,
            log,
            next_to_apply: status.next_to_apply,
            data,
            has_debug_fields: world
                .node(node)
                .as_server()
                .is_some_and(|server| shows_debug_fields(config, server)),
        }
    }

    pub(super) fn has_log(&self) -> bool {
        self.log.is_some()
    }

    pub(super) fn log(&self) -> &[LogEntry] {
        self.log.as_deref().unwrap_or_default()
    }

    /// Whether the entry is in the server's log, or may have been there before the log was compacted.
    pub(super) fn may_have(&self, entry: &LogEntry) -> bool {
        let is_before_log = self.log().first().is_none_or(|first| entry.index < first.index);
        logs::contains(self.log(), entry) || (is_before_log && entry.index < self.next_to_apply)
    }

    /// Describes the server in one line: `leader in term 1, log [1: x=1 (term 1)], committed up to 1`.
    pub(super) fn summary(&self) -> String {
        let mut parts = Vec::new();
        if let Some(role) = self.role {
            let term = self
                .term
                .map(|term| format!(" in {}", term_words(term)))
                .unwrap_or_default();
            parts.push(format!("{}{term}", role.name()));
        }
        if let Some(log) = &self.log {
            parts.push(format!("log {}", logs::summary(log)));
            if let Some(last) = log.iter().rfind(|entry| entry.state >= EntryState::Chosen) {
                parts.push(format!("committed up to {}", last.index));
            } else if self.next_to_apply > 1 && self.term.is_some_and(Term::identifies_entries) {
                // The committed entries have all been compacted out of the log, so report the last executed index
                // instead.
                parts.push(format!("committed up to {}", self.next_to_apply - 1));
            }
        }
        parts.extend(self.data.iter().cloned());
        if parts.is_empty() {
            "nothing".into()
        } else {
            parts.join(", ")
        }
    }
}

/// Returns the data of a server. If the server doesn't expose its storage, adds the fields of its status.
fn data_with_status_fields(config: &ClusterConfig, names: &Names, world: &World, node: NodeId) -> Vec<String> {
    let mut lines = data_lines(config, world, node);
    if world.node(node).as_server().is_some_and(|server| !server.has_storage()) {
        for field in world.node(node).status().into_fields() {
            if let Some(value) = field.value {
                lines.push(format!("{} = {}", field.name, field_words(&value, names)));
            }
        }
    }
    lines
}
