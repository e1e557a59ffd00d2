//! Finds out which processes of a cluster must not die, by killing each of them in the simulator.

use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, Key, Keyless, Outcome, Value};
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, LinkOptions, Names};
use kvs_process::time::Span;
use kvs_sim::{Input, Recording, Runner};

/// The least time that a store gets to elect a leader, replace a server or spread a write.
const RECOVERY_MIN: Span = Span::from_secs(3);
/// How often each server is asked before the store counts as stopped.
const ATTEMPTS: usize = 2;
/// The most steps that one operation may take in the simulator.
const STEPS_MAX: u32 = 100_000;
/// The most keys that are tried to find one for each shard.
const KEYS_MAX: u32 = 1_000;

/// Returns a sentence for each process whose death stops the store, or some of its shards. `processes` has the nodes of
/// each process.
pub(crate) fn warnings(config: &ClusterConfig, processes: &[Vec<NodeId>]) -> Vec<String> {
    let names = Names::new(config);
    let warning = |nodes: &Vec<NodeId>| {
        let Loss { is_total, loses_data } = Experiment::new(config).kill(nodes)?;
        let nodes = nodes.iter().map(|node| names.name(*node)).collect::<Vec<_>>().join(",");
        let stops = if is_total { "the store stops" } else { "some keys are unavailable" };
        let end = if loses_data { ", and its data is lost" } else { "" };
        Some(format!("if the process of {nodes} dies, {stops} until it runs again{end}"))
    };
    processes.iter().filter_map(warning).collect()
}

/// How much of a store takes writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Availability {
    All,
    Partial,
    Stopped,
}

/// Finds out what is left of a store if all its processes have ended, and these nodes don't start again.
pub(crate) fn without(config: &ClusterConfig, absent: &[NodeId]) -> Availability {
    let (mut experiment, mut probes) = (Experiment::new(config), probes(config));
    let mut servers: Vec<NodeId> = config.server_ids().collect();
    experiment.fill(&probes);
    // A write that fails even now says nothing about the restart.
    probes.retain(|(write, _)| experiment.call(write).is_some());
    experiment.act(&servers, Input::Crash);
    servers.retain(|server| !absent.contains(server));
    experiment.asked.retain(|server| !absent.contains(server));
    experiment.act(&servers, Input::Restart);
    match experiment.stopped(&probes).len() {
        0 => Availability::All,
        stopped if stopped < probes.len() => Availability::Partial,
        _ => Availability::Stopped,
    }
}

struct Loss {
    /// Whether no shard takes writes.
    is_total: bool,
    /// Whether values are missing after the process has started again.
    loses_data: bool,
}

struct Experiment {
    runner: Runner,
    /// The servers that clients ask and that are up.
    asked: Vec<NodeId>,
}

impl Experiment {
    fn new(config: &ClusterConfig) -> Self {
        // The options for links are about the simulated network, not the real one.
        let config = ClusterConfig { links: LinkOptions::default(), ..config.clone() };
        let asked = config.asked_ids().collect();
        Self { runner: Runner::new(Recording::new(config, 1), &mut ()), asked }
    }

    /// Writes to each shard before and after these nodes crash. None if all writes succeed afterwards.
    fn kill(mut self, nodes: &[NodeId]) -> Option<Loss> {
        let probes = probes(self.runner.config());
        self.fill(&probes);
        let before: Vec<_> = probes.iter().map(|(_, read)| self.read(read)).collect();
        let all = self.asked.clone();
        self.asked.retain(|server| !nodes.contains(server));
        self.act(nodes, Input::Crash);
        let stopped = self.stopped(&probes);
        if stopped.is_empty() {
            return None;
        }
        self.asked = all;
        self.act(nodes, Input::Restart);
        let loses_data = stopped.iter().any(|shard| self.read(&probes[*shard].1) != before[*shard]);
        Some(Loss { is_total: stopped.len() == probes.len(), loses_data })
    }

    /// Writes to each shard of a new store.
    fn fill(&mut self, probes: &[Probe]) {
        self.wait();
        for (write, _) in probes {
            self.call(write);
        }
        self.wait();
    }

    fn stopped(&mut self, probes: &[Probe]) -> Vec<usize> {
        (0..probes.len()).filter(|shard| self.call(&probes[*shard].0).is_none()).collect()
    }

    fn act(&mut self, nodes: &[NodeId], input: fn(NodeId) -> Input) {
        for node in nodes {
            // Every server of a built-in store can crash and restart.
            let _ = self.runner.act(input(*node), &mut ());
        }
        self.wait();
    }

    fn wait(&mut self) {
        let reaction = self.runner.config().reacts_within().unwrap_or_default();
        self.runner.advance_to(self.runner.now() + RECOVERY_MIN + reaction + reaction, &mut ());
    }

    fn read(&mut self, read: &KVSOperation) -> Option<Vec<Value>> {
        let Outcome::Ok(response) = self.call(read)? else { return None };
        Some(response.values()?.to_vec())
    }

    /// Asks one server after the other. Returns the first reply.
    fn call(&mut self, op: &KVSOperation) -> Option<Outcome> {
        let client = self.runner.config().client_ids().next()?;
        self.asked.repeat(ATTEMPTS).into_iter().find_map(|server| {
            let (index, call) = (self.runner.history().operations().len(), Call { op: op.clone(), to: Some(server) });
            self.runner.act(Input::Call { client, call: call.into() }, &mut ()).ok()?;
            let outcome = (0..STEPS_MAX).find_map(|_| {
                self.runner.step(&mut ());
                Some(self.runner.history().operations().get(index)?.ended.as_ref()?.outcome.clone())
            });
            outcome.filter(|outcome| matches!(outcome, Outcome::Ok(_)))
        })
    }
}

/// A write and a read of the same key.
type Probe = (KVSOperation, KVSOperation);

fn probes(config: &ClusterConfig) -> Vec<Probe> {
    let value = Value::abridged("1");
    if let Some(object) = config.workload().object() {
        return vec![(object.updates[0].request(value), KVSOperation::Keyless(Keyless::Read))];
    }
    let client = config.new_client(0);
    let mut keys: Vec<Key> = (0..KEYS_MAX).map(|number| Key::abridged(&format!("k{number}"))).collect();
    keys.sort_by_key(|key| client.router().shard(key));
    keys.dedup_by_key(|key| client.router().shard(key));
    keys.into_iter().map(|key| (KVSOperation::Put(key.clone(), value.clone()), KVSOperation::Get(key))).collect()
}

#[cfg(test)]
mod tests {

    use super::*;
    use crate::{Result, assign, parse_store};

    #[test]
    fn what_is_left_after_a_restart_without_some_nodes() -> Result<()> {
        use Availability::{All, Partial, Stopped};
        for (store, absent, left) in [
            ("raft", &["S1"][..], All),
            ("raft", &["S1", "S2"], Stopped),
            ("paxos", &["R1", "L1", "A1", "P1"], All),
            ("rabia", &["N1"], All),
            ("abd", &["R1"], All),
            ("gossip", &["R1"], All),
            ("primary-backup journal=on", &[], All),
            ("sharded journal=on", &["S2"], Partial),
            ("transactions", &["T1"], Stopped),
        ] {
            let config =
                parse_store(&store.split(' ').map(String::from).collect::<Vec<_>>(), &kvs_core::catalog::built_in())?;
            let names = Names::new(&config);
            let nodes: Vec<NodeId> = absent.iter().map(|name| names.node(name).expect(name)).collect();
            assert_eq!(without(&config, &nodes), left, "{store} without {absent:?}");
        }
        for name in kvs_core::catalog::built_in().stores().iter().map(|store| store.name) {
            let left = if name == "primary-backup" { Stopped } else { All };
            assert_eq!(without(&parse_store(&[name.into()], &kvs_core::catalog::built_in())?, &[]), left, "{name}");
        }
        Ok(())
    }

    #[test]
    fn exactly_the_processes_that_must_not_die_are_named() -> Result<()> {
        let of = |store: &str, processes| {
            let store =
                parse_store(&store.split(' ').map(String::from).collect::<Vec<_>>(), &kvs_core::catalog::built_in())?;
            Ok(warnings(&store, &assign(&store, processes)))
        };
        for store in ["raft", "paxos", "rabia", "abd", "gossip", "primary-backup", "sharded-raft replicas=3"] {
            assert_eq!(of(store, 3)?, [""; 0], "{store}");
        }
        assert_eq!(of("local journal=on", 3)?, ["if the process of S1 dies, the store stops until it runs again"]);
        for (store, processes, count, piece) in [
            ("local journal=off", 3, 1, "the store stops until it runs again, and its data is lost"),
            ("gossip replicas=1 values=counter", 3, 1, "its data is lost"),
            ("raft", 2, 1, "S1,S3 dies, the store stops"),
            ("raft replicas=2", 3, 2, "the store stops"),
            ("transactions replicas=3 shards=2", 3, 1, "T1 dies, the store stops"),
            ("sharded", 3, 3, "some keys are unavailable"),
        ] {
            let found = of(store, processes)?;
            assert!(found.len() == count && found.iter().all(|it| it.contains(piece)), "{store}: {found:?}");
        }
        Ok::<_, crate::Error>(())
    }
}
