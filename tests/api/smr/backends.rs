//! The backends on which `KVStoreSMR` can run.

use kvs_zoo::Summary;
use kvs_zoo::backend::{Backend, Chain, MultiPaxos, PrimaryBackup, Rabia, Raft, Sharded};
use kvs_zoo::prelude::*;
use kvs_zoo::values::KVStoreSMR;

use crate::{assert_contains, assert_passes, why_invalid};

fn check_linearizability(backend: impl Backend<KVStoreSMR>) -> Result<Summary, Error> {
    hunt(&KVSServer::new(backend, Sticky))
        .runs(15)
        .check(Guarantee::Linearizability)
}

#[test]
fn store_is_linearizable_on_each_protocol_with_a_leader() {
    assert_passes(check_linearizability(Raft));
    assert_passes(check_linearizability(MultiPaxos));
    assert_passes(check_linearizability(PrimaryBackup));
    assert_passes(check_linearizability(Chain));
}

#[test]
fn sharded_backend_is_refused() {
    let store = KVSServer::<KVStoreSMR, _, _>::new(Sharded::new(2, Rabia), Sticky);

    assert_contains(&why_invalid(Cluster::new(&store, Seed(1))), "can't be sharded");
}
