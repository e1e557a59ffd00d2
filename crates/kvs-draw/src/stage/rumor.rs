//! Finds out how far the latest write has spread as a rumor.

use kvs_process::data::SortedMap;
use kvs_process::model::{Key, Merge, Write};
use kvs_process::process::{NodeId, Server};
use kvs_sim::world::World;

/// The part that a replica has in a rumor. Demers et al. call these susceptible, infective and removed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RumorState {
    Unheard,
    Spreading,
    Stopped,
}

/// The latest write to a key, in a store whose replicas spread rumors.
pub(super) struct Rumor {
    pub(super) write: Write,
    states: SortedMap<NodeId, RumorState>,
}

impl Rumor {
    /// Returns `None` unless one of these servers is running, spreads rumors, and has the write.
    pub(super) fn of(write: &Write, servers: &[NodeId], world: &World) -> Option<Self> {
        let key = &write.key;
        let running = servers.iter().filter(|id| world.is_up(**id));
        let mut replicas = Vec::new();
        for &id in running {
            let Some(server) = world.node(id).as_server() else {
                continue;
            };
            let status = server.status();
            if status.shards.is_none_or(|shards| shards.map.owns(id, key))
                && let Some(has_hot_rumor) = status.has_hot_rumor
            {
                replicas.push((id, server, has_hot_rumor(key)));
            }
        }
        let (_, source, _) = replicas.iter().find(|(_, server, _)| has_write(server, write))?;

        let mut states = SortedMap::new();
        for &(id, server, is_hot) in &replicas {
            let state = match has_write(server, write) {
                true if is_hot => RumorState::Spreading,
                true => RumorState::Stopped,
                false if may_have_heard(server, source, key) => continue,
                false => RumorState::Unheard,
            };
            states.insert(id, state);
        }
        Some(Self {
            write: write.clone(),
            states,
        })
    }

    /// Returns `None` if the server is down, belongs to another shard, or may have heard the rumor without applying it.
    pub(super) fn state_of(&self, server: NodeId) -> Option<RumorState> {
        self.states.get(&server).copied()
    }

    /// Returns how many replicas are in a state.
    pub(super) fn count(&self, state: RumorState) -> usize {
        self.states.values().filter(|other| **other == state).count()
    }
}

fn has_write(server: &Server, write: &Write) -> bool {
    let storage = server.storage();
    // A replica that has never had the key has no value either, but it lacks the tombstone.
    storage.contains_key(&write.key) && write.is_reflected_in(&storage.entry(&write.key).values)
}

/// Whether a server that lacks a write may have received it all the same: it holds some write back, or its own value
/// wins against that of `source`, which has the write.
fn may_have_heard(server: &Server, source: &Server, key: &Key) -> bool {
    if server.status().waiting > 0 {
        return true;
    }
    match (server.storage().crdt(key), source.storage().crdt(key)) {
        (Some(own), Some(news)) => !own.clone().merge(news),
        _ => false,
    }
}
