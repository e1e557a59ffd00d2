//! Finds out how a step has changed a server, by comparing what the server shows before and after it.

use alloc::vec::Vec;

use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::status::{EntryState, LogEntry, Need, ServerRole, StatusSnapshot, Term, Wait};
use kvs_process::store::{ClusterConfig, Names, Node};
use kvs_sim::world::World;

use super::shown::{Item, Shown, changed_items, shown_fields, shown_keys};

/// Once a server has more keys than this, its values are no longer compared, because that takes too long.
const KEYS_MAX: usize = 100;

/// A copy of what a server shows of itself.
pub(crate) struct ServerState {
    pub id: NodeId,
    pub status: Option<StatusSnapshot>,
    pub has_log: bool,
    /// The stored values. They aren't kept for a server with a log, whose log says the same, or with too many keys.
    pub values: Option<Vec<Shown>>,
    pub fields: Vec<Shown>,
    pub waits: Vec<Wait>,
    tombstones: Vec<Key>,
    /// Whether the positions in the log mean the same at all servers.
    has_slots: bool,
}

/// A change of a server in one step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    /// The server begins to lead.
    Elected(ServerRole, Option<Term>),
    SteppedDown,
    /// The server takes a role without beginning to lead, and maybe enters a new term with it.
    Role(ServerRole, Option<Term>),
    LaterTerm(Term),
    EarlierTerm(Term),
    Log(LogChange),
    Value(Item),
    Field(Item),
    /// The log now begins after this index.
    Compacted(u64),
    TombstoneAdded(Key),
    TombstoneDropped(Key),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct LogChange {
    pub verb: LogVerb,
    pub entries: Vec<LogEntry>,
    /// The server's term.
    pub term: Option<Term>,
    pub role: Option<ServerRole>,
    pub has_slots: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LogVerb {
    /// The entries are gone after a restart.
    Lose,
    Drop,
    Store,
    Commit,
    Execute,
}

impl Change {
    pub(crate) fn is_about_role(&self) -> bool {
        matches!(
            self,
            Self::Elected(..) | Self::SteppedDown | Self::Role(..) | Self::LaterTerm(_) | Self::EarlierTerm(_)
        )
    }

    pub(crate) fn is_election(&self) -> bool {
        matches!(self, Self::Elected(..))
    }
}

impl ServerState {
    pub(super) fn new(id: NodeId, world: &World, config: &ClusterConfig, names: &Names) -> Self {
        let mut state = Self::blank(id);
        state.values = Some(Vec::new());
        state.update(world, config, names);
        state
    }

    fn blank(id: NodeId) -> Self {
        Self {
            id,
            status: None,
            has_log: false,
            values: None,
            fields: Vec::new(),
            waits: Vec::new(),
            tombstones: Vec::new(),
            has_slots: false,
        }
    }

    /// Copies the server's current state, and returns the previous one.
    pub(super) fn update(&mut self, world: &World, config: &ClusterConfig, names: &Names) -> Self {
        let before = core::mem::replace(self, Self::blank(self.id));
        let Node::Server(server) = &**world.node(self.id) else {
            return before;
        };

        let status = server.status();
        self.has_log = status.log.is_some();
        self.has_slots = !status.may_diverge;
        self.tombstones = status.tombstones.iter().copied().cloned().collect();
        self.status = status.snapshot();
        self.waits = server.waits(self.id);
        self.fields = shown_fields(server, config, names);
        if !self.has_log && before.values.is_some() {
            let keys = shown_keys(server);
            self.values = (keys.len() <= KEYS_MAX).then_some(keys);
        }
        before
    }

    pub(crate) fn term(&self) -> Option<Term> {
        self.status.as_ref()?.term
    }

    pub(crate) fn role(&self) -> Option<ServerRole> {
        Some(self.status.as_ref()?.role)
    }

    pub(crate) fn leads(&self) -> bool {
        self.status.as_ref().is_some_and(|status| status.leads)
    }

    pub(super) fn changes_since(&self, before: &Self, is_boot: bool) -> Vec<Change> {
        let mut changes = self.role_changes(before, is_boot);
        changes.extend(self.log_changes(before, is_boot).into_iter().map(Change::Log));

        if self.log_start() > before.log_start() && before.log_start().is_some() {
            changes.extend(self.log_start().map(|start| Change::Compacted(start - 1)));
        }
        let data = self.data_changes(before);

        let mut fields = changed_items(&before.fields, &self.fields);
        fields.retain(|field| match &field.new {
            // A field that mentions a changed key would tell that change a second time.
            Some(shown) => !data
                .iter()
                .any(|change| matches!(change, Change::Value(value) if shown.mentions(value.name()))),
            // Servers routinely clear fields such as their vote. That matters if a crash has done it.
            None => is_boot || (!self.has_log && data.is_empty()),
        });
        changes.extend(data);
        changes.extend(fields.into_iter().map(Change::Field));
        changes
    }

    /// Returns the first index that no snapshot covers, if the status shows it.
    fn log_start(&self) -> Option<u64> {
        let status = self.status.as_ref()?;
        let is_whole = self.has_log && status.log.len() < StatusSnapshot::LOG_MAX && status.term?.identifies_entries();
        is_whole.then(|| {
            status
                .log
                .first()
                .map_or(status.next_to_apply, |first| first.index)
                .max(1)
        })
    }

    fn data_changes(&self, before: &Self) -> Vec<Change> {
        let (Some(old), Some(new)) = (&before.values, &self.values) else {
            return Vec::new();
        };
        let mut changes: Vec<Change> = changed_items(old, new).into_iter().map(Change::Value).collect();

        for key in self.tombstones.iter().filter(|key| !before.tombstones.contains(key)) {
            changes.push(Change::TombstoneAdded(key.clone()));
        }
        for key in &before.tombstones {
            let is_overwritten = new.iter().any(|shown| shown.name == key.as_str());
            if !self.tombstones.contains(key) && !is_overwritten {
                changes.push(Change::TombstoneDropped(key.clone()));
            }
        }
        changes
    }

    fn role_changes(&self, before: &Self, is_boot: bool) -> Vec<Change> {
        let Some(role) = self.role() else { return Vec::new() };
        let later_term = self.term().filter(|term| Some(*term) > before.term());

        let mut changes = Vec::new();
        if let Some(term) = self.term()
            && self.term() < before.term()
        {
            changes.push(Change::EarlierTerm(term));
        }
        if self.leads() && (!before.leads() || later_term.is_some()) {
            changes.push(Change::Elected(role, self.term()));
        } else if before.leads() && !role.is_leading() && !is_boot {
            changes.push(Change::SteppedDown);
            changes.push(Change::Role(role, later_term));
        } else if self.role() != before.role() {
            changes.push(Change::Role(role, later_term));
        } else if let Some(term) = later_term {
            changes.push(Change::LaterTerm(term));
        }
        changes
    }

    fn log_changes(&self, before: &Self, is_boot: bool) -> Vec<LogChange> {
        let (Some(old), Some(new)) = (&before.status, &self.status) else {
            return Vec::new();
        };
        let mut log = new.log_changes(old);
        if !self.has_slots {
            // Without consensus, a server executes an entry as it stores it, and that commits nothing.
            log.committed.retain(|entry| !log.added.contains(entry));
        }
        let was_waiting = |entry: &LogEntry| {
            old.log
                .iter()
                .any(|old| old.is_copy_of(entry) && old.state == EntryState::Chosen)
        };
        let executed = new
            .log
            .iter()
            .filter(|entry| entry.state == EntryState::Applied && was_waiting(entry))
            .collect();
        let removal = if is_boot { LogVerb::Lose } else { LogVerb::Drop };

        let mut changes = Vec::new();
        for (verb, entries) in [
            (removal, log.dropped),
            (LogVerb::Store, log.added),
            (LogVerb::Commit, log.committed),
            (LogVerb::Execute, executed),
        ] {
            if !entries.is_empty() {
                changes.push(LogChange {
                    verb,
                    entries: entries.into_iter().cloned().collect(),
                    term: new.term,
                    role: self.role(),
                    has_slots: self.has_slots,
                });
            }
        }
        changes
    }

    pub(super) fn waits_ended_since<'a>(&self, before: &'a Self) -> impl Iterator<Item = &'a Wait> {
        let has_ended = |old: &&Wait| self.waits.iter().all(|wait| wait.goal != old.goal);
        before.waits.iter().filter(has_ended)
    }

    /// Returns a wait that has ended, and that lacked only one answer, which `sender` could give.
    pub(super) fn wait_completed_by(&self, sender: NodeId, before: &Self) -> Option<Wait> {
        // A wait also ends when the server gives up, for example because the sender is in a later term.
        let has_advanced = self.leads() || self.role() == Some(ServerRole::Candidate);
        let is_unchanged = self.role() == before.role() && self.leads() == before.leads();
        if !has_advanced && !is_unchanged {
            return None;
        }
        self.waits_ended_since(before)
            .find(|wait| wait.need == Need::Answers(wait.answered.len() + 1) && wait.missing().contains(&sender))
            .cloned()
    }
}
