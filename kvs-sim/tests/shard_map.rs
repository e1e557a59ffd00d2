//! The mapping of keys to shards: keys are spread evenly, and a view change moves only the keys that it must.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kvs_process::data::SortedSet;
use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::routing::map::{Placement, ShardMap, count_moved_keys};
use kvs_process::routing::ring::{PlacedBy, RingOptions};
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

fn ring(virtual_nodes: u32) -> Placement {
    Placement::Ring(RingOptions {
        virtual_nodes,
        ..RingOptions::default()
    })
}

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
    let many = shares(&map(ring(100), &FOUR));

    assert!(many.iter().all(|share| about_a_quarter.contains(share)), "{many:?}");
    assert!(few.iter().any(|share| !about_a_quarter.contains(share)), "{few:?}");
}

#[test]
fn modulo_placement_spreads_keys_evenly() {
    let modulo = shares(&map(Placement::Modulo, &FOUR));

    assert!(modulo.iter().all(|share| (24.0..=26.0).contains(share)), "{modulo:?}");
}

#[test]
fn joining_shard_takes_its_share_and_no_other_keys_move() {
    let before = map(ring(100), &FOUR[..3]);
    let after = map(ring(100), &FOUR);
    let all = keys(10_000);

    for key in &all {
        let from = &before.shard_of(key).name;
        let to = &after.shard_of(key).name;
        assert!(from == to || to.as_str() == "Shard4", "{key} moved from {from} to {to}");
    }
    let share = count_moved_keys(&before, &after, &all);
    assert!((1_900..=3_100).contains(&share), "{share} of 10000 moved");
}

#[test]
fn with_modulo_placement_a_joining_shard_moves_most_keys() {
    let before = map(Placement::Modulo, &FOUR[..3]);
    let after = map(Placement::Modulo, &FOUR);

    let by_modulo = count_moved_keys(&before, &after, &keys(10_000));

    assert!((7_300..=7_700).contains(&by_modulo), "{by_modulo} of 10000 moved");
}

/// Counts the keys that move from other shards when the second one leaves.
fn moved_from_others(placed_by: PlacedBy) -> usize {
    let without_second = [FOUR[0], FOUR[2], FOUR[3]];
    let placement = Placement::Ring(RingOptions {
        placed_by,
        ..RingOptions::default()
    });
    let before = map(placement, &FOUR);
    let after = map(placement, &without_second);
    let moves = |key: &&Key| before.shard_of(key).name != after.shard_of(key).name;
    let all = keys(10_000);
    all.iter()
        .filter(moves)
        .filter(|key| before.shard_of(key).name.as_str() != "Shard2")
        .count()
}

#[test]
fn leaving_shard_moves_only_its_own_keys() {
    assert_eq!(moved_from_others(PlacedBy::Name), 0);
}

#[test]
fn with_placement_by_index_a_leaving_shard_moves_other_keys() {
    let moved = moved_from_others(PlacedBy::Ordinal);

    assert!(moved > 1_000, "only {moved} of 10000 moved");
}

#[test]
fn every_key_belongs_to_a_shard() {
    let map = map(ring(100), &FOUR);
    for text in ["", "🦓", "Größe", " ", "a\nb"] {
        let key = Key::new(text).expect("short");
        assert!(map.owner(&key) < FOUR.len(), "{text:?}");
        assert_eq!(
            map.owner(&key),
            map.with_view(map.view().clone()).owner(&key),
            "{text:?}"
        );
    }
}

fn view() -> impl Strategy<Value = BTreeSet<usize>> {
    proptest::collection::btree_set(0..6_usize, 1..6)
}

proptest! {
    /// After a view change, a server waits for every shard that hands keys over to it.
    #[test]
    fn sources_include_every_shard_that_hands_over_keys(before in view(), after in view(), virtual_nodes in 1..9_u32) {
        const NAMES: [&str; 6] = ["a", "b", "c", "d", "e", "f"];
        let of = |members: &BTreeSet<usize>| {
            let shard = |place: &usize| Shard {
                name: ShardName::new(NAMES[*place]).expect("a name"),
                nodes: [NodeId(u32::try_from(*place).expect("few"))].into(),
            };
            let view = ShardView { epoch: 1, shards: members.iter().map(shard).collect() };
            ShardMap::new(ring(virtual_nodes), Arc::new(view))
        };
        let before = of(&before);
        let after = of(&after);

        let mut moves: BTreeMap<NodeId, SortedSet<ShardName>> = BTreeMap::new();
        for key in keys(2_000) {
            let from = before.shard_of(&key);
            let to = after.shard_of(&key);
            if from.name != to.name {
                moves.entry(to.nodes[0]).or_default().insert(from.name.clone());
            }
        }

        for shard in after.view().shards.iter() {
            let node = shard.nodes[0];
            let seen = moves.remove(&node).unwrap_or_default();
            let sources = after.handoff_sources(&before, node);
            prop_assert!(seen.is_subset(&sources), "{:?} gets keys from {:?}, not {:?}", node, seen, sources);
        }
    }
}
