//! Finds stalls: runs after which a store serves no client, although it has as many servers as it needs.
//!
//! A [trial](trial::Trial) continues a copy of a run. It ends all faults, except that some [victims](Victims) stay down
//! or cut off. Then it demands the protocol's own conditions and [each kind of request](demands), and that the
//! [messages of each request](aftermath) come to an end. So the run itself is the same with and without this check.

mod aftermath;
mod demands;
mod report;
mod site;
mod trial;
mod victims;

use kvs_process::model::OperationKind;
use kvs_process::store::{ClusterConfig, Survives};

use self::trial::{End, Trial};
use self::victims::Victims;
use super::{Counterexample, RandomRuns, Shrinking, Tally};
use crate::shrink::Shrinker;
use crate::{Recording, Runner};

/// The most events of a replay or a trial. Servers that send ever more messages must not hang the search.
const EVENTS_MAX: u64 = 300_000;

impl RandomRuns {
    /// Returns the losses under which the search demands progress, or the reason why it demands none.
    pub fn demanded_progress(&self) -> Result<Survives, &'static str> {
        if self.checks_progress { promise(&self.config) } else { Err("its check is switched off") }
    }

    /// Demands progress after the fault phase of a run. Returns the stall, or a panic on the way there.
    pub fn find_stall(&self, after_faults: Runner, tally: &mut Tally) -> Option<Counterexample> {
        let victims = Victims::draw(&after_faults, self.demanded_progress().ok()?, self.faults);
        judge(after_faults, victims, tally)
    }
}

/// Whether clients wait long enough for a reply to arrive. If they don't, an unanswered request is not the store's
/// fault.
pub fn has_long_timeouts(config: &ClusterConfig) -> bool {
    /// The messages before an agreement: a redirect, then some to elect a leader.
    const ELECTION: u64 = 8;
    /// The messages of an agreement.
    const AGREEMENT: u64 = 4;
    // Rabia agrees on one request after the other. If that takes longer than clients wait, it only ever executes
    // requests that have timed out.
    let requests = if config.takes(OperationKind::Command) { u64::from(config.clients) } else { 1 };
    let client = &config.client;
    let timeout = client.retry_after.saturating_mul(u64::from(client.retries) + 1);
    timeout >= config.links.latency_max.saturating_mul(ELECTION + AGREEMENT * requests)
}

/// Demands progress after the last input of a recording, without the servers that are down or cut off by then.
pub fn stall_after(recording: &Recording, tally: &mut Tally) -> Option<Counterexample> {
    let (runner, victims) = replay_inputs(recording)?;
    judge(runner, victims, tally)
}

/// Shrinks the inputs that lead to a stall. Each attempt ends with a whole trial, so that shrinking can't turn a stall
/// into a request that merely had bad luck.
pub(super) fn shrink(counterexample: &Counterexample, may_go_on: &mut dyn FnMut(&Shrinking) -> bool) -> Counterexample {
    /// The most events of all attempts. They take a few seconds. Removing single inputs at the end gets as many again.
    const BUDGET: u64 = 1_000_000;
    let mut shrinker = Shrinker::new(counterexample.recording.clone(), counterexample.at);
    let mut events = 0;
    let step_cost = counterexample.recording.config.testability().step_cost;
    let mut is_finishing = false;
    while !shrinker.is_done() && events * step_cost < 2 * BUDGET {
        if events * step_cost >= BUDGET && !is_finishing {
            is_finishing = true;
            shrinker = shrinker.removing_only();
        }
        shrinker.attempt(&mut |recording, _| {
            let Some((runner, victims)) = replay_inputs(recording) else {
                events += EVENTS_MAX;
                return None;
            };
            let last_input = runner.now();
            let mut trial = Trial::new(runner, victims);
            let end = trial.run();
            events += trial.runner.world().events();
            matches!(end, Err(End::Stall(_))).then_some(last_input)
        });
        if !may_go_on(&Shrinking {
            tried: shrinker.replays,
            steps: events * step_cost,
            inputs: shrinker.best.inputs().len(),
        }) {
            break;
        }
    }
    shortest_stall(&shrinker.best).unwrap_or_else(|| counterexample.clone())
}

/// Like [`stall_after`], but leaves out the requests that are served before the stall, unless it needs them.
fn shortest_stall(recording: &Recording) -> Option<Counterexample> {
    let trial_with = |only_demand| {
        let (runner, victims) = replay_inputs(recording)?;
        let mut trial = Trial::new(runner, victims);
        trial.only_demand = only_demand;
        let Err(End::Stall(stall)) = trial.run() else { return None };
        Some((trial, stall))
    };
    let whole = trial_with(None)?;
    let (trial, stall) = trial_with(Some(whole.0.demand)).unwrap_or(whole);
    Some(report::counterexample(&trial, &stall))
}

/// Returns what a store survives, if a trial can hold it to that.
fn promise(config: &ClusterConfig) -> Result<Survives, &'static str> {
    let survives = config.protocol.survives(config).ok_or("the store doesn't say what it survives")?;
    if !config.has_clients() || has_long_timeouts(config) {
        Ok(survives)
    } else {
        Err("clients give up too soon for this latency")
    }
}

/// Plays a recording up to its last input. None if the store promises no progress, or if the run never gets there.
fn replay_inputs(recording: &Recording) -> Option<(Runner, Victims)> {
    let survives = promise(&recording.config).ok()?;
    let mut runner = Runner::new(recording.clone(), &mut ());
    while runner.inputs().len() < recording.inputs().len() {
        if runner.world().events() > EVENTS_MAX || !runner.step(&mut ()) {
            return None;
        }
    }
    let victims = Victims::present(&runner, survives);
    Some((runner, victims))
}

fn judge(runner: Runner, victims: Victims, tally: &mut Tally) -> Option<Counterexample> {
    let mut trial = Trial::new(runner, victims);
    match trial.run() {
        Ok(()) => {
            tally.served_without = tally.served_without.max(Some(trial.victims.count()));
            tally.with_progress += 1;
            None
        }
        Err(End::Undecided) => None,
        Err(End::Violation(violation)) => Some(Counterexample::new(violation, &trial.runner)),
        Err(End::Stall(stall)) => Some(report::counterexample(&trial, &stall)),
    }
}
