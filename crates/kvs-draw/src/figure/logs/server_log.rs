//! A server's replicated log as the logs figure sees it: its latest entries, and the entries that they replaced.

use kvs_player::RecordedState;
use kvs_process::process::NodeId;
use kvs_process::status::{EntryState, LogEntry, ServerRole, StatusSnapshot};
use kvs_process::store::Role;
use kvs_sim::world::World;

use crate::figure::{RunView, restarted};

/// How many of a log's latest entries are read.
const ENTRIES_MAX: usize = 40;

/// Returns the logs of one replica group. If the store has several groups, this is the one that changed last.
pub(super) fn logs_of_active_group<'a>(run: RunView<'_>, states: &'a [RecordedState]) -> Vec<ServerLog<'a>> {
    let last_changed = states.last().map_or(0, |state| state.node.0);
    let active = run.config.groups().find(|group| group.contains(&last_changed));
    let group = active.or_else(|| run.config.groups().next()).unwrap_or_default();
    group
        .map(NodeId)
        .filter(|node| matches!(run.config.role(*node), Role::Server | Role::Replica))
        .filter_map(|node| ServerLog::new(run.world, node, states))
        .collect()
}

pub(super) struct ServerLog<'a> {
    pub(super) node: NodeId,
    /// The server's role, term and log entries.
    pub(super) status: StatusSnapshot,
    /// Whether its store does without consensus.
    pub(super) may_diverge: bool,
    /// The statuses that the server has had recently, oldest first.
    past: Vec<&'a StatusSnapshot>,
}

impl<'a> ServerLog<'a> {
    /// Reads the log of `node`, even if the server is down. Returns `None` if the server doesn't report a status.
    fn new(world: &World, node: NodeId, states: &'a [RecordedState]) -> Option<Self> {
        let past: Vec<&StatusSnapshot> = states
            .iter()
            .filter(|state| state.node == node)
            .filter_map(|state| state.status.as_ref())
            .collect();
        let status = if world.is_up(node) {
            read_status(world, node)?
        } else {
            status_while_down(world, node, past.last().copied())?
        };
        Some(Self {
            node,
            status,
            may_diverge: world.node(node).status().may_diverge,
            past,
        })
    }

    pub(super) fn entry(&self, index: u64) -> Option<&LogEntry> {
        self.status
            .log
            .iter()
            .find(|entry| entry.index == index && entry.state != EntryState::Hole)
    }

    pub(super) fn has_copy_of(&self, entry: &LogEntry) -> bool {
        self.entry(entry.index).is_some_and(|own| own.is_copy_of(entry))
    }

    /// Whether the server has applied an entry at this index, and no longer has the entry itself.
    pub(super) fn is_compacted(&self, index: u64) -> bool {
        index < self.status.next_to_apply && self.entry(index).is_none()
    }

    /// Whether the server's copy of an entry counts toward committing it.
    pub(super) fn is_voter(&self) -> bool {
        self.status.is_member() && self.status.role != ServerRole::Idle
    }

    /// Whether another entry has taken the place of one that the server had accepted.
    pub(super) fn has_overwritten_entry(&self) -> bool {
        let mut entries = self.status.log.iter();
        entries.any(|entry| entry.state != EntryState::Hole && self.replaced_entry(entry.index).is_some())
    }

    /// Returns the latest entry that the server had accepted at this index, and has since overwritten or deleted.
    pub(super) fn replaced_entry(&self, index: u64) -> Option<&LogEntry> {
        // An entry that was compacted, or that comes before the part of the log that we have read, is missing but
        // wasn't replaced.
        let is_before_log = self.status.log.first().is_some_and(|first| first.index > index);
        if self.is_compacted(index) || is_before_log {
            return None;
        }

        let current = self.entry(index);
        self.past
            .iter()
            .rev()
            .flat_map(|status| &status.log)
            .filter(|old| old.index == index && old.state >= EntryState::Accepted)
            .find(|old| current.is_none_or(|current| !current.is_copy_of(old)))
    }
}

/// Whether the server that has this entry knows that it is committed.
pub(super) fn is_committed(entry: &LogEntry) -> bool {
    entry.state >= EntryState::Chosen
}

/// Returns the status of a running server, with more of its log than a [`StatusSnapshot`] normally has.
fn read_status(world: &World, node: NodeId) -> Option<StatusSnapshot> {
    let server = world.node(node);
    let mut log: Vec<LogEntry> = server
        .status()
        .log
        .into_iter()
        .flatten()
        .rev()
        .take(ENTRIES_MAX)
        .collect();
    log.reverse();
    Some(StatusSnapshot {
        log,
        ..server.status().snapshot()?
    })
}

/// Returns the status of a crashed server as it was before the crash, but only with the entries that are on its disk.
fn status_while_down(world: &World, node: NodeId, before_crash: Option<&StatusSnapshot>) -> Option<StatusSnapshot> {
    let recovered = read_status(&restarted(world, node), node)?;
    let Some(mut status) = before_crash.cloned() else {
        return Some(recovered);
    };

    let first_index = status.log.first().map_or(0, |first| first.index);
    status
        .log
        .retain(|entry| recovered.log.iter().any(|on_disk| on_disk.is_copy_of(entry)));

    // The status from before the crash has only the end of the log, so take the older entries from the disk.
    let older = recovered
        .log
        .iter()
        .take_while(|entry| entry.index < first_index)
        .cloned();
    status.log.splice(..0, older);
    status.next_to_apply = recovered.next_to_apply;
    Some(status)
}
