//! Predicts which processes a cluster can't do without, so that `kvs serve` can warn about them.
//!
//! Instead of reasoning about each protocol, this module runs the store in the simulator, crashes the nodes of a
//! process, and checks whether each shard still accepts a write.

use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, KVSResponse, Key, Keyless, Outcome, Value};
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, LinkOptions, Names};
use kvs_process::time::Span;
use kvs_sim::{Input, Recording, Runner};

use crate::set_options;
use crate::store::DISK_OPTIONS;

/// The seed of every simulation. It is fixed, so that the same cluster always gets the same warnings.
const SEED: u64 = 1;
/// The minimum time that a store gets to elect a leader, replace a server or replicate a write.
const RECOVERY_MIN: Span = Span::from_secs(3);
/// How many times an operation is tried on each server before giving up.
const ATTEMPTS: usize = 2;
/// The most steps that one operation may take in the simulator.
const STEPS_MAX: u32 = 100_000;
/// How many candidate keys are generated in order to find one that belongs to each shard.
const KEYS_MAX: u32 = 1_000;

/// Returns a sentence for each process whose death stops the store, or some of its shards. `processes` has the nodes of
/// each process.
pub(crate) fn warnings(config: &ClusterConfig, processes: &[Vec<NodeId>]) -> Vec<String> {
    let names = Names::new(config);
    let mut warnings = Vec::new();
    for nodes in processes {
        let Some(ProcessOutage { is_total, loses_data }) = CrashExperiment::new(config).outage_without(nodes) else {
            continue;
        };
        let nodes = nodes.iter().map(|node| names.name(*node)).collect::<Vec<_>>().join(",");
        let effect = if is_total {
            "the store stops"
        } else {
            "some keys are unavailable"
        };
        let data_loss = if loses_data { ", and its data is lost" } else { "" };
        warnings.push(format!(
            "if the process of {nodes} dies, {effect} until it runs again{data_loss}"
        ));
    }
    warnings
}

/// Returns a warning if the store keeps its data only in memory. It names the option that changes this, if any.
pub(crate) fn memory_warning(config: &ClusterConfig) -> Option<String> {
    if !CrashExperiment::new(config).restart_loses_data() {
        return None;
    }

    let mut warning = "this store keeps its data only in memory, and loses it when its processes stop".to_owned();
    if let Some(option) = disk_option(config) {
        warning += &format!(". To keep data on disk, use {option} with a new --data");
    }
    Some(warning)
}

/// Returns an option with which the store's data survives a restart.
fn disk_option(config: &ClusterConfig) -> Option<String> {
    let settings = DISK_OPTIONS.map(|option| format!("{}={}", option.name, option.on_disk));
    settings.into_iter().find(|setting| {
        let changed = set_options(config.clone(), std::slice::from_ref(setting));
        changed.is_ok_and(|config| !CrashExperiment::new(&config).restart_loses_data())
    })
}

/// How many of a store's shards accept writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Availability {
    All,
    Partial,
    Stopped,
}

/// Predicts the availability of a store if all of its servers crash, and then all except the `absent` ones restart.
pub(crate) fn availability_without(config: &ClusterConfig, absent: &[NodeId]) -> Availability {
    let mut experiment = CrashExperiment::new(config);
    let mut probes = probes(config);
    let mut servers: Vec<NodeId> = config.server_ids().collect();
    experiment.write_initial_values(&probes);
    // Write to each shard again, and ignore any shard that fails even before the crash, since it would tell us nothing
    // about the restart.
    probes.retain(|probe| experiment.call(&probe.write).is_some());

    experiment.act(&servers, Input::Crash);
    servers.retain(|server| !absent.contains(server));
    experiment.live_servers.retain(|server| !absent.contains(server));
    experiment.act(&servers, Input::Restart);

    match experiment.stopped_shards(&probes).len() {
        0 => Availability::All,
        stopped if stopped < probes.len() => Availability::Partial,
        _ => Availability::Stopped,
    }
}

/// The damage that the death of one process does.
struct ProcessOutage {
    /// Whether the whole store is down, so that no shard accepts writes.
    is_total: bool,
    /// Whether values are missing after the process has started again.
    loses_data: bool,
}

/// A simulated copy of the cluster.
struct CrashExperiment {
    runner: Runner,
    /// The running servers that take requests from clients.
    live_servers: Vec<NodeId>,
}

impl CrashExperiment {
    fn new(config: &ClusterConfig) -> Self {
        // Ignore the user's link options, because they have no effect on real processes.
        let config = ClusterConfig {
            links: LinkOptions::default(),
            ..config.clone()
        };
        let live_servers = config.entry_points().collect();
        Self {
            runner: Runner::new(Recording::new(config, SEED), &mut ()),
            live_servers,
        }
    }

    /// Crashes these nodes, and reports the resulting outage. Returns `None` if every shard still accepts writes.
    fn outage_without(mut self, nodes: &[NodeId]) -> Option<ProcessOutage> {
        let probes = probes(self.runner.config());
        self.write_initial_values(&probes);
        let before = self.read_all(&probes);

        let all = self.live_servers.clone();
        self.live_servers.retain(|server| !nodes.contains(server));
        self.act(nodes, Input::Crash);
        let stopped = self.stopped_shards(&probes);
        if stopped.is_empty() {
            return None;
        }

        self.live_servers = all;
        self.act(nodes, Input::Restart);
        let loses_data = stopped
            .iter()
            .any(|shard| self.read(&probes[*shard].read) != before[*shard]);
        Some(ProcessOutage {
            is_total: stopped.len() == probes.len(),
            loses_data,
        })
    }

    /// Whether values are gone after all servers have crashed and restarted.
    fn restart_loses_data(mut self) -> bool {
        let probes = probes(self.runner.config());
        self.write_initial_values(&probes);
        let before = self.read_all(&probes);

        let servers: Vec<NodeId> = self.runner.config().server_ids().collect();
        self.act(&servers, Input::Crash);
        self.act(&servers, Input::Restart);
        self.read_all(&probes) != before
    }

    fn read_all(&mut self, probes: &[ShardProbe]) -> Vec<Option<Vec<Value>>> {
        probes.iter().map(|probe| self.read(&probe.read)).collect()
    }

    /// Writes to each shard of a new store.
    fn write_initial_values(&mut self, probes: &[ShardProbe]) {
        self.settle();
        for probe in probes {
            self.call(&probe.write);
        }
        self.settle();
    }

    /// Returns the indices of the shards that don't answer a write.
    fn stopped_shards(&mut self, probes: &[ShardProbe]) -> Vec<usize> {
        (0..probes.len())
            .filter(|shard| self.call(&probes[*shard].write).is_none())
            .collect()
    }

    /// Crashes or restarts each of the nodes, and lets the cluster settle.
    fn act(&mut self, nodes: &[NodeId], input: fn(NodeId) -> Input) {
        for node in nodes {
            // The result can be ignored, because the simulator lets every server of a built-in store crash and restart.
            let _ = self.runner.act(input(*node), &mut ());
        }
        self.settle();
    }

    /// Runs the simulation long enough for the store to notice a failure and recover from it.
    fn settle(&mut self) {
        let reaction = self.runner.config().reacts_within().unwrap_or_default();
        self.runner
            .advance_to(self.runner.now() + RECOVERY_MIN + reaction + reaction, &mut ());
    }

    fn read(&mut self, read: &KVSOperation) -> Option<Vec<Value>> {
        Some(self.call(read)?.values()?.to_vec())
    }

    /// Tries an operation on one server after another, and returns the first response.
    fn call(&mut self, op: &KVSOperation) -> Option<KVSResponse> {
        for server in self.live_servers.repeat(ATTEMPTS) {
            if let Some(Outcome::Ok(response)) = self.call_server(server, op) {
                return Some(response);
            }
        }
        None
    }

    /// Sends an operation to one server, and simulates until it ends. Returns `None` if the simulator refuses the
    /// operation, or if it takes more than [`STEPS_MAX`] steps.
    fn call_server(&mut self, server: NodeId, op: &KVSOperation) -> Option<Outcome> {
        let client = self.runner.config().client_ids().next()?;
        let index = self.runner.history().operations().len();
        let call = Call {
            op: op.clone(),
            to: Some(server),
        };
        let input = Input::Call {
            client,
            call: call.into(),
        };
        self.runner.act(input, &mut ()).ok()?;

        for _ in 0..STEPS_MAX {
            self.runner.step(&mut ());
            if let Some(operation) = self.runner.history().operations().get(index)
                && let Some(ended) = &operation.ended
            {
                return Some(ended.outcome.clone());
            }
        }
        None
    }
}

/// A write and a read of the same key, which test the shard that holds the key.
struct ShardProbe {
    write: KVSOperation,
    read: KVSOperation,
}

/// Returns a test write and a test read for each shard.
fn probes(config: &ClusterConfig) -> Vec<ShardProbe> {
    let value = Value::abridged("1");
    if let Some(object) = config.workload().object() {
        // This store holds a single object, such as a counter, instead of keys.
        return vec![ShardProbe {
            write: object.updates[0].request(value),
            read: KVSOperation::Keyless(Keyless::Read),
        }];
    }

    // Ask a client's router where each candidate key belongs, and keep the first key of each shard.
    let client = config.new_client(0);
    let mut keys: Vec<Key> = (0..KEYS_MAX)
        .map(|number| Key::abridged(&format!("k{number}")))
        .collect();
    keys.sort_by_key(|key| client.router().shard(key));
    keys.dedup_by_key(|key| client.router().shard(key));
    keys.into_iter()
        .map(|key| ShardProbe {
            write: KVSOperation::Put(key.clone(), value.clone()),
            read: KVSOperation::Get(key),
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Result, assign_servers, parse_store};

    fn parse(store: &str) -> Result<ClusterConfig> {
        let words: Vec<String> = store.split(' ').map(String::from).collect();
        parse_store(&words, &kvs_core::catalog::built_in())
    }

    fn warnings_for(store: &str, processes: usize) -> Result<Vec<String>> {
        let config = parse(store)?;
        Ok(warnings(&config, &assign_servers(&config, processes)))
    }

    #[test]
    fn what_is_left_after_a_restart_without_some_nodes() -> Result<()> {
        use Availability::{All, Partial, Stopped};
        for (store, absent, expected) in [
            ("raft", &["S1"][..], All),
            ("raft", &["S1", "S2"], Stopped),
            ("paxos", &["R1", "L1", "A1", "P1"], All),
            ("rabia", &["N1"], All),
            ("abd", &["R1"], All),
            ("gossip", &["R1"], All),
            ("primary-backup journal=off", &[], Stopped),
            ("sharded routing=sticky journal=on", &["S2"], Partial),
            ("transactions", &["T1"], Stopped),
        ] {
            let config = parse(store)?;
            let names = Names::new(&config);
            let nodes: Vec<NodeId> = absent.iter().map(|name| names.node(name).expect(name)).collect();
            assert_eq!(
                availability_without(&config, &nodes),
                expected,
                "{store} without {absent:?}"
            );
        }

        for name in kvs_core::catalog::built_in().stores().iter().map(|store| store.name) {
            assert_eq!(availability_without(&parse(name)?, &[]), All, "{name}");
        }
        Ok(())
    }

    #[test]
    fn no_store_loses_its_data_in_a_restart_by_default() -> Result<()> {
        let catalog = kvs_core::catalog::built_in();
        let names = catalog.stores().iter().map(|store| store.name);
        let variants = [
            "gossip values=counter",
            "sharded-raft replicas=2 ordering=primary-backup",
            "transactions replicas=2 ordering=chain",
        ];
        for store in names.chain(variants) {
            assert_eq!(memory_warning(&parse(store)?), None, "{store}");
        }
        Ok(())
    }

    #[test]
    fn exactly_the_processes_that_must_not_die_are_named() -> Result<()> {
        for store in [
            "raft",
            "paxos",
            "rabia",
            "abd",
            "gossip",
            "primary-backup",
            "sharded-raft replicas=3",
        ] {
            assert_eq!(warnings_for(store, 3)?, [""; 0], "{store}");
        }
        assert_eq!(
            warnings_for("local journal=on", 3)?,
            ["if the process of S1 dies, the store stops until it runs again"]
        );

        for (store, processes, count, piece) in [
            (
                "local journal=off",
                3,
                1,
                "the store stops until it runs again, and its data is lost",
            ),
            ("gossip replicas=1 values=counter journal=off", 3, 1, "its data is lost"),
            ("raft", 2, 1, "S1,S3 dies, the store stops"),
            ("raft replicas=2", 3, 2, "the store stops"),
            ("transactions replicas=3 shards=2", 3, 1, "T1 dies, the store stops"),
            ("sharded routing=sticky", 3, 3, "some keys are unavailable"),
        ] {
            let found = warnings_for(store, processes)?;
            assert_eq!(found.len(), count, "{store}: {found:?}");
            assert!(
                found.iter().all(|warning| warning.contains(piece)),
                "{store}: {found:?}"
            );
        }
        Ok(())
    }
}
