//! Checks the guarantees of a run again and again while the user plays it.
//!
//! A short run is checked on the main thread. A longer one goes to a worker as a [`CheckJob`], where an
//! [`IncrementalChecker`] continues from the previous job. The user may rewind or change the run in the meantime, so
//! [`Verdicts`] records which run and moment the results belong to.

use kvs_check::{Budget, Undecided, Verdict};
use kvs_lesson::share::{self, ShareError};
use kvs_player::Player;
use kvs_process::data::SortedSet;
use kvs_process::store::{Catalog, Claim, Fault, Guarantee};
use kvs_process::time::Time;
use kvs_sim::check::{CheckedRun, Judge};
use kvs_sim::world::Moment;
use kvs_sim::{History, Recording, Runner, check};
use serde::{Deserialize, Serialize};

use super::WorkerReport;

/// Only this many operations of a run are checked, because more would take seconds.
const OPERATIONS_MAX: usize = 2_000;

/// Runs with up to this many operations are checked on the main thread, which takes a few milliseconds.
const MAIN_THREAD_OPERATIONS_MAX: usize = 12;

/// Each retry of a check doubles the checker's step budget, up to this many times.
const BUDGET_DOUBLINGS_MAX: u32 = 8;

/// Asks a worker to check a run up to a given moment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckJob {
    /// The run and the instant up to which it is checked, encoded as a link.
    pub run: String,
    /// Several events can happen at the instant that `run` points to. The check includes this many of them.
    pub events: u32,
    /// How many earlier checks of the same moment ended undecided. Each retry doubles the checker's step budget.
    pub retries: u32,
}

/// The result of a check.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckResults {
    /// The guarantees that apply to the store, stronger ones first.
    pub guarantees: Vec<GuaranteeResult>,
    /// Where the check has stopped for good. The results say nothing about the run after that.
    pub limit: Option<CheckLimit>,
}

/// The end of the checked part of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckLimit {
    /// The length of that part, in whole simulated seconds.
    pub seconds: u64,
    /// Whether the run has reached the most operations that are checked. If not, the worker has failed.
    pub is_full: bool,
}

impl CheckLimit {
    fn new(time: Time, is_full: bool) -> Self {
        Self {
            seconds: time.as_us() / 1_000_000,
            is_full,
        }
    }

    /// Says how much of the run was checked, and why.
    pub fn describe(self) -> String {
        let cause = if self.is_full {
            format!("The check ends after {OPERATIONS_MAX} operations")
        } else {
            "The check has failed to continue".into()
        };
        format!("{cause}, at {} s. A later violation may go unnoticed.", self.seconds)
    }
}

impl CheckResults {
    /// Checks a player's run right away, if it is short enough for the main thread.
    pub fn check_if_short(player: &Player, judge: &mut Judge) -> Option<Self> {
        let run = player
            .checked_run()
            .filter(|run| run.operations().len() <= MAIN_THREAD_OPERATIONS_MAX)?;
        Some(Self::new(judge.judge(&run, Budget::QUICK), None))
    }

    fn new(judgments: Vec<check::Judgment>, limit: Option<CheckLimit>) -> Self {
        Self {
            guarantees: judgments.into_iter().map(GuaranteeResult::from).collect(),
            limit,
        }
    }

    /// Returns the result for a guarantee; `None` if it doesn't apply to the store.
    pub fn get(&self, guarantee: Guarantee) -> Option<&GuaranteeResult> {
        self.guarantees.iter().find(|result| result.guarantee == guarantee)
    }

    /// Returns the result that says whether the store's claim to `guarantee` still stands.
    pub fn of_claim(&self, guarantee: Guarantee) -> Option<&GuaranteeResult> {
        let result = self.get(guarantee)?;
        // Durability may only follow from linearizability. Then the same faults void both.
        if !result.is_claimed
            && let Some(linearizable) = self.get(Guarantee::Linearizability)
            && !linearizable.ended_by.is_empty()
        {
            return Some(linearizable);
        }
        Some(result)
    }
}

/// The result for one guarantee.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuaranteeResult {
    /// The guarantee.
    pub guarantee: Guarantee,
    /// The guarantee's title, worded as in the store's claim if there is one.
    pub title: String,
    /// Whether the store claims the guarantee.
    pub is_claimed: bool,
    /// The faults in this run that void the store's claim.
    pub ended_by: SortedSet<Fault>,
    /// Whether the guarantee holds, or `None` if the checker couldn't decide.
    pub holds: Option<bool>,
    /// Why the guarantee is broken or undecided.
    pub why: Option<String>,
    /// Whether the result is undecided only because the checker's budget ran out.
    pub is_out_of_budget: bool,
    /// The operations that prove the violation, as indices into the history.
    pub operations: Vec<u32>,
}

impl GuaranteeResult {
    /// Whether the store breaks a guarantee that it claims.
    pub fn is_breach(&self) -> bool {
        self.is_claimed && self.ended_by.is_empty() && self.holds == Some(false)
    }
}

impl From<check::Judgment> for GuaranteeResult {
    fn from(judgment: check::Judgment) -> Self {
        let check::Judgment {
            guarantee,
            claim,
            ended_by,
            verdict,
        } = judgment;
        let is_out_of_budget = matches!(
            verdict,
            Verdict::Undecided(Undecided::OutOfSteps | Undecided::OutOfMemory)
        );
        let (holds, why, operations) = match verdict {
            Verdict::Holds => (Some(true), None, Vec::new()),
            Verdict::Broken(proof) => (Some(false), Some(proof.what), proof.operations),
            Verdict::Undecided(why) => (None, Some(why.to_string()), Vec::new()),
        };
        let operations = operations
            .into_iter()
            .map(|number| u32::try_from(number).unwrap_or(u32::MAX))
            .collect();
        let title = claim.as_ref().map_or_else(|| guarantee.title().into(), Claim::title);
        Self {
            guarantee,
            title,
            is_claimed: claim.is_some(),
            ended_by,
            holds,
            why,
            is_out_of_budget,
            operations,
        }
    }
}

/// The results of checking a run's guarantees, together with the run and the moment that were checked.
#[derive(Clone, Debug, PartialEq)]
pub struct Verdicts {
    /// The store, the seed, and the inputs up to the checked moment.
    recording: Recording,
    /// The number of events and inputs up to the checked moment.
    progress: u64,
    /// The time of the checked moment.
    pub at: Time,
    /// The results.
    pub results: CheckResults,
}

impl Verdicts {
    /// Ties results to the player's run and its current moment.
    pub fn new(player: &Player, results: CheckResults) -> Self {
        let mut recording = player.recording().clone();
        // Drop the inputs that are still to come, since the results don't depend on them.
        recording.swap_tail(player.inputs_done(), Vec::new());
        Self {
            recording,
            progress: player.progress(),
            at: player.now(),
            results,
        }
    }

    /// Whether the results are for the player's run, at its current moment or an earlier one.
    pub fn applies_to(&self, player: &Player) -> bool {
        let current = player.recording();
        self.progress <= player.progress()
            && self.recording.seed == current.seed
            && current.inputs()[..player.inputs_done()].starts_with(self.recording.inputs())
            && self.recording.config == current.config
    }

    /// Returns the verdicts for the player's moment in case it can't be checked: the `latest` ones, with their limit.
    pub fn unchecked(player: &Player, latest: Option<&Self>) -> Self {
        let latest = latest.filter(|latest| latest.applies_to(player));
        let mut results = latest.map(|latest| latest.results.clone()).unwrap_or_default();
        let checked_until = latest.map_or(Time::ZERO, |latest| latest.at);
        results.limit.get_or_insert(CheckLimit::new(checked_until, false));
        Self::new(player, results)
    }

    /// Replaces the results.
    #[must_use]
    pub fn with_results(self, results: CheckResults) -> Self {
        Self { results, ..self }
    }

    /// The judged run, without later inputs.
    pub fn recording(&self) -> &Recording {
        &self.recording
    }

    /// Whether the results are for exactly the player's current moment.
    pub fn is_up_to_date(&self, player: &Player) -> bool {
        self.applies_to(player)
            && self.progress == player.progress()
            && self.recording.inputs().len() == player.inputs_done()
            && self.at == player.now()
    }
}

/// Checks the guarantees of a run as it grows. It keeps its state between checks, so each check only has to process the
/// new events.
pub struct IncrementalChecker {
    runner: Runner,
    judge: Judge,
    /// The final result, once the run has reached [`OPERATIONS_MAX`].
    final_results: Option<CheckResults>,
}

impl IncrementalChecker {
    fn new(recording: Recording) -> Self {
        Self {
            judge: Judge::new(&recording.config),
            runner: Runner::new(recording, &mut ()),
            final_results: None,
        }
    }

    /// Executes a job. `cached` holds the checker between jobs, and is reused if this job continues the same run.
    pub fn check(cached: &mut Option<Self>, job: &CheckJob, catalog: &Catalog) -> WorkerReport {
        match Self::try_check(cached, job, catalog) {
            Ok(results) => WorkerReport::Checked(results),
            Err(error) => WorkerReport::Refused(error.to_string()),
        }
    }

    fn try_check(cached: &mut Option<Self>, job: &CheckJob, catalog: &Catalog) -> Result<CheckResults, ShareError> {
        let (recording, time) = share::decode(&job.run, catalog)?;
        let until = Moment {
            time,
            events: job.events,
        };
        let is_reused = match cached {
            Some(checker) => checker.try_extend(&recording, until),
            None => false,
        };
        if !is_reused {
            *cached = None;
        }

        let checker = cached.get_or_insert_with(|| Self::new(recording));
        Ok(checker.continue_to(until, job.retries))
    }

    /// Switches the replay to `recording`, so that it can continue from where it is. Returns false and changes nothing
    /// if that is impossible, either because `recording` differs from what has been replayed so far, or because the
    /// replay is already past `until`.
    fn try_extend(&mut self, recording: &Recording, until: Moment) -> bool {
        self.runner.world().moment() <= until && self.runner.follow(recording)
    }

    fn continue_to(&mut self, until: Moment, retries: u32) -> CheckResults {
        if let Some(results) = &self.final_results {
            return results.clone();
        }

        let limit = self.replay_to(until);
        let run = CheckedRun::so_far(&self.runner);
        let budget = Budget {
            steps: Budget::LIVE.steps << retries.min(BUDGET_DOUBLINGS_MAX),
            ..Budget::LIVE
        };
        let results = CheckResults::new(self.judge.judge(&run, budget), limit);
        // The run has reached `OPERATIONS_MAX`. Operations beyond that limit are never checked, so all further jobs for
        // this run can reuse these results.
        if limit.is_some() {
            self.final_results = Some(results.clone());
        }
        results
    }

    /// Advances the replay to `until`, and returns `None`. If the history reaches [`OPERATIONS_MAX`] first, stops there
    /// and returns how much of the run was replayed.
    fn replay_to(&mut self, until: Moment) -> Option<CheckLimit> {
        let runner = &mut self.runner;
        let is_full = |history: &History| history.operations().len() >= OPERATIONS_MAX;
        while !is_full(runner.history()) && runner.has_step_by(until) {
            runner.step(&mut ());
        }

        if is_full(runner.history()) {
            return Some(CheckLimit::new(runner.now(), true));
        }
        runner.advance_to(until, &mut ());
        None
    }
}
