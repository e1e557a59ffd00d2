//! The last part of a [`Search`], which turns the results of its runs into a verdict.
//!
//! If no run has failed, the search passes, provided that the runs have tested something. Otherwise, the first failure
//! is shrunk. Some runs shrink better than others, so a few later failures may be shrunk as well, and the one with the
//! shortest [`Story`] is reported.

use alloc::boxed::Box;
use alloc::string::ToString;

use kvs_sim::check::Property;

use super::driver::SeedOutcome;
use super::{Driver, Search, SearchProgress, SearchVerdict, SeedResult, Shrinking, Summary, determinism};
use crate::explore::{Counterexample, ShrinkProgress, Tally, shrink};
use crate::moves::ReportedRun;

/// If the [`Story`] of a shrunk failure has more steps than this, the search tries further seeds for a failure that is
/// shorter to explain.
const SHORT_STORY_LEN: usize = 8;
/// After the first failure, how many more seeds are tried at most in search of a shorter one. Stores that are slow to
/// simulate get fewer.
const EXTRA_RUNS: u64 = 40;
/// After the first failure, how many more failures are shrunk at most in search of a shorter one.
const EXTRA_FAILURES: usize = 2;
/// No further failure is shrunk once shrinking has simulated this many steps, which take about half a second.
const SHRINKING_STEPS_MAX: u64 = 150_000;

impl Search {
    /// Turns the results that a driver has collected into a verdict. If `may_go_on` returns false, shrinking ends early
    /// with the smallest run so far.
    pub fn conclude(&self, driver: Driver, may_go_on: &mut dyn FnMut(SearchProgress<'_>) -> bool) -> SearchVerdict {
        match driver.failure {
            Some(failure) => self.conclude_failure(failure, may_go_on),
            None => self.conclude_pass(&driver.tally),
        }
    }

    fn conclude_failure(
        &self,
        failure: SeedResult,
        may_go_on: &mut dyn FnMut(SearchProgress<'_>) -> bool,
    ) -> SearchVerdict {
        if let SeedOutcome::Aborted(why) = failure.outcome {
            return SearchVerdict::Invalid(why);
        }

        let seed = self.seed(failure.index);
        let runs = failure.index + 1;
        // A result from a web worker comes without its counterexample, so that run is simulated again.
        let Some(first) = failure.counterexample.or_else(|| self.settings.run(seed).map(Box::new)) else {
            return SearchVerdict::Invalid(format!(
                "the run with seed {seed} failed, but passes when it is repeated"
            ));
        };

        let shrinking = ShrinkProgress {
            inputs: first.recording.inputs().len(),
            ..ShrinkProgress::default()
        };
        let progress = SearchProgress::Shrinking {
            seed,
            found: &first,
            shrinking,
        };
        let may_shrink = self.shrinking != Shrinking::Off && may_go_on(progress);
        let nondeterminism = determinism::check_repeatable(&first)
            .err()
            .map(|error| error.to_string());
        if nondeterminism.is_some() || !may_shrink {
            return SearchVerdict::Failed {
                run: Box::new(ReportedRun::timed(*first)),
                seed,
                runs,
                nondeterminism,
            };
        }

        let shortest = self.shortest_failure(failure.index, &first, may_go_on);
        SearchVerdict::Failed {
            run: Box::new(shortest.run),
            seed: shortest.seed,
            runs,
            nondeterminism: None,
        }
    }

    /// Makes one failing run smaller. If `may_go_on` returns false, timed shrinking ends with the smallest run so far.
    pub fn shrink(&self, found: &Counterexample, may_go_on: &mut dyn FnMut(&ShrinkProgress) -> bool) -> ReportedRun {
        if self.shrinking == Shrinking::Off {
            return ReportedRun::timed(found.clone());
        }
        if let Some(run) = self.straight_to_moves(found) {
            return run;
        }
        let shrunk = self.settings.restore_original_options(shrink(found, may_go_on));
        self.to_moves(&shrunk).unwrap_or_else(|| ReportedRun::timed(shrunk))
    }

    /// Reduces a run that hasn't been shrunk to moves. That works for most runs, and saves most of the time.
    fn straight_to_moves(&self, found: &Counterexample) -> Option<ReportedRun> {
        // Only a small timed run shows which of the varied options the failure needs.
        if self.settings.describe_varied_options(&found.recording.config).is_some() {
            return None;
        }
        self.to_moves(found)
    }

    fn to_moves(&self, timed: &Counterexample) -> Option<ReportedRun> {
        if self.shrinking != Shrinking::ToMoves || !self.allows_moves() {
            return None;
        }
        ReportedRun::reduced(timed)
    }

    /// Concludes a search without a failure. It only passes if its runs have tested something and are repeatable.
    fn conclude_pass(&self, tally: &Tally) -> SearchVerdict {
        if let Err(error) = tally.check(&self.settings) {
            return SearchVerdict::Invalid(error.to_string());
        }
        if let Err(error) = determinism::check_seed(&self.settings, self.first_seed) {
            return SearchVerdict::Invalid(error.to_string());
        }
        SearchVerdict::Passed(Box::new(Summary::new(&self.settings, tally)))
    }

    /// Shrinks `first`, the failure of the run at `index`. If that was quick and the result is still long, also shrinks
    /// the next few runs that fail in the same way, and returns the shortest result.
    fn shortest_failure(
        &self,
        index: u32,
        first: &Counterexample,
        may_go_on: &mut dyn FnMut(SearchProgress<'_>) -> bool,
    ) -> ShrunkFailure {
        let mut session = ShrinkSession {
            search: self,
            may_go_on,
            simulated_steps: 0,
            is_stopped: false,
        };
        let mut shortest = session.shrink(self.seed(index), first);
        // If the failure is a stall, don't try more seeds. Those runs would only be checked for safety, so they
        // couldn't find a shorter stall.
        if first.violation.property == Property::Progress {
            return shortest;
        }

        let extra_runs = EXTRA_RUNS / self.settings.config.testability().step_cost;
        let mut similar_failures = (index + 1..self.runs)
            .take_while(|later| u64::from(later - index) <= extra_runs)
            .map(|later| self.seed(later))
            .filter_map(|seed| Some((seed, self.settings.run_for_safety(seed, &mut Tally::default())?)))
            .filter(|(_, other)| other.violation.is_same_failure(&first.violation))
            .take(EXTRA_FAILURES);
        while session.has_budget() && shortest.is_long() {
            let Some((seed, other)) = similar_failures.next() else {
                break;
            };
            let shrunk = if shortest.run.attack().is_some() {
                // A few moves less are not worth the time that timed shrinking takes.
                let Some(run) = self.straight_to_moves(&other) else {
                    continue;
                };
                ShrunkFailure::new(seed, run)
            } else {
                session.shrink(seed, &other)
            };
            if shrunk.lines < shortest.lines {
                shortest = shrunk;
            }
        }
        shortest
    }
}

/// Shrinks several failures with a shared budget.
struct ShrinkSession<'a> {
    search: &'a Search,
    may_go_on: &'a mut dyn FnMut(SearchProgress<'_>) -> bool,
    /// The number of steps simulated for all failures so far.
    simulated_steps: u64,
    /// Whether `may_go_on` has returned false.
    is_stopped: bool,
}

impl ShrinkSession<'_> {
    fn shrink(&mut self, seed: u64, found: &Counterexample) -> ShrunkFailure {
        let earlier_steps = self.simulated_steps;
        let run = self.search.shrink(found, &mut |&shrinking| {
            let goes_on = (self.may_go_on)(SearchProgress::Shrinking { seed, found, shrinking });
            self.simulated_steps = earlier_steps + shrinking.steps;
            self.is_stopped = !goes_on;
            goes_on
        });
        ShrunkFailure::new(seed, run)
    }

    fn has_budget(&self) -> bool {
        !self.is_stopped && self.simulated_steps < SHRINKING_STEPS_MAX
    }
}

struct ShrunkFailure {
    /// The seed of the random run that was shrunk.
    seed: u64,
    run: ReportedRun,
    /// The number of steps in the [`Story`] that describes the failure to the user.
    steps: usize,
    /// The number of lines that the story takes when it is printed. A line can sum up several steps.
    lines: usize,
}

impl ShrunkFailure {
    fn new(seed: u64, run: ReportedRun) -> Self {
        let story = run.story();
        Self {
            seed,
            run,
            steps: story.steps.len(),
            lines: story.to_string().lines().count(),
        }
    }

    fn is_long(&self) -> bool {
        self.steps > SHORT_STORY_LEN
    }
}
