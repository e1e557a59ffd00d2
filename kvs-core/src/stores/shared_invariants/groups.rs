//! Invariants of sharded stores in which the servers of each shard form a *group* with its own replicated log. When the
//! shard map changes, keys move from one group's log to another's.
//!
//! - **one group per key**: at most one group of servers answers for a key.
//! - **one group per write**: a client's write takes effect in one group only.
//! - **groups settle** (when quiet): all groups use the newest shard map, and each key is in its own group only.
//! - **move before deletion**: a group deletes keys that have moved only after their new owner has stored them.
//! - **complete moves**: a moved key arrives with all the data that its former owner had for it.
//!
//! Each server's [`Group`] says which shard map it uses (maps are numbered by *epoch*), which groups it still expects
//! keys from ([`Group::waiting_for`]), and which groups it still keeps keys for ([`Group::leaving`]).

use alloc::sync::Arc;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::message::{Message, sharding};
use kvs_process::model::{Key, RequestId};
use kvs_process::process::{NodeId, Server};
use kvs_process::routing::view::ShardName;
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::{
    ClusterView, Invariant, InvariantResult, ObservedStep, PreviousStates, RunFacts, WorldEvent, check, violated,
    violated_at,
};

use super::{DecidedPosition, FIRST_EPOCH, LogProtocol};
use crate::server::ReplicatedLog;
use crate::storage::{Group, Sessions};
use crate::transactions::records::Records;

#[derive(Clone)]
pub(super) struct GroupInvariants {
    protocol: Arc<dyn LogProtocol>,
    /// The state of each group's most advanced server, which shows the keys that the group currently owns.
    groups: SortedMap<ShardName, GroupProgress>,
    /// Whether some group has only one server, so that a crash can undo what the group has executed.
    has_single_server_groups: bool,
    /// The servers of single-server groups that have crashed and are executing their log again. They pass through old
    /// states without serving any keys, so these states must not be checked for overlapping ownership.
    replaying: SortedSet<NodeId>,
    previous: PreviousStates<GroupMemberState>,
    /// The writes that clients have requested, each with the group that executed it, or `None` if none has yet.
    writes: SortedMap<RequestId, Option<ShardName>>,
    /// All keys that clients have used.
    keys: SortedSet<Key>,
    /// The epoch of the newest shard map.
    newest_epoch: u32,
}

/// A position in a group's log, and which keys the group owned at that position.
#[derive(Clone)]
struct GroupProgress {
    position: DecidedPosition,
    group: Group,
}

/// The part of a server's state that is compared from one step to the next.
#[derive(Clone)]
struct GroupMemberState {
    group: Group,
    position: DecidedPosition,
    sessions: Sessions,
}

impl Invariant for GroupInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, _facts: &RunFacts) -> InvariantResult {
        match event {
            WorldEvent::ToOutside {
                message: Message::Called(request),
                ..
            } => {
                self.keys.extend(request.op.keys().iter().cloned());
                if request.op.is_write() {
                    self.writes.insert(request.id, None);
                }
            }
            WorldEvent::FromOutside {
                message: Message::Sharding(sharding::Message::View { views }),
                ..
            } => {
                self.newest_epoch = views.last().map_or(0, |view| view.epoch).max(self.newest_epoch);
            }
            WorldEvent::Crashed { node } => self.on_crash(*node),
            _ => {}
        }
        Ok(())
    }

    fn on_step(&mut self, step: &ObservedStep<'_>) -> InvariantResult {
        let Some(server) = step.server() else { return Ok(()) };
        let Some(machine) = self.protocol.log(server).map(ReplicatedLog::machine) else {
            return Ok(());
        };
        let Some(group) = machine.group() else { return Ok(()) };
        let Some(position) = self.protocol.decided(server) else {
            return Ok(());
        };

        let now = GroupMemberState {
            group: group.clone(),
            position,
            sessions: machine.served.clone(),
        };
        let before = self.previous.replace(step, now);
        if let Some(before) = before
            && before.group.epoch() == group.epoch()
            && before.position.view == position.view
        {
            self.check_deletion(&before.group, group)?;
            if before.group.waiting_for() == group.waiting_for() {
                self.check_writes(&before.sessions, &machine.served, group)?;
            } else if before.position.slots + 1 == position.slots && !self.protocol.has_batches() {
                // Keys have arrived from another group. They can only be compared with the sender's copy if this step
                // executed a single request, because any further request could already have changed them.
                self.check_arrival(&before.group, server, group, step.cluster)?;
            }
        }

        if self.replaying.contains(&step.node) {
            if !self.protocol.has_replayed_log(server) {
                return Ok(());
            }
            self.replaying.remove(&step.node);
        }

        self.advance_group(position, group)
    }

    /// Checks that all groups have the newest shard map, and that no keys are left to move.
    fn when_quiet(&self, cluster: &dyn ClusterView, _facts: &RunFacts) -> InvariantResult {
        for node in cluster.node_ids().filter(|node| cluster.is_up(*node)) {
            let Some(server) = cluster.server(node) else { continue };
            let Some(log) = self.protocol.log(server).filter(|log| !log.agreement().is_idle()) else {
                continue;
            };
            let Some(group) = log.machine().group() else { continue };

            let fail = |what| violated_at("groups settle", node, what);
            if group.epoch() < self.newest_epoch {
                return fail(format!(
                    "its group uses shard map {}, but the newest is {}",
                    group.epoch(),
                    self.newest_epoch
                ));
            }
            if !group.is_settled() {
                return fail(format!("keys of shard map {} are still moving", group.epoch()));
            }
            if let Some(key) = server.storage().keys().iter().find(|key| !group.owns(key)) {
                return fail(format!("it still stores {key}, which belongs to another shard"));
            }
        }
        Ok(())
    }
}

impl GroupInvariants {
    pub(super) fn new(protocol: Arc<dyn LogProtocol>, config: &ClusterConfig) -> Self {
        Self {
            protocol,
            groups: SortedMap::new(),
            has_single_server_groups: config.groups().any(|servers| servers.len() == 1),
            replaying: SortedSet::new(),
            previous: PreviousStates::default(),
            writes: SortedMap::new(),
            keys: SortedSet::new(),
            newest_epoch: FIRST_EPOCH,
        }
    }

    /// Discards the observations that the crash of `node` may have invalidated. A crash can only undo requests that a
    /// server has executed before any other server stored them.
    fn on_crash(&mut self, node: NodeId) {
        if self.has_single_server_groups {
            self.replaying.insert(node);
            self.groups
                .retain(|name, known| !known.group.servers_of(name).contains(&node));
        }

        // Another group may rightly execute a write that was undone, so stop tracking this server's latest writes.
        let may_undo_writes = self.has_single_server_groups || self.protocol.needs_no_majority();
        if may_undo_writes && let Some(before) = self.previous.get(node) {
            for response in before.sessions.iter() {
                self.writes.remove(&response.id);
            }
        }
    }

    /// Records a server's state as that of its group, if the server is further along in the log than any other so far.
    /// If the group's keys have changed, checks that no other group serves them.
    fn advance_group(&mut self, position: DecidedPosition, group: &Group) -> InvariantResult {
        let known = self.groups.get(group.name());
        if known.is_some_and(|known| known.position >= position) {
            return Ok(());
        }
        let has_changed = known.is_none_or(|known| known.group != *group);
        let progress = GroupProgress {
            position,
            group: group.clone(),
        };
        self.groups.insert(group.name().clone(), progress);
        if has_changed { self.check_owners(group) } else { Ok(()) }
    }

    /// Checks that no other group serves a key that `group` serves.
    fn check_owners(&self, group: &Group) -> InvariantResult {
        let others = || {
            self.groups
                .values()
                .map(|known| &known.group)
                .filter(|other| other.name() != group.name())
        };
        for key in self.keys.iter().filter(|key| group.serves(key)) {
            if let Some(other) = others().find(|other| other.serves(key)) {
                return violated(
                    "one group per key",
                    format!("shards {} and {} both answer for {key}", group.name(), other.name()),
                );
            }
        }
        Ok(())
    }

    /// Checks that only one group executes each write. Don't call this if keys have arrived between `before` and `now`:
    /// they bring along entries from another group's client table, which would look like new writes.
    fn check_writes(&mut self, before: &Sessions, now: &Sessions, group: &Group) -> InvariantResult {
        let is_new = |id: &RequestId| before.last_sequence(id.client) != id.sequence;
        for id in now.iter().map(|response| response.id).filter(is_new) {
            let Some(executed_by) = self.writes.get_mut(&id) else {
                continue;
            };
            let first = executed_by.get_or_insert_with(|| group.name().clone());
            check(first == group.name(), "one group per write", || {
                format!("{id} takes effect here, and has taken effect in shard {first}")
            })?;
        }
        Ok(())
    }

    /// Checks that a group deletes keys that have moved only after their new owner has stored them.
    fn check_deletion(&self, before: &Group, now: &Group) -> InvariantResult {
        let mut finished_receivers = before
            .leaving()
            .iter()
            .filter(|receiver| !now.leaving().contains(*receiver));
        match finished_receivers.find(|receiver| self.lacks_keys_from(receiver, now)) {
            Some(receiver) => violated(
                "move before deletion",
                format!("it deletes the keys of shard {receiver}, which doesn't have them yet"),
            ),
            None => Ok(()),
        }
    }

    /// Whether the shard `receiver` has yet to store the keys that `sender` hands over in its current epoch.
    fn lacks_keys_from(&self, receiver: &ShardName, sender: &Group) -> bool {
        let Some(GroupProgress { group, .. }) = self.groups.get(receiver) else {
            return false;
        };
        group.epoch() < sender.epoch()
            || (group.epoch() == sender.epoch() && group.waiting_for().contains(sender.name()))
    }

    /// Checks that the keys that `server` has just received from other groups have arrived with all their data.
    fn check_arrival(
        &self,
        before: &Group,
        server: &Server,
        group: &Group,
        cluster: &dyn ClusterView,
    ) -> InvariantResult {
        for source in before
            .waiting_for()
            .iter()
            .filter(|source| !group.waiting_for().contains(*source))
        {
            let mut servers = cluster.node_ids().filter_map(|node| cluster.server(node));
            let Some(sender) = servers.find(|other| self.is_handing_over(other, source, group)) else {
                continue;
            };
            if let Some(key) = self
                .keys
                .iter()
                .find(|key| group.owns(key) && !has_arrived_intact(key, sender, server))
            {
                return violated(
                    "complete moves",
                    format!("it got {key} from shard {source}, but not all that was stored there"),
                );
            }
        }
        Ok(())
    }

    /// Whether `server` belongs to the shard `source`, and still stores the keys that are moving to `receiver`.
    fn is_handing_over(&self, server: &Server, source: &ShardName, receiver: &Group) -> bool {
        let Some(group) = self.protocol.log(server).and_then(|log| log.machine().group()) else {
            return false;
        };
        self.protocol.decided(server).is_some()
            && group.name() == source
            && group.epoch() == receiver.epoch()
            && group.leaving().contains(receiver.name())
    }
}

/// Whether `receiver` has everything that `sender` stores under `key`, including the locks of transactions.
fn has_arrived_intact(key: &Key, sender: &Server, receiver: &Server) -> bool {
    let sent = sender.storage();
    let received = receiver.storage();
    match (sent.machine::<Records>(), received.machine::<Records>()) {
        (Some(sent), Some(received)) => sent.get(key).is_none_or(|record| received.get(key) == Some(record)),
        _ => !sent.contains_key(key) || received.entry(key) == sent.entry(key),
    }
}
