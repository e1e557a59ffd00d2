//! Invariants of sharded stores whose servers execute requests directly, without a replicated log.
//!
//! A shard map assigns each key to a shard, and is numbered by its epoch. When the map changes, the former owner of a
//! key sends it to the new owner in a *handoff*.
//!
//! - **one owner per key**: a server stores only keys of its own shard, and no two shards answer for one key.
//! - **shard map agreement**: all nodes with the same shard map agree on the owner of every key, and an epoch has one
//!   shard map.
//! - **refusals are final**: a server never applies a request that it has refused.
//! - **durable forwarding** (with a journal): a server knows even after a crash which writes it has forwarded.
//! - **handoff before deletion**: a server deletes a key of another shard only after all servers of that shard have
//!   acknowledged it.
//! - **shards settle** (when quiet): all servers use the newest shard map, wait for no keys, and store no keys of other
//!   shards.
//! - **minimal movement** (with a ring): keys move only to a shard that joins or away from a shard that leaves.
//! - **gossip within shards**: gossip stays within its shard.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::client::ClientNode;
use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::message::Message;
use kvs_process::message::sharding::Message as ShardingMessage;
use kvs_process::model::{ClientId, Key, Request, RequestId};
use kvs_process::process::NodeId;
use kvs_process::routing::map::{Placement, ShardMap};
use kvs_process::routing::view::{ShardName, ShardView};
use kvs_process::store::invariant::{
    ClusterView, Invariant, InvariantResult, ObservedStep, PreviousStates, RunFacts, WorldEvent, violated, violated_at,
};
use kvs_process::store::{ClusterConfig, Shards};

use super::{sessions, sharding};
use crate::gossip;
use crate::sharding::{Ownership, Sharding, digest};
use crate::storage::Sessions;

#[derive(Clone)]
pub(in crate::stores) struct ShardingInvariants {
    first_map: ShardMap,
    /// Whether a new shard map should move as few keys as possible.
    is_ring: bool,
    /// Whether there is only one copy of each key.
    is_unreplicated: bool,
    /// All keys that clients have used.
    keys: SortedSet<Key>,
    /// The shards and their servers in each epoch.
    views: SortedMap<u32, Arc<ShardView>>,
    /// The shard map of each epoch. It is computed here from `views`, independently of the nodes being checked.
    maps: SortedMap<u32, Arc<ShardMap>>,
    /// For each server and request, the highest epoch among the copies of the request that have reached the server.
    arrived: SortedMap<(NodeId, RequestId), u32>,
    /// For each server and request, the epoch up to which the server has promised not to apply the request.
    refused: SortedMap<(NodeId, RequestId), u32>,
    /// The last write of each client that each server has forwarded, unless the receiver refused it. `None` if servers
    /// have no journal, and so can't remember these writes after a crash.
    forwarded: Option<SortedMap<(NodeId, ClientId), RequestId>>,
    /// The servers that have crashed and not started again, each with whether it has lost its disk.
    down: SortedMap<NodeId, bool>,
    /// The keys of each handoff that has arrived but is not yet acknowledged, by route and digest of its content.
    handoffs: SortedMap<(HandoffRoute, u64), Vec<Key>>,
    /// The keys whose handoff the receiver has acknowledged.
    handed_over: SortedSet<(HandoffRoute, Key)>,
    previous_sessions: PreviousStates<Sessions>,
    previous_placement: PreviousStates<PlacedKeys>,
    /// The clients that started a request in the current step.
    routed: Vec<NodeId>,
    /// The sender and the receiver of each gossip message of the current step.
    gossiped: Vec<(NodeId, NodeId)>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct HandoffRoute {
    sender: NodeId,
    receiver: NodeId,
    epoch: u32,
}

/// The keys that a server stores, together with its shard map and the state of its handoffs.
#[derive(Clone)]
struct PlacedKeys {
    sharding: Sharding,
    keys: Vec<Key>,
}

impl Invariant for ShardingInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, _facts: &RunFacts) -> InvariantResult {
        match event {
            WorldEvent::ToOutside {
                node,
                message: Message::Called(request),
            } => {
                self.keys.extend(request.op.keys().iter().cloned());
                self.routed.push(*node);
            }
            WorldEvent::Crashed { node } => {
                self.down.insert(*node, false);
            }
            WorldEvent::Sent { from, to, message, .. } if message.get::<gossip::Message>().is_some() => {
                self.gossiped.push((*from, *to));
            }
            WorldEvent::Sent {
                from,
                to,
                message: Message::Sharding(message),
                ..
            } => self.on_sent(*from, *to, message),
            WorldEvent::Delivered {
                from,
                to,
                message: Message::Sharding(message),
                ..
            } => {
                self.on_delivered(*from, *to, message);
            }
            WorldEvent::Delivered {
                to,
                message: Message::Request(request),
                ..
            } => self.record_arrival(*to, request),
            WorldEvent::Lost {
                from,
                message: Message::Sharding(ShardingMessage::WrongShard { id, epoch, .. }),
                ..
            } => self.record_refusal(*from, *id, *epoch),
            _ => {}
        }
        Ok(())
    }

    fn on_step(&mut self, step: &ObservedStep<'_>) -> InvariantResult {
        let Some(server) = step.server() else { return Ok(()) };
        let Some(sharding) = sharding(server) else {
            return Ok(());
        };
        let Some(sessions) = sessions(server) else {
            return Ok(());
        };

        let old_sessions = self
            .previous_sessions
            .replace(step, sessions.clone())
            .unwrap_or_default();
        self.check_refusals(step.node, &old_sessions, sessions)?;

        let keys = server.storage().keys();
        if step.has_started {
            // A server that has lost its disk can't know what it forwarded. Its entries are only dropped now, because
            // duplicates of its messages could add them again while it is down.
            let has_lost_disk = self.down.remove(&step.node) == Some(true);
            if has_lost_disk && let Some(forwarded) = &mut self.forwarded {
                forwarded.retain(|(server, _), _| *server != step.node);
            }
            self.check_forwarded(step.node, sharding)?;
        } else if let Some(before) = self.previous_placement.get(step.node) {
            // An unchanged server needs no check: any server that did change was compared with it at that time.
            if before.sharding == *sharding && before.keys == keys {
                return Ok(());
            }
            self.check_handed_over(step.node, &before.sharding, sharding)?;
        }

        self.check_map(sharding.map())?;
        self.check_keys(step.node, &keys, sharding, step.cluster)?;
        self.previous_placement.replace(
            step,
            PlacedKeys {
                sharding: sharding.clone(),
                keys,
            },
        );
        Ok(())
    }

    /// Checks where requests and gossip went in this step.
    fn after_step(&mut self, cluster: &dyn ClusterView, _facts: &RunFacts) -> InvariantResult {
        // A disk can also be lost while its server is down.
        for (node, has_lost_disk) in self.down.iter_mut().filter(|(_, has_lost_disk)| !**has_lost_disk) {
            if cluster.disk(*node).files().next().is_none() {
                *has_lost_disk = true;
                // Without its disk, the server can't be expected to remember its refusals.
                self.refused.retain(|(server, _), _| server != node);
            }
        }

        for client in core::mem::take(&mut self.routed) {
            if let Some(sender) = cluster.node(client).as_client() {
                self.check_routing(sender).map_err(|violated| violated.at(client))?;
            }
        }

        for (from, to) in core::mem::take(&mut self.gossiped) {
            if !self.have_shared_shard(from, to) {
                return violated_at(
                    "gossip within shards",
                    from,
                    format!("it gossips with {to}, which belongs to another shard"),
                );
            }
        }
        Ok(())
    }

    fn when_quiet(&self, cluster: &dyn ClusterView, _facts: &RunFacts) -> InvariantResult {
        self.check_settled(cluster)
    }
}

impl ShardingInvariants {
    pub(in crate::stores) fn new(config: &ClusterConfig, shards: &Shards) -> Self {
        let first_map = config.initial_shard_map();
        let views = SortedMap::from([(1, first_map.view().clone())]);
        let is_ring = matches!(shards.options.placement, Placement::Ring(_));
        let is_unreplicated = config.protocol.downcast_ref::<gossip::GossipConfig>().is_none();
        Self {
            first_map,
            is_ring,
            is_unreplicated,
            keys: SortedSet::new(),
            views,
            maps: SortedMap::new(),
            arrived: SortedMap::new(),
            refused: SortedMap::new(),
            forwarded: config.server.journal.then(SortedMap::new),
            down: SortedMap::new(),
            handoffs: SortedMap::new(),
            handed_over: SortedSet::new(),
            previous_sessions: PreviousStates::default(),
            previous_placement: PreviousStates::default(),
            routed: Vec::new(),
            gossiped: Vec::new(),
        }
    }

    fn on_sent(&mut self, from: NodeId, to: NodeId, message: &ShardingMessage) {
        match message {
            ShardingMessage::Proxy(request) if request.op.is_write() => {
                if let Some(forwarded) = &mut self.forwarded {
                    let last = forwarded.entry((from, request.id.client)).or_insert(request.id);
                    *last = request.id.max(*last);
                }
            }
            ShardingMessage::HandoffAck { epoch, digest } => {
                let route = HandoffRoute {
                    sender: to,
                    receiver: from,
                    epoch: *epoch,
                };
                let keys = self.handoffs.remove(&(route, *digest)).unwrap_or_default();
                self.handed_over.extend(keys.into_iter().map(|key| (route, key)));
            }
            ShardingMessage::WrongShard { id, epoch, .. } => self.record_refusal(from, *id, *epoch),
            _ => {}
        }
    }

    fn on_delivered(&mut self, from: NodeId, to: NodeId, message: &ShardingMessage) {
        match message {
            ShardingMessage::Proxy(request) => self.record_arrival(to, request),
            ShardingMessage::Handoff { epoch, parcels, .. } => {
                let route = HandoffRoute {
                    sender: from,
                    receiver: to,
                    epoch: *epoch,
                };
                let keys = parcels.iter().map(|(key, _)| key.clone()).collect();
                self.handoffs.insert((route, digest(parcels)), keys);
            }
            ShardingMessage::WrongShard { id, .. } => {
                if let Some(forwarded) = &mut self.forwarded {
                    forwarded.retain(|(server, _), last| *server != to || last != id);
                }
            }
            _ => {}
        }
    }

    fn record_arrival(&mut self, server: NodeId, request: &Request) {
        let newest = self.arrived.entry((server, request.id)).or_default();
        *newest = request.epoch.max(*newest);
    }

    /// Records a server's promise that it has not applied a request, and will never apply a copy from `epoch` or an
    /// earlier epoch.
    fn record_refusal(&mut self, server: NodeId, id: RequestId, epoch: u32) {
        let newest = self.refused.entry((server, id)).or_default();
        *newest = epoch.max(*newest);
    }

    fn map_for(&mut self, view: &Arc<ShardView>) -> Arc<ShardMap> {
        self.maps
            .entry(view.epoch)
            .or_insert_with(|| self.first_map.with_view(view.clone()).into())
            .clone()
    }

    /// Checks that a client agrees with the servers on the owner of every key.
    fn check_routing(&mut self, client: &ClientNode) -> InvariantResult {
        let router = client.router();
        let map = self.map_for(router.map().view());
        let Some(key) = self.keys.iter().find(|key| router.shard(key) != map.owner(key)) else {
            return Ok(());
        };

        let shards = &map.view().shards;
        let routed_to = &shards[router.shard(key)].name;
        let owner = &shards[map.owner(key)].name;
        violated(
            "shard map agreement",
            format!("clients assign {key} to shard {routed_to}, but servers to shard {owner}"),
        )
    }

    /// Checks that a server applies no request that it has refused. The client may have sent the request to
    /// another server since.
    fn check_refusals(&self, node: NodeId, before: &Sessions, now: &Sessions) -> InvariantResult {
        let is_new = |id: &RequestId| before.last_sequence(id.client) != id.sequence;
        for id in now.iter().map(|served| served.id).filter(is_new) {
            if let Some(refused) = self.refused.get(&(node, id))
                && let Some(arrived) = self.arrived.get(&(node, id))
                && arrived <= refused
            {
                return violated("refusals are final", format!("it applies {id}, which it had refused"));
            }
        }
        Ok(())
    }

    /// Checks that a server still knows after a crash which writes it has forwarded. Otherwise a retry could go to
    /// another server.
    fn check_forwarded(&self, node: NodeId, sharding: &Sharding) -> InvariantResult {
        let Some(forwarded) = &self.forwarded else {
            return Ok(());
        };
        for (_, &id) in forwarded.iter().filter(|((server, _), _)| *server == node) {
            let preceding = RequestId {
                sequence: id.sequence.saturating_sub(1),
                ..id
            };
            if !sharding.has_forwarded_after(preceding) {
                return violated(
                    "durable forwarding",
                    format!("it has forwarded {id}, and has forgotten that in a crash"),
                );
            }
        }
        Ok(())
    }

    /// Checks that a server deletes a key that it does not own only after all owners have acknowledged it.
    fn check_handed_over(&self, node: NodeId, before: &Sharding, now: &Sharding) -> InvariantResult {
        let map = before.map();
        let still_leaving = now.leaving();
        let is_deleted = |key: &Key| !still_leaving.contains_key(key) && now.ownership(key) == Ownership::Elsewhere;
        for key in before.leaving().keys().into_iter().filter(is_deleted) {
            let has_acknowledged = |owner: &NodeId| {
                let route = HandoffRoute {
                    sender: node,
                    receiver: *owner,
                    epoch: map.view().epoch,
                };
                *owner == node || self.handed_over.contains(&(route, key.clone()))
            };
            if let Some(owner) = map.shard_of(&key).nodes.iter().find(|owner| !has_acknowledged(owner)) {
                return violated(
                    "handoff before deletion",
                    format!("it has deleted {key}, which {owner} has not acknowledged"),
                );
            }
        }
        Ok(())
    }

    /// Whether two servers were in one shard in any view so far. Their messages may arrive, or be resent, in a later
    /// view.
    fn have_shared_shard(&self, one: NodeId, other: NodeId) -> bool {
        self.views
            .values()
            .any(|view| view.shard_of(one).is_some_and(|shard| shard.nodes.contains(&other)))
    }

    /// Checks a server's shard map against the other maps of the same epoch, or, if it is the first of its epoch,
    /// against the previous map.
    fn check_map(&mut self, map: &ShardMap) -> InvariantResult {
        let view = map.view();
        match self.views.get(&view.epoch) {
            Some(known) if known != view => {
                return violated(
                    "shard map agreement",
                    format!("there are two shard maps with epoch {}", view.epoch),
                );
            }
            Some(_) => {}
            None => {
                self.views.insert(view.epoch, view.clone());
                if let Some(before) = self.views.get(&(view.epoch - 1)).cloned() {
                    let before = self.map_for(&before);
                    self.check_moved_keys(&before, map)?;
                }
            }
        }
        Ok(())
    }

    /// Checks that a server owns the keys that it stores, and that no other shard serves them.
    fn check_keys(
        &self,
        node: NodeId,
        keys: &[Key],
        sharding: &Sharding,
        cluster: &dyn ClusterView,
    ) -> InvariantResult {
        let map = sharding.map();
        let view = map.view();
        for key in keys {
            if sharding.ownership(key) == Ownership::Elsewhere {
                let owner = &map.shard_of(key).name;
                return violated(
                    "one owner per key",
                    format!(
                        "{key} is stored here, but belongs to shard {owner} in shard map {}",
                        view.epoch
                    ),
                );
            }
            if sharding.ownership(key) == Ownership::Here
                && let Some(other) = self.other_owner(node, key, map, cluster)
            {
                return violated(
                    "one owner per key",
                    format!("{key} is stored here and at {other}, and both serve it"),
                );
            }
        }
        Ok(())
    }

    /// Returns a server of another shard that also serves `key`. With gossip, only servers in the same epoch count,
    /// because a replica may keep using an older shard map for a while.
    fn other_owner(&self, node: NodeId, key: &Key, map: &ShardMap, cluster: &dyn ClusterView) -> Option<NodeId> {
        let own_shard = &map.shard_of(key).name;
        let serves_key = |other: &NodeId| {
            let Some(server) = cluster.server(*other) else {
                return false;
            };
            let Some(sharding) = sharding(server) else { return false };
            let is_comparable = self.is_unreplicated || sharding.map().view().epoch == map.view().epoch;
            is_comparable
                && cluster.is_up(*other)
                && sharding.map().shard_of(key).name != *own_shard
                && sharding.ownership(key) == Ownership::Here
                && server.storage().contains_key(key)
        };
        cluster.node_ids().filter(|other| *other != node).find(serves_key)
    }

    /// Checks that keys move only to shards that join and from shards that leave.
    fn check_moved_keys(&self, before: &ShardMap, after: &ShardMap) -> InvariantResult {
        if !self.is_ring {
            return Ok(());
        }
        let names = |map: &ShardMap| {
            map.view()
                .shards
                .iter()
                .map(|shard| shard.name.clone())
                .collect::<SortedSet<ShardName>>()
        };
        let old = names(before);
        let new = names(after);

        for key in &self.keys {
            let from = &before.shard_of(key).name;
            let to = &after.shard_of(key).name;
            if from != to && old.contains(to) && new.contains(from) {
                return violated(
                    "minimal movement",
                    format!("{key} moved from shard {from} to {to}, although both existed before and after"),
                );
            }
        }
        Ok(())
    }

    /// Checks that all servers use the newest shard map and that no keys are left to move.
    fn check_settled(&self, cluster: &dyn ClusterView) -> InvariantResult {
        let newest = self.views.keys().next_back().copied().unwrap_or(1);
        for node in cluster.node_ids().filter(|node| cluster.is_up(*node)) {
            let Some(sharding) = cluster.server(node).and_then(sharding) else {
                continue;
            };
            let fail = |what: String| violated_at("shards settle", node, what);
            if sharding.map().view().epoch != newest {
                return fail(format!(
                    "it uses shard map {}, but the newest is {newest}",
                    sharding.map().view().epoch
                ));
            }
            if let Some(shard) = sharding.waiting_for().next() {
                return fail(format!("it waits for shard {shard}, but no message is in flight"));
            }
            if let Some(key) = sharding.leaving().keys().first() {
                return fail(format!("it still stores {key}, which belongs to another shard"));
            }
        }
        Ok(())
    }
}
