//! Searches random runs for a failure. Tests, the `kvs` command, the labs and the playground all use this search.
//!
//! A search has three parts, so that its caller can spread the second over threads or web workers:
//!
//! 1. [`Search::start`] returns a [`Driver`], which hands out seeds.
//! 2. [`Search::simulate`] runs them, and the driver takes the results in any order.
//! 3. [`Search::conclude`] shrinks the failure with the lowest seed, or says what a pass has tested.
//!
//! [`Search::run`] does all three on one thread. The [`SearchVerdict`] doesn't depend on how the work is divided.
//!
//! # How a failure is found
//!
//! 1. `explore/random` turns a seed into requests and faults. Each run has one of a few styles, and uses only some
//!    kinds of requests and faults (swarm testing). `explore/exhaustive` tries every order of events in a small
//!    cluster.
//! 2. `kvs_sim::check` tests **safety** after each step: the invariants of the servers, and the guarantees to clients.
//! 3. `explore/stall` tests **liveness**. Once the faults end, the store must answer each kind of request, even while
//!    the servers that it can spare stay down, and then its network must go quiet. If the store claims that each site
//!    serves its own clients, one site stays cut off.
//! 4. `moves` reduces the run to the few moves that the failure needs. If the run is too long for that, or if the
//!    failure depends on time, `shrink` removes timed inputs, which is much slower. The result is one `ReportedRun`,
//!    from which the story, the picture, the schedule and the saved file are made.
//! 5. `kvs-explain` tells the steps, and says what is wrong and what prevents it. A change counts as a fix
//!    only if the changed store passes a short search. `kvs-draw` draws the run.

mod conclusion;
mod determinism;
mod driver;
mod summary;
#[cfg(feature = "std")]
#[expect(
    clippy::disallowed_types,
    reason = "a limit of real time decides only how many runs there are"
)]
mod threads;

use alloc::boxed::Box;
use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::store::{ClusterConfig, Fault, Guarantee};

pub use self::determinism::{Nondeterminism, check_determinism};
use self::driver::SeedOutcome;
pub use self::driver::{Driver, SeedBatch, SeedResult};
pub use self::summary::{Replayed, Summary, Untested, describe_setting};
#[cfg(feature = "std")]
pub use self::threads::{InvalidVariable, Limits, parse_time};
use crate::explore::{
    CLIENTS_MIN, CheckScope, CheckTarget, Counterexample, FailedCheck, RandomRuns, ShrinkProgress, Tally,
};
use crate::moves::ReportedRun;

/// The default for [`Search::runs`].
const RUNS: u32 = 500;
/// The default for [`Search::runs_after_stall`].
const RUNS_AFTER_STALL: u32 = 100;

/// A search through the random runs of a store.
#[derive(Clone, Debug)]
pub struct Search {
    /// The store, its requests and faults, and what is checked.
    pub settings: RandomRuns,
    /// The seed of the first run. Later runs count up from it, and wrap around on overflow.
    pub first_seed: u64,
    /// The maximum number of runs.
    pub runs: u32,
    /// The maximum number of further runs after a run has stalled. A safety bug can also make a store stall, and then a
    /// run with a wrong reply explains the bug better.
    pub runs_after_stall: u32,
    /// How a failing run is made smaller.
    pub shrinking: Shrinking,
}

/// How a search makes a failing run smaller.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shrinking {
    /// The run stays as it was found.
    Off,
    /// The result is a timed run, as the stage plays it. This takes much longer than finding the moves.
    Timed,
    /// The result is made of [moves](crate::moves) if the search [allows](Search::allows_moves) that and the failure
    /// doesn't depend on time. Otherwise, it is a timed run.
    ToMoves,
}

/// The result of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SearchVerdict {
    /// No run has failed.
    Passed(Box<Summary>),
    /// A run has failed.
    Failed {
        /// The smallest failing run that was found.
        run: Box<ReportedRun>,
        /// The seed of the random run from which it comes.
        seed: u64,
        /// The number of runs up to and including the first failure.
        runs: u32,
        /// The message of a [`Nondeterminism`] error, if replays of the run differ. Such a run is not shrunk, and its
        /// steps can't be described.
        nondeterminism: Option<String>,
    },
    /// The search could not run, or has tested nothing. The text explains why to the user.
    Invalid(String),
}

/// The progress of a running search.
#[derive(Clone, Copy, Debug)]
pub enum SearchProgress<'a> {
    /// This many runs have passed.
    Searching(u32),
    /// A run has failed, and is being shrunk.
    Shrinking {
        /// The seed of the run.
        seed: u64,
        /// The run as it was before shrinking.
        found: &'a Counterexample,
        /// How far shrinking has come.
        shrinking: ShrinkProgress,
    },
}

/// The reason why a search can't start.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SearchStartError {
    /// The goal is a guarantee to clients, but the protocol has no clients.
    #[error("a protocol without clients can't break the guarantee {}: use `check_all()`", .0.name())]
    NoClients(Guarantee),
    /// Random runs of this store can't detect a violation of the goal.
    #[error("no run of this store can break the guarantee {}; choose one of {}", .goal.name(), list_names(.choices))]
    UntestableGoal {
        /// The guarantee that the user has asked for.
        goal: Guarantee,
        /// The guarantees that can be tested instead.
        choices: Vec<Guarantee>,
    },
    /// The store claims no guarantee, and no invariants are checked.
    #[error("with these options, the store gives no guarantee to test; name one of {}", list_names(.choices))]
    NothingToCheck {
        /// The guarantees that the user can name as a goal.
        choices: Vec<Guarantee>,
    },
}

fn list_names(guarantees: &[Guarantee]) -> String {
    let names: Vec<_> = guarantees.iter().map(|guarantee| guarantee.name()).collect();
    names.join(", ")
}

impl Search {
    /// Creates the default search of a store, with 500 runs from seed 1.
    ///
    /// Some runs vary the options that the store marks as variable. An option stays fixed if it differs from its
    /// default, if the store's author has set it, or if it is listed in `fixed_options`.
    pub fn new(mut config: ClusterConfig, target: CheckTarget, fixed_options: &[&str]) -> Self {
        let by_author = config.custom.fixed_options.clone();
        let mut fixed: Vec<&str> = config.changes().map(|(option, _)| option.name).collect();
        fixed.extend(by_author.iter().map(String::as_str));
        fixed.extend(fixed_options);
        if !fixed.iter().any(|name| name.eq_ignore_ascii_case("clients")) {
            config.clients = config.clients.max(CLIENTS_MIN);
        }

        Self {
            // A user who turns off one of the protocol's safety rules wants to see the wrong reply that this causes,
            // however rare it is. So in that case, keep searching through all runs even after one has stalled.
            runs_after_stall: if config.rules_off().is_empty() {
                RUNS_AFTER_STALL
            } else {
                u32::MAX
            },
            settings: RandomRuns::new(config).with_target(target).varying_all_but(&fixed),
            first_seed: 1,
            runs: RUNS,
            shrinking: Shrinking::ToMoves,
        }
    }

    /// Runs the whole search on this thread. If `may_go_on` returns false, the current phase (searching or shrinking)
    /// ends early with its result so far.
    pub fn run(&self, may_go_on: &mut dyn FnMut(SearchProgress<'_>) -> bool) -> SearchVerdict {
        let mut driver = match self.start() {
            Ok(driver) => driver,
            Err(error) => return SearchVerdict::Invalid(error.to_string()),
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
    /// Fails if the store has nothing to check, or can't be checked for the guarantee that the user has named.
    pub fn start(&self) -> Result<Driver, SearchStartError> {
        let config = &self.settings.config;
        match self.settings.target {
            CheckTarget::Goal(goal) => {
                if !config.has_clients() {
                    return Err(SearchStartError::NoClients(goal));
                }
                let choices: Vec<_> = RandomRuns::goals(config).collect();
                if !choices.contains(&goal) {
                    return Err(SearchStartError::UntestableGoal { goal, choices });
                }
            }
            CheckTarget::Claims => {
                let checks_invariants = self.settings.checks_invariants && config.testability().has_invariants;
                if config.claims().is_empty() && config.has_clients() && !checks_invariants {
                    return Err(SearchStartError::NothingToCheck {
                        choices: RandomRuns::goals(config).collect(),
                    });
                }
            }
            CheckTarget::Invariants | CheckTarget::Assertions => {}
        }
        Ok(Driver::new(self.runs, self.runs_after_stall))
    }

    /// Simulates the seeds of a batch, up to the first that violates safety.
    pub fn simulate(&self, batch: &SeedBatch) -> Vec<SeedResult> {
        let scope = if batch.checks_progress {
            CheckScope::SafetyAndProgress
        } else {
            CheckScope::SafetyOnly
        };
        let mut results = Vec::new();
        for index in batch.runs.clone() {
            let result = self.simulate_one(index, scope);
            let has_failed = result.outcome == SeedOutcome::Failed;
            results.push(result);
            if has_failed {
                break;
            }
        }
        results
    }

    fn simulate_one(&self, index: u32, scope: CheckScope) -> SeedResult {
        let mut tally = Tally::default();
        let Some(failure) = self.settings.run_counted(self.seed(index), scope, &mut tally) else {
            return SeedResult {
                index,
                outcome: SeedOutcome::Passed(Box::new(tally)),
                counterexample: None,
            };
        };
        let outcome = match failure.check {
            FailedCheck::Progress => SeedOutcome::Stalled,
            FailedCheck::Safety => SeedOutcome::Failed,
        };
        SeedResult {
            index,
            outcome,
            counterexample: Some(Box::new(failure.counterexample)),
        }
    }

    /// Whether a failing run may be simplified to a list of [moves](crate::moves). Moves can fire timers at any moment
    /// and leave messages undelivered, which is only fair if the search includes clock drift, message loss and delays.
    pub fn allows_moves(&self) -> bool {
        [Fault::Drift, Fault::Loss, Fault::Delay]
            .into_iter()
            .all(|fault| self.settings.faults.contains(fault))
    }

    fn seed(&self, index: u32) -> u64 {
        self.first_seed.wrapping_add(index.into())
    }
}
