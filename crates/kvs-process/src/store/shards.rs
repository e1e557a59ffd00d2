//! The number, size and names of a store's shards.

use alloc::string::String;

use crate::options::{CLUSTER, Needs, options};
use crate::store::component::group::MoveRules;
use crate::store::component::sharding::ShardingOptions;

/// The maximum number of shards, not counting spares.
pub(super) const SHARDS_MAX: u32 = 12;

options! {
    /// The initial division of keys among servers.
    pub struct Shards {
        /// How many groups the keys are divided into.
        #[option(CLUSTER.named("shards", "Shards").between(1, SHARDS_MAX))]
        pub shards: u32 = 3,
        /// How many servers store a copy of each key.
        #[option(CLUSTER.named("replicas", "Replicas").between(1, 1_000).needs(Needs::SeveralCopies))]
        pub replicas: u32 = 1,
        /// How many extra servers there are. They can join later.
        // Each spare is a whole shard, which is not in the initial shard map.
        #[option(CLUSTER.named("spares", "Spares").between(0, 4).needs(Needs::MovingKeys))]
        pub spares: u32 = 1,
        /// The options of sharded servers.
        pub options: ShardingOptions = ShardingOptions::default(),
        /// The rules for moving keys, if the servers of each shard agree on an order.
        pub moves: MoveRules = MoveRules::default(),
    }
}

impl Shards {
    /// Returns the total number of replicas in all shards, including spare shards.
    pub(super) fn servers(&self) -> u32 {
        self.shards.saturating_add(self.spares).saturating_mul(self.replicas)
    }

    /// Returns the name of the shard with this index: `S1`, `S2`, … if shards have a single replica, or else a letter.
    pub(super) fn name(&self, shard: u32) -> String {
        if self.replicas == 1 {
            format!("S{}", shard + 1)
        } else {
            shard_letter(shard).into()
        }
    }
}

/// Returns the letter of a shard: `A`, `B`, `C`, ….
pub(super) fn shard_letter(shard: u32) -> char {
    ('A'..='Z').nth(shard as usize).unwrap_or('?')
}
