//! Configures each kind of store with each pair of settings.

use std::fmt::Debug;

use kvs_process::store::ClusterConfig;
use kvs_zoo::backend::{Abd, Backend, Chain, FlatFile, Gossip, Local, MultiPaxos, Rabia, Raft, Sharded};
use kvs_zoo::prelude::*;
use kvs_zoo::values::{LastWriteWins, Siblings};

use super::Eager;

/// The name of an option, and its value.
type Setting = (&'static str, &'static str);

pub(super) const NETWORK_AND_DISK_SETTINGS: [Setting; 6] = [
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
pub(super) struct Configs {
    pub(super) store: String,
    pub(super) plain: ClusterConfig,
    pub(super) by_pair: BTreeMap<[Setting; 2], ClusterConfig>,
}

impl Configs {
    pub(super) fn pairs_accepted_in_both_orders(&self) -> Vec<[Setting; 2]> {
        let pairs = self.by_pair.keys().copied();
        pairs
            .filter(|&[a, b]| a != b && self.by_pair.contains_key(&[b, a]))
            .collect()
    }
}

/// Returns the configuration of a valid store, without its custom parts such as the user's code.
fn config_of(store: impl TryInto<ClusterConfig>) -> Option<ClusterConfig> {
    let config: ClusterConfig = store.try_into().ok()?;
    Some(ClusterConfig {
        custom: Default::default(),
        ..config
    })
}

fn configs_of<S: Clone + Debug + TryInto<ClusterConfig>>(plain: &S, set: impl Fn(S, Setting) -> S) -> Configs {
    let settings = [&NETWORK_AND_DISK_SETTINGS[..], &PROTOCOL_SETTINGS].concat();
    let mut by_pair = BTreeMap::new();
    for &first in &settings {
        for &second in &settings {
            let store = set(set(plain.clone(), first), second);
            if let Some(config) = config_of(store) {
                by_pair.insert([first, second], config);
            }
        }
    }
    Configs {
        store: format!("{plain:?}"),
        plain: config_of(plain.clone()).unwrap(),
        by_pair,
    }
}

fn configs<V>(backend: impl Backend<V>) -> Configs {
    let plain = KVSServer::new(backend, RoundRobin);
    configs_of(&plain, |store, (name, value)| store.option(name, value))
}

pub(super) fn configs_of_each_store() -> Vec<Configs> {
    let users_store = Servers::<Eager>::new(3).routing(RoundRobin);
    vec![
        configs_of(&users_store, |store, (name, value)| store.option(name, value)),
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
