//! Which combinations of built-in backends and routers make a valid store.

use kvs_zoo::Summary;
use kvs_zoo::backend::{Abd, Backend, Gossip, Local, Raft, Sharded};
use kvs_zoo::prelude::*;
use kvs_zoo::routing::{Proxy, Routing};
use kvs_zoo::values::{Causal, Siblings};

use crate::{assert_starts_with, why_invalid};

fn search<V>(backend: impl Backend<V>, router: impl Routing) -> Result<Summary, Error> {
    hunt(&KVSServer::new(backend, router)).runs(10).check_all()
}

#[track_caller]
fn assert_refused<V>(backend: impl Backend<V>, router: impl Routing, reason: &str) {
    assert_starts_with(&why_invalid(search(backend, router)), reason);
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
fn proxy_without_shards_is_refused() {
    assert_refused::<Siblings>(Gossip::default(), Proxy, "routing=proxy needs shards:");
}

#[test]
fn proxy_in_front_of_shards_with_quorums_is_refused() {
    let reason = "routing=proxy needs shards of one server or";

    assert_refused::<KeyValue>(Sharded::new(2, Raft), Proxy, reason);
    assert_refused(Sharded::new(2, Abd), Proxy, reason);
}

#[test]
fn routing_to_the_leader_of_a_leaderless_backend_is_refused() {
    assert_refused::<Siblings>(Sharded::new(2, Gossip::default()), Leader, "routing=leader needs");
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
