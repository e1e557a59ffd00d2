//! A sharded store in which each shard is a [replicated store](super::replicated). Replicas gossip only with the other
//! replicas of their shard.

use kvs_process::store::{Shards, Store, StoreInfo};

const INFO: StoreInfo = StoreInfo {
    title: "Sharded + replicated",
    summary: "Each key belongs to one shard, and each shard has several replicas that exchange updates by gossip.",
    promise: "Eventually consistent within each shard: every replica replies, even when it is cut off, and the \
              replicas converge later. There is no guarantee across shards.",
    try_this: "Put a value, wait two seconds, crash two of the three replicas of its shard, and read it from the \
               third. Then try it without waiting.",
    opening: include_str!("opening.kvs"),
    ..StoreInfo::named("sharded-replicated")
};

/// Returns the store with its default options.
pub fn store() -> Store {
    let shards = Shards {
        replicas: 3,
        spares: 0,
        ..Shards::default()
    };
    Store::new(INFO, super::replicated::store().config().sharded(shards))
}
