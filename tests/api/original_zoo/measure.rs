//! Measures a store from the outside, whatever its type of values. Each measurement is a run of its own.

use kvs_zoo::Testable;
use kvs_zoo::prelude::*;
use kvs_zoo::values::{Causal, Siblings};

/// With three clients, each replica is the first choice of one.
const CLIENTS: [&str; 3] = ["Alice", "Bob", "Carol"];
/// The number of keys in a measurement of how they are spread.
pub(super) const KEYS: usize = 60;
/// The number of keys that each client tries after a crash. Each shard gets some of them.
const KEYS_AFTER_CRASH: usize = 12;
/// The time that each message takes in a measurement of latency.
pub(super) const DELAY: Duration = Duration::from_millis(40);
/// The name of the proxy, in the stores that have one.
pub(super) const PROXY: &str = "P1";

/// A type of values that holds strings.
pub(super) trait Strings: Sized {
    fn put(cluster: &mut Cluster<Self>, client: &str, key: &str, value: &str) -> Result<(), Error>;
    fn get(cluster: &mut Cluster<Self>, client: &str, key: &str) -> Result<Vec<String>, Error>;
}

macro_rules! impl_strings {
    ($($Values:ty),*) => {$(
        impl Strings for $Values {
            fn put(cluster: &mut Cluster<Self>, client: &str, key: &str, value: &str) -> Result<(), Error> {
                cluster.client(client).put(key, value)
            }

            fn get(cluster: &mut Cluster<Self>, client: &str, key: &str) -> Result<Vec<String>, Error> {
                Ok(cluster.client(client).get(key)?.into_iter().collect())
            }
        }
    )*};
}

impl_strings!(KeyValue, Siblings, Causal);

/// A built-in store with values `V`.
pub(super) trait Store<V>: Testable<Values = V, Server = ()> {}

impl<V, S: Testable<Values = V, Server = ()>> Store<V> for S {}

/// The keys that clients can still read and write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Service {
    AllKeys,
    SomeKeys,
    NoKey,
}

/// Starts a store, and gives it time to elect a leader.
fn start<V>(store: &impl Store<V>) -> Cluster<V> {
    let mut cluster = Cluster::new(store, Seed(1)).unwrap();
    cluster.run_for(Duration::from_secs(3)).unwrap();
    cluster
}

fn keys(count: usize) -> impl Iterator<Item = String> {
    (0..count).map(|number| format!("key{number}"))
}

/// Lets the clients take turns to write `old` under so many keys.
fn fill<V: Strings>(cluster: &mut Cluster<V>, count: usize) {
    for (key, client) in keys(count).zip(CLIENTS.iter().cycle()) {
        V::put(cluster, client, &key, "old").unwrap();
    }
}

/// Cuts all links between servers, except those of a proxy.
fn separate_servers<V>(cluster: &mut Cluster<V>) {
    let mut servers = cluster.servers();
    servers.retain(|server| cluster.name(*server) != PROXY);
    for (index, server) in servers.iter().enumerate().skip(1) {
        cluster.cut([*server], servers[..index].to_vec()).unwrap();
    }
}

/// Returns `None` for a request that got no reply. Any other error is a mistake of the test or the store.
fn reply<T>(result: Result<T, Error>) -> Option<T> {
    match result {
        Ok(reply) => Some(reply),
        Err(Error::Unavailable | Error::Unknown) => None,
        Err(other) => panic!("{other}"),
    }
}

/// Whether a write and a read are answered although no server hears from another one, other than a proxy.
pub(super) fn answers_alone<V: Strings>(store: &impl Store<V>) -> bool {
    let mut cluster = start(store);
    separate_servers(&mut cluster);

    let write = reply(V::put(&mut cluster, "Alice", "cart", "milk"));
    let read = reply(V::get(&mut cluster, "Alice", "cart"));
    assert_eq!(write.is_some(), read.is_some(), "only one of them is answered");
    read.is_some_and(|values| values == ["milk"])
}

/// Returns how many messages in a row a write and a read take. Each message of the store must take [`DELAY`].
pub(super) fn message_delays<V: Strings>(store: &impl Store<V>) -> [u128; 2] {
    let mut cluster = start(store);
    // Earlier writes give the measured one dependencies on other shards.
    fill(&mut cluster, KEYS_AFTER_CRASH);

    let before = cluster.now();
    V::put(&mut cluster, "Alice", "cart", "milk").unwrap();
    let between = cluster.now();
    V::get(&mut cluster, "Alice", "cart").unwrap();
    // The division drops the few milliseconds that a disk takes.
    [between - before, cluster.now() - between].map(|latency| latency.as_millis() / DELAY.as_millis())
}

fn all_read<V: Strings>(cluster: &mut Cluster<V>, key: &str, expected: &str) -> bool {
    CLIENTS.iter().all(|client| {
        // Concurrent writes may have left the same value several times.
        let values = reply(V::get(cluster, client, key)).unwrap_or_default();
        !values.is_empty() && values.iter().all(|value| value == expected)
    })
}

fn all_write<V: Strings>(cluster: &mut Cluster<V>, key: &str, value: &str) -> bool {
    CLIENTS
        .iter()
        .all(|client| reply(V::put(cluster, client, key, value)).is_some())
}

/// Crashes these servers once all replicas have the data. A key is still served if each client can read it, overwrite
/// it, and later read the new value.
pub(super) fn service_without<V: Strings>(store: &impl Store<V>, crashed: &[&str]) -> Service {
    let mut cluster = start(store);
    fill(&mut cluster, KEYS_AFTER_CRASH);
    cluster.settle().unwrap();
    for name in crashed {
        cluster.crash(cluster.node(name).unwrap()).unwrap();
    }

    let mut served: Vec<String> = keys(KEYS_AFTER_CRASH).collect();
    served.retain(|key| all_read(&mut cluster, key, "old") && all_write(&mut cluster, key, "new"));
    cluster.run_for(Duration::from_secs(30)).unwrap();
    served.retain(|key| all_read(&mut cluster, key, "new"));
    match served.len() {
        0 => Service::NoKey,
        KEYS_AFTER_CRASH => Service::AllKeys,
        _ => Service::SomeKeys,
    }
}

/// Crashes each server in a run of its own. Returns those that the store can't do without, with the service that is
/// left.
pub(super) fn weak_points<V: Strings>(store: &impl Store<V>) -> Vec<(String, Service)> {
    let cluster = start(store);
    let mut weak_points = Vec::new();
    for server in cluster.servers() {
        let name = cluster.name(server);
        let service = service_without(store, &[name]);
        if service != Service::AllKeys {
            weak_points.push((name.into(), service));
        }
    }
    weak_points
}

/// Lets each client write the same key while the servers are separated, and then heals the links. Returns what the
/// clients read before and after that.
pub(super) fn reads_around_healing<V: Strings>(store: &impl Store<V>) -> [[Vec<String>; 3]; 2] {
    let read_all = |cluster: &mut Cluster<V>| CLIENTS.map(|client| V::get(cluster, client, "cart").unwrap());
    let mut cluster = start(store);
    separate_servers(&mut cluster);
    for (client, value) in CLIENTS.into_iter().zip(["milk", "eggs", "tea"]) {
        V::put(&mut cluster, client, "cart", value).unwrap();
    }

    let before = read_all(&mut cluster);
    cluster.heal().unwrap();
    cluster.settle().unwrap();
    [before, read_all(&mut cluster)]
}

/// Returns how many of [`KEYS`] keys the fullest server has to store.
pub(super) fn most_keys_stored<V: Strings>(store: &impl Store<V>) -> usize {
    let mut cluster = start(store);
    fill(&mut cluster, KEYS);
    cluster.settle().unwrap();
    most_keys(&cluster)
}

/// Returns how many of [`KEYS`] writes the busiest server takes from clients. The store must [answer
/// alone](answers_alone).
pub(super) fn most_writes_taken<V: Strings>(store: &impl Store<V>) -> usize {
    let mut cluster = start(store);
    // Without links between them, servers have only the keys that they have taken themselves.
    separate_servers(&mut cluster);
    fill(&mut cluster, KEYS);
    most_keys(&cluster)
}

fn most_keys<V>(cluster: &Cluster<V>) -> usize {
    let count_keys = |server| cluster.contents(server).unwrap().len();
    cluster.servers().into_iter().map(count_keys).max().unwrap()
}
