//! Invariants of sharding: each key has one owner, all nodes agree on it, and a new shard map loses no keys and moves
//! as few as possible.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_core::op::{ClientId, Key, RequestId};
use kvs_core::process::NodeId;
use kvs_core::routing::map::{Placement, ShardMap};
use kvs_core::routing::view::{ShardName, View};
use kvs_core::server::{Client, Message, Server};
use kvs_core::sharding;
use kvs_core::sharding::{Ownership, Sharding};
use kvs_core::sorted::{SortedMap, SortedSet};
use kvs_core::storage::Sessions;
use kvs_core::zoo::Architecture;

use super::{Facts, Found, FoundAt, Invariant, PreviousStates, SteppedNode};
use crate::world::{World, WorldEvent};

#[derive(Clone)]
pub(super) struct ShardingInvariants {
    first: ShardMap,
    /// Whether a new shard map should move as few keys as possible.
    is_ring: bool,
    /// Whether there is only one copy of each key.
    is_single: bool,
    keys: SortedSet<Key>,
    /// The views that servers use, by epoch.
    views: SortedMap<u32, Arc<View>>,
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
    fn saw(&mut self, event: &WorldEvent<'_>, _facts: &Facts) -> Found {
        match event {
            WorldEvent::Told { node, message: Message::Called(request) } => {
                self.keys.extend(request.op.keys().iter().cloned());
                self.routed.push(*node);
            }
            WorldEvent::Crashed { node } => {
                self.down.insert(*node, false);
            }
            WorldEvent::Sent { from, to, message, .. } if message.get::<kvs_core::gossip::Message>().is_some() => {
                self.gossiped.push((*from, *to))
            }
            WorldEvent::Sent { from, message: Message::Sharding(sharding::Message::Proxy(request)), .. } => {
                if let Some(forwarded) = self.forwarded.as_mut().filter(|_| request.op.is_write()) {
                    let last = forwarded.entry((*from, request.id.client)).or_insert(request.id);
                    *last = request.id.max(*last);
                }
            }
            WorldEvent::Delivered {
                to, message: Message::Sharding(sharding::Message::WrongShard { id, .. }), ..
            } => {
                self.forwarded
                    .iter_mut()
                    .for_each(|forwarded| forwarded.retain(|(server, _), last| server != to || last != id));
            }
            WorldEvent::Delivered {
                from,
                to,
                message: Message::Sharding(sharding::Message::Handoff { epoch, parcels, .. }),
                ..
            } => {
                let keys = parcels.iter().map(|(key, _)| key.clone()).collect();
                self.handoffs.insert((*from, *to, *epoch, sharding::digest(parcels)), keys);
            }
            WorldEvent::Sent {
                from,
                to,
                message: Message::Sharding(sharding::Message::HandoffAck { epoch, digest }),
                ..
            } => {
                let keys = self.handoffs.remove(&(*to, *from, *epoch, *digest)).unwrap_or_default();
                self.handed_over.extend(keys.into_iter().map(|key| (*to, *from, *epoch, key)));
            }
            // A copy of a request reaches a server.
            WorldEvent::Delivered {
                to,
                message: Message::Request(request) | Message::Sharding(sharding::Message::Proxy(request)),
                ..
            } => {
                let newest = self.arrived.entry((*to, request.id)).or_default();
                *newest = request.epoch.max(*newest);
            }
            // A server refuses a request: it has not applied it, and will never apply a copy from this epoch or an
            // earlier one.
            WorldEvent::Sent {
                from,
                message: Message::Sharding(sharding::Message::WrongShard { id, epoch, .. }),
                ..
            }
            | WorldEvent::Lost {
                from,
                message: Message::Sharding(sharding::Message::WrongShard { id, epoch, .. }),
                ..
            } => {
                let newest = self.refused.entry((*from, *id)).or_default();
                *newest = (*epoch).max(*newest);
            }
            _ => {}
        }
        Ok(())
    }

    fn look(&mut self, change: &SteppedNode<'_>) -> Found {
        let Some(server) = change.server() else { return Ok(()) };
        let Some(sharding) = server.sharding() else { return Ok(()) };
        let served = self.served.replace(change, server.sessions().cloned().unwrap_or_default()).unwrap_or_default();
        self.check_refusals(change.node, &served, server)?;
        if change.has_started {
            // Copies of its messages can still be sent after it has lost its disk.
            if self.down.remove(&change.node) == Some(true) {
                self.forwarded.iter_mut().for_each(|it| it.retain(|(server, _), _| *server != change.node));
            }
            self.check_forwarded(change.node, sharding)?;
        }
        let keys = server.storage().keys();
        // If another server has changed since, it was checked against this one.
        let is_same = |(known, stored): &(Sharding, Vec<Key>)| known == sharding && *stored == keys;
        if !change.has_started && self.placed.get(change.node).is_some_and(is_same) {
            return Ok(());
        }
        if let Some((before, _)) = self.placed.get(change.node).filter(|_| !change.has_started) {
            self.check_handed_over(change.node, before, sharding)?;
        }
        self.check_keys(change.node, &keys, sharding, change.world)?;
        self.placed.replace(change, (sharding.clone(), keys));
        Ok(())
    }

    /// Checks where requests and gossip went in this step (H2, SR1).
    fn after_step(&mut self, world: &World, _facts: &Facts) -> FoundAt {
        // A disk can also be lost while its server is down.
        for (node, has_lost_disk) in self.down.iter_mut().filter(|(_, has_lost_disk)| !**has_lost_disk) {
            if world.disk(*node).files().next().is_none() {
                *has_lost_disk = true;
                // The server can't know what it has refused.
                self.refused.retain(|(server, _), _| server != node);
            }
        }
        for client in core::mem::take(&mut self.routed) {
            if let Some(sender) = world.node(client).as_client() {
                self.check_routing(sender).map_err(|(id, what)| (id, client, what))?;
            }
        }
        for (from, to) in core::mem::take(&mut self.gossiped) {
            if !self.have_met(from, to) {
                return Err(("SR1", from, format!("it gossips with {to}, which belongs to another shard")));
            }
        }
        Ok(())
    }

    fn when_quiet(&self, world: &World, _facts: &Facts) -> FoundAt {
        self.check_settled(world)
    }
}

impl ShardingInvariants {
    pub(super) fn new(architecture: &Architecture) -> Option<Self> {
        let shards = architecture.sharding.as_ref()?;
        let first = architecture.first_map();
        let views = SortedMap::from([(1, first.view().clone())]);
        let is_ring = matches!(shards.options.placement, Placement::Ring(_));
        let is_single = architecture.gossip().is_none();
        Some(Self {
            first,
            is_ring,
            is_single,
            keys: SortedSet::new(),
            views,
            maps: SortedMap::new(),
            arrived: SortedMap::new(),
            refused: SortedMap::new(),
            forwarded: architecture.server.journal.then(SortedMap::new),
            down: SortedMap::new(),
            handoffs: SortedMap::new(),
            handed_over: SortedSet::new(),
            served: PreviousStates::default(),
            placed: PreviousStates::default(),
            routed: Vec::new(),
            gossiped: Vec::new(),
        })
    }

    fn map_of(&mut self, view: &Arc<View>) -> Arc<ShardMap> {
        self.maps.entry(view.epoch).or_insert_with(|| self.first.of(view.clone()).into()).clone()
    }

    /// A client sends a request. Checks that it agrees with the servers on the owner of every key (H2).
    fn check_routing(&mut self, client: &Client) -> Found {
        let router = client.router();
        let map = self.map_of(router.map().view());
        match self.keys.iter().find(|key| router.shard(key) != map.owner(key)) {
            Some(key) => {
                let names = &map.view().shards;
                let (theirs, ours) = (&names[router.shard(key)].name, &names[map.owner(key)].name);
                Err(("H2", format!("clients assign {key} to shard {theirs}, but servers to shard {ours}")))
            }
            None => Ok(()),
        }
    }

    /// Checks that a server applies no request that it has refused (H3). The client may have sent the request to
    /// another server since.
    fn check_refusals(&self, node: NodeId, before: &Sessions, server: &Server) -> Found {
        let is_new = |id: &RequestId| before.last_sequence(id.client) != id.sequence;
        for id in server.served().map(|served| served.id).filter(is_new) {
            let (refused, arrived) = (self.refused.get(&(node, id)), self.arrived.get(&(node, id)));
            if let (Some(refused), Some(arrived)) = (refused, arrived)
                && arrived <= refused
            {
                return Err(("H3", format!("it applies {id}, which it had refused")));
            }
        }
        Ok(())
    }

    /// Checks that a server still knows after a crash which writes it has forwarded (H4). Otherwise a retry could go to
    /// another server.
    fn check_forwarded(&self, node: NodeId, sharding: &Sharding) -> Found {
        let of_server = self.forwarded.iter().flatten().filter(|((server, _), _)| *server == node);
        let is_known =
            |id: RequestId| sharding.has_passed_on_after(RequestId { sequence: id.sequence.saturating_sub(1), ..id });
        match of_server.map(|(_, id)| *id).find(|id| !is_known(*id)) {
            None => Ok(()),
            Some(id) => Err(("H4", format!("it has forwarded {id}, and has forgotten that in a crash"))),
        }
    }

    /// Checks that a server deletes a key that it does not own only after all owners have acknowledged it (H5).
    fn check_handed_over(&self, node: NodeId, before: &Sharding, now: &Sharding) -> Found {
        let (map, left) = (before.map(), now.leaving());
        let is_deleted = |key: &Key| !left.holds(key) && now.ownership(key) == Ownership::Elsewhere;
        for key in before.leaving().keys().into_iter().filter(is_deleted) {
            let has_it = |owner: &NodeId| {
                *owner == node || self.handed_over.contains(&(node, *owner, map.view().epoch, key.clone()))
            };
            if let Some(owner) = map.shard_of(&key).nodes.iter().find(|owner| !has_it(owner)) {
                return Err(("H5", format!("it has deleted {key}, which {owner} has not acknowledged")));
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

    fn check_keys(&mut self, node: NodeId, keys: &[Key], sharding: &Sharding, world: &World) -> Found {
        let map = sharding.map();
        let view = map.view();
        match self.views.get(&view.epoch) {
            Some(known) if known != view => {
                return Err(("H2", format!("there are two shard maps with epoch {}", view.epoch)));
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
                return Err((
                    "H1",
                    format!("{key} is stored here, but belongs to shard {owner} in shard map {}", view.epoch),
                ));
            }
            if sharding.ownership(key) == Ownership::Here
                && let Some(other) = self.other_home(node, key, map, world)
            {
                return Err(("H1", format!("{key} is stored here and at {other}, and both serve it")));
            }
        }
        Ok(())
    }

    /// Returns a server of another shard that also answers for a key. If values can be merged, only servers with the
    /// same view count, because some may use an older one for a while.
    fn other_home(&self, node: NodeId, key: &Key, map: &ShardMap, world: &World) -> Option<NodeId> {
        let mine = &map.shard_of(key).name;
        let answers = |other: &NodeId| {
            let Some(server) = world.node(*other).as_server() else { return false };
            let Some(sharding) = server.sharding() else { return false };
            let is_comparable = self.is_single || sharding.map().view().epoch == map.view().epoch;
            is_comparable
                && world.is_up(*other)
                && sharding.map().shard_of(key).name != *mine
                && sharding.ownership(key) == Ownership::Here
                && server.storage().holds(key)
        };
        world.node_ids().filter(|other| *other != node).find(answers)
    }

    /// Checks that keys move only to shards that join and from shards that leave (C7).
    fn check_moved_keys(&self, before: &ShardMap, after: &ShardMap) -> Found {
        if !self.is_ring {
            return Ok(());
        }
        let names =
            |map: &ShardMap| map.view().shards.iter().map(|shard| shard.name.clone()).collect::<SortedSet<ShardName>>();
        let (old, new) = (names(before), names(after));
        for key in &self.keys {
            let (from, to) = (&before.shard_of(key).name, &after.shard_of(key).name);
            if from != to && old.contains(to) && new.contains(from) {
                return Err((
                    "C7",
                    format!("{key} moved from shard {from} to {to}, although both existed before and after"),
                ));
            }
        }
        Ok(())
    }

    /// Checks that all servers use the newest shard map and that no keys are left to move (C6).
    fn check_settled(&self, world: &World) -> FoundAt {
        let newest = self.views.keys().next_back().copied().unwrap_or(1);
        for node in world.node_ids().filter(|node| world.is_up(*node)) {
            let Some(sharding) = world.node(node).as_server().and_then(Server::sharding) else { continue };
            let fail = |what: String| Err(("C6", node, what));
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
