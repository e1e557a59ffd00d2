//! Checks liveness by looking for *stalls*: runs after which a store makes no progress, although it has all the servers
//! that it needs.
//!
//! A [`Trial`] continues a copy of a run, so the run itself is the same with and without this check. The trial ends all
//! faults, except that some [`LostServers`] stay down or cut off. Then the protocol's own liveness conditions must
//! become true, [each kind of request](demands) must succeed, and the [messages that a request causes](caused_messages)
//! must come to an end. If any of this times out, [`report`] describes the stall.
//!
//! Clients that fail over must also find the remaining servers by themselves.

mod caused_messages;
mod conditions;
mod demands;
mod lost_servers;
mod report;
mod site;
mod trial;

use kvs_process::model::OperationKind;
use kvs_process::store::{ClusterConfig, Survives};
use kvs_sim::{Recording, Runner};

use self::lost_servers::LostServers;
use self::trial::{DemandFilter, Trial, TrialError};
use super::{Counterexample, RandomRuns, ShrinkProgress, Tally};
use crate::shrink::Shrinker;

/// The maximum number of events in a progress check, or in the replay that leads up to it. Without a limit, servers
/// that send ever more messages would hang the search.
const EVENTS_MAX: u64 = 300_000;

/// The reason why a search doesn't check progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.as_str())]
pub enum NoProgressCheck {
    /// [`RandomRuns::checks_progress`] is false.
    Disabled,
    /// The store doesn't declare which faults it survives.
    NoPromise,
    /// Clients may time out even if the store works correctly: see [`has_long_timeouts`].
    ShortTimeouts,
}

impl NoProgressCheck {
    /// Returns the reason as it appears in the summary of a search.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Disabled => "its check is switched off",
            Self::NoPromise => "the store doesn't say what it survives",
            Self::ShortTimeouts => "clients give up too soon for this latency",
        }
    }
}

impl RandomRuns {
    /// Returns how many servers the store may lose and still have to make progress, or why progress is not checked.
    pub fn demanded_progress(&self) -> Result<Survives, NoProgressCheck> {
        if self.checks_progress {
            testable_promise(&self.config)
        } else {
            Err(NoProgressCheck::Disabled)
        }
    }

    /// Checks progress after the fault phase of a run. Returns a counterexample if the store stalls or its code panics.
    pub fn find_stall(&self, after_faults: Runner, tally: &mut Tally) -> Option<Counterexample> {
        let survives = self.demanded_progress().ok()?;
        let lost = LostServers::draw(&after_faults, survives, self.faults);
        judge(Trial::new(after_faults, lost), tally)
    }
}

/// Whether clients wait long enough for a reply to arrive. If they don't, an unanswered request is not the store's
/// fault.
pub fn has_long_timeouts(config: &ClusterConfig) -> bool {
    /// How many one-way message delays to allow for a redirect and a leader election, before the servers can start to
    /// agree on a request.
    const ELECTION_DELAYS: u64 = 8;
    /// How many one-way message delays to allow for the servers to agree on one request.
    const AGREEMENT_DELAYS: u64 = 4;

    // In a replicated state machine, a request may have to wait for those of all other clients, because a protocol like
    // Rabia agrees on one request at a time. If that takes longer than clients wait, the store only ever executes
    // requests that have already timed out.
    let requests = if config.supports(OperationKind::Command) {
        u64::from(config.clients)
    } else {
        1
    };
    let client = &config.client;
    let timeout = client.retry_after.saturating_mul(u64::from(client.retries) + 1);
    let delays = ELECTION_DELAYS + AGREEMENT_DELAYS * requests;
    timeout >= config.links.latency_max.saturating_mul(delays)
}

/// Checks progress after the last input of a recording. Servers that are down or cut off by then stay that way.
pub fn stall_after(recording: &Recording, tally: &mut Tally) -> Option<Counterexample> {
    judge(trial_after(recording)?, tally)
}

/// Shrinks the inputs that lead to a stall. Every candidate run gets a full progress check, so that a request that
/// merely had bad luck is not mistaken for a stall.
pub(super) fn shrink(
    counterexample: &Counterexample,
    may_go_on: &mut dyn FnMut(&ShrinkProgress) -> bool,
) -> Counterexample {
    /// The number of simulation steps that all shrinking attempts may take together, which is a few seconds of work.
    /// After that, a final pass that only removes inputs gets the same budget again.
    const BUDGET: u64 = 1_000_000;

    let mut shrinker = Shrinker::new(counterexample.recording.clone(), counterexample.at);
    let step_cost = counterexample.recording.config.testability().step_cost;
    let mut steps = 0;
    let mut only_removes = false;
    while !shrinker.is_done() && steps < 2 * BUDGET {
        if steps >= BUDGET && !only_removes {
            only_removes = true;
            shrinker = shrinker.removing_only();
        }

        shrinker.attempt(&mut |recording, _| {
            let Some(mut trial) = trial_after(recording) else {
                // The length of the failed replay is unknown, so charge it the maximum number of events.
                steps += EVENTS_MAX * step_cost;
                return None;
            };
            let last_input_at = trial.runner.now();
            let result = trial.run(DemandFilter::All);
            steps += trial.runner.world().events() * step_cost;
            matches!(result, Err(TrialError::Stall(_))).then_some(last_input_at)
        });

        let progress = ShrinkProgress {
            tried: shrinker.replays,
            steps,
            inputs: shrinker.best.inputs().len(),
        };
        if !may_go_on(&progress) {
            break;
        }
    }
    shortest_stall(&shrinker.best).unwrap_or_else(|| counterexample.clone())
}

/// Like [`stall_after`], but tries to shorten the counterexample by repeating the progress check with only the request
/// that stalled.
fn shortest_stall(recording: &Recording) -> Option<Counterexample> {
    let trial_with = |filter| {
        let mut trial = trial_after(recording)?;
        let Err(TrialError::Stall(stall)) = trial.run(filter) else {
            return None;
        };
        Some((trial, stall))
    };

    let (trial, stall) = trial_with(DemandFilter::All)?;
    let (trial, stall) = trial_with(DemandFilter::Only(trial.current_demand)).unwrap_or((trial, stall));
    Some(report::counterexample(&trial, &stall))
}

/// Returns which losses of servers the store promises to survive. Fails if it promises nothing, or if its clients time
/// out too soon for a fair test.
fn testable_promise(config: &ClusterConfig) -> Result<Survives, NoProgressCheck> {
    let survives = config.protocol.survives(config).ok_or(NoProgressCheck::NoPromise)?;
    if !config.has_clients() || has_long_timeouts(config) {
        Ok(survives)
    } else {
        Err(NoProgressCheck::ShortTimeouts)
    }
}

/// Replays a recording up to its last input, and sets up a trial from there. Returns `None` if the store's progress
/// can't be tested, or if the replay never reaches the last input.
fn trial_after(recording: &Recording) -> Option<Trial> {
    let survives = testable_promise(&recording.config).ok()?;
    let mut runner = Runner::new(recording.clone(), &mut ());
    while runner.inputs().len() < recording.inputs().len() {
        if runner.world().events() > EVENTS_MAX || !runner.step(&mut ()) {
            return None;
        }
    }
    let lost = LostServers::current(&runner, survives);
    Some(Trial::new(runner, lost))
}

/// Runs a progress check. If it passes, counts it in `tally`. If it fails, returns a counterexample.
fn judge(mut trial: Trial, tally: &mut Tally) -> Option<Counterexample> {
    match trial.run(DemandFilter::All) {
        Ok(()) => {
            tally.served_without = tally.served_without.max(Some(trial.lost.count()));
            tally.with_progress += 1;
            None
        }
        Err(TrialError::Undecided) => None,
        Err(TrialError::Violation(violation)) => Some(Counterexample::new(violation, &trial.runner)),
        Err(TrialError::Stall(stall)) => Some(report::counterexample(&trial, &stall)),
    }
}
