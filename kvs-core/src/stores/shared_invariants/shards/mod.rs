//! Invariants of sharded stores whose servers execute requests directly, without a replicated log.
//!
//! A shard map assigns each key to a shard, and is numbered by its epoch. When the map changes, the former owner of a
//! key sends it to the new owner in a *handoff*. This module checks the maps and where keys are stored. [`handoffs`]
//! checks keys that move, and [`requests`] checks requests that reach the wrong shard.
//!
//! - **one owner per key**: a server stores only keys of its own shard, and no two shards answer for one key.
//! - **shard map agreement**: all nodes with the same shard map agree on the owner of every key, and an epoch has one
//!   shard map.
//! - **refusals are final**: a server never applies a request that it has refused.
//! - **durable forwarding** (with a journal): a server knows even after a crash which writes it has forwarded.
//! - **handoff before deletion**: a server deletes a key of another shard only after all servers of that shard have
//!   acknowledged its latest value.
//! - **shards settle** (when quiet): all servers use the newest shard map, wait for no keys, and store no keys of other
//!   shards.
//! - **minimal movement** (with a ring): keys move only to a shard that joins or away from a shard that leaves.
//! - **gossip within shards**: gossip stays within its shard.

mod handoffs;
mod requests;

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::client::ClientNode;
use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::message::Message;
use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::routing::map::{Placement, ShardMap};
use kvs_process::routing::view::{ShardName, ShardView};
use kvs_process::store::invariant::{
    ClusterView, Invariant, InvariantResult, ObservedStep, PreviousStates, RunFacts, WorldEvent, violated, violated_at,
};
use kvs_process::store::{ClusterConfig, Shards};

use self::handoffs::HandoffChecks;
use self::requests::RequestChecks;
use super::{FIRST_EPOCH, sessions, sharding};
use crate::gossip;
use crate::sharding::{Ownership, Sharding};

#[derive(Clone)]
pub(in crate::stores) struct ShardingInvariants {
    /// The shard map that the cluster starts with. Later maps are derived from it: they have other shards, but place
    /// keys by the same method.
    first_map: ShardMap,
    /// Whether keys are placed by consistent hashing, so that a new shard map should move as few of them as possible.
    is_ring: bool,
    /// Whether there is only one copy of each key.
    is_unreplicated: bool,
    /// All keys that clients have used.
    keys: SortedSet<Key>,
    /// The shards and their servers in each epoch.
    views: SortedMap<u32, Arc<ShardView>>,
    /// The shard map of each epoch. It is computed here from `views`, independently of the nodes being checked.
    maps: SortedMap<u32, Arc<ShardMap>>,
    requests: RequestChecks,
    handoffs: HandoffChecks,
    previous_placement: PreviousStates<PlacedKeys>,
    /// The clients that started a request in the current step.
    calling_clients: Vec<NodeId>,
    /// The sender and the receiver of each gossip message of the current step.
    gossiped: Vec<(NodeId, NodeId)>,
}

/// The keys that a server stores, together with its shard map and the state of its handoffs.
#[derive(Clone)]
struct PlacedKeys {
    sharding: Sharding,
    keys: Vec<Key>,
}

impl Invariant for ShardingInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, _facts: &RunFacts) -> InvariantResult {
        self.requests.on_event(event);
        self.handoffs.on_event(event);
        match event {
            WorldEvent::ToOutside {
                node,
                message: Message::Called(request),
            } => {
                self.keys.extend(request.op.keys().iter().cloned());
                self.calling_clients.push(*node);
            }
            WorldEvent::Sent { from, to, message, .. } if message.get::<gossip::Message>().is_some() => {
                self.gossiped.push((*from, *to));
            }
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

        self.requests.check_refusals(step, sessions)?;

        let keys = server.storage().keys();
        if step.has_started {
            self.requests.on_start(step.node, sharding)?;
        } else if let Some(before) = self.previous_placement.get(step.node) {
            // Skip a server that hasn't changed. If another server has taken one of its keys in the meantime, the check
            // of that other server has already caught it.
            if before.sharding == *sharding && before.keys == keys {
                return Ok(());
            }
            self.handoffs.check_deletions(step.node, &before.sharding, sharding)?;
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
        self.requests.detect_lost_disks(cluster);

        for client in core::mem::take(&mut self.calling_clients) {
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
        let views = SortedMap::from([(FIRST_EPOCH, first_map.view().clone())]);
        let is_ring = matches!(shards.options.placement, Placement::Ring(_));
        let is_unreplicated = config.protocol.downcast_ref::<gossip::GossipConfig>().is_none();
        Self {
            first_map,
            is_ring,
            is_unreplicated,
            keys: SortedSet::new(),
            views,
            maps: SortedMap::new(),
            requests: RequestChecks::new(config),
            handoffs: HandoffChecks::default(),
            previous_placement: PreviousStates::default(),
            calling_clients: Vec::new(),
            gossiped: Vec::new(),
        }
    }

    /// Returns the shard map that nodes should compute for `view`. The result is cached by epoch.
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

    /// Whether two servers have been in the same shard in any epoch so far. Past epochs count, because gossip between
    /// former peers may arrive, or be resent, after the shard map has changed.
    fn have_shared_shard(&self, one: NodeId, other: NodeId) -> bool {
        self.views
            .values()
            .any(|view| view.shard_of(one).is_some_and(|shard| shard.nodes.contains(&other)))
    }

    /// Checks that a server's shard map equals those that other servers have for the same epoch. For a new epoch,
    /// checks instead that no keys have moved needlessly since the previous map.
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
        let newest = self.views.keys().next_back().copied().unwrap_or(FIRST_EPOCH);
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
            if let Some(shard) = sharding.status().waits_for {
                return fail(format!("it waits for shard {shard}, but no message is in flight"));
            }
            if let Some(key) = sharding.leaving().keys().first() {
                return fail(format!("it still stores {key}, which belongs to another shard"));
            }
        }
        Ok(())
    }
}
