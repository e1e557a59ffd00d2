//! Combinations of backends and routers: how those that fit behave, and why the others are refused.

use kvs_zoo::Summary;
use kvs_zoo::backend::{Abd, Backend, Chain, FlatFile, Gossip, Local, PrimaryBackup, Rabia, Raft, Sharded};
use kvs_zoo::prelude::*;
use kvs_zoo::routing::{Proxy, Route, Router, Routing};
use kvs_zoo::values::{Causal, LastWriteWins, Siblings};

use crate::{assert_starts_with, fails, invalid, passes};

#[test]
fn servers_have_the_names_that_the_docs_list() {
    fn names<V>(backend: impl Backend<V>) -> String {
        let cluster = Cluster::new(&KVSServer::new(backend, Sticky), Seed(1)).unwrap();
        cluster
            .servers()
            .into_iter()
            .map(|server| cluster.name(server))
            .collect::<Vec<_>>()
            .join(" ")
    }

    assert_eq!(names(Local), "S1");
    assert_eq!(names::<Siblings>(Gossip::default()), "R1 R2 R3");
    assert_eq!(names::<KeyValue>(Raft), "S1 S2 S3");
    assert_eq!(names::<KeyValue>(PrimaryBackup), "S1 S2 S3 VS");
    assert_eq!(names::<KeyValue>(Chain), "S1 S2 S3 VS");
    assert_eq!(names::<KeyValue>(Rabia), "N1 N2 N3");
    assert_eq!(names(Abd), "R1 R2 R3");
    assert_eq!(names(FlatFile), "S1");
    assert_eq!(names(Sharded::new(2, Local)), "S1 S2 S3");
    assert_eq!(
        names::<KeyValue>(Sharded::new(2, Raft)),
        "A1 A2 A3 B1 B2 B3 CR1 CR2 CR3"
    );
}

#[test]
fn gossip_without_a_journal_breaks_read_your_writes() {
    let store = KVSServer::<Siblings, _, _>::new(Gossip::default(), Sticky);
    fails(hunt(&store).check(Guarantee::ReadYourWrites), "", 4);
}

#[test]
fn gossip_with_a_journal_survives_crashes() {
    let store = KVSServer::<Siblings, _, _>::new(Gossip::default(), Sticky);
    passes(hunt(&store.journal()).runs(40).check(Guarantee::ReadYourWrites));
}

#[test]
fn only_causal_gossip_is_causal() {
    let check = |gossip| {
        let store = KVSServer::<Siblings, _, _>::new(gossip, RoundRobin);
        hunt(&store)
            .runs(40)
            .without(Fault::Crash)
            .check(Guarantee::CausalConsistency)
    };
    fails(check(Gossip::default()), "", 3);
    passes(check(Gossip::causal()));
}

#[test]
fn cluster_reports_divergence_and_stale_reads() {
    let store = KVSServer::<LastWriteWins, _, _>::new(Gossip::default(), Sticky);
    let mut cluster = Cluster::new(&store, Seed(1)).unwrap();
    cluster.cut([NodeId(0)], [NodeId(1), NodeId(2)]).unwrap();

    cluster.client("Alice").put("x", "1").unwrap();
    assert_eq!(cluster.settle(), Err(Error::Diverged));
    assert_eq!(cluster.check(Guarantee::Linearizability), Ok(()));

    assert_eq!(cluster.client("Bob").get("x"), Ok(None));
    let error = cluster.check(Guarantee::Linearizability).unwrap_err();
    assert!(error.failure().is_some(), "{error}");
}

/// Sends each request to the first server.
struct First;

impl Router for First {
    fn route(&self, _request: &Route<'_>) -> NodeId {
        NodeId(0)
    }
}

#[test]
fn users_router_that_keeps_to_one_replica_gives_monotonic_reads() {
    let whole = KVSServer::<Siblings, _, _>::new(Gossip::default(), First);
    passes(
        hunt(&whole)
            .runs(20)
            .without(Fault::Crash)
            .check(Guarantee::MonotonicReads),
    );
}

#[test]
fn router_must_choose_a_server_of_the_key() {
    let sharded = KVSServer::<KeyValue, _, _>::new(Sharded::new(12, Local), First);
    fails(
        hunt(&sharded).without_faults().check(Guarantee::Linearizability),
        "the router chose S1, which is not",
        1,
    );
}

fn search<V>(backend: impl Backend<V>, router: impl Routing) -> Result<Summary, Error> {
    hunt(&KVSServer::new(backend, router)).runs(10).check_all()
}

#[track_caller]
fn assert_refused<V>(backend: impl Backend<V>, router: impl Routing, reason: &str) {
    assert_starts_with(&invalid(search(backend, router)), reason);
}

#[test]
fn shards_keep_their_guarantees_behind_a_router_that_fits() {
    let gossip = Gossip::default();
    search(Sharded::new(2, Local), Proxy).unwrap();
    search(Sharded::new(2, Local), RoundRobin).unwrap();
    search::<Siblings>(Sharded::new(3, gossip), Proxy).unwrap();
    search::<Causal>(Sharded::new(3, gossip), Proxy).unwrap();
}

#[test]
fn router_that_does_not_fit_the_backend_is_refused() {
    let gossip = Gossip::default();
    assert_refused::<Siblings>(gossip, Proxy, "routing=proxy needs shards:");
    assert_refused::<KeyValue>(
        Sharded::new(2, Raft),
        Proxy,
        "routing=proxy needs shards of one server or",
    );
    assert_refused(
        Sharded::new(2, Abd),
        Proxy,
        "routing=proxy needs shards of one server or",
    );
    assert_refused::<Siblings>(Sharded::new(2, gossip), Leader, "routing=leader needs");
}

#[test]
fn zero_shards_are_refused() {
    assert_refused(Sharded::new(0, Local), Proxy, "a store has 1 to 12 shards");
}

#[test]
fn nested_shards_are_refused() {
    let gossip = Gossip::default();
    assert_refused::<Siblings>(Sharded::new(2, Sharded::new(3, gossip)), Sticky, "shards don't nest");
    assert_refused::<KeyValue>(Sharded::new(2, Sharded::new(3, Raft)), Leader, "shards don't nest");
    assert_refused(
        Sharded::new(1, Sharded::new(1, Sharded::new(1, Local))),
        Proxy,
        "shards don't nest",
    );
}
