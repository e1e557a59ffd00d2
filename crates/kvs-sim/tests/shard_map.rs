//! The mapping of keys to shards, by consistent hashing on a ring or by a hash modulo the number of shards.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kvs_process::data::SortedSet;
use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::routing::map::{Placement, ShardMap, count_moved_keys};
use kvs_process::routing::ring::RingOptions;
use kvs_process::routing::view::{Shard, ShardName, ShardView};
use proptest::prelude::*;

fn keys(count: u32) -> Vec<Key> {
    (1..=count)
        .map(|number| Key::new(&format!("k{number}")).expect("short"))
        .collect()
}

fn map(placement: Placement, names: &[&str]) -> ShardMap {
    let shard = |(name, node): (&&str, u32)| Shard {
        name: ShardName::new(name).expect("a name"),
        nodes: [NodeId(node)].into(),
    };
    ShardMap::new(
        placement,
        Arc::new(ShardView {
            epoch: 1,
            shards: names.iter().zip(0..).map(shard).collect(),
        }),
    )
}

const MANY_VIRTUAL_NODES: u32 = 100;

fn ring(virtual_nodes: u32) -> Placement {
    Placement::Ring(RingOptions { virtual_nodes })
}

const THREE: [&str; 3] = ["Shard1", "Shard2", "Shard3"];
const FOUR: [&str; 4] = ["Shard1", "Shard2", "Shard3", "Shard4"];

/// Returns the percentage of keys in each shard.
fn shares(map: &ShardMap) -> Vec<f64> {
    let mut counts = vec![0_u32; map.view().shards.len()];
    keys(10_000).iter().for_each(|key| counts[map.owner(key)] += 1);
    counts.into_iter().map(|count| f64::from(count) / 100.0).collect()
}

#[test]
fn virtual_nodes_spread_keys_evenly() {
    let about_a_quarter = 18.75..=31.25;

    let few = shares(&map(ring(1), &FOUR));
    let many = shares(&map(ring(MANY_VIRTUAL_NODES), &FOUR));

    assert!(many.iter().all(|share| about_a_quarter.contains(share)), "{many:?}");
    assert!(few.iter().any(|share| !about_a_quarter.contains(share)), "{few:?}");
}

#[test]
fn modulo_placement_spreads_keys_evenly() {
    let modulo = shares(&map(Placement::Modulo, &FOUR));

    assert!(modulo.iter().all(|share| (24.0..=26.0).contains(share)), "{modulo:?}");
}

#[test]
fn keys_move_only_to_a_joining_shard() {
    let before = map(ring(MANY_VIRTUAL_NODES), &THREE);
    let after = map(ring(MANY_VIRTUAL_NODES), &FOUR);

    for key in &keys(10_000) {
        let from = &before.shard_of(key).name;
        let to = &after.shard_of(key).name;
        assert!(from == to || to.as_str() == "Shard4", "{key} moved from {from} to {to}");
    }
}

#[test]
fn fourth_shard_takes_about_a_quarter_of_the_keys() {
    let before = map(ring(MANY_VIRTUAL_NODES), &THREE);
    let after = map(ring(MANY_VIRTUAL_NODES), &FOUR);

    let share = count_moved_keys(&before, &after, &keys(10_000));

    assert!((1_900..=3_100).contains(&share), "{share} of 10000 moved");
}

#[test]
fn with_modulo_placement_a_joining_shard_moves_most_keys() {
    let before = map(Placement::Modulo, &THREE);
    let after = map(Placement::Modulo, &FOUR);

    let by_modulo = count_moved_keys(&before, &after, &keys(10_000));

    assert!((7_300..=7_700).contains(&by_modulo), "{by_modulo} of 10000 moved");
}

#[test]
fn leaving_shard_moves_only_its_own_keys() {
    let before = map(ring(MANY_VIRTUAL_NODES), &FOUR);
    let after = map(ring(MANY_VIRTUAL_NODES), &["Shard1", "Shard3", "Shard4"]);
    let mut of_others = keys(10_000);
    of_others.retain(|key| before.shard_of(key).name.as_str() != "Shard2");

    assert_eq!(count_moved_keys(&before, &after, &of_others), 0);
}

const UNUSUAL_KEYS: [&str; 5] = ["", "🦓", "Größe", " ", "a\nb"];

#[test]
fn unusual_keys_belong_to_a_shard() {
    let map = map(ring(MANY_VIRTUAL_NODES), &FOUR);

    for key in UNUSUAL_KEYS.map(Key::abridged) {
        assert!(map.owner(&key) < FOUR.len(), "{key:?}");
    }
}

#[test]
fn rebuilding_a_map_with_the_same_shards_moves_no_key() {
    let original = map(ring(MANY_VIRTUAL_NODES), &FOUR);

    let rebuilt = original.with_view(original.view().clone());

    for key in UNUSUAL_KEYS.map(Key::abridged) {
        assert_eq!(rebuilt.owner(&key), original.owner(&key), "{key:?}");
    }
}

const SHARD_OF_SERVER: [&str; 6] = ["a", "b", "c", "d", "e", "f"];

fn any_servers() -> impl Strategy<Value = BTreeSet<NodeId>> {
    proptest::collection::btree_set((0..6_u32).prop_map(NodeId), 1..6)
}

/// Returns a ring on which each server is a shard of its own.
fn ring_of(servers: &BTreeSet<NodeId>, virtual_nodes: u32) -> ShardMap {
    let shard = |server: &NodeId| Shard {
        name: ShardName::new(SHARD_OF_SERVER[server.index()]).expect("a name"),
        nodes: [*server].into(),
    };
    let view = ShardView {
        epoch: 1,
        shards: servers.iter().map(shard).collect(),
    };
    ShardMap::new(ring(virtual_nodes), Arc::new(view))
}

/// Returns the shards from which each server gets keys, in a sample of keys.
fn sampled_sources(before: &ShardMap, after: &ShardMap) -> BTreeMap<NodeId, SortedSet<ShardName>> {
    let mut sources: BTreeMap<NodeId, SortedSet<ShardName>> = BTreeMap::new();
    for key in keys(2_000) {
        let from = before.shard_of(&key);
        let to = after.shard_of(&key);
        if from.name != to.name {
            let only_server = to.nodes[0];
            sources.entry(only_server).or_default().insert(from.name.clone());
        }
    }
    sources
}

proptest! {
    /// After a change of shards, a server waits for every shard that hands keys over to it.
    #[test]
    fn handoff_sources_include_every_shard_that_hands_over_keys(
        old_servers in any_servers(),
        new_servers in any_servers(),
        virtual_nodes in 1..9_u32,
    ) {
        let before = ring_of(&old_servers, virtual_nodes);
        let after = ring_of(&new_servers, virtual_nodes);
        let mut sampled = sampled_sources(&before, &after);

        for server in new_servers {
            let sources = after.handoff_sources(&before, server);

            let needed = sampled.remove(&server).unwrap_or_default();
            prop_assert!(needed.is_subset(&sources), "{:?} gets keys from {:?}, not {:?}", server, needed, sources);
        }
    }
}
