//! The experiments behind the table in "Which store when?".

use kvs_process::store::ClusterConfig;
use kvs_zoo::Testable;
use kvs_zoo::prelude::*;
use kvs_zoo::values::LastWriteWins;

/// The time that each message of a measured store must take.
pub(super) const HOP: Duration = Duration::from_millis(50);
const TIME_TO_SETTLE: Duration = Duration::from_secs(5);

#[derive(Debug)]
pub(super) struct Row {
    name: &'static str,
    pub(super) is_linearizable: bool,
    pub(super) write_hops: u128,
    pub(super) read_hops: u128,
    pub(super) lone_server_serves: &'static str,
    after_reboot: &'static str,
}

impl Row {
    pub(super) fn to_markdown(rows: &[Self]) -> String {
        let mut table =
            String::from("| store | linearizable | write | read | a lone server serves | after all reboot |\n");
        table += "|---|---|--:|--:|---|---|\n";
        for Self { name, is_linearizable, write_hops, read_hops, lone_server_serves, after_reboot } in rows {
            let linearizable = if *is_linearizable { "yes" } else { "no" };
            table += &format!(
                "| {name} | {linearizable} | {write_hops} | {read_hops} | {lone_server_serves} | {after_reboot} |\n"
            );
        }
        table
    }
}

/// One client's requests for one key. The library's `put` and `get` belong to no trait.
pub(super) trait Requests: Sized {
    fn write(cluster: &mut Cluster<Self>, value: &str) -> Result<(), Error>;
    fn read(cluster: &mut Cluster<Self>) -> Result<Option<String>, Error>;
}

impl Requests for KeyValue {
    fn write(cluster: &mut Cluster<Self>, value: &str) -> Result<(), Error> {
        cluster.client("Alice").put("x", value)
    }

    fn read(cluster: &mut Cluster<Self>) -> Result<Option<String>, Error> {
        cluster.client("Alice").get("x")
    }
}

impl Requests for LastWriteWins {
    fn write(cluster: &mut Cluster<Self>, value: &str) -> Result<(), Error> {
        cluster.client("Alice").put("x", value)
    }

    fn read(cluster: &mut Cluster<Self>) -> Result<Option<String>, Error> {
        cluster.client("Alice").get("x")
    }
}

pub(super) fn measure<V: Requests, S>(name: &'static str, store: S) -> Row
where
    S: Testable<Values = V, Server = ()> + TryInto<ClusterConfig, Error = Error>,
{
    let mut cluster = start(&store);
    let write_hops = fewest_hops(&mut cluster, |cluster| V::write(cluster, "1"));
    let read_hops = fewest_hops(&mut cluster, V::read);
    let lone_server_serves = served_in_isolation(start(&store));
    let after_reboot = state_after_reboot(start(&store));

    let config: ClusterConfig = store.try_into().unwrap();
    let is_linearizable = config.claims().iter().any(|claim| claim.guarantee == Guarantee::Linearizability);
    Row { name, is_linearizable, write_hops, read_hops, lone_server_serves, after_reboot }
}

/// Returns a calm cluster that has a value, and whose client has found the servers that it should ask.
fn start<V: Requests>(store: &impl Testable<Values = V, Server = ()>) -> Cluster<V> {
    let mut cluster = Cluster::new(store, Seed(1)).unwrap();
    cluster.run_for(TIME_TO_SETTLE).unwrap();
    V::write(&mut cluster, "1").unwrap();
    V::read(&mut cluster).unwrap();
    cluster.run_for(TIME_TO_SETTLE).unwrap();
    cluster
}

/// Returns the best of three tries. Rounds down, because the disk adds a little.
fn fewest_hops<V, T>(cluster: &mut Cluster<V>, request: fn(&mut Cluster<V>) -> Result<T, Error>) -> u128 {
    let mut fastest = Duration::MAX;
    for _ in 0..3 {
        let before = cluster.now();
        request(cluster).unwrap();
        fastest = fastest.min(cluster.now() - before);
    }
    fastest.as_millis() / HOP.as_millis()
}

fn served_in_isolation<V: Requests>(mut cluster: Cluster<V>) -> &'static str {
    let servers = cluster.servers();
    for (index, server) in servers.iter().enumerate().skip(1) {
        cluster.cut([*server], servers[..index].iter().copied()).unwrap();
    }
    cluster.run_for(TIME_TO_SETTLE).unwrap();

    let read = V::read(&mut cluster);
    let write = V::write(&mut cluster, "2");
    match (read, write) {
        (Ok(_), Ok(())) => "reads, writes",
        (Ok(_), Err(_)) => "reads",
        (Err(_), Ok(())) => "writes",
        (Err(_), Err(_)) => "nothing",
    }
}

fn state_after_reboot<V: Requests>(mut cluster: Cluster<V>) -> &'static str {
    let servers = cluster.servers();
    servers.iter().for_each(|&server| cluster.crash(server).unwrap());
    servers.iter().for_each(|&server| cluster.restart(server).unwrap());
    cluster.run_for(TIME_TO_SETTLE).unwrap();

    match V::read(&mut cluster) {
        Ok(Some(_)) => "has the data",
        Ok(None) => "is empty",
        Err(_) => "is stuck",
    }
}
