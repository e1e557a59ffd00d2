//! Finds the faults of a run that release a store from its claims.
//!
//! A store claims each guarantee only as long as certain faults don't happen. Most faults are simply inputs of the run,
//! such as a crash. Others have to be inferred, such as a client that switches servers, or two writes that may have
//! the same timestamp.
//!
//! This file adds methods to [`CheckedRun`].

use kvs_process::client::ClientNode;
use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::random::Probability;
use kvs_process::routing::map::ShardMap;
use kvs_process::store::{ClusterConfig, Fault, LinkOptions, Role};
use kvs_process::time::{Span, Time, is_drift_tolerable};

use super::run::CheckedRun;
use crate::world::World;
use crate::{Fate, Input};

/// The speed of a clock that doesn't drift.
const NORMAL_SPEED_PERCENT: u32 = 100;
/// The size of the smallest group that still has a majority without one of its servers.
const FAULT_TOLERANT_GROUP_MIN: usize = 3;

impl CheckedRun<'_> {
    /// Returns the kinds of fault that have occurred so far and that can void a store's claim to a guarantee.
    pub(super) fn faults(&self, initial_map: &ShardMap) -> SortedSet<Fault> {
        let mut faults = SortedSet::new();
        add_link_faults(&mut faults, &self.config.links);
        let mut clock_speeds: SortedMap<NodeId, u32> = self
            .config
            .server_ids()
            .map(|server| (server, NORMAL_SPEED_PERCENT))
            .collect();
        for (_, input) in self.inputs {
            let fault = match input {
                // A crash of the view service loses nothing: it stores no values, and its view is on disk.
                Input::Crash(node) if self.config.role(*node) == Role::ViewService => continue,
                Input::FlipBit { .. } | Input::DamageFile { .. } => Fault::DamagedDisk,
                Input::ClockSpeed { node, percent } => {
                    clock_speeds.insert(*node, *percent);
                    if is_drift_tolerable(clock_speeds.values().copied()) {
                        continue;
                    }
                    Fault::Drift
                }
                Input::View { .. } => Fault::Resharding,
                // With two servers, cutting a single link is the same as a partition.
                Input::Cut(_) if self.config.servers == 2 => {
                    faults.insert(Fault::CutLink);
                    Fault::Partition
                }
                Input::LinksEverywhere(links) | Input::LinksBetween(_, links) => {
                    add_link_faults(&mut faults, links);
                    // Going back to the store's own links is a repair.
                    if *links == self.config.links {
                        continue;
                    }
                    Fault::BadLinks
                }
                _ if let Some(fault) = input.fault() => fault,
                _ => continue,
            };
            faults.insert(fault);
        }

        if self.may_have_tie() {
            faults.insert(Fault::Tie);
        }
        if self.has_roaming_client(initial_map) || self.has_failed_over_to_other_copy() {
            faults.insert(Fault::Roaming);
        }
        if faults.contains(&Fault::Crash) && is_stuck(self.config, self.world) {
            faults.insert(Fault::LostMemory);
        }
        faults
    }

    /// Returns the time before which writes are allowed to be lost, because one of the `excusing` faults came after
    /// them. These are the faults that the store doesn't promise to survive. Returns [`Time::MAX`] if a fault in this
    /// run can destroy even future writes.
    pub(super) fn losses_excused_until(&self, excusing: &SortedSet<Fault>, initial_map: &ShardMap) -> Time {
        if excusing.contains(&Fault::Tie) && self.may_have_tie() {
            return Time::MAX;
        }

        let has_lost_memory =
            excusing.contains(&Fault::LostMemory) && self.faults(initial_map).contains(&Fault::LostMemory);
        // Also excuse writes that were called at the very instant of a fault, because they may have been confirmed just
        // before the fault.
        let just_after = |time: Time| time + Span::from_us(1);
        let excuses = self.inputs.iter().filter_map(|(at, input)| match input {
            Input::Crash(_) if excusing.contains(&Fault::Crash) => Some(just_after(at.time)),
            Input::Crash(node) if has_lost_memory && self.config.role(*node) != Role::ViewService => {
                Some(just_after(at.time))
            }
            Input::Wipe(_) if excusing.contains(&Fault::Wipe) => Some(just_after(at.time)),
            // The server only notices the damage when it next starts, so it can also lose writes that were made after
            // the fault.
            Input::FlipBit { .. } | Input::DamageFile { .. } if excusing.contains(&Fault::DamagedDisk) => {
                Some(Time::MAX)
            }
            // A write with a wrong timestamp can replace others at any later time.
            Input::Clock { offset_us, .. } if *offset_us != 0 && excusing.contains(&Fault::Skew) => Some(Time::MAX),
            _ => None,
        });
        excuses.max().unwrap_or(Time::ZERO)
    }

    /// Whether wall clocks may have given two consecutive writes of a key the same timestamp. This can only happen if
    /// the first write's reply and the second write's request both arrive instantly.
    fn may_have_tie(&self) -> bool {
        // Equal timestamps only matter to stores that order writes by their clocks. Such stores list `Fault::Tie` in
        // their claims, so skip all others.
        if !self
            .config
            .claims()
            .iter()
            .any(|claim| claim.ended_by.contains(&Fault::Tie))
        {
            return false;
        }

        // A message can take no time if its link has no latency, or if it is delivered by hand.
        let mut has_instant_links = self.config.links.latency_min == Span::ZERO;
        let mut manual_deliveries = SortedSet::new();
        for (at, input) in self.inputs {
            match input {
                Input::LinksEverywhere(links) | Input::LinksBetween(_, links) => {
                    has_instant_links |= links.latency_min == Span::ZERO;
                }
                Input::Message {
                    fate: Fate::Deliver, ..
                } => {
                    manual_deliveries.insert(at.time);
                }
                _ => {}
            }
        }

        // Look for a write that is called at the very time at which an earlier write of its key got an instant reply.
        let mut instant_replies = SortedSet::new();
        for write in self.operations().iter().filter(|operation| operation.op().is_write()) {
            let key = write.op().key();
            if instant_replies.contains(&(write.called, key)) {
                return true;
            }
            if let Some(ended) = &write.ended
                && (has_instant_links || manual_deliveries.contains(&ended.at))
            {
                instant_replies.insert((ended.at, key));
            }
        }
        false
    }

    /// Whether a client has failed over, in a store whose servers may have different data.
    fn has_failed_over_to_other_copy(&self) -> bool {
        let mut clients = self
            .config
            .client_ids()
            .filter_map(|id| self.world.node(id).as_client());
        !self.config.acts_as_one_copy() && clients.any(ClientNode::has_failed_over)
    }

    /// Whether the inputs have made a client switch servers.
    fn has_roaming_client(&self, initial_map: &ShardMap) -> bool {
        if self.config.sharding.is_some() {
            self.has_call_past_router(initial_map)
        } else {
            // If the servers act as a single copy, it doesn't matter which of them a client asks.
            !self.config.acts_as_one_copy() && self.has_client_with_several_servers()
        }
    }

    /// Whether a client of a sharded store has asked a server other than the proxy or its default server for the key.
    fn has_call_past_router(&self, map: &ShardMap) -> bool {
        self.inputs.iter().any(|(_, input)| {
            let Input::Call { client, call } = input else {
                return false;
            };
            call.to.is_some_and(|server| {
                let default = self.default_server_in_shard(map, *client, call.op.keys().first());
                server != default && Some(server) != self.config.proxy()
            })
        })
    }

    /// Whether a client of an unsharded store has sent requests to more than one server.
    fn has_client_with_several_servers(&self) -> bool {
        let mut servers_by_client: SortedMap<NodeId, SortedSet<NodeId>> = SortedMap::new();
        for (_, input) in self.inputs {
            match input {
                Input::Call { client, call } => {
                    let server = call.to.unwrap_or(self.default_server(*client));
                    servers_by_client.entry(*client).or_default().insert(server);
                }
                // Random traffic goes to each client's default server.
                Input::Traffic(Some(_)) | Input::OpenTraffic(Some(_)) | Input::Fill(_) => {
                    for client in self.config.client_ids() {
                        servers_by_client
                            .entry(client)
                            .or_default()
                            .insert(self.default_server(client));
                    }
                }
                _ => {}
            }
        }
        servers_by_client.values().any(|servers| servers.len() > 1)
    }

    /// Returns the server that a client asks unless a call names another. Clients are assigned round-robin.
    fn default_server(&self, client: NodeId) -> NodeId {
        NodeId(self.client_index(client) % self.config.servers.max(1))
    }

    fn default_server_in_shard(&self, map: &ShardMap, client: NodeId, key: Option<&Key>) -> NodeId {
        let shard = key.map_or(&map.view().shards[0], |key| map.shard_of(key));
        shard.nodes[self.client_index(client) as usize % shard.nodes.len().max(1)]
    }

    fn client_index(&self, client: NodeId) -> u32 {
        client.0.saturating_sub(self.config.servers)
    }
}

/// Whether the store is expected to be stuck, because every server that could lead has lost its state, or because it
/// needs a server whose disk is damaged.
pub fn is_stuck(config: &ClusterConfig, world: &World) -> bool {
    config
        .groups()
        .any(|servers| config.protocol.is_stuck(config, &servers, world))
        || needs_damaged_server(config, world)
}

/// Whether the store can't continue without a server whose disk was damaged, either because no other server has that
/// data, or because too few servers are left.
fn needs_damaged_server(config: &ClusterConfig, world: &World) -> bool {
    let has_fixed_servers = config.has_groups() || !config.has_views();
    let has_enough_servers = config.groups().all(|servers| servers.len() >= FAULT_TOLERANT_GROUP_MIN);
    let can_spare_replica = config.is_ordered() && has_enough_servers && has_fixed_servers;

    config
        .server_ids()
        .filter(|node| world.disk(*node).has_rotted())
        .any(|node| {
            let is_unreplicated = matches!(config.role(node), Role::ViewService | Role::TimestampServer);
            !can_spare_replica || (is_unreplicated && !world.is_up(node))
        })
}

fn add_link_faults(faults: &mut SortedSet<Fault>, links: &LinkOptions) {
    if links.loss != Probability::NEVER {
        faults.insert(Fault::Loss);
    }
    if links.duplication != Probability::NEVER {
        faults.insert(Fault::Duplicate);
    }
}
