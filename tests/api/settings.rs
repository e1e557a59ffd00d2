//! Settings mean the same in any order, and a pass says what was tested.

use std::fmt::Debug;

use kvs_process::store::ClusterConfig;
use kvs_zoo::Hunt;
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

/// Numbers its messages, and panics if one arrives after a later one.
#[derive(Clone, Debug, Default)]
struct Ordered {
    sent: u32,
    seen: BTreeMap<NodeId, u32>,
    data: KeyValue,
}

impl Process for Ordered {
    type Message = u32;
    type Timer = ();
    type Options = ();

    fn boot(_: &mut Context<'_, Self>) -> Self {
        Self::default()
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        self.sent += 1;
        cx.broadcast(self.sent);
        if cx.me() == NodeId(0) {
            cx.reply(id, self.data.apply_command(&op));
        } else {
            cx.refuse(id);
        }
    }

    fn on_message(&mut self, from: NodeId, number: u32, _: &mut Context<'_, Self>) {
        let last = self.seen.insert(from, number).unwrap_or(0);
        assert!(number >= last, "{number} arrives after {last}");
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
#[ignore = "slow: the second tier runs it"]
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
    let new = || Servers::<Eager>::new(3);
    for (name, value) in &SETTINGS[1..7] {
        for (store, servers) in [(new(), 3), (new().replicas(5), 5)] {
            let store = store.option(name, value);
            assert_eq!(
                Cluster::new(&store, Seed(1)).unwrap().servers().len(),
                servers,
                "{store:?}"
            );
        }
    }
    let store = new()
        .replicas(3)
        .latency(Duration::from_millis(5), Duration::from_millis(50));
    fails(
        hunt(&store).without(Fault::Crash).check(Guarantee::Linearizability),
        "not linearizable",
        6,
    );
    let twice = Cluster::new(&new().retries(3).retries(5), Seed(1)).err().unwrap();
    assert_eq!(
        twice.to_string(),
        "`retries` is given twice, as 3 and as 5: leave one out"
    );
}

#[test]
fn summary_names_what_was_tested() {
    let store = KVSServer::<KeyValue, _, _>::new(Abd, Sticky).replicas(5);
    let few = hunt(&store).runs(3).without_faults();
    let said = |hunt: Hunt| hunt.check(Guarantee::Linearizability).unwrap().to_string();
    assert!(
        said(few.clone()).contains("Linearizable, invariants, progress with all servers up\n  5 servers; faults: none")
    );
    assert!(
        said(few.runs(20).with(Fault::Resharding).with(Fault::Pause))
            .lines()
            .any(|it| it.ends_with("faults: pause"))
    );
}

#[test]
fn pass_that_has_tested_nothing_is_an_error() {
    let store = KVSServer::<KeyValue, _, _>::new(Local, Sticky);
    for result in [
        hunt(&store).runs(0).check(Guarantee::Linearizability).map(drop),
        hunt(&store).requests(0).check(Guarantee::Linearizability).map(drop),
        Cluster::new(&store, Seed(1)).unwrap().check(Guarantee::Linearizability),
    ] {
        assert!(
            matches!(&result, Err(Error::Invalid(why)) if why.contains("nothing")),
            "{result:?}"
        );
    }
}

#[test]
fn no_fault_lets_a_message_overtake_on_a_fifo_link() {
    let store = Servers::<Ordered>::new(3);
    let check = |store| {
        hunt(&store)
            .runs(200)
            .without(Fault::Crash)
            .without(Fault::EarlyTimer)
            .check(Guarantee::Linearizability)
    };
    fails(check(store.clone()), "arrives after", 6);
    check(store.option("fifo", "on")).unwrap();
}
