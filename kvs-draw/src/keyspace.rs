//! The hash ring and the keys on it: which shard owns which arc. The data for the panel *Where keys live*.

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::routing::hash::{HashOf, position_of};
use kvs_process::routing::map::ShardMap;
use kvs_process::routing::view::ShardName;
use kvs_sim::Input;

use crate::player::Player;

/// The hash ring. Positions are fractions of the ring, from 0 to 1.
#[derive(Clone, Debug, PartialEq)]
pub struct Keyspace {
    /// The epoch of the newest shard map.
    pub epoch: u32,
    /// The shards of that map.
    pub shards: Vec<ShardShare>,
    /// The arcs of the ring, with their owners. Empty if the store places keys without a ring.
    pub arcs: Vec<Stretch>,
    /// The keys stored on servers that are up.
    pub dots: Vec<RingKey>,
    /// How many of these keys belonged to another shard in the previous shard map.
    pub moved: u32,
    /// Whether the keys are compared with a previous shard map. The keys of a later `fill` were never there,
    /// so they aren't after that.
    pub is_compared: bool,
}

/// A shard's share of the ring and the keys.
#[derive(Clone, Debug, PartialEq)]
pub struct ShardShare {
    /// Its name.
    pub name: ShardName,
    /// The fraction of the ring that it owns; None without a ring.
    pub part: Option<f64>,
    /// The number of keys it owns.
    pub keys: u32,
    /// How many of them it got with the newest shard map.
    pub gained: u32,
}

/// An arc of the ring.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Stretch {
    /// Its beginning.
    pub from: f64,
    /// Its end.
    pub to: f64,
    /// The index of the shard that owns it.
    pub shard: usize,
}

/// A key on the ring.
#[derive(Clone, Debug, PartialEq)]
pub struct RingKey {
    /// Its position.
    pub at: f64,
    /// The key.
    pub key: Key,
    /// The index of the shard that owns it.
    pub shard: usize,
    /// Whether the newest shard map moved it.
    pub has_moved: bool,
    /// The index of its owner in the previous shard map, if there is one.
    pub owner_before: Option<usize>,
}

/// Converts a hash to a position on the ring.
fn turn(position: u64) -> f64 {
    position as f64 / (u64::MAX as f64 + 1.0)
}

/// Returns the servers that a key belongs to at the player's present: those of its shard, or else all.
pub fn holders(player: &Player, key: &Key) -> Vec<NodeId> {
    let config = player.config();
    match config.sharding.as_ref().zip(player.sim().views().last()) {
        Some((shards, view)) => ShardMap::new(shards.options.placement, view.clone()).shard_of(key).nodes.to_vec(),
        None => config.server_ids().collect(),
    }
}

impl Keyspace {
    /// Computes the keyspace at the player's present. None if the store is not sharded.
    pub fn new(player: &Player) -> Option<Self> {
        let views = player.sim().views();
        let newest = views.last()?;
        let map = ShardMap::new(player.config().sharding.as_ref()?.options.placement, newest.clone());
        let previous = if is_filled_since_last_view(player) { None } else { views.iter().rev().nth(1) };
        let before = previous.map(|view| map.of(view.clone()));
        let keys = keys(player);
        let mut shards: Vec<ShardShare> = newest
            .shards
            .iter()
            .map(|shard| ShardShare { name: shard.name.clone(), part: None, keys: 0, gained: 0 })
            .collect();
        let mut dots = Vec::with_capacity(keys.len());
        for key in keys {
            let shard = map.owner(&key);
            let has_moved = before.as_ref().is_some_and(|before| before.shard_of(&key).name != shards[shard].name);
            shards[shard].keys += 1;
            shards[shard].gained += u32::from(has_moved);
            let owner_before = before.as_ref().map(|before| before.owner(&key));
            dots.push(RingKey { at: turn(position_of(&key, HashOf::Bytes)), key, shard, has_moved, owner_before });
        }
        let arcs = arcs(&map);
        for (index, share) in shards.iter_mut().enumerate().filter(|_| !arcs.is_empty()) {
            share.part = Some(arcs.iter().filter(|arc| arc.shard == index).map(|arc| arc.to - arc.from).sum());
        }
        let moved = shards.iter().map(|share| share.gained).sum();
        Some(Self { epoch: newest.epoch, shards, arcs, dots, moved, is_compared: before.is_some() })
    }

    /// Says how many keys the newest shard map moved. None if there is no map to compare it with, or no key.
    pub fn moves(&self) -> Option<String> {
        let all = u32::try_from(self.dots.len()).ok().filter(|all| *all > 0 && self.is_compared)?;
        let percent = f64::from(self.moved) * 100.0 / f64::from(all);
        let keys = if all == 1 { "key" } else { "keys" };
        Some(format!(
            "Shard map {}: {} of {all} {keys} in other shards than before ({percent:.0} %)",
            self.epoch, self.moved
        ))
    }
}

fn is_filled_since_last_view(player: &Player) -> bool {
    let latest_first = player.recording().inputs()[..player.inputs_done()].iter().rev().map(|(_, input)| input);
    latest_first.take_while(|input| !matches!(input, Input::View { .. })).any(|input| matches!(input, Input::Fill(_)))
}

/// All keys stored on servers that are up, including those about to be handed over.
fn keys(player: &Player) -> SortedSet<Key> {
    let up = player.config().server_ids().filter(|server| player.world().is_up(*server));
    let servers = up.filter_map(|server| player.world().node(server).as_server());
    let stores = servers.flat_map(|server| {
        server.status().shards.and_then(|shards| shards.leaving).into_iter().chain([server.storage()])
    });
    stores.flat_map(|store| store.all().iter().map(|kept| kept.key.clone()).collect::<Vec<_>>()).collect()
}

/// Returns the arcs of the ring. Adjacent arcs of the same shard are merged.
fn arcs(map: &ShardMap) -> Vec<Stretch> {
    let Some(points) =
        map.ring().map(kvs_process::routing::ring::RingRouter::points).filter(|points| !points.is_empty())
    else {
        return Vec::new();
    };
    let mut arcs: Vec<Stretch> = Vec::new();
    let mut from = 0.0;
    let last = points.first().map(|(_, shard)| (u64::MAX, *shard));
    for (position, shard) in points.iter().copied().chain(last) {
        let to = if position == u64::MAX { 1.0 } else { turn(position) };
        let shard = shard as usize;
        match arcs.last_mut() {
            Some(arc) if arc.shard == shard => arc.to = to,
            _ => arcs.push(Stretch { from, to, shard }),
        }
        from = to;
    }
    arcs
}

/// The spare servers of each shard: those that are not in the newest shard map.
pub fn standing_by(player: &Player) -> SortedMap<ShardName, Vec<NodeId>> {
    let mut waiting: SortedMap<ShardName, Vec<_>> = SortedMap::new();
    if let Some(view) = player.sim().newest_view() {
        for server in player.config().server_ids().filter(|server| view.shard_of(*server).is_none()) {
            if let Some(home) = player.config().home(server) {
                waiting.entry(home).or_default().push(server);
            }
        }
    }
    waiting
}
