//! Finds the owners of keys on a hash ring.

use hashring::HashRing;
use kvs_process::model::Key;
use kvs_process::routing::hash::position_of;
use kvs_process::routing::ring::{RingOptions, RingRouter};

use crate::table::Row;
use crate::timing::{compare, processor_time};

const SHARDS: usize = 64;
const VIRTUAL_NODES: u32 = 100;
const KEYS: usize = 100_000;

pub fn rows() -> Vec<Row> {
    let names: Vec<String> = (1..=SHARDS).map(|number| format!("Shard{number}")).collect();
    let options = RingOptions {
        virtual_nodes: VIRTUAL_NODES,
    };
    let ours = RingRouter::new(options, names.iter().map(String::as_str));
    let mut theirs = HashRing::new();
    theirs.batch_add(
        (0_u32..)
            .take(SHARDS)
            .flat_map(|shard| (0..VIRTUAL_NODES).map(move |nth| (shard, nth)))
            .collect(),
    );

    let keys: Vec<Key> = (0..KEYS)
        .map(|number| Key::new(&format!("user-{number}")).expect("it is short"))
        .collect();
    let figures = compare(
        KEYS,
        || processor_time(|| look_up(&keys, |key| ours.owner(position_of(key)))),
        || processor_time(|| look_up(&keys, |key| theirs.get(&key.as_str()).map(|(shard, _)| *shard))),
    );
    vec![Row::new(
        format!("find a key's owner among {SHARDS} shards"),
        "hashring",
        figures,
    )]
}

/// Looks up all keys. The rings hash differently, so this only checks that each shard gets about its share.
fn look_up(keys: &[Key], owner: impl Fn(&Key) -> Option<u32>) {
    let mut counts = [0_usize; SHARDS];
    for key in keys {
        counts[owner(key).expect("the ring has shards") as usize] += 1;
    }
    let share = keys.len() / SHARDS;
    assert!(
        counts.iter().all(|count| count.abs_diff(share) < share / 2),
        "{counts:?}"
    );
}
