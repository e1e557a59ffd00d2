//! Any backend can be sharded. Keys move where the backend hands them over.

use kvs_zoo::backend::{Abd, FlatFile, Gossip, Sharded};
use kvs_zoo::catalog::StoreInfo;
use kvs_zoo::prelude::*;
use kvs_zoo::values::Causal;
use kvs_zoo::{Hunt, Testable};

use crate::{fails, invalid, passes};

const KEYS: [&str; 8] = ["a", "b", "c", "d", "e", "f", "g", "h"];
const NO_KEYS: [&str; 0] = [];

/// The first server of each shard answers all requests, from its disk. The others refuse.
#[derive(Clone, Debug)]
struct First<const SAVES: bool>(KeyValue);

impl<const SAVES: bool> Process for First<SAVES> {
    type Message = ();
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        Self(cx.load().unwrap_or_default())
    }

    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        if cx.me() != cx.servers()[0] {
            return cx.redirect(request.id, Some(cx.servers()[0]));
        }
        let response = self.0.apply_command(&request.op);
        if SAVES {
            cx.save(&self.0);
        }
        cx.durably().reply(request.id, response);
    }

    fn on_message(&mut self, _from: NodeId, (): (), _cx: &mut Context<'_, Self>) {}
}

/// Returns the keys among [`KEYS`] that a server's contents mention.
fn keys_at<V, P>(cluster: &Cluster<V, P>, server: &str) -> Vec<&'static str> {
    let contents = cluster.contents(cluster.node(server).unwrap()).unwrap().join(" ");
    KEYS.into_iter()
        .filter(|key| contents.contains(&format!("value-of-{key}")))
        .collect()
}

#[test]
fn each_key_of_a_fixed_shard_is_in_that_shard_only_wherever_the_client_asks() {
    fn check(store: &impl Testable<Values = KeyValue>) {
        let mut cluster = Cluster::new(store, Seed(1)).unwrap();
        let names: Vec<_> = cluster
            .servers()
            .into_iter()
            .map(|server| cluster.name(server))
            .collect();
        assert_eq!(names, ["A1", "A2", "A3", "B1", "B2", "B3"]);

        for key in KEYS {
            cluster
                .client("Alice")
                .at(NodeId(0))
                .put(key, &format!("value-of-{key}"))
                .unwrap();
        }
        cluster.settle().unwrap();
        let at_a = keys_at(&cluster, "A1");
        let at_b = keys_at(&cluster, "B1");
        assert!(!at_a.is_empty(), "shard A has no key");
        assert!(!at_b.is_empty(), "shard B has no key");
        assert_eq!(at_a.len() + at_b.len(), KEYS.len(), "{at_a:?}, {at_b:?}");

        for key in KEYS {
            assert_eq!(
                cluster.client("Bob").at(NodeId(3)).get(key),
                Ok(Some(format!("value-of-{key}")))
            );
        }

        // The shards are fixed, so no key can move later.
        invalid(cluster.leave(NodeId(0)));
    }

    check(&KVSServer::new(Sharded::new(2, Abd), Sticky));
    check(&Servers::<First<true>>::new(3).shards(2));
}

#[test]
fn fixed_shards_keep_the_guarantee_of_their_backend() {
    let check = |hunt: Hunt| hunt.runs(60).check(Guarantee::Linearizability);
    passes(check(hunt(&KVSServer::new(Sharded::new(2, Abd), RoundRobin))));
    passes(check(hunt(&KVSServer::new(Sharded::new(2, FlatFile), Sticky))));
    passes(check(hunt(&Servers::<First<true>>::new(1).shards(3))));
}

#[test]
fn bug_of_a_backend_is_found_in_its_shards() {
    let forgetful = Servers::<First<false>>::new(1).shards(3);
    let result = hunt(&forgetful).runs(60).check(Guarantee::Linearizability);
    fails(result, "not linearizable", 5);
}

#[test]
fn shards_of_the_causal_store_join_and_leave() {
    let store = KVSServer::<Causal, _, _>::new(Sharded::new(2, Gossip::default()), Sticky).replicas(2);
    let mut cluster = Cluster::new(&store, Seed(1)).unwrap();
    for key in KEYS {
        cluster.client("Alice").put(key, &format!("value-of-{key}")).unwrap();
    }
    cluster.settle().unwrap();
    assert_eq!(keys_at(&cluster, "CR1"), NO_KEYS);
    assert!(!keys_at(&cluster, "A1").is_empty());

    for server in ["CR1", "CR2"] {
        cluster.join(cluster.node(server).unwrap()).unwrap();
    }
    for server in ["A1", "A2"] {
        cluster.leave(cluster.node(server).unwrap()).unwrap();
    }
    cluster.settle().unwrap();

    assert_eq!(keys_at(&cluster, "A1"), NO_KEYS);
    assert!(!keys_at(&cluster, "CR1").is_empty());
    for key in KEYS {
        assert_eq!(cluster.client("Bob").get(key), Ok(Some(format!("value-of-{key}"))));
    }
    cluster.check(Guarantee::CausalConsistency).unwrap();
}

#[test]
fn named_store_has_the_options_that_were_set_as_its_defaults() {
    let server = KVSServer::new(Sharded::new(2, Abd), Sticky).replicas(5);

    let config = server.into_store(StoreInfo::named("big-abd")).unwrap().config();

    assert_eq!(config.name(), "big-abd");
    assert_eq!(config.servers, 10);
    assert_eq!(config.changes().count(), 0);
}

#[test]
fn store_with_an_invalid_name_is_refused() {
    let server = KVSServer::new(Sharded::new(2, Abd), Sticky).replicas(5);

    invalid(server.into_store(StoreInfo::named("Big ABD")));
}

#[test]
fn a_site_serves_its_clients_alone_only_if_it_checks_dependencies() {
    let store = KVSServer::<Causal, _, _>::new(Sharded::new(3, Gossip::default()), Sticky).option("spares", 0);
    // The invariant would find the mistake before a client notices it.
    let search = |store| {
        hunt(&store)
            .runs(40)
            .without_faults()
            .with(Fault::Partition)
            .without_invariants()
            .check_all()
    };

    let summary = search(store.clone()).unwrap();
    assert_eq!(summary.with_progress, 40, "{summary}");
    assert_eq!(summary.served_without, Some(6), "{summary}");

    fails(search(store.option("check-dependencies", "off")), "are cut off, but", 8);
}
