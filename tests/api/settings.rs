//! How settings combine: their order doesn't matter, and none silently undoes an earlier choice.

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

/// The name of an option, and its value.
type Setting = (&'static str, &'static str);

const NETWORK_AND_DISK_SETTINGS: [Setting; 6] = [
    ("latency-max", "90ms"),
    ("fifo", "on"),
    ("loss", "5%"),
    ("retries", "2"),
    ("retry-after", "2s"),
    ("sync-latency", "20ms"),
];
const PROTOCOL_SETTINGS: [Setting; 7] = [
    ("replicas", "5"),
    ("journal", "on"),
    ("reads", "local"),
    ("ordering", "multi-paxos"),
    ("spares", "2"),
    ("values", "lww"),
    ("limits", "small"),
];

/// The configurations of one store: without settings, and with each ordered pair of settings that it accepts.
struct Configs {
    store: String,
    plain: ClusterConfig,
    by_pair: BTreeMap<[Setting; 2], ClusterConfig>,
}

fn configs<V>(backend: impl Backend<V>) -> Configs {
    configs_of(&KVSServer::new(backend, RoundRobin), |store, name, value| {
        store.option(name, value)
    })
}

fn configs_of<S: Clone + Debug>(plain: &S, set: impl Fn(S, &str, &str) -> S) -> Configs
where
    ClusterConfig: TryFrom<S>,
{
    let build = |settings: &[Setting]| {
        let store = settings
            .iter()
            .fold(plain.clone(), |store, (name, value)| set(store, name, value));
        ClusterConfig::try_from(store).ok().map(|store| ClusterConfig {
            custom: Default::default(),
            ..store
        })
    };

    let settings = [&NETWORK_AND_DISK_SETTINGS[..], &PROTOCOL_SETTINGS].concat();
    let mut by_pair = BTreeMap::new();
    for &a in &settings {
        for &b in &settings {
            if let Some(config) = build(&[a, b]) {
                by_pair.insert([a, b], config);
            }
        }
    }
    Configs {
        store: format!("{plain:?}"),
        plain: build(&[]).unwrap(),
        by_pair,
    }
}

fn configs_of_each_store() -> Vec<Configs> {
    vec![
        configs_of(&Servers::<Eager>::new(3).routing(RoundRobin), |store, name, value| {
            store.option(name, value)
        }),
        configs(Local),
        configs(FlatFile),
        configs(Abd),
        configs::<Siblings>(Gossip::causal()),
        configs::<KeyValue>(Raft),
        configs::<KeyValue>(MultiPaxos),
        configs::<KeyValue>(Rabia),
        configs::<KeyValue>(Chain),
        configs(Sharded::new(2, Local)),
        configs::<LastWriteWins>(Sharded::new(2, Gossip::default())),
        configs::<KeyValue>(Sharded::new(2, Raft)),
        configs::<KeyValue>(Sharded::new(2, Chain)),
    ]
}

#[test]
fn any_order_of_settings_gives_the_same_store_or_an_error() {
    for Configs { store, by_pair, .. } in configs_of_each_store() {
        let mut compared = 0;
        for (&[a, b], config) in &by_pair {
            if a != b
                && let Some(reversed) = by_pair.get(&[b, a])
            {
                assert_eq!(config, reversed, "{store}: {a:?}, {b:?}");
                compared += 1;
            }
        }
        assert_ne!(compared, 0, "{store} accepts no pair in both orders");
    }
}

#[test]
fn settings_keep_the_routing() {
    for Configs { store, plain, by_pair } in configs_of_each_store() {
        assert!(!by_pair.is_empty(), "{store} accepts no pair");
        for (pair, config) in by_pair {
            assert_eq!(config.routing, plain.routing, "{store}: {pair:?}");
        }
    }
}

#[test]
fn network_and_disk_settings_keep_the_number_of_servers() {
    let three = Servers::<Eager>::new(3);
    for (name, value) in NETWORK_AND_DISK_SETTINGS {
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

    let result = hunt(&store).without(Fault::Crash).check(Guarantee::Linearizability);

    let inputs_max = 6;
    fails(result, "not linearizable", inputs_max);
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
