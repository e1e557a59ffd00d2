//! The search for a run that fails. Tests, the command `kvs`, the labs and the page all use this one.
//!
//! A search has three parts, so that its caller can spread the second over threads or web workers:
//!
//! 1. [`Search::start`] returns a [`Driver`], which hands out seeds.
//! 2. [`Search::simulate`] runs them, and the driver takes the results in any order.
//! 3. [`Search::conclude`] shrinks the failure with the lowest seed, or says what a pass has tested.
//!
//! [`Search::run`] does all three on one thread. The [`SearchVerdict`] depends only on the search, however it is spread.

mod determinism;
mod driver;
mod summary;
#[cfg(feature = "std")]
#[expect(clippy::disallowed_types, reason = "a limit of real time decides only how many runs there are")]
mod threads;

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::store::{ClusterConfig, Fault, Guarantee};

pub use self::determinism::{check_determinism, check_repeatable};
use self::driver::Outcome;
pub use self::driver::{Driver, SeedBatch, SeedResult};
pub use self::summary::{Replayed, Summary, Untested, setting};
#[cfg(feature = "std")]
pub use self::threads::Limits;
#[cfg(feature = "std")]
pub use self::threads::parse_time;
use crate::check::Property;
use crate::explore::{CheckTarget, Counterexample, Phase, RandomRuns, Shrinking, Tally, shrink};
use crate::story::Story;

/// The least number of clients, unless the user has set one. Many races need a third.
pub const CLIENTS: u32 = 3;

/// The usual value of [`Search::runs_after_stall`].
const RUNS_AFTER_STALL: u32 = 100;

/// A search through the random runs of a store.
#[derive(Clone, Debug)]
pub struct Search {
    /// The store, its requests and faults, and what is checked.
    pub hunt: RandomRuns,
    /// The seed of the first run. Each further one adds 1, and wraps around.
    pub first_seed: u64,
    /// The most runs.
    pub runs: u32,
    /// The most runs after a stall. A mistake of safety can stall a store, too, and a wrong reply then says more.
    pub runs_after_stall: u32,
    /// Whether a failure is shrunk.
    pub shrinks: bool,
}

/// The result of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SearchVerdict {
    /// No run has failed.
    Passed(Box<Summary>),
    /// A run has failed.
    Failed {
        /// The smallest such run that was found.
        counterexample: Box<Counterexample>,
        /// The seed that has led to it.
        seed: u64,
        /// The number of runs up to the first that has failed.
        runs: u32,
        /// If the run doesn't repeat: where two replays part, and the usual causes. It is then neither shrunk, nor can
        /// a replay tell its steps.
        nondeterminism: Option<String>,
    },
    /// The search has tested nothing, or makes no sense. The text says why.
    Invalid(String),
}

/// The state of a search that is going on.
#[derive(Clone, Copy, Debug)]
pub enum SearchProgress<'a> {
    /// This many runs have passed.
    Searching(u32),
    /// The run of this seed has failed, and is being shrunk.
    Shrinking(u64, &'a Counterexample, Shrinking),
}

impl Search {
    /// Creates the usual search of a store, with 500 runs from seed 1.
    ///
    /// Some runs vary the options that are marked for it, unless they differ from the store's defaults, the store's
    /// author has set them, or they are among the `fixed_options`.
    pub fn new(mut config: ClusterConfig, target: CheckTarget, fixed_options: &[&str]) -> Self {
        let by_author = config.custom.fixed_options.clone();
        let mut fixed: Vec<&str> = config.changes().map(|(option, _)| option.name).collect();
        fixed.extend(by_author.iter().map(String::as_str).chain(fixed_options.iter().copied()));
        if !fixed.iter().any(|name| name.eq_ignore_ascii_case("clients")) {
            config.clients = config.clients.max(CLIENTS);
        }
        Self {
            // With a safety rule off, the user wants to see the wrong reply, however rare it is.
            runs_after_stall: if config.rules_off().is_empty() { RUNS_AFTER_STALL } else { u32::MAX },
            hunt: RandomRuns::new(config).with_target(target).varying_all_but(&fixed),
            first_seed: 1,
            runs: 500,
            shrinks: true,
        }
    }

    /// Searches on this thread. If `may_go_on` returns false, the present phase ends with what it has.
    pub fn run(&self, may_go_on: &mut dyn FnMut(SearchProgress<'_>) -> bool) -> SearchVerdict {
        let mut driver = match self.start() {
            Ok(driver) => driver,
            Err(why) => return SearchVerdict::Invalid(why),
        };
        while let Some(batch) = driver.next_batch(1) {
            driver.record(self.simulate(&batch));
            if !may_go_on(SearchProgress::Searching(driver.passed())) {
                break;
            }
        }
        self.conclude(driver, may_go_on)
    }

    /// Begins the search.
    ///
    /// # Errors
    ///
    /// Returns a sentence if the store has nothing to check, or can't be checked for the goal.
    pub fn start(&self) -> Result<Driver, String> {
        let config = &self.hunt.config;
        let choices = || RandomRuns::goals(config).map(Guarantee::name).collect::<Vec<_>>().join(", ");
        match self.hunt.target {
            CheckTarget::Goal(goal) if !config.has_clients() => {
                return Err(format!(
                    "a protocol without clients can't break the guarantee {}: use `check_all()`",
                    goal.name()
                ));
            }
            CheckTarget::Goal(goal) if !RandomRuns::goals(config).any(|known| known == goal) => {
                return Err(format!(
                    "no run of this store can break the guarantee {}; choose one of {}",
                    goal.name(),
                    choices()
                ));
            }
            CheckTarget::Claims
                if config.claims().is_empty()
                    && config.has_clients()
                    && (!config.testability().has_invariants || !self.hunt.watches_inside) =>
            {
                return Err(format!(
                    "with these options, the store gives no guarantee to test; name one of {}",
                    choices()
                ));
            }
            _ => {}
        }
        Ok(Driver::new(self.runs, self.runs_after_stall))
    }

    /// Simulates the seeds of a batch, up to the first that violates safety.
    pub fn simulate(&self, batch: &SeedBatch) -> Vec<SeedResult> {
        let mut results = Vec::new();
        for index in batch.runs.clone() {
            let mut tally = Tally::default();
            let (phase, found) = self.hunt.run_counted(self.seed(index), batch.checks_progress, &mut tally).unzip();
            let outcome = match phase {
                None => Outcome::Passed(Box::new(tally)),
                Some(Phase::Liveness) => Outcome::Stalled,
                Some(Phase::Safety) => Outcome::Failed,
            };
            let has_failed = outcome == Outcome::Failed;
            results.push(SeedResult { index, outcome, counterexample: found.map(Box::new) });
            if has_failed {
                break;
            }
        }
        results
    }

    /// Gives the verdict on the runs of a driver. If `may_go_on` returns false, shrinking ends with what it has.
    pub fn conclude(&self, driver: Driver, may_go_on: &mut dyn FnMut(SearchProgress<'_>) -> bool) -> SearchVerdict {
        let Some(SeedResult { index, outcome, counterexample }) = driver.failure else {
            return self.pass(&driver.tally);
        };
        if let Outcome::Aborted(why) = outcome {
            return SearchVerdict::Invalid(why);
        }
        let (seed, runs) = (self.seed(index), index + 1);
        // A worker sends only the seed.
        let Some(first) = counterexample.or_else(|| self.hunt.run(seed).map(Box::new)) else {
            return SearchVerdict::Invalid(format!("the run with seed {seed} failed, but passes when it is repeated"));
        };
        let start = Shrinking { inputs: first.recording.inputs().len(), ..Shrinking::default() };
        let may_shrink = self.shrinks && may_go_on(SearchProgress::Shrinking(seed, &first, start));
        let nondeterminism = check_repeatable(&first).err();
        if nondeterminism.is_some() || !may_shrink {
            return SearchVerdict::Failed { counterexample: first, seed, runs, nondeterminism };
        }
        let (seed, smallest) = self.smallest(index, &first, may_go_on);
        SearchVerdict::Failed {
            counterexample: Box::new(self.hunt.with_own_options(smallest)),
            seed,
            runs,
            nondeterminism,
        }
    }

    /// Returns the verdict on runs that have all passed.
    fn pass(&self, tally: &Tally) -> SearchVerdict {
        let checked = tally.check(&self.hunt).and_then(|()| determinism::check_seed(&self.hunt, self.first_seed));
        checked
            .map_or_else(SearchVerdict::Invalid, |()| SearchVerdict::Passed(Box::new(Summary::new(&self.hunt, tally))))
    }

    /// Shrinks the failure of a run. If that was quick and the result is long, also shrinks the next few runs that
    /// fail in the same way. Returns the shortest one, with the seed that has led to it.
    fn smallest(
        &self,
        index: u32,
        first: &Counterexample,
        may_go_on: &mut dyn FnMut(SearchProgress<'_>) -> bool,
    ) -> (u64, Counterexample) {
        /// The number of steps of a story.
        const SHORT: usize = 8;
        const MORE_RUNS: u64 = 40;
        const MORE_FAILURES: usize = 2;
        /// No further run is shrunk after so many steps, which take about half a second.
        const STEPS_MAX: u64 = 150_000;
        let mut steps = 0;
        let mut shrink_one = |seed, found: &Counterexample| {
            let (before, mut has_time) = (steps, true);
            let small = shrink(found, &mut |progress| {
                steps = before + progress.steps;
                has_time = may_go_on(SearchProgress::Shrinking(seed, found, *progress));
                has_time
            });
            ((Story::new(&small).steps.len(), seed, small), has_time && steps < STEPS_MAX)
        };
        let property = first.violation.property;
        let more_runs = MORE_RUNS / self.hunt.config.testability().step_cost;
        let seeds = (index + 1..self.runs).zip(0..more_runs).map(|(index, _)| self.seed(index));
        let mut others = seeds
            .filter_map(|seed| Some((seed, self.hunt.run_for_safety(seed)?)))
            .filter(|(_, other)| other.violation.is_like(&first.violation))
            .take(if property == Property::Progress { 0 } else { MORE_FAILURES });
        let (mut best, mut goes_on) = shrink_one(self.seed(index), first);
        while goes_on
            && best.0 > SHORT
            && let Some((seed, other)) = others.next()
        {
            let next;
            (next, goes_on) = shrink_one(seed, &other);
            best = core::cmp::min_by_key(best, next, |(length, ..)| *length);
        }
        (best.1, best.2)
    }

    /// Whether a failure may be told as [moves](crate::moves). They fire timers at any moment, and lose what they
    /// don't deliver. If the store need not survive that, they could show a failure that it doesn't have.
    pub fn allows_moves(&self) -> bool {
        [Fault::Drift, Fault::Loss, Fault::Delay].into_iter().all(|fault| self.hunt.faults.contains(fault))
    }

    fn seed(&self, index: u32) -> u64 {
        self.first_seed.wrapping_add(index.into())
    }
}
