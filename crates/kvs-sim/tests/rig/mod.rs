//! Random runs: each draws its own configuration and its own mix of faults, and is checked after every step. During the
//! first phase, faults occur and no guarantee may break. Then all faults end, and the store must recover.

mod coverage;
pub(crate) mod declared;
mod mixes;
mod options;
mod pairs;

use kvs_check::Budget;
use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, Key, Outcome, Value};
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_search::explore::{Counterexample, RandomRun, RandomRuns, RequestMix, Style, has_long_timeouts};
use kvs_sim::Input;
use kvs_sim::check::{CheckedRun, Judge, Violation, is_stuck, settling_time};
use kvs_sim::schedule::Schedule;

pub(crate) use self::coverage::Coverage;
pub(crate) use self::mixes::Mix;

/// For the few runs that the checks during the run can't decide. It can take half a minute.
const FINAL_BUDGET: Budget = Budget {
    steps: 20_000_000,
    configurations: 2_000_000,
};

/// The only source of randomness of a configuration.
struct Luck(Stream);

impl Luck {
    fn pick<T: Copy>(&mut self, from: &[T]) -> T {
        from[self.0.choose(u32::try_from(from.len()).expect("short")) as usize]
    }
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
    fixed: &[(&'static str, &str)],
    (mix, variety): (Mix, Variety),
    requests: fn(RequestMix) -> RequestMix,
    coverage: &mut Coverage,
) -> Result<(), Box<Counterexample>> {
    // Use another random stream than the faults. Otherwise, options and faults would be correlated: for example, links
    // would be cut only in runs without message loss.
    let mut luck = Luck(Stream::new(seed.rotate_left(32), StreamPurpose::Workload));
    let (mut config, chosen) = options::draw(kind, mix, &mut luck, fixed);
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
    simulate_with(&hunt, seed, coverage, (mix == Mix::Pairs).then_some(luck))
}

/// Simulates the run of this seed.
pub(crate) fn simulate_hunt(hunt: &RandomRuns, seed: u64, coverage: &mut Coverage) -> Result<(), Box<Counterexample>> {
    simulate_with(hunt, seed, coverage, None)
}

/// Simulates a run. Its faults come in pairs if there is a source of randomness for them.
fn simulate_with(
    hunt: &RandomRuns,
    seed: u64,
    coverage: &mut Coverage,
    pairs: Option<Luck>,
) -> Result<(), Box<Counterexample>> {
    let mut run = RandomRun::new(hunt, seed, coverage);
    let fault_phase = match pairs {
        Some(luck) => pairs::play(&mut run, luck),
        None => run.play_fault_phase(),
    };
    let mut outcome = fault_phase.and_then(|()| {
        if hunt.checks_progress && !may_have_lost_all_copies(&run) {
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

    if let Err(violation) = &outcome
        && violation.property.guarantee() == Some(Guarantee::Durability)
        && may_have_lost_all_copies(&run)
    {
        outcome = Ok(());
    }

    let result = outcome.map_err(|violation| Box::new(Counterexample::new(violation, run.runner())));
    let runner = run.runner().clone();
    coverage.count(&runner);
    coverage.undecided.extend(is_undecided.then_some(seed));
    result
}

/// Whether several disks are damaged. A store may then lose data and stop, but must not give a wrong reply.
fn may_have_lost_all_copies(run: &RandomRun<'_>) -> bool {
    let world = run.runner().world();
    world.node_ids().filter(|node| world.disk(*node).has_rotted()).count() > 1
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
            let key = Key::abridged("k1");
            let value = Value::abridged(&format!("last{before}-{}", client.0));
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
        let unanswered = asked.filter(|operation| {
            !operation
                .ended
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
