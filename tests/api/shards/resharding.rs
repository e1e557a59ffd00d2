//! Keys move when the shards of the causal store change.
//!
//! The store starts with the shards A and B. The spare shard C has the servers CR1 and CR2.

use kvs_zoo::backend::{Gossip, Sharded};
use kvs_zoo::prelude::*;
use kvs_zoo::values::Causal;

use super::{KEYS, keys_at, value_of};

const NO_KEYS: [&str; 0] = [];

fn filled_cluster() -> Cluster<Causal> {
    let store = KVSServer::<Causal, _, _>::new(Sharded::new(2, Gossip::default()), Sticky).replicas(2);
    let mut cluster = Cluster::new(&store, Seed(1)).unwrap();
    for key in KEYS {
        cluster.client("Alice").put(key, &value_of(key)).unwrap();
    }
    cluster.settle().unwrap();
    cluster
}

fn replace_shard_a_with_c(cluster: &mut Cluster<Causal>) {
    for server in ["CR1", "CR2"] {
        cluster.join(cluster.node(server).unwrap()).unwrap();
    }
    for server in ["A1", "A2"] {
        cluster.leave(cluster.node(server).unwrap()).unwrap();
    }
    cluster.settle().unwrap();
}

#[test]
fn keys_move_from_a_shard_that_leaves_to_one_that_joins() {
    let mut cluster = filled_cluster();
    assert_ne!(keys_at(&cluster, "A1"), NO_KEYS);
    assert_eq!(keys_at(&cluster, "CR1"), NO_KEYS);

    replace_shard_a_with_c(&mut cluster);

    assert_eq!(keys_at(&cluster, "A1"), NO_KEYS);
    assert_ne!(keys_at(&cluster, "CR1"), NO_KEYS);
}

#[test]
fn client_reads_each_value_after_its_key_has_moved() {
    let mut cluster = filled_cluster();

    replace_shard_a_with_c(&mut cluster);

    for key in KEYS {
        assert_eq!(cluster.client("Bob").get(key), Ok(Some(value_of(key))));
    }
    cluster.check(Guarantee::CausalConsistency).unwrap();
}
