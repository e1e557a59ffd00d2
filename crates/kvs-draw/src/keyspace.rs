//! Works out which shard owns each key, and which keys the last change of the shard map has moved.
//!
//! A [`Keyspace`] is plain data, computed from the current moment of a run. The ring figure draws it, and the
//! playground summarizes it in words. Shards are identified by their index in the shard map. The simulator calls each
//! version of that map a *view*.

use kvs_player::Player;
use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::routing::hash::position_of;
use kvs_process::routing::map::ShardMap;
use kvs_process::routing::ring::{RingRouter, VirtualNode};
use kvs_process::routing::view::{Shard, ShardName, ShardView};
use kvs_sim::{Input, Operation};

/// The distribution of keys over shards. Positions are fractions of the hash ring, from 0 to 1.
#[derive(Clone, Debug, PartialEq)]
pub struct Keyspace {
    /// The epoch of the newest shard map.
    pub epoch: u32,
    /// The shards of the newest shard map.
    pub shards: Vec<ShardShare>,
    /// The arcs of the ring, with their owners. Empty if the store places keys without a ring.
    pub arcs: Vec<RingArc>,
    /// The keys stored on servers that are up.
    pub keys: Vec<RingKey>,
    /// How many keys belonged to another shard in the previous shard map.
    pub moved: u32,
    /// Those keys, grouped by their old and their new owner.
    pub moves: Vec<KeyMove>,
    /// Whether the keys' owners were compared with those in the previous shard map.
    ///
    /// This is false if there is no previous map. It is also false if [`Input::Fill`] has added keys since the map
    /// changed, because some of the new keys would wrongly count as moved.
    pub is_compared: bool,
}

/// A shard's share of the keys.
#[derive(Clone, Debug, PartialEq)]
pub struct ShardShare {
    /// The name of the shard.
    pub name: ShardName,
    /// The number of keys that the shard owns.
    pub keys: u32,
    /// The number of keys that the newest shard map moved to this shard.
    pub gained: u32,
}

/// The keys that the newest shard map has moved from one shard to another.
#[derive(Clone, Debug, PartialEq)]
pub struct KeyMove {
    /// The owner in the previous shard map.
    pub from: Shard,
    /// The owner in the newest shard map.
    pub to: Shard,
    /// The keys, in order.
    pub keys: Vec<Key>,
}

/// An arc of the ring.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct RingArc {
    /// The position where the arc starts.
    pub from: f64,
    /// The position where the arc ends.
    pub to: f64,
    /// The index of the shard that owns the arc.
    pub shard: usize,
}

/// A key on the ring.
#[derive(Clone, Debug, PartialEq)]
pub struct RingKey {
    /// The position of the key's hash.
    pub at: f64,
    /// The key.
    pub key: Key,
    /// The index of the shard that owns the key.
    pub shard: usize,
    /// Whether the newest shard map moved the key to another shard.
    pub has_moved: bool,
    /// The index of the key's owner in the previous shard map, if there is one.
    pub owner_before: Option<usize>,
}

impl RingKey {
    fn new(key: Key, map: &ShardMap, previous_map: Option<&ShardMap>) -> Self {
        let shard = map.owner(&key);
        // Compare shards by name, because the same shard can have different indices in the two maps.
        let name = &map.view().shards[shard].name;
        Self {
            at: ring_position(position_of(&key)),
            shard,
            has_moved: previous_map.is_some_and(|previous| previous.shard_of(&key).name != *name),
            owner_before: previous_map.map(|previous| previous.owner(&key)),
            key,
        }
    }
}

impl Keyspace {
    /// Computes the keyspace at the player's current moment. Returns None if the store is not sharded.
    pub fn new(player: &Player) -> Option<Self> {
        let views = player.sim().views();
        let newest = views.last()?;
        let map = ShardMap::new(player.config().sharding.as_ref()?.options.placement, newest.clone());
        let previous = if is_filled_since_last_view(player) {
            None
        } else {
            views.iter().rev().nth(1)
        };
        let previous_map = previous.map(|view| map.with_view(view.clone()));

        let keys: Vec<RingKey> = stored_keys(player)
            .into_iter()
            .map(|key| RingKey::new(key, &map, previous_map.as_ref()))
            .collect();
        let shards = count_shares(newest, &keys);
        let moved = shards.iter().map(|share| share.gained).sum();
        let moves = previous.map_or_else(Vec::new, |previous| group_moves(&keys, previous, newest));
        Some(Self {
            epoch: newest.epoch,
            shards,
            arcs: ring_arcs(&map),
            keys,
            moved,
            moves,
            is_compared: previous_map.is_some(),
        })
    }

    /// Says how many keys the newest shard map moved. None if there is no map to compare it with, or no key.
    pub fn describe_moves(&self) -> Option<String> {
        if !self.is_compared || self.keys.is_empty() {
            return None;
        }
        let total = u32::try_from(self.keys.len()).ok()?;
        let percent = f64::from(self.moved) * 100.0 / f64::from(total);
        let keys = if total == 1 { "key" } else { "keys" };
        Some(format!(
            "Shard map {}: {} of {total} {keys} in other shards than before ({percent:.0} %)",
            self.epoch, self.moved
        ))
    }
}

/// Returns the servers that are not in the newest shard map, grouped by the shard that they would join.
pub fn spare_servers(player: &Player) -> SortedMap<ShardName, Vec<NodeId>> {
    let mut spares: SortedMap<ShardName, Vec<_>> = SortedMap::new();
    let Some(view) = player.sim().newest_view() else {
        return spares;
    };
    for server in player.config().server_ids() {
        if view.shard_of(server).is_none()
            && let Some(home) = player.config().home_shard(server)
        {
            spares.entry(home).or_default().push(server);
        }
    }
    spares
}

/// Returns the name to show for a shard. If each shard is a single server, this is the server's name.
pub(crate) fn shard_label<'a>(player: &'a Player, name: &'a ShardName, servers: &[NodeId]) -> &'a str {
    match servers {
        [server] if player.config().shard_size() == Some(1) => player.names().name(*server),
        _ => name.as_str(),
    }
}

fn group_moves(keys: &[RingKey], previous: &ShardView, newest: &ShardView) -> Vec<KeyMove> {
    let mut by_owners: SortedMap<(usize, usize), Vec<Key>> = SortedMap::new();
    for key in keys.iter().filter(|key| key.has_moved) {
        if let Some(before) = key.owner_before {
            by_owners.entry((before, key.shard)).or_default().push(key.key.clone());
        }
    }
    let key_move = |((from, to), keys): ((usize, usize), Vec<Key>)| KeyMove {
        from: previous.shards[from].clone(),
        to: newest.shards[to].clone(),
        keys,
    };
    by_owners.into_iter().map(key_move).collect()
}

/// Counts how many keys each shard owns, and how many of those have moved there from another shard.
fn count_shares(view: &ShardView, keys: &[RingKey]) -> Vec<ShardShare> {
    let mut shares: Vec<ShardShare> = view
        .shards
        .iter()
        .map(|shard| ShardShare {
            name: shard.name.clone(),
            keys: 0,
            gained: 0,
        })
        .collect();
    for key in keys {
        let share = &mut shares[key.shard];
        share.keys += 1;
        if key.has_moved {
            share.gained += 1;
        }
    }
    shares
}

/// Whether keys were added in bulk since the shard map last changed.
fn is_filled_since_last_view(player: &Player) -> bool {
    player
        .past_inputs()
        .iter()
        .rev()
        .map(|(_, input)| input)
        .take_while(|input| !matches!(input, Input::View { .. }))
        .any(|input| matches!(input, Input::Fill(_)))
}

/// Returns all keys stored on servers that are up, including keys that are about to be handed over. While a server is
/// down, this includes the keys that clients have put, because that server may own them.
fn stored_keys(player: &Player) -> SortedSet<Key> {
    let world = player.world();
    let mut keys = Vec::new();
    for node in player.config().server_ids().filter(|node| world.is_up(*node)) {
        let Some(server) = world.node(node).as_server() else {
            continue;
        };
        if let Some(leaving) = server.status().shards.and_then(|shards| shards.leaving) {
            keys.extend(leaving.all().iter().map(|entry| entry.key.clone()));
        }
        keys.extend(server.storage().all().iter().map(|entry| entry.key.clone()));
    }
    if player.config().server_ids().any(|node| !world.is_up(node)) {
        keys.extend(confirmed_keys(player));
    }
    keys.into_iter().collect()
}

/// Returns the keys whose latest confirmed write is a put.
fn confirmed_keys(player: &Player) -> Vec<Key> {
    let now = player.now();
    let is_confirmed = |write: &&Operation| write.is_answered_by(now);
    let mut seen = SortedSet::new();
    let mut keys = Vec::new();
    for write in player.history().latest(now).filter(is_confirmed) {
        if let Some(key) = write.op().written()
            && seen.insert(key)
            && !write.op().puts().is_empty()
        {
            keys.push(key.clone());
        }
    }
    keys
}

/// Returns the arcs of the ring. Adjacent arcs of the same shard are merged.
fn ring_arcs(map: &ShardMap) -> Vec<RingArc> {
    let Some(points) = map.ring().map(RingRouter::points) else {
        return Vec::new();
    };
    let Some(first) = points.first() else { return Vec::new() };
    // Each virtual node owns the arc that ends at its position. The ring wraps around, so the first virtual node also
    // owns the arc after the last one.
    let end_of_ring = VirtualNode {
        position: u64::MAX,
        member: first.member,
    };

    let mut arcs: Vec<RingArc> = Vec::new();
    let mut from = 0.0;
    for point in points.iter().copied().chain([end_of_ring]) {
        let hash = point.position;
        let to = if hash == u64::MAX { 1.0 } else { ring_position(hash) };
        let shard = point.member as usize;
        match arcs.last_mut() {
            Some(arc) if arc.shard == shard => arc.to = to,
            _ => arcs.push(RingArc { from, to, shard }),
        }
        from = to;
    }
    arcs
}

/// Converts a hash to a fraction of the ring.
fn ring_position(hash: u64) -> f64 {
    hash as f64 / (u64::MAX as f64 + 1.0)
}
