//! Invariants of shards whose servers agree on an order: which group answers for a key, also while keys move.

use kvs_core::op::{Key, RequestId};
use kvs_core::process::NodeId;
use kvs_core::routing::view::ShardName;
use kvs_core::server::{Message, Server};
use kvs_core::sharding;
use kvs_core::sorted::{SortedMap, SortedSet};
use kvs_core::storage::transactions::Records;
use kvs_core::storage::{Group, Sessions};
use kvs_core::stores::raft::Raft;
use kvs_core::zoo::Architecture;

use super::{Facts, Found, FoundAt, Invariant, PreviousStates, SteppedNode, check};
use crate::world::{World, WorldEvent};

/// How many decided slots a server has executed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Decided {
    /// With a primary and backups: the view, which begins with a transfer of the whole state. Otherwise 0.
    view: u32,
    slots: u64,
}

impl Decided {
    /// Returns None if the server may also have executed requests that are not decided.
    fn at(server: &Server) -> Option<Self> {
        match server.primary_backup() {
            Some(part) => part.completes().then(|| Self { view: part.view().number, slots: part.last_op() }),
            None => Some(Self { view: 0, slots: server.applied()? }),
        }
    }
}

#[derive(Clone, Default)]
pub(super) struct GroupInvariants {
    /// How far each group has got, with the keys that it owns then.
    groups: SortedMap<ShardName, (Decided, Group)>,
    /// Whether a slot can have several requests. Then keys may change in the slot in which they arrive.
    has_batches: bool,
    /// Whether a group has only one server. A crash can then undo what it has executed.
    are_single: bool,
    /// Whether groups have a primary. It can be the only server that is left.
    has_primaries: bool,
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
    fn saw(&mut self, event: &WorldEvent<'_>, _facts: &Facts) -> Found {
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
            WorldEvent::Crashed { node } if self.are_single || self.has_primaries => {
                if self.are_single {
                    self.restarted.insert(*node);
                    self.groups.retain(|name, (_, group)| !group.servers_of(name).contains(node));
                }
                // Other nodes have not seen what its disk has lost.
                if let Some((.., served)) = self.past.get(*node) {
                    served.iter().for_each(|response| drop(self.writes.remove(&response.id)));
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn look(&mut self, change: &SteppedNode<'_>) -> Found {
        let Some(server) = change.server() else { return Ok(()) };
        let (Some(group), Some(applied)) = (server.group(), Decided::at(server)) else { return Ok(()) };
        let now = (group.clone(), applied, server.sessions().cloned().unwrap_or_default());
        if let Some((before, executed, served)) = self.past.replace(change, now)
            && (before.epoch(), executed.view) == (group.epoch(), applied.view)
        {
            self.check_deletion(&before, group)?;
            if before.waiting_for() == group.waiting_for() {
                self.check_writes(&served, server, group)?;
            } else if executed.slots + 1 == applied.slots && !self.has_batches {
                self.check_arrival(&before, server, group, change.world)?;
            }
        }
        if self.restarted.contains(&change.node) {
            let has_executed_all =
                |raft: &Raft| raft.leads() && raft.knows_commit() && raft.applied() == raft.log().last().index;
            if !server.raft().is_some_and(has_executed_all) {
                return Ok(());
            }
            self.restarted.remove(&change.node);
        }
        if self.groups.get(group.name()).is_some_and(|(known, _)| *known >= applied) {
            return Ok(());
        }
        let has_changed = self.groups.get(group.name()).is_none_or(|(_, known)| known != group);
        self.groups.insert(group.name().clone(), (applied, group.clone()));
        if has_changed { self.check_owners(group) } else { Ok(()) }
    }

    /// Checks that all groups have the newest shard map, and that no keys are left to move (S3).
    fn when_quiet(&self, world: &World, _facts: &Facts) -> FoundAt {
        for node in world.node_ids().filter(|node| world.is_up(*node)) {
            let Some(server) = world.node(node).as_server() else { continue };
            let Some(group) = server.group().filter(|_| !server.is_idle()) else { continue };
            let fail = |what| Err(("S3", node, what));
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
    pub(super) fn new(architecture: &Architecture) -> Option<Self> {
        architecture.has_groups().then(|| Self {
            has_batches: architecture.paxos().is_some_and(|config| config.batch > 1)
                || architecture.rabia().is_some_and(|options| options.batch_max > 1),
            are_single: architecture.groups().any(|servers| servers.len() == 1),
            has_primaries: architecture.primary_backup().is_some(),
            newest: 1,
            ..Self::default()
        })
    }

    /// Checks that no other group answers for a key of this one (S1).
    fn check_owners(&self, group: &Group) -> Found {
        let others = || self.groups.values().map(|(_, other)| other).filter(|other| other.name() != group.name());
        for key in self.keys.iter().filter(|key| group.serves(key)) {
            if let Some(other) = others().find(|other| other.serves(key)) {
                return Err(("S1", format!("shards {} and {} both answer for {key}", group.name(), other.name())));
            }
        }
        Ok(())
    }

    /// Checks that only one group executes a client's write (S2). `before`: its last responses, to which no other group
    /// has added any.
    fn check_writes(&mut self, before: &Sessions, server: &Server, group: &Group) -> Found {
        let is_new = |id: &RequestId| before.last_sequence(id.client) != id.sequence;
        for id in server.served().map(|response| response.id).filter(is_new) {
            let Some(executed_by) = self.writes.get_mut(&id) else { continue };
            let other = executed_by.get_or_insert_with(|| group.name().clone());
            check(other == group.name(), "S2", || {
                format!("{id} takes effect here, and has taken effect in shard {other}")
            })?;
        }
        Ok(())
    }

    /// Checks that a group deletes keys that have moved only after their new owner has stored them (S4).
    fn check_deletion(&self, before: &Group, now: &Group) -> Found {
        let is_missing = |receiver: &&ShardName| {
            self.groups.get(*receiver).is_some_and(|(_, receiver)| {
                receiver.epoch() < now.epoch()
                    || (receiver.epoch() == now.epoch() && receiver.waiting_for().contains(now.name()))
            })
        };
        let mut deleted = before.leaving().iter().filter(|receiver| !now.leaving().contains(*receiver));
        match deleted.find(is_missing) {
            Some(receiver) => {
                Err(("S4", format!("it deletes the keys of shard {receiver}, which doesn't have them yet")))
            }
            None => Ok(()),
        }
    }

    /// The group has just stored keys that another one handed over. Checks that it got all that the other one has about
    /// them (S5).
    fn check_arrival(&self, before: &Group, server: &Server, group: &Group, world: &World) -> Found {
        for giver in before.waiting_for().iter().filter(|giver| !group.waiting_for().contains(*giver)) {
            let hands_over = |other: &&Server| {
                other.group().filter(|_| Decided::at(other).is_some()).is_some_and(|it| {
                    it.name() == giver && it.epoch() == group.epoch() && it.leaving().contains(group.name())
                })
            };
            let mut servers = world.node_ids().filter_map(|node| world.node(node).as_server());
            let Some(other) = servers.find(hands_over) else { continue };
            let (mine, theirs) = (server.storage(), other.storage());
            let is_whole = |key: &Key| match (mine.machine::<Records>(), theirs.machine::<Records>()) {
                (Some(mine), Some(theirs)) => theirs.get(key).is_none_or(|record| mine.get(key) == Some(record)),
                _ => !theirs.holds(key) || mine.kept(key) == theirs.kept(key),
            };
            if let Some(key) = self.keys.iter().find(|key| group.owns(key) && !is_whole(key)) {
                return Err(("S5", format!("it got {key} from shard {giver}, but not all that was stored there")));
            }
        }
        Ok(())
    }
}
