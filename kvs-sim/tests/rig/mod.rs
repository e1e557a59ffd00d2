//! Random runs: each draws its own configuration and its own mix of faults, and is checked after every step. During the
//! first phase, faults occur and no guarantee may break. Then all faults end, and the store must recover.

pub(crate) mod declared;
mod mixes;

use std::collections::BTreeSet;

use kvs_check::Budget;
use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, Key, Outcome, Value};
use kvs_process::options::OptionKind;
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_process::store::invariant::WorldEvent;
use kvs_process::store::{ClusterConfig, ConflictResolution, Fault, Role};
use kvs_process::time::Time;
use kvs_sim::check::{CheckedRun, Judge, Violation, is_stuck, settling_time};
use kvs_sim::explore::{Counterexample, RandomRun, RandomRuns, RequestMix, Style, has_long_timeouts};
use kvs_sim::schedule::Schedule;
use kvs_sim::world::Observer;
use kvs_sim::{Input, Links, Runner};
pub(crate) use mixes::Mix;

use crate::support::catalog;

/// For the few runs that the checks during the run can't decide. It can take half a minute.
const FINAL_BUDGET: Budget = Budget {
    steps: 20_000_000,
    configurations: 2_000_000,
};

/// The events that occurred in a series of runs. Tests use them to check that the runs exercised what they should.
#[derive(Default)]
pub(crate) struct Coverage {
    pub(crate) marks: BTreeSet<&'static str>,
    pub(crate) losses: BTreeSet<String>,
    pub(crate) siblings: bool,
    /// The seeds of runs with a guarantee that could not be decided within the budget.
    pub(crate) undecided: Vec<u64>,
    /// The roles of the servers, and the faults that have hit a server of each role.
    pub(crate) roles: BTreeSet<Role>,
    pub(crate) faults: BTreeSet<(Role, Fault)>,
    /// The roles of servers that had something on their disks, and of those that started from a damaged one.
    pub(crate) with_disk: BTreeSet<Role>,
    pub(crate) damaged_starts: BTreeSet<Role>,
    /// The options that differed from those of the catalog, or that are choices, with their values.
    pub(crate) settings: BTreeSet<(&'static str, String)>,
}

impl Coverage {
    /// Adds the options and faults of a run that has ended.
    fn count(&mut self, runner: &Runner) {
        let config = runner.config();
        let choices = config
            .options()
            .filter(|(option, _)| matches!(option.kind, OptionKind::Choice(_)));
        self.settings.extend(
            choices
                .chain(config.changes())
                .map(|(option, value)| (option.name, value.to_string())),
        );
        self.roles.extend(config.server_ids().map(|server| config.role(server)));
        let has_files = |server: &NodeId| runner.world().disk(*server).files_on_medium().next().is_some();
        self.with_disk
            .extend(config.server_ids().filter(has_files).map(|server| config.role(server)));
        let mut damaged = None;
        for (_, input) in runner.inputs() {
            let hit: Vec<NodeId> = match input {
                Input::FlipBit { node, .. } | Input::DamageFile { node, .. } => vec![*damaged.insert(*node)],
                Input::Restart(node) if damaged == Some(*node) => {
                    self.damaged_starts.insert(config.role(*node));
                    continue;
                }
                Input::Crash(node)
                | Input::Wipe(node)
                | Input::Pause(node)
                | Input::Slow { node, .. }
                | Input::Clock { node, .. }
                | Input::ClockSpeed { node, .. }
                | Input::Fire { node, .. } => vec![*node],
                Input::Cut(Links::Between(groups)) => groups.concat(),
                Input::Hold(pattern) => pattern.from.into_iter().chain(pattern.to).collect(),
                _ => continue,
            };
            self.faults.extend(
                hit.into_iter()
                    .filter_map(|node| Some((config.role(node), input.fault()?))),
            );
        }
    }
}

impl Observer for Coverage {
    fn on_event(&mut self, _now: Time, event: WorldEvent<'_>) {
        use kvs_process::message::Message;
        use kvs_process::model::KVSResponse;
        match event {
            WorldEvent::Marked { mark, .. } => {
                self.marks.insert(mark.0);
            }
            WorldEvent::Lost { why, .. } => {
                self.losses.insert(format!("{why:?}"));
            }
            WorldEvent::ToOutside {
                message: Message::Returned(returned),
                ..
            } => {
                if let Outcome::Ok(KVSResponse::GetResult { values, .. }) = &returned.outcome {
                    self.siblings |= values.len() > 1;
                }
            }
            _ => {}
        }
    }
}

/// The only source of randomness of a configuration.
struct Luck(Stream);

impl Luck {
    fn pick<T: Copy>(&mut self, from: &[T]) -> T {
        from[self.0.choose(u32::try_from(from.len()).expect("short")) as usize]
    }
}

/// Draws the options of a store from values that fit together, then sets the `fixed` ones. Also returns the names of
/// all these options.
fn config<'a>(
    kind: &'static str,
    mix: Mix,
    luck: &mut Luck,
    fixed: &[(&'a str, &str)],
) -> (ClusterConfig, Vec<&'a str>) {
    let mut config = catalog().get(kind).config();
    let mut chosen = Vec::new();
    let mut set = |name: &'a str, value: &str| {
        chosen.push(name);
        config.set(name, value).unwrap_or_else(|error| panic!("{error}"));
    };
    set("clients", luck.pick(&["1", "2", "3"]));
    set("retries", luck.pick(&["1", "4", "20"]));
    set("loss", luck.pick(&["0%", "0%", "5%", "25%"]));
    set("duplication", luck.pick(&["0%", "0%", "5%", "25%"]));
    set("fifo", luck.pick(&["off", "off", "on"]));
    set("latency-min", luck.pick(&["0s", "5ms"]));
    set("latency-max", luck.pick(&["5ms", "60ms", "500ms"]));
    if matches!(kind, "sharded" | "sharded-replicated" | "sharded-causal") {
        set("shards", luck.pick(&["1", "2", "3", "4"]));
        set("spares", luck.pick(&["0", "1", "2"]));
        let router = luck.pick(&["ring", "ring", "modulo"]);
        set("router", router);
        if router == "ring" {
            set("virtual-nodes", luck.pick(&["1", "8", "100"]));
        }
        set("misrouted", luck.pick(&["refused", "forwarded"]));
        set("journal", luck.pick(&["on", "off"]));
        set("crash-fate", luck.pick(&["dropped", "kept", "torn"]));
        set("sync-latency", luck.pick(&["1ms", "30ms"]));
    }
    if matches!(kind, "sharded-replicated" | "sharded-causal") {
        set("replicas", luck.pick(&["1", "2", "3"]));
        set("routing", luck.pick(&["sticky", "proxy", "round-robin"]));
        set("direct-mail", luck.pick(&["on", "off"]));
        set("rumors", luck.pick(&["on", "off"]));
        set("gossip-interval", luck.pick(&["20ms", "200ms"]));
        set("anti-entropy-interval", luck.pick(&["100ms", "1s"]));
    }
    if kind == "sharded-raft" {
        set("shards", luck.pick(&["1", "2", "3"]));
        set("spares", luck.pick(&["0", "1", "1", "2"]));
        set("router", luck.pick(&["ring", "ring", "modulo"]));
    }
    match kind {
        // The proxy has runs of its own, because it hides the clients' stale shard maps.
        "sharded" => set("routing", "sticky"),
        "sharded-replicated" => {
            set("values", luck.pick(&["mv-register", "mv-register", "lww"]));
        }
        "raft" | "sharded-raft" => {
            // A reply takes many messages, each of which may take half a second.
            set("retries", luck.pick(&["20", "40"]));
            let (members, spares) = luck.pick(&[
                ("1", "0"),
                ("2", "0"),
                ("3", "0"),
                ("3", "1"),
                ("3", "2"),
                ("4", "1"),
                ("5", "0"),
                ("1", "3"),
            ]);
            set("replicas", members);
            let catch_up = luck.pick(&["on", "on", "off"]);
            if kind == "raft" {
                set("spares", spares);
                set("catch-up", catch_up);
            }
            set("routing", luck.pick(&["leader", "leader", "sticky", "round-robin"]));
            set("reads", luck.pick(&["log", "log", "read-index", "lease", "local"]));
            // Raft makes progress only if messages are faster than the election timeout.
            let (latency, timeout) = luck.pick(&[
                ("5ms", "300ms"),
                ("60ms", "300ms"),
                ("60ms", "1s"),
                ("60ms", "300ms"),
                ("500ms", "3s"),
            ]);
            set("latency-max", latency);
            set("election-timeout", timeout);
            set("heartbeat", luck.pick(&["50ms", "150ms"]));
            set("snapshot-every", luck.pick(&["1", "4", "32"]));
            set("batch", luck.pick(&["1", "3", "16"]));
            set("pre-vote", luck.pick(&["on", "on", "off"]));
            set("crash-fate", luck.pick(&["dropped", "kept", "torn"]));
            set("sync-latency", luck.pick(&["1ms", "30ms"]));
        }
        "abd" => {
            set("replicas", luck.pick(&["3", "3", "3", "4", "5"]));
            set("routing", luck.pick(&["sticky", "round-robin"]));
            set("quorum-resend", luck.pick(&["50ms", "100ms", "300ms"]));
            set("crash-fate", luck.pick(&["dropped", "kept", "torn", "reordered"]));
            set("sync-latency", luck.pick(&["1ms", "30ms"]));
        }
        "transactions" => {
            // A commit takes many requests, each of which needs several messages.
            set("retries", luck.pick(&["20", "40"]));
            set(
                "isolation",
                luck.pick(&["snapshot", "snapshot", "serializable", "read-committed"]),
            );
            set("lock-timeout", luck.pick(&["50ms", "1s"]));
            set("shards", luck.pick(&["1", "2", "3"]));
            set("spares", luck.pick(&["0", "1"]));
            set("replicas", luck.pick(&["1", "1", "3"]));
            set("reads", luck.pick(&["log", "log", "read-index", "lease"]));
            let (latency, timeout) = luck.pick(&[("5ms", "300ms"), ("60ms", "300ms"), ("60ms", "1s"), ("500ms", "3s")]);
            set("latency-max", latency);
            set("election-timeout", timeout);
            set("snapshot-every", luck.pick(&["1", "4", "32"]));
            set("crash-fate", luck.pick(&["dropped", "kept", "torn"]));
            set("sync-latency", luck.pick(&["1ms", "30ms"]));
        }
        "smr" => {
            // A client with enough retries must get a reply in the end; the liveness check requires that.
            set("retries", luck.pick(&["20", "60"]));
            set("replicas", luck.pick(&["3", "3", "3", "4", "5"]));
            set("routing", luck.pick(&["sticky", "round-robin"]));
            set("crash-fate", luck.pick(&["dropped", "kept", "torn"]));
            set("sync-latency", luck.pick(&["1ms", "30ms"]));
            set("resend-after", luck.pick(&["100ms", "300ms"]));
            set("snapshot-every", luck.pick(&["2", "5", "16"]));
            set("batch", luck.pick(&["1", "1", "3"]));
            set("eviction", luck.pick(&["none", "none", "oldest-write", "lru"]));
            set("max-entries", luck.pick(&["1", "2", "10000"]));
            set("notification-buffer", luck.pick(&["1", "3", "64"]));
            set("snapshot-compression", luck.pick(&["on", "off"]));
        }
        "linearizable" => {
            // A request passes through five nodes, and each message may take half a second.
            set("retries", luck.pick(&["10", "20"]));
            set("f", luck.pick(&["1", "1", "2"]));
            set("replicas", luck.pick(&["3", "4"]));
            set("proposers", luck.pick(&["3", "4"]));
            set("reads", luck.pick(&["log", "log", "read-index", "lease", "read-index"]));
            set("batch", luck.pick(&["1", "4"]));
            set("window", luck.pick(&["1", "4", "16"]));
            set("checkpoint-frequency", luck.pick(&["1", "4", "16"]));
            set("lease", luck.pick(&["200ms", "900ms"]));
            set("crash-fate", luck.pick(&["dropped", "kept", "torn"]));
            set("sync-latency", luck.pick(&["1ms", "30ms"]));
        }
        "versioned" => {
            let engine = luck.pick(&["memory", "flat-file", "embedded"]);
            set("engine", engine);
            if engine == "flat-file" {
                set("flat-file", luck.pick(&["atomic-replace", "append"]));
            }
            set("generations", luck.pick(&["on", "on", "off"]));
            set("request-loss", luck.pick(&["0%", "5%", "25%"]));
            set("reply-loss", luck.pick(&["0%", "5%", "25%"]));
            // Either of these two options is enough for correctness.
            let (drop_copies, assume) = luck.pick(&[("on", "on"), ("on", "on"), ("on", "off"), ("off", "off")]);
            set("drop-copies", drop_copies);
            set("assume-no-dup", assume);
            set("crash-fate", luck.pick(&["dropped", "kept", "torn"]));
            set("sync-latency", luck.pick(&["1ms", "30ms"]));
        }
        "local" => {
            set("journal", luck.pick(&["on", "off"]));
            set("crash-fate", luck.pick(&["dropped", "kept", "torn"]));
            set("sync-latency", luck.pick(&["1ms", "30ms"]));
        }
        "primary-backup" => {
            set("replicas", luck.pick(&["2", "3", "4", "5"]));
            set("backups", luck.pick(&["1", "1", "2", "3"]));
            set("views", luck.pick(&["service", "service", "external"]));
            set("journal", luck.pick(&["on", "off"]));
            set("crash-fate", luck.pick(&["dropped", "kept", "torn"]));
            set("sync-latency", luck.pick(&["1ms", "30ms"]));
            set("routing", luck.pick(&["leader", "leader", "sticky", "round-robin"]));
            // Without faults, every request must be answered, so clients must not time out early.
            set("retries", "40");
        }
        "replicated" => {
            set("replicas", luck.pick(&["2", "3", "4", "5"]));
            set("values", luck.pick(&["mv-register", "mv-register", "lww"]));
            set("routing", luck.pick(&["sticky", "round-robin"]));
            set("direct-mail", luck.pick(&["on", "off"]));
            set("rumors", luck.pick(&["on", "on", "off"]));
            set("gossip-interval", luck.pick(&["20ms", "200ms"]));
            set("ticks", luck.pick(&["apart", "apart", "together"]));
            set("contacts", luck.pick(&["feedback", "blind"]));
            set("cooling", luck.pick(&["counter", "coin"]));
            set("counter-limit", luck.pick(&["1", "2", "3"]));
            set("anti-entropy-interval", luck.pick(&["100ms", "1s"]));
            set("certificate-age", luck.pick(&["20s", "60s"]));
            set("dormant-age", luck.pick(&["1s", "3600s"]));
            set("retention-sites", luck.pick(&["1", "2"]));
        }
        _ => {}
    }
    for (names, values) in mix.draws(kind) {
        let values = luck.pick(values);
        names.iter().zip(values).for_each(|(name, value)| set(name, value));
    }
    for (name, value) in fixed {
        set(name, value);
    }
    let has_timestamps = config
        .values
        .merging()
        .is_some_and(|merging| merging.resolution == Some(ConflictResolution::Timestamp));
    if has_timestamps && !fixed.iter().any(|(name, _)| *name == "certificates") {
        config
            .set("certificates", luck.pick(&["kept", "limited"]))
            .expect("there are timestamps");
    } else if kind == "replicated" && fixed.is_empty() {
        config
            .set("delivery", luck.pick(&["eventual", "causal"]))
            .expect("a valid combination");
    }
    (config, chosen)
}

/// Which options a run draws.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Variety {
    /// Only those with which faults have the most effect.
    Usual,
    /// Also any other that the store declares.
    All,
}

/// Simulates one random run of a store. `fixed` options override random ones, and `requests` changes the requests of
/// the mix.
pub(crate) fn simulate(
    kind: &'static str,
    seed: u64,
    fixed: &[(&str, &str)],
    (mix, variety): (Mix, Variety),
    requests: fn(RequestMix) -> RequestMix,
    coverage: &mut Coverage,
) -> Result<(), Box<Counterexample>> {
    // Use another random stream than the faults. Otherwise, options and faults would be correlated: for example, links
    // would be cut only in runs without message loss.
    let mut luck = Luck(Stream::new(seed.rotate_left(32), StreamPurpose::Workload));
    let (mut config, chosen) = config(kind, mix, &mut luck, fixed);
    let workload = requests(mix.workload(&mut |from| luck.pick(from)));
    // Runs are too short to reach the usual limits.
    if config.option("limits").is_some() && !fixed.iter().any(|(name, _)| *name == "limits") {
        config
            .set("limits", luck.pick(&["usual", "small"]))
            .expect("the store has limits");
    }
    declared::reset_options_without_effect(&mut config);
    if variety == Variety::All {
        declared::vary(&mut config, &mut luck, fixed, &chosen);
    }
    let mut hunt = RandomRuns {
        workload,
        ..mix.hunt(config)
    };
    // An outage outlasts each tombstone that has a limit, and then deleted values rightly come back.
    if variety == Variety::All && hunt.config.replication().tombstone_lifetime().is_some() {
        let styles = [
            Style::Mixed,
            Style::Network,
            Style::Crashes,
            Style::OneKey,
            Style::Epochs,
        ];
        hunt.style = hunt.style.or(Some(luck.pick(&styles)));
    }
    simulate_hunt(&hunt, seed, coverage)
}

/// Simulates the run of this seed.
pub(crate) fn simulate_hunt(hunt: &RandomRuns, seed: u64, coverage: &mut Coverage) -> Result<(), Box<Counterexample>> {
    let mut run = RandomRun::new(hunt, seed, coverage);
    let mut outcome = run.play_fault_phase().and_then(|()| {
        if hunt.checks_progress {
            recover(&mut run)
        } else {
            run.judge()
        }
    });
    let mut is_undecided = !run.checks().out_of_budget().is_empty();
    if is_undecided && outcome.is_ok() {
        let mut judge = Judge::new(run.runner().config());
        if let Some(violation) = judge.violation(&CheckedRun::so_far(run.runner()), FINAL_BUDGET) {
            outcome = Err(violation);
        }
        is_undecided = !judge.out_of_budget().is_empty();
    }
    let result = outcome.map_err(|violation| Box::new(Counterexample::new(violation, run.runner())));
    let runner = run.runner().clone();
    coverage.count(&runner);
    coverage.undecided.extend(is_undecided.then_some(seed));
    result
}

/// Ends all faults, and checks what must hold then.
fn recover(run: &mut RandomRun<'_>) -> Result<(), Violation> {
    if !run.end_faults()? {
        return run.judge();
    }
    let config = run.runner().config().clone();
    if config.acts_as_one_copy() && has_long_timeouts(&config) {
        serve_all_clients(run, &config)?;
    }
    run.settle()?;
    if is_stuck(&config, run.runner().world()) {
        return Ok(());
    }
    if let Some(open) = run
        .runner()
        .history()
        .operations()
        .iter()
        .find(|operation| operation.ended.is_none())
    {
        return Err(Violation::invariant("liveness", format!("{} got no reply", open.op())));
    }
    run.checks().invariants().when_quiet(run.runner().world())
}

/// Demands more of our stores than a search does of any: all clients ask at once, through their own routers, and each
/// must get a reply within two settling times. A client with few retries may time out, and then asks again.
fn serve_all_clients(run: &mut RandomRun<'_>, config: &ClusterConfig) -> Result<(), Violation> {
    let deadline = run.runner().now() + settling_time(config).saturating_mul(2);
    let mut waiting: Vec<NodeId> = config.client_ids().collect();
    while !waiting.is_empty() {
        let before = run.runner().history().operations().len();
        for &client in &waiting {
            let (key, value) = (
                Key::abridged("k1"),
                Value::abridged(&format!("last{before}-{}", client.0)),
            );
            let writes = (run.runner().recording().seed + u64::from(client.0)).is_multiple_of(2);
            let op = if writes {
                KVSOperation::Put(key, value)
            } else {
                KVSOperation::Get(key)
            };
            run.act(Input::Call {
                client,
                call: Call { op, to: None }.into(),
            })?;
        }
        while !run.clients_are_idle() && run.runner().now() < deadline && run.step()? {}
        let asked = run.runner().history().operations()[before..].iter();
        let unanswered = asked.filter(|it| {
            !it.ended
                .as_ref()
                .is_some_and(|end| matches!(end.outcome, Outcome::Ok(_)))
        });
        waiting = unanswered.map(kvs_sim::Operation::client).collect();
        if is_stuck(config, run.runner().world()) {
            break;
        }
        if !waiting.is_empty() && (run.runner().now() >= deadline || !run.clients_are_idle()) {
            return Err(Violation::invariant(
                "liveness",
                format!("{waiting:?} get no reply, without any fault"),
            ));
        }
    }
    Ok(())
}

/// Formats a violation with the schedule that reproduces it.
pub(crate) fn report(found: &Counterexample) -> String {
    format!("{}\n\n{}", found.violation, Schedule::from_recording(&found.recording))
}
