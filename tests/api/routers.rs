//! A user's own `Router`, which chooses the server for each request.

use kvs_zoo::backend::{Gossip, Local, Sharded};
use kvs_zoo::prelude::*;
use kvs_zoo::routing::{Route, Router};
use kvs_zoo::values::Siblings;

use crate::{assert_contains, assert_inputs_at_most, assert_passes, failure_of};

/// Sends each request to the first server.
struct FirstServer;

impl Router for FirstServer {
    fn route(&self, _request: &Route<'_>) -> NodeId {
        NodeId(0)
    }
}

#[test]
fn router_that_keeps_to_one_replica_gives_monotonic_reads() {
    let store = KVSServer::<Siblings, _, _>::new(Gossip::default(), FirstServer);
    let search = hunt(&store).runs(20).without(Fault::Crash);

    assert_passes(search.check(Guarantee::MonotonicReads));
}

#[test]
fn router_that_chooses_the_wrong_shard_fails_the_run() {
    let store = KVSServer::<KeyValue, _, _>::new(Sharded::new(12, Local), FirstServer);

    let failure = failure_of(hunt(&store).without_faults().check(Guarantee::Linearizability));

    assert_contains(failure.reason(), "the router chose S1, which is not");
    assert_inputs_at_most(&failure, 1);
}
