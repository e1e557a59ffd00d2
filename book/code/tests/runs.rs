//! Helpers that run the book's stores, by a written schedule or at random.

use kvs_search::explore::{self, Counterexample, RandomRuns};
use kvs_sim::schedule::{Schedule, ScheduleOutcome};
use kvs_zoo::catalog::Store;

#[track_caller]
pub(crate) fn parse_schedule(text: &str) -> Schedule {
    Schedule::parse(text, crate::library().catalog()).expect(text)
}

/// Plays a schedule. Each `expect` in it must hold, and so must the store's invariants and guarantees.
#[track_caller]
pub(crate) fn assert_expectations_hold(text: &str) -> ScheduleOutcome {
    let outcome = explore::verify(&parse_schedule(text), &mut ());
    assert_eq!(outcome.failure, None, "{text}");
    outcome
}

/// Returns the settings for random runs of a store in which these safety rules are switched off.
pub(crate) fn runs_without(store: &Store, rules: &[&str]) -> RandomRuns {
    let mut config = store.config();
    for rule in rules {
        config.set(rule, "off").unwrap();
    }
    RandomRuns::new(config)
}

/// Returns the first failure in the runs with the seeds from 1 to `last_seed`.
pub(crate) fn first_failure(runs: &RandomRuns, last_seed: u64) -> Option<Counterexample> {
    (1..=last_seed).find_map(|seed| runs.run(seed))
}
