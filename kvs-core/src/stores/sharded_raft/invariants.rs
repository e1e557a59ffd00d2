//! Invariants of shards whose servers agree on an order.
//!
//! - **one group per key**: at most one group of servers answers for a key.
//! - **one group per write**: a client's write takes effect in one group only.
//! - **groups settle** (when quiet): all groups use the newest shard map, and each key is in its own group only.
//! - **move before deletion**: a group deletes keys that have moved only after their new owner has stored them.
//! - **complete moves**: keys arrive with everything that their former owner has stored.

use alloc::sync::Arc;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::message::{Message, sharding};
use kvs_process::model::{Key, RequestId};
use kvs_process::process::{NodeId, Server};
use kvs_process::routing::view::ShardName;
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::{
    Checked, ClusterView, Facts, Invariant, PreviousStates, Step, WorldEvent, check, violated, violated_at,
};

use crate::server::ReplicatedLog;
use crate::storage::{Group, Sessions};
use crate::stores::shared_invariants::{Decided, LogProtocol};
use crate::stores::transactions::records::Records;

#[derive(Clone)]
pub(in crate::stores) struct GroupInvariants {
    protocol: Arc<dyn LogProtocol>,
    /// How far each group has got, with the keys that it owns then.
    groups: SortedMap<ShardName, (Decided, Group)>,
    /// Whether a group has only one server. A crash can then undo what it has executed.
    are_single: bool,
    /// The servers that were alone in their group and have crashed. Such a server executes its log again, and its state
    /// doesn't show that it answers for no key meanwhile.
    restarted: SortedSet<NodeId>,
    /// The keys that each server's group owned, how far it had got, and its last responses.
    past: PreviousStates<(Group, Decided, Sessions)>,
    /// The writes that clients have requested, and the group that has executed each.
    writes: SortedMap<RequestId, Option<ShardName>>,
    keys: SortedSet<Key>,
    /// The epoch of the newest shard map.
    newest: u32,
}

impl Invariant for GroupInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, _facts: &Facts) -> Checked {
        match event {
            WorldEvent::Told { message: Message::Called(request), .. } => {
                self.keys.extend(request.op.keys().iter().cloned());
                if request.op.is_write() {
                    self.writes.insert(request.id, None);
                }
            }
            WorldEvent::Asked { message: Message::Sharding(sharding::Message::View { views }), .. } => {
                self.newest = views.last().map_or(0, |view| view.epoch).max(self.newest);
            }
            WorldEvent::Crashed { node } if self.are_single || self.protocol.needs_no_majority() => {
                if self.are_single {
                    self.restarted.insert(*node);
                    self.groups.retain(|name, (_, group)| !group.servers_of(name).contains(node));
                }
                // Other nodes have not seen what its disk has lost.
                if let Some((.., served)) = self.past.get(*node) {
                    for response in served.iter() {
                        self.writes.remove(&response.id);
                    }
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn on_step(&mut self, step: &Step<'_>) -> Checked {
        let Some(server) = step.server() else { return Ok(()) };
        let Some(machine) = self.protocol.log(server).map(ReplicatedLog::machine) else { return Ok(()) };
        let (Some(group), Some(applied)) = (machine.group(), self.protocol.decided(server)) else { return Ok(()) };
        let now = (group.clone(), applied, machine.served.clone());
        if let Some((before, executed, served)) = self.past.replace(step, now)
            && (before.epoch(), executed.view) == (group.epoch(), applied.view)
        {
            self.check_deletion(&before, group)?;
            if before.waiting_for() == group.waiting_for() {
                self.check_writes(&served, &machine.served, group)?;
            } else if executed.slots + 1 == applied.slots && !self.protocol.has_batches() {
                // In a batch, keys may change in the slot in which they arrive.
                self.check_arrival(&before, server, group, step.cluster)?;
            }
        }
        if self.restarted.contains(&step.node) {
            if !self.protocol.has_replayed_log(server) {
                return Ok(());
            }
            self.restarted.remove(&step.node);
        }
        if self.groups.get(group.name()).is_some_and(|(known, _)| *known >= applied) {
            return Ok(());
        }
        let has_changed = self.groups.get(group.name()).is_none_or(|(_, known)| known != group);
        self.groups.insert(group.name().clone(), (applied, group.clone()));
        if has_changed { self.check_owners(group) } else { Ok(()) }
    }

    /// Checks that all groups have the newest shard map, and that no keys are left to move.
    fn when_quiet(&self, cluster: &dyn ClusterView, _facts: &Facts) -> Checked {
        for node in cluster.node_ids().filter(|node| cluster.is_up(*node)) {
            let Some(server) = cluster.server(node) else { continue };
            let Some(log) = self.protocol.log(server).filter(|log| !log.agreement().is_idle()) else { continue };
            let Some(group) = log.machine().group() else { continue };
            let fail = |what| violated_at("groups settle", node, what);
            if group.epoch() < self.newest {
                return fail(format!("its group uses shard map {}, but the newest is {}", group.epoch(), self.newest));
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
    pub(in crate::stores) fn new(protocol: Arc<dyn LogProtocol>, config: &ClusterConfig) -> Self {
        Self {
            protocol,
            groups: SortedMap::new(),
            are_single: config.groups().any(|servers| servers.len() == 1),
            restarted: SortedSet::new(),
            past: PreviousStates::default(),
            writes: SortedMap::new(),
            keys: SortedSet::new(),
            newest: 1,
        }
    }

    /// Checks that no other group answers for a key of this one.
    fn check_owners(&self, group: &Group) -> Checked {
        let others = || self.groups.values().map(|(_, other)| other).filter(|other| other.name() != group.name());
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

    /// Checks that only one group executes a client's write. `before`: its last responses, to which no other group
    /// has added any.
    fn check_writes(&mut self, before: &Sessions, now: &Sessions, group: &Group) -> Checked {
        let is_new = |id: &RequestId| before.last_sequence(id.client) != id.sequence;
        for id in now.iter().map(|response| response.id).filter(is_new) {
            let Some(executed_by) = self.writes.get_mut(&id) else { continue };
            let other = executed_by.get_or_insert_with(|| group.name().clone());
            check(other == group.name(), "one group per write", || {
                format!("{id} takes effect here, and has taken effect in shard {other}")
            })?;
        }
        Ok(())
    }

    /// Checks that a group deletes keys that have moved only after their new owner has stored them.
    fn check_deletion(&self, before: &Group, now: &Group) -> Checked {
        let is_missing = |receiver: &&ShardName| {
            self.groups.get(*receiver).is_some_and(|(_, receiver)| {
                receiver.epoch() < now.epoch()
                    || (receiver.epoch() == now.epoch() && receiver.waiting_for().contains(now.name()))
            })
        };
        let mut deleted = before.leaving().iter().filter(|receiver| !now.leaving().contains(*receiver));
        match deleted.find(is_missing) {
            Some(receiver) => violated(
                "move before deletion",
                format!("it deletes the keys of shard {receiver}, which doesn't have them yet"),
            ),
            None => Ok(()),
        }
    }

    /// The group has just stored keys that another one handed over. Checks that it got all that the other one has about
    /// them.
    fn check_arrival(&self, before: &Group, server: &Server, group: &Group, cluster: &dyn ClusterView) -> Checked {
        for giver in before.waiting_for().iter().filter(|giver| !group.waiting_for().contains(*giver)) {
            let hands_over = |other: &&Server| {
                let log = self.protocol.log(other).filter(|_| self.protocol.decided(other).is_some());
                log.and_then(|log| log.machine().group()).is_some_and(|it| {
                    it.name() == giver && it.epoch() == group.epoch() && it.leaving().contains(group.name())
                })
            };
            let mut servers = cluster.node_ids().filter_map(|node| cluster.server(node));
            let Some(other) = servers.find(hands_over) else { continue };
            let (mine, theirs) = (server.storage(), other.storage());
            let is_whole = |key: &Key| match (mine.machine::<Records>(), theirs.machine::<Records>()) {
                (Some(mine), Some(theirs)) => theirs.get(key).is_none_or(|record| mine.get(key) == Some(record)),
                _ => !theirs.holds(key) || mine.kept(key) == theirs.kept(key),
            };
            if let Some(key) = self.keys.iter().find(|key| group.owns(key) && !is_whole(key)) {
                return violated(
                    "complete moves",
                    format!("it got {key} from shard {giver}, but not all that was stored there"),
                );
            }
        }
        Ok(())
    }
}
