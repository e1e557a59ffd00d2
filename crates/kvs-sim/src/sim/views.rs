//! The methods by which a [`Sim`] acts as the store's administrator, who announces views and lost shards.
//!
//! A *view* is a numbered version of the map that says which servers make up each shard. Announcements reach the
//! servers directly, without crossing the network. A server that is down misses them, so they are kept for its restart.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::message::{Message, sharding};
use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::routing::map::ShardMap;
use kvs_process::routing::view::{ShardName, ShardView, ViewError};
use kvs_process::store::ClusterConfig;

use super::Sim;
use crate::world::Observer;
use crate::{Input, Refusal};

/// A server's fixed shard assignment, from the cluster's configuration. [`Sim::membership_change`] uses it to pick the
/// shard for a server that joins the store, such as a spare or one that left earlier.
pub(super) struct ShardHome {
    shard: ShardName,
    /// Whether clients send their requests to this server. Shard maps list only such servers.
    is_entry_point: bool,
}

impl Sim {
    /// Returns all announced views (versions of the shard map), oldest first. Empty if the store doesn't accept
    /// `Input::View`.
    pub fn views(&self) -> &[Arc<ShardView>] {
        &self.views
    }

    /// Returns the newest announced view; None if there is none.
    pub fn newest_view(&self) -> Option<&Arc<ShardView>> {
        self.views.last()
    }

    /// Returns the servers of the shard that owns a key in the newest view, or all servers if the store has no shards.
    pub fn servers_of_key(&self, key: &Key, config: &ClusterConfig) -> Vec<NodeId> {
        let Some((sharding, view)) = config.sharding.as_ref().zip(self.newest_view()) else {
            return config.server_ids().collect();
        };
        let map = ShardMap::new(sharding.options.placement, view.clone());
        map.shard_of(key).nodes.to_vec()
    }

    /// Returns the newest view (shard map), on which the next one must build. Fails if the store doesn't accept
    /// `Input::View`.
    pub(crate) fn view_to_follow(&self) -> Result<&Arc<ShardView>, Refusal> {
        self.newest_view().ok_or(self.view_refusal)
    }

    /// Returns the input that announces the next view, in which `nodes` have joined their home shards, or have left
    /// them if `joins` is false. If each shard is a consensus group, the whole group joins or leaves.
    pub fn membership_change(&self, nodes: &[NodeId], joins: bool) -> Result<Input, Refusal> {
        let newest = self.view_to_follow()?;
        let mut view = ShardView::clone(newest);
        for node in nodes {
            let home = &self.homes.get(node.index()).ok_or(ViewError::UnknownNode)?.shard;
            let group = if self.has_groups {
                self.entry_points_of(home)
            } else {
                [*node].into()
            };
            for node in group {
                view = if joins {
                    view.with(home, node)
                } else {
                    view.without(node)
                };
            }
        }
        view.epoch = newest.epoch.saturating_add(1);
        Ok(Input::View { view, to: Vec::new() })
    }

    /// Returns the servers that a shard map lists for `shard`.
    pub(super) fn entry_points_of(&self, shard: &ShardName) -> Vec<NodeId> {
        (0..)
            .zip(self.homes.iter())
            .filter(|(_, home)| home.shard == *shard && home.is_entry_point)
            .map(|(index, _)| NodeId(index))
            .collect()
    }

    /// Announces a new view to the nodes in `to`, or to all servers if `to` is empty.
    pub(super) fn announce_view(&mut self, view: &ShardView, to: &[NodeId], observer: &mut dyn Observer) {
        self.remember_view(view);
        let recipients = if to.is_empty() { self.server_ids() } else { to.to_vec() };
        self.send_views(&recipients, observer);
    }

    pub(super) fn announce_lost_shard(&mut self, shard: &ShardName, observer: &mut dyn Observer) {
        let until = self.newest_view().map_or(0, |view| view.epoch);
        let lost = sharding::Message::Lost {
            shard: shard.clone(),
            until,
        };
        self.send_to(&self.server_ids(), &lost, observer);
        self.lost_shards.push(lost);
    }

    /// Sends all announced views (shard maps) and lost shards to a server that has restarted. Does nothing if the view
    /// has never changed, unless `always_resends_views` is set.
    pub(super) fn repeat_announcements(&mut self, server: NodeId, observer: &mut dyn Observer) {
        if self.views.len() > 1 || self.always_resends_views {
            self.send_views(&[server], observer);
            for lost in self.lost_shards.clone() {
                self.send_to(&[server], &lost, observer);
            }
        }
    }

    fn send_views(&mut self, nodes: &[NodeId], observer: &mut dyn Observer) {
        let views = self.views.clone();
        self.send_to(nodes, &sharding::Message::View { views }, observer);
    }

    fn server_ids(&self) -> Vec<NodeId> {
        (0..self.server_count).map(NodeId).collect()
    }

    fn send_to(&mut self, nodes: &[NodeId], message: &sharding::Message, observer: &mut dyn Observer) {
        self.with_rules(observer, |world, observer| {
            for node in nodes {
                world.send_from_outside(*node, Message::Sharding(message.clone()), observer);
            }
        });
    }

    pub(super) fn remember_view(&mut self, view: &ShardView) {
        self.views = self.views.iter().cloned().chain([Arc::new(view.clone())]).collect();
    }
}

/// Returns the error that explains why this store doesn't accept `Input::View`. Only meaningful for a store that
/// doesn't.
pub(super) fn view_refusal(config: &ClusterConfig) -> Refusal {
    if config.membership().spares.is_some() {
        Refusal::NoSpares
    } else if config.has_view_service() {
        Refusal::ViewService
    } else if config.sharding.is_some() {
        Refusal::FixedShards
    } else {
        Refusal::NotSharded
    }
}

pub(super) fn shard_homes(config: &ClusterConfig) -> Arc<[ShardHome]> {
    let homes = config.server_ids().filter_map(|server| {
        let shard = config.home_shard(server)?;
        let is_entry_point = config.entry_points().any(|entry_point| entry_point == server);
        Some(ShardHome { shard, is_entry_point })
    });
    homes.collect()
}
