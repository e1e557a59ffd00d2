//! Stores that split their keys among shards. The servers of shard A are A1, A2, and so on.

mod fixed;
mod resharding;
mod sites;

use kvs_zoo::prelude::*;

const KEYS: [&str; 8] = ["a", "b", "c", "d", "e", "f", "g", "h"];

fn value_of(key: &str) -> String {
    format!("value-of-{key}")
}

/// Returns the keys among [`KEYS`] that a server's contents mention.
fn keys_at<V, P>(cluster: &Cluster<V, P>, server: &str) -> Vec<&'static str> {
    let contents = cluster.contents(cluster.node(server).unwrap()).unwrap().join(" ");
    KEYS.into_iter()
        .filter(|key| contents.contains(&value_of(key)))
        .collect()
}
