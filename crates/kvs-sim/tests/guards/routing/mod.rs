//! Routing, without a cluster.

mod placement;
mod retries;
mod targets;
mod views;

use std::sync::Arc;

use kvs_process::process::NodeId;
use kvs_process::routing::map::{Placement, ShardMap};
use kvs_process::routing::view::{Shard, ShardName, ShardView};
use kvs_process::routing::{ClientRouter, RetryPolicy, RoutingOptions};

/// The epoch of the view that a new [`router`] has.
const EPOCH: u32 = 2;

fn shard(name: &str, nodes: &[u32]) -> Shard {
    Shard {
        name: ShardName::new(name).expect("a valid name"),
        nodes: nodes.iter().copied().map(NodeId).collect(),
    }
}

fn view(epoch: u32, shards: &[Shard]) -> Arc<ShardView> {
    Arc::new(ShardView {
        epoch,
        shards: shards.into(),
    })
}

/// Returns a router for one shard with the servers 0 to 2 and another with 3 to 5.
fn router(options: RoutingOptions, policy: RetryPolicy) -> ClientRouter {
    let view = view(EPOCH, &[shard("A", &[0, 1, 2]), shard("B", &[3, 4, 5])]);
    let map = ShardMap::new(Placement::Modulo, view);
    ClientRouter::new(options, map.into(), 0, policy)
}
