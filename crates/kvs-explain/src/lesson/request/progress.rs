//! Tracks how far one request has come at each server, without knowing the protocol.
//!
//! After every step, the [`ProgressTracker`] looks for the request in the server's log, and for the written value in
//! its storage. It reports what is new as a [`StepProgress`]. It also knows which replicas still lack the write.
//!
//! If the store's values are CRDTs, the written value may never appear as such: adding 1 to a counter leads to a
//! different sum at each replica. So the tracker remembers the CRDT of the first replica right after the write, and
//! another replica has the write once its own CRDT includes that one.

use alloc::vec::Vec;

use kvs_process::model::{KVSOperation, Key, Merge, ObjectType, RequestId, StoredCrdt, Write};
use kvs_process::process::{NodeId, Server};
use kvs_process::status::{EntryState, ServerRole, ServerStatus, StatusSnapshot, StorageRef, Wait};
use kvs_process::store::ClusterConfig;
use kvs_sim::world::World;

/// The progress that the traced request makes in one step of a node, such as entering the node's log or storage.
#[derive(Clone, Debug, Default)]
pub(super) struct StepProgress {
    /// Whether the request has caused this step, directly or through other steps.
    pub(super) is_caused_by_request: bool,
    /// The node's [reason](ServerStatus::trade_off) for confirming writes alone.
    pub(super) trade_off: Option<&'static str>,
    /// Whether this step has added, moved, committed or executed the request's log entry.
    pub(super) advances_entry: bool,
    /// Whether the node has received the write in this step.
    pub(super) stores_write: bool,
    /// For a read: a wait of the node that is about the key, and that doesn't hold up the read.
    pub(super) hidden_write: Option<Wait>,
    /// The number of replicas that have the write after this step.
    pub(super) copies: usize,
}

/// The position and the state of the request in a server's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct RequestEntry {
    slot: u64,
    state: EntryState,
}

/// Remembers the state of each server, to find out what a step has changed.
pub(super) struct ProgressTracker {
    /// The ID of the request that is being traced. `None` until the client begins the operation.
    request: Option<RequestId>,
    /// The key of the request. An object such as a counter is stored under a fixed key.
    key: Option<Key>,
    is_write: bool,
    /// The put or deletion that the request makes. `None` for other requests, such as the update of a counter.
    write: Option<Write>,
    /// A copy of the key's CRDT, taken at the first replica to apply the write, right after it did so. `None` until
    /// then, and if the store's values are not CRDTs.
    written_crdt: Option<StoredCrdt>,
    servers: Vec<TrackedServer>,
}

struct TrackedServer {
    /// The index of the server's shard, or `None` if the store isn't sharded.
    shard: Option<u32>,
    /// The server's role at the time of the call.
    role: Option<ServerRole>,
    /// Whether the server was down at the time of the call.
    was_down: bool,
    /// Whether the server may keep a copy of its shard's values.
    is_replica: bool,
    /// Whether the server is known to receive every write to its shard. We assume that it does if it reports a role or
    /// a shard, or stores CRDTs. Otherwise, the store might divide its keys among servers in a way that we can't see.
    expects_writes: bool,
    entry: Option<RequestEntry>,
    /// The server's CRDT for the key when we last looked, if it had one.
    crdt: Option<StoredCrdt>,
    /// Whether the server already had the value that the request writes before the request was made. If so, finding
    /// that value there doesn't prove that the write has arrived.
    had_value: bool,
    has_write: bool,
}

impl ProgressTracker {
    pub(super) fn new(op: &KVSOperation, config: &ClusterConfig, world: &World) -> Self {
        let key = op
            .key()
            .cloned()
            .or_else(|| config.workload().object().map(ObjectType::key));
        let write = key.as_ref().and_then(|key| Write::from_op(op, key));
        let mut tracker = Self {
            request: None,
            key,
            is_write: op.is_write(),
            write,
            written_crdt: None,
            servers: Vec::new(),
        };
        tracker.servers = config
            .server_ids()
            .map(|node| tracker.initial_state(node, config, world))
            .collect();
        tracker
    }

    fn initial_state(&self, node: NodeId, config: &ClusterConfig, world: &World) -> TrackedServer {
        let status = world.node(node).status();
        let server = world.node(node).as_server().filter(|server| !server.hides_values());
        let keeps_no_copy = matches!(
            status.role,
            Some(ServerRole::Idle | ServerRole::NotAMember | ServerRole::Coordinator)
        );
        let has_crdts = server.is_some_and(|server| matches!(server.storage(), StorageRef::Lattice(_)));
        TrackedServer {
            shard: config.shard_index(node),
            role: status.role,
            was_down: !world.is_up(node),
            is_replica: server.is_some() && !keeps_no_copy,
            expects_writes: status.role.is_some() || status.shards.is_some() || has_crdts,
            entry: None,
            crdt: server.and_then(|server| self.stored_crdt(server)),
            had_value: server.is_some_and(|server| self.shows_value(server)),
            has_write: false,
        }
    }

    /// Starts looking for the request in the servers' logs, now that the client has given it an ID.
    pub(super) fn follow(&mut self, request: RequestId) {
        self.request = Some(request);
    }

    /// Whether a node was a running leader at the time of the call.
    pub(super) fn was_leading(&self, node: NodeId) -> bool {
        let server = self.servers.get(node.index());
        server.is_some_and(|server| !server.was_down && server.role.is_some_and(ServerRole::is_leading))
    }

    /// Returns the word for a server that stores the write.
    pub(super) fn replica_noun(&self, node: NodeId) -> &'static str {
        match self.servers[node.index()].role {
            Some(ServerRole::Participant) => "participant",
            _ => "replica",
        }
    }

    /// Inspects a node that has just taken a step, and returns the progress that the traced request has made in that
    /// step.
    pub(super) fn after_step(&mut self, node: NodeId, is_caused_by_request: bool, world: &World) -> StepProgress {
        let mut progress = StepProgress {
            is_caused_by_request,
            ..StepProgress::default()
        };
        let Some(state) = self.servers.get_mut(node.index()).filter(|_| world.is_up(node)) else {
            return progress;
        };
        let status = world.node(node).status();
        progress.trade_off = status.trade_off;
        if let Some(request) = self.request {
            progress.advances_entry = state.update_entry(request, status);
        }

        if self.is_write
            && !state.has_write
            && let Some(server) = world.node(node).as_server()
        {
            let has_write = match self.stored_crdt(server) {
                Some(crdt) => self.update_crdt(node, crdt, is_caused_by_request),
                None => self.has_plain_write(node, server),
            };
            self.servers[node.index()].has_write = has_write;
            progress.stores_write = has_write;
        }
        if !self.is_write
            && is_caused_by_request
            && let Some(key) = &self.key
            && let Some(server) = world.node(node).as_server()
        {
            let is_about_key = |wait: &Wait| wait.key.as_ref() == Some(key) && wait.is_background();
            progress.hidden_write = server.waits(node).into_iter().find(is_about_key);
        }
        progress.copies = self.servers.iter().filter(|state| state.has_write).count();
        progress
    }

    /// Whether the write has reached a server that has no CRDT for the key.
    fn has_plain_write(&self, node: NodeId, server: &Server) -> bool {
        let state = &self.servers[node.index()];
        let is_executed = state.entry.is_some_and(|entry| entry.state == EntryState::Applied);
        // An executed write may still have been refused, like a failed compare-and-set. So check the value, too.
        match self.write {
            Some(_) => self.shows_value(server) && (is_executed || !state.had_value),
            None => is_executed,
        }
    }

    /// Records a server's current CRDT, and returns whether it includes the write.
    fn update_crdt(&mut self, node: NodeId, mut crdt: StoredCrdt, is_caused_by_request: bool) -> bool {
        let state = &mut self.servers[node.index()];
        let before = state.crdt.replace(crdt.clone());
        match &self.written_crdt {
            Some(written) => {
                // Merging the write into a value changes nothing if the value includes it, but also if a concurrent
                // write has won. So the value must be new, and must show what was put.
                let is_shown = self
                    .write
                    .as_ref()
                    .is_none_or(|write| write.value.is_none() || write.is_reflected_in(&crdt.values()));
                let has_changed = crdt.merge(written);
                !has_changed && is_shown && before != state.crdt
            }
            // The first change that the request causes at any replica is the write itself.
            None if is_caused_by_request && before != state.crdt => {
                self.written_crdt = Some(crdt);
                true
            }
            None => false,
        }
    }

    /// Returns a server's value of the key, if that is a CRDT.
    fn stored_crdt(&self, server: &Server) -> Option<StoredCrdt> {
        let StorageRef::Lattice(values) = server.storage() else {
            return None;
        };
        values.get(self.key.as_ref()?).cloned()
    }

    /// Whether a read at this server would reflect the request's put or deletion.
    fn shows_value(&self, server: &Server) -> bool {
        let Some(write) = &self.write else { return false };
        server
            .read(&write.key)
            .values()
            .is_some_and(|values| write.is_reflected_in(values))
    }

    /// Iterates over the servers that keep a copy of the key. Yields nothing until some server has the write, because
    /// only then do we know the key's shard.
    fn replicas(&self) -> impl Iterator<Item = (NodeId, &TrackedServer)> {
        let shard = self
            .servers
            .iter()
            .find(|state| state.has_write)
            .map(|state| state.shard);
        let servers = (0..).map(NodeId).zip(&self.servers);
        servers.filter(move |(_, state)| (state.is_replica || state.has_write) && Some(state.shard) == shard)
    }

    /// Returns the number of servers that should get the write. Returns `None` if that is unknown, for example because
    /// a server of the key's shard was down at the time of the call.
    pub(super) fn replica_count(&self) -> Option<usize> {
        let (_, first) = self.replicas().next()?;
        let is_one_down = self
            .servers
            .iter()
            .any(|state| state.shard == first.shard && state.was_down);
        let are_all_known = self
            .replicas()
            .all(|(_, state)| state.has_write || state.expects_writes);
        (are_all_known && !is_one_down).then(|| self.replicas().count())
    }

    /// Returns the replicas that should have the write, but don't even have it in their logs.
    pub(super) fn left_behind(&self) -> Vec<NodeId> {
        let mut lacking = self.lacking();
        lacking.retain(|node| {
            let state = &self.servers[node.index()];
            state.expects_writes && state.entry.is_none()
        });
        lacking
    }

    /// Returns the replicas that are known to lack the write. A replica that already had the written value before the
    /// request is left out, unless its log or its CRDT shows whether the write has arrived.
    fn lacking(&self) -> Vec<NodeId> {
        let lacks = |state: &TrackedServer| {
            let can_tell = self.written_crdt.is_some() || state.entry.is_some() || !state.had_value;
            can_tell && !state.has_write
        };
        self.replicas()
            .filter(|(_, state)| lacks(state))
            .map(|(node, _)| node)
            .collect()
    }
}

impl TrackedServer {
    /// Looks for the request near the end of the server's log, and remembers its entry. Returns whether the entry is
    /// new, has moved to another slot, or has just been committed or executed.
    fn update_entry(&mut self, request: RequestId, status: ServerStatus<'_>) -> bool {
        let mut latest = status.log.into_iter().flatten().rev().take(StatusSnapshot::LOG_MAX);
        let Some(found) = latest.find(|entry| entry.has(request)) else {
            return false;
        };
        let entry = RequestEntry {
            slot: found.index,
            state: found.state,
        };
        let previous = self.entry.replace(entry);
        // A slot number means nothing if the servers' logs may differ.
        if previous == Some(entry) || status.may_diverge {
            return false;
        }

        let is_new_slot = previous.is_none_or(|previous| previous.slot != entry.slot);
        is_new_slot || matches!(entry.state, EntryState::Chosen | EntryState::Applied)
    }
}
