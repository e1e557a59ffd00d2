//! Any store can be split into fixed shards, between which keys never move.
//!
//! The tests try a built-in backend, `Abd`, and a user's process.

use kvs_zoo::Testable;
use kvs_zoo::backend::{Abd, FlatFile, Sharded};
use kvs_zoo::prelude::*;

use super::{KEYS, keys_at, value_of};
use crate::{assert_contains, assert_inputs_at_most, assert_passes, failure_of};

const A1: NodeId = NodeId(0);
const B1: NodeId = NodeId(3);

type Durable = Primary<true>;
type Forgetful = Primary<false>;

/// The first server of each shard answers all requests. The others redirect clients to it.
#[derive(Clone, Debug)]
struct Primary<const SAVES: bool>(KeyValue);

impl<const SAVES: bool> Process for Primary<SAVES> {
    type Message = ();
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        Self(cx.load().unwrap_or_default())
    }

    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        let primary = cx.servers()[0];
        if cx.me() != primary {
            return cx.redirect(request.id, Some(primary));
        }
        let response = self.0.apply_command(&request.op);
        if SAVES {
            cx.save(&self.0);
        }
        cx.durably().reply(request.id, response);
    }

    fn on_message(&mut self, _from: NodeId, (): (), _cx: &mut Context<'_, Self>) {}
}

/// Returns a cluster in which Alice has written each key by way of A1.
fn filled_cluster<P>(store: &impl Testable<Values = KeyValue, Server = P>) -> Cluster<KeyValue, P> {
    let mut cluster = Cluster::new(store, Seed(1)).unwrap();
    for key in KEYS {
        cluster.client("Alice").at(A1).put(key, &value_of(key)).unwrap();
    }
    cluster.settle().unwrap();
    cluster
}

fn built_in_cluster() -> Cluster<KeyValue> {
    filled_cluster(&KVSServer::new(Sharded::new(2, Abd), Sticky))
}

fn users_cluster() -> Cluster<KeyValue, Durable> {
    filled_cluster(&Servers::<Durable>::new(3).shards(2))
}

fn server_names<P>(cluster: &Cluster<KeyValue, P>) -> Vec<String> {
    cluster
        .servers()
        .into_iter()
        .map(|server| cluster.name(server).to_owned())
        .collect()
}

#[test]
fn cluster_has_no_spare_shard() {
    let expected = ["A1", "A2", "A3", "B1", "B2", "B3"];

    assert_eq!(server_names(&built_in_cluster()), expected);
    assert_eq!(server_names(&users_cluster()), expected);
}

#[test]
fn keys_are_divided_between_the_shards() {
    let built_in = built_in_cluster();
    let users = users_cluster();

    for (store, at_a, at_b) in [
        ("built-in", keys_at(&built_in, "A1"), keys_at(&built_in, "B1")),
        ("user's", keys_at(&users, "A1"), keys_at(&users, "B1")),
    ] {
        assert!(!at_a.is_empty(), "{store}: shard A has no key");
        assert!(!at_b.is_empty(), "{store}: shard B has no key");
        assert_eq!(at_a.len() + at_b.len(), KEYS.len(), "{store}: {at_a:?}, {at_b:?}");
    }
}

#[test]
fn client_can_read_each_key_by_way_of_another_shard() {
    let mut built_in = built_in_cluster();
    let mut users = users_cluster();

    for key in KEYS {
        assert_eq!(built_in.client("Bob").at(B1).get(key), Ok(Some(value_of(key))));
        assert_eq!(users.client("Bob").at(B1).get(key), Ok(Some(value_of(key))));
    }
}

#[test]
fn server_cannot_leave_its_shard() {
    let built_in = built_in_cluster().leave(A1);
    let users = users_cluster().leave(A1);

    for result in [built_in, users] {
        assert!(matches!(result, Err(Error::Invalid(_))), "{result:?}");
        assert_contains(&result.unwrap_err().to_string(), "this store's shards are fixed");
    }
}

#[test]
fn shards_of_a_linearizable_store_are_linearizable() {
    let abd = KVSServer::new(Sharded::new(2, Abd), RoundRobin);
    let flat_file = KVSServer::new(Sharded::new(2, FlatFile), Sticky);
    let users = Servers::<Durable>::new(1).shards(3);

    assert_passes(hunt(&abd).runs(60).check(Guarantee::Linearizability));
    assert_passes(hunt(&flat_file).runs(60).check(Guarantee::Linearizability));
    assert_passes(hunt(&users).runs(60).check(Guarantee::Linearizability));
}

#[test]
fn search_finds_the_bug_of_a_store_in_its_shards() {
    let store = Servers::<Forgetful>::new(1).shards(3);

    let failure = failure_of(hunt(&store).runs(60).check(Guarantee::Linearizability));

    assert_contains(failure.reason(), "not linearizable");
    assert_inputs_at_most(&failure, 5);
}
