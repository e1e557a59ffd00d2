//! Invariants of shard maps and handoffs.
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
use kvs_process::model::{ClientId, Key, RequestId};
use kvs_process::process::NodeId;
use kvs_process::routing::map::{Placement, ShardMap};
use kvs_process::routing::view::{ShardName, ShardView};
use kvs_process::store::invariant::{
    Checked, ClusterView, Facts, Invariant, PreviousStates, Step, WorldEvent, violated, violated_at,
};
use kvs_process::store::{ClusterConfig, Shards};

use crate::gossip;
use crate::sharding::{Ownership, Sharding, digest};
use crate::storage::Sessions;
use crate::stores::shared_invariants::{sessions, sharding};

#[derive(Clone)]
pub(in crate::stores) struct ShardingInvariants {
    first: ShardMap,
    /// Whether a new shard map should move as few keys as possible.
    is_ring: bool,
    /// Whether there is only one copy of each key.
    is_single: bool,
    keys: SortedSet<Key>,
    /// The views that servers use, by epoch.
    views: SortedMap<u32, Arc<ShardView>>,
    /// The shard maps of these views, by epoch. Computed here, so that they don't depend on the servers that are
    /// checked.
    maps: SortedMap<u32, Arc<ShardMap>>,
    /// By server and request: the newest epoch among the copies that have arrived, and the epoch up to which the server
    /// has refused all copies.
    arrived: SortedMap<(NodeId, RequestId), u32>,
    refused: SortedMap<(NodeId, RequestId), u32>,
    /// With a journal: the last write of each client that a server has forwarded, unless it was refused.
    forwarded: Option<SortedMap<(NodeId, ClientId), RequestId>>,
    /// The servers that have crashed and not started again, each with whether it has lost its disk.
    down: SortedMap<NodeId, bool>,
    /// The keys in each handoff that has arrived, by sender, receiver, epoch and digest; and those that the receiver
    /// has acknowledged.
    handoffs: SortedMap<(NodeId, NodeId, u32, u64), Vec<Key>>,
    handed_over: SortedSet<(NodeId, NodeId, u32, Key)>,
    /// The last answers of each server.
    served: PreviousStates<Sessions>,
    /// The shard map of each server with the state of its handoffs, and the keys that it stores.
    placed: PreviousStates<(Sharding, Vec<Key>)>,
    /// The clients that sent a request in the present step, and the senders and receivers of gossip.
    routed: Vec<NodeId>,
    gossiped: Vec<(NodeId, NodeId)>,
}

impl Invariant for ShardingInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, _facts: &Facts) -> Checked {
        match event {
            WorldEvent::Told { node, message: Message::Called(request) } => {
                self.keys.extend(request.op.keys().iter().cloned());
                self.routed.push(*node);
            }
            WorldEvent::Crashed { node } => {
                self.down.insert(*node, false);
            }
            WorldEvent::Sent { from, to, message, .. } if message.get::<gossip::Message>().is_some() => {
                self.gossiped.push((*from, *to));
            }
            WorldEvent::Sent { from, message: Message::Sharding(ShardingMessage::Proxy(request)), .. } => {
                if request.op.is_write()
                    && let Some(forwarded) = &mut self.forwarded
                {
                    let last = forwarded.entry((*from, request.id.client)).or_insert(request.id);
                    *last = request.id.max(*last);
                }
            }
            WorldEvent::Delivered {
                to, message: Message::Sharding(ShardingMessage::WrongShard { id, .. }), ..
            } => {
                self.forwarded
                    .iter_mut()
                    .for_each(|forwarded| forwarded.retain(|(server, _), last| server != to || last != id));
            }
            WorldEvent::Delivered {
                from,
                to,
                message: Message::Sharding(ShardingMessage::Handoff { epoch, parcels, .. }),
                ..
            } => {
                let keys = parcels.iter().map(|(key, _)| key.clone()).collect();
                self.handoffs.insert((*from, *to, *epoch, digest(parcels)), keys);
            }
            WorldEvent::Sent {
                from,
                to,
                message: Message::Sharding(ShardingMessage::HandoffAck { epoch, digest }),
                ..
            } => {
                let keys = self.handoffs.remove(&(*to, *from, *epoch, *digest)).unwrap_or_default();
                self.handed_over.extend(keys.into_iter().map(|key| (*to, *from, *epoch, key)));
            }
            // A copy of a request reaches a server.
            WorldEvent::Delivered {
                to,
                message: Message::Request(request) | Message::Sharding(ShardingMessage::Proxy(request)),
                ..
            } => {
                let newest = self.arrived.entry((*to, request.id)).or_default();
                *newest = request.epoch.max(*newest);
            }
            // A server refuses a request: it has not applied it, and will never apply a copy from this epoch or an
            // earlier one.
            WorldEvent::Sent {
                from,
                message: Message::Sharding(ShardingMessage::WrongShard { id, epoch, .. }),
                ..
            }
            | WorldEvent::Lost {
                from,
                message: Message::Sharding(ShardingMessage::WrongShard { id, epoch, .. }),
                ..
            } => {
                let newest = self.refused.entry((*from, *id)).or_default();
                *newest = (*epoch).max(*newest);
            }
            _ => {}
        }
        Ok(())
    }

    fn on_step(&mut self, step: &Step<'_>) -> Checked {
        let Some(server) = step.server() else { return Ok(()) };
        let (Some(sharding), Some(sessions)) = (sharding(server), sessions(server)) else { return Ok(()) };
        let served = self.served.replace(step, sessions.clone()).unwrap_or_default();
        self.check_refusals(step.node, &served, sessions)?;
        if step.has_started {
            // Copies of its messages can still be sent after it has lost its disk.
            if self.down.remove(&step.node) == Some(true)
                && let Some(forwarded) = &mut self.forwarded
            {
                forwarded.retain(|(server, _), _| *server != step.node);
            }
            self.check_forwarded(step.node, sharding)?;
        }
        let keys = server.storage().keys();
        // If another server has changed since, it was checked against this one.
        let is_same = |(known, stored): &(Sharding, Vec<Key>)| known == sharding && *stored == keys;
        if !step.has_started && self.placed.get(step.node).is_some_and(is_same) {
            return Ok(());
        }
        if !step.has_started
            && let Some((before, _)) = self.placed.get(step.node)
        {
            self.check_handed_over(step.node, before, sharding)?;
        }
        self.check_keys(step.node, &keys, sharding, step.cluster)?;
        self.placed.replace(step, (sharding.clone(), keys));
        Ok(())
    }

    /// Checks where requests and gossip went in this step.
    fn after_step(&mut self, cluster: &dyn ClusterView, _facts: &Facts) -> Checked {
        // A disk can also be lost while its server is down.
        for (node, has_lost_disk) in self.down.iter_mut().filter(|(_, has_lost_disk)| !**has_lost_disk) {
            if cluster.disk(*node).files().next().is_none() {
                *has_lost_disk = true;
                // The server can't know what it has refused.
                self.refused.retain(|(server, _), _| server != node);
            }
        }
        for client in core::mem::take(&mut self.routed) {
            if let Some(sender) = cluster.node(client).as_client() {
                self.check_routing(sender).map_err(|violated| violated.at(client))?;
            }
        }
        for (from, to) in core::mem::take(&mut self.gossiped) {
            if !self.have_met(from, to) {
                return violated_at(
                    "gossip within shards",
                    from,
                    format!("it gossips with {to}, which belongs to another shard"),
                );
            }
        }
        Ok(())
    }

    fn when_quiet(&self, cluster: &dyn ClusterView, _facts: &Facts) -> Checked {
        self.check_settled(cluster)
    }
}

impl ShardingInvariants {
    pub(in crate::stores) fn new(config: &ClusterConfig, shards: &Shards) -> Self {
        let first = config.first_map();
        let views = SortedMap::from([(1, first.view().clone())]);
        let is_ring = matches!(shards.options.placement, Placement::Ring(_));
        let is_single = config.protocol.downcast_ref::<gossip::GossipConfig>().is_none();
        Self {
            first,
            is_ring,
            is_single,
            keys: SortedSet::new(),
            views,
            maps: SortedMap::new(),
            arrived: SortedMap::new(),
            refused: SortedMap::new(),
            forwarded: config.server.journal.then(SortedMap::new),
            down: SortedMap::new(),
            handoffs: SortedMap::new(),
            handed_over: SortedSet::new(),
            served: PreviousStates::default(),
            placed: PreviousStates::default(),
            routed: Vec::new(),
            gossiped: Vec::new(),
        }
    }

    fn map_of(&mut self, view: &Arc<ShardView>) -> Arc<ShardMap> {
        self.maps.entry(view.epoch).or_insert_with(|| self.first.of(view.clone()).into()).clone()
    }

    /// A client sends a request. Checks that it agrees with the servers on the owner of every key.
    fn check_routing(&mut self, client: &ClientNode) -> Checked {
        let router = client.router();
        let map = self.map_of(router.map().view());
        match self.keys.iter().find(|key| router.shard(key) != map.owner(key)) {
            Some(key) => {
                let names = &map.view().shards;
                let (theirs, ours) = (&names[router.shard(key)].name, &names[map.owner(key)].name);
                violated(
                    "shard map agreement",
                    format!("clients assign {key} to shard {theirs}, but servers to shard {ours}"),
                )
            }
            None => Ok(()),
        }
    }

    /// Checks that a server applies no request that it has refused. The client may have sent the request to
    /// another server since.
    fn check_refusals(&self, node: NodeId, before: &Sessions, now: &Sessions) -> Checked {
        let is_new = |id: &RequestId| before.last_sequence(id.client) != id.sequence;
        for id in now.iter().map(|served| served.id).filter(is_new) {
            let (refused, arrived) = (self.refused.get(&(node, id)), self.arrived.get(&(node, id)));
            if let (Some(refused), Some(arrived)) = (refused, arrived)
                && arrived <= refused
            {
                return violated("refusals are final", format!("it applies {id}, which it had refused"));
            }
        }
        Ok(())
    }

    /// Checks that a server still knows after a crash which writes it has forwarded. Otherwise a retry could go to
    /// another server.
    fn check_forwarded(&self, node: NodeId, sharding: &Sharding) -> Checked {
        let of_server = self.forwarded.iter().flatten().filter(|((server, _), _)| *server == node);
        let is_known =
            |id: RequestId| sharding.has_passed_on_after(RequestId { sequence: id.sequence.saturating_sub(1), ..id });
        match of_server.map(|(_, id)| *id).find(|id| !is_known(*id)) {
            None => Ok(()),
            Some(id) => {
                violated("durable forwarding", format!("it has forwarded {id}, and has forgotten that in a crash"))
            }
        }
    }

    /// Checks that a server deletes a key that it does not own only after all owners have acknowledged it.
    fn check_handed_over(&self, node: NodeId, before: &Sharding, now: &Sharding) -> Checked {
        let (map, left) = (before.map(), now.leaving());
        let is_deleted = |key: &Key| !left.holds(key) && now.ownership(key) == Ownership::Elsewhere;
        for key in before.leaving().keys().into_iter().filter(is_deleted) {
            let has_it = |owner: &NodeId| {
                *owner == node || self.handed_over.contains(&(node, *owner, map.view().epoch, key.clone()))
            };
            if let Some(owner) = map.shard_of(&key).nodes.iter().find(|owner| !has_it(owner)) {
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
    fn have_met(&self, one: NodeId, other: NodeId) -> bool {
        let mut views = self.views.values();
        views.any(|view| view.shard_of(one).is_some_and(|shard| shard.nodes.contains(&other)))
    }

    fn check_keys(&mut self, node: NodeId, keys: &[Key], sharding: &Sharding, cluster: &dyn ClusterView) -> Checked {
        let map = sharding.map();
        let view = map.view();
        match self.views.get(&view.epoch) {
            Some(known) if known != view => {
                return violated("shard map agreement", format!("there are two shard maps with epoch {}", view.epoch));
            }
            Some(_) => {}
            None => {
                self.views.insert(view.epoch, view.clone());
                if let Some(before) = self.views.get(&(view.epoch - 1)).cloned() {
                    let before = self.map_of(&before);
                    self.check_moved_keys(&before, map)?;
                }
            }
        }
        for key in keys {
            if sharding.ownership(key) == Ownership::Elsewhere {
                let owner = &map.shard_of(key).name;
                return violated(
                    "one owner per key",
                    format!("{key} is stored here, but belongs to shard {owner} in shard map {}", view.epoch),
                );
            }
            if sharding.ownership(key) == Ownership::Here
                && let Some(other) = self.other_home(node, key, map, cluster)
            {
                return violated(
                    "one owner per key",
                    format!("{key} is stored here and at {other}, and both serve it"),
                );
            }
        }
        Ok(())
    }

    /// Returns a server of another shard that also answers for a key. If values can be merged, only servers with the
    /// same view count, because some may use an older one for a while.
    fn other_home(&self, node: NodeId, key: &Key, map: &ShardMap, cluster: &dyn ClusterView) -> Option<NodeId> {
        let mine = &map.shard_of(key).name;
        let answers = |other: &NodeId| {
            let Some(server) = cluster.server(*other) else { return false };
            let Some(sharding) = sharding(server) else { return false };
            let is_comparable = self.is_single || sharding.map().view().epoch == map.view().epoch;
            is_comparable
                && cluster.is_up(*other)
                && sharding.map().shard_of(key).name != *mine
                && sharding.ownership(key) == Ownership::Here
                && server.storage().holds(key)
        };
        cluster.node_ids().filter(|other| *other != node).find(answers)
    }

    /// Checks that keys move only to shards that join and from shards that leave.
    fn check_moved_keys(&self, before: &ShardMap, after: &ShardMap) -> Checked {
        if !self.is_ring {
            return Ok(());
        }
        let names =
            |map: &ShardMap| map.view().shards.iter().map(|shard| shard.name.clone()).collect::<SortedSet<ShardName>>();
        let (old, new) = (names(before), names(after));
        for key in &self.keys {
            let (from, to) = (&before.shard_of(key).name, &after.shard_of(key).name);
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
    fn check_settled(&self, cluster: &dyn ClusterView) -> Checked {
        let newest = self.views.keys().next_back().copied().unwrap_or(1);
        for node in cluster.node_ids().filter(|node| cluster.is_up(*node)) {
            let Some(sharding) = cluster.server(node).and_then(sharding) else { continue };
            let fail = |what: String| violated_at("shards settle", node, what);
            if sharding.map().view().epoch != newest {
                return fail(format!("it uses shard map {}, but the newest is {newest}", sharding.map().view().epoch));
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
