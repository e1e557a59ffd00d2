//! A user's CRDT can take timestamps from the hybrid logical clock, as the built-in registers do.

use kvs_zoo::backend::Gossip;
use kvs_zoo::lattice::{HybridTimestamp, Max, ReplicaId};
use kvs_zoo::prelude::*;

use crate::assert_passes;

/// A last-write-wins register: the time of the latest write, its replica, and its value.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Latest(Max<(HybridTimestamp, ReplicaId, u32)>);

impl Merge for Latest {
    fn merge(&mut self, other: &Self) -> bool {
        self.0.merge(&other.0)
    }
}

impl Crdt for Latest {
    type Update = u32;

    fn update(&mut self, value: &u32, replica: Replica) {
        self.0 = Max((replica.timestamp(), replica.id, *value));
    }

    fn random_update(random: &mut Random<'_>) -> u32 {
        random.unique()
    }

    fn timestamp(&self) -> Option<HybridTimestamp> {
        let Self(Max((timestamp, _, _))) = self;
        Some(*timestamp)
    }
}

#[test]
fn register_with_hybrid_timestamps_converges() {
    // With a timestamp from a slow wall clock, a merge with the old value would undo the update.
    let store = KVSServer::<Latest, _, _>::new(Gossip::default(), RoundRobin).journal();

    assert_passes(hunt(&store).runs(30).check(Guarantee::Convergence));
}
