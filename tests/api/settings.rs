//! Settings mean the same in any order.

use std::fmt::Debug;

use kvs_process::store::ClusterConfig;
use kvs_zoo::backend::{Abd, Backend, Chain, FlatFile, Gossip, Local, MultiPaxos, Rabia, Raft, Sharded};
use kvs_zoo::prelude::*;
use kvs_zoo::values::{LastWriteWins, Siblings};

use crate::fails;

/// Replies at once, and sends writes on to the others. That is not linearizable.
#[derive(Clone, Debug, Default)]
struct Eager(KeyValue);

impl Process for Eager {
    type Message = KVSOperation;
    type Timer = ();
    type Options = ();

    fn boot(_: &mut Context<'_, Self>) -> Self {
        Self::default()
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        cx.reply(id, self.0.apply_command(&op));
        cx.broadcast(op);
    }

    fn on_message(&mut self, _: NodeId, op: KVSOperation, _: &mut Context<'_, Self>) {
        self.0.apply_command(&op);
    }
}

const SETTINGS: [(&str, &str); 13] = [
    ("replicas", "5"),
    ("latency-max", "90ms"),
    ("fifo", "on"),
    ("loss", "5%"),
    ("retries", "2"),
    ("retry-after", "2s"),
    ("sync-latency", "20ms"),
    ("journal", "on"),
    ("reads", "local"),
    ("ordering", "multi-paxos"),
    ("spares", "2"),
    ("values", "lww"),
    ("limits", "small"),
];

fn check_orders<V>(backend: impl Backend<V>) {
    check_orders_of(&KVSServer::new(backend, RoundRobin), |store, name, value| {
        store.option(name, value)
    });
}

fn check_orders_of<S: Clone + Debug>(plain: &S, set: impl Fn(S, &str, &str) -> S)
where
    ClusterConfig: TryFrom<S>,
{
    let build = |settings: &[(&str, &str)]| {
        let store = settings
            .iter()
            .fold(plain.clone(), |store, (name, value)| set(store, name, value));
        ClusterConfig::try_from(store).ok().map(|store| ClusterConfig {
            custom: Default::default(),
            ..store
        })
    };
    let routing = build(&[]).unwrap().routing;

    for a in SETTINGS {
        for b in SETTINGS {
            let Some(store) = build(&[a, b]) else { continue };
            assert!(
                build(&[b, a]).is_none_or(|reversed| reversed == store),
                "{plain:?}: {a:?}, {b:?}"
            );
            assert_eq!(store.routing, routing, "{plain:?}: {a:?}, {b:?}");
        }
    }
}

#[test]
fn any_order_of_settings_gives_the_same_store_or_an_error() {
    check_orders_of(&Servers::<Eager>::new(3).routing(RoundRobin), |store, name, value| {
        store.option(name, value)
    });
    check_orders(Local);
    check_orders(FlatFile);
    check_orders(Abd);
    check_orders::<Siblings>(Gossip::causal());
    check_orders::<KeyValue>(Raft);
    check_orders::<KeyValue>(MultiPaxos);
    check_orders::<KeyValue>(Rabia);
    check_orders::<KeyValue>(Chain);
    check_orders(Sharded::new(2, Local));
    check_orders::<LastWriteWins>(Sharded::new(2, Gossip::default()));
    check_orders::<KeyValue>(Sharded::new(2, Raft));
    check_orders::<KeyValue>(Sharded::new(2, Chain));
}

#[test]
fn process_keeps_its_servers_whatever_else_is_set() {
    let three = Servers::<Eager>::new(3);
    let network_and_disk_settings = &SETTINGS[1..7];
    for (name, value) in network_and_disk_settings {
        for (store, servers) in [(three.clone(), 3), (three.clone().replicas(5), 5)] {
            let store = store.option(name, value);
            assert_eq!(
                Cluster::new(&store, Seed(1)).unwrap().servers().len(),
                servers,
                "{store:?}"
            );
        }
    }
}

#[test]
fn bug_of_replication_is_found_after_the_latency_is_set() {
    let store = Servers::<Eager>::new(3)
        .replicas(3)
        .latency(Duration::from_millis(5), Duration::from_millis(50));
    fails(
        hunt(&store).without(Fault::Crash).check(Guarantee::Linearizability),
        "not linearizable",
        6,
    );
}

#[test]
fn setting_that_is_given_twice_is_refused() {
    let store = Servers::<Eager>::new(3).retries(3).retries(5);

    let twice = Cluster::new(&store, Seed(1)).err().unwrap();

    assert_eq!(
        twice.to_string(),
        "`retries` is given twice, as 3 and as 5: leave one out"
    );
}
