//! Which guarantees the backend `Gossip` gives, and which it doesn't.

use kvs_zoo::backend::Gossip;
use kvs_zoo::prelude::*;
use kvs_zoo::values::{LastWriteWins, Siblings};

use crate::{assert_inputs_at_most, assert_passes, failure_of};

#[test]
fn gossip_without_a_journal_breaks_read_your_writes() {
    let store = KVSServer::<Siblings, _, _>::new(Gossip::default(), Sticky);

    let failure = failure_of(hunt(&store).check(Guarantee::ReadYourWrites));

    assert_eq!(failure.name(), Guarantee::ReadYourWrites.title(), "{failure}");
    assert_inputs_at_most(&failure, 4);
}

#[test]
fn gossip_with_a_journal_keeps_read_your_writes() {
    let store = KVSServer::<Siblings, _, _>::new(Gossip::default(), Sticky).journal();

    assert_passes(hunt(&store).runs(40).check(Guarantee::ReadYourWrites));
}

#[test]
fn default_gossip_breaks_causal_consistency() {
    let store = KVSServer::<Siblings, _, _>::new(Gossip::default(), RoundRobin);
    let search = hunt(&store).runs(40).without(Fault::Crash);

    let failure = failure_of(search.check(Guarantee::CausalConsistency));

    assert_eq!(failure.name(), Guarantee::CausalConsistency.title(), "{failure}");
    assert_inputs_at_most(&failure, 3);
}

#[test]
fn causal_gossip_keeps_causal_consistency() {
    let store = KVSServer::<Siblings, _, _>::new(Gossip::causal(), RoundRobin);
    let search = hunt(&store).runs(40).without(Fault::Crash);

    assert_passes(search.check(Guarantee::CausalConsistency));
}

/// Returns a cluster in which Alice has written x=1 to a replica that is cut off from the others.
fn cluster_with_an_isolated_write() -> Cluster<LastWriteWins> {
    let store = KVSServer::<LastWriteWins, _, _>::new(Gossip::default(), Sticky);
    let mut cluster = Cluster::new(&store, Seed(1)).unwrap();
    cluster.cut([NodeId(0)], [NodeId(1), NodeId(2)]).unwrap();
    cluster.client("Alice").put("x", "1").unwrap();
    cluster
}

#[test]
fn replicas_do_not_converge_during_a_partition() {
    let mut cluster = cluster_with_an_isolated_write();

    assert_eq!(cluster.settle(), Err(Error::Diverged));
}

#[test]
fn partition_breaks_linearizability_only_once_a_client_reads_stale_data() {
    let mut cluster = cluster_with_an_isolated_write();
    cluster.run_for(Duration::from_secs(1)).unwrap();
    assert_eq!(cluster.check(Guarantee::Linearizability), Ok(()));

    assert_eq!(cluster.client("Bob").get("x"), Ok(None));

    let failure = failure_of(cluster.check(Guarantee::Linearizability));
    assert_eq!(failure.name(), Guarantee::Linearizability.title(), "{failure}");
}
