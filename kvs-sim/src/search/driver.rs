//! Hands out the runs of a search, and puts their results back in order.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

use serde::{Deserialize, Serialize};

use crate::explore::{Counterexample, Tally};

/// Some runs of a search, for one thread or worker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SeedBatch {
    /// Their positions in the search, from 0.
    pub(super) runs: Range<u32>,
    /// False once an earlier run has stalled: a second stall would only cost time.
    pub(super) checks_progress: bool,
}

/// The result of one seed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SeedResult {
    /// Its position in the search, from 0.
    pub(super) index: u32,
    pub(super) outcome: Outcome,
    /// The run that has failed or stalled. It stays in its process.
    #[serde(skip)]
    pub(super) counterexample: Option<Box<Counterexample>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Outcome {
    Passed(Box<Tally>),
    /// It is safe, but has failed in the check of progress.
    Stalled,
    Failed,
    /// Code outside of any step has panicked, with this message.
    Aborted(String),
}

/// The state of a search. It counts a result only after all earlier ones, so their order of arrival changes nothing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Driver {
    /// The number of runs that are counted, that are handed out, and that are needed.
    counted: u32,
    started: u32,
    needed: u32,
    runs_after_stall: u32,
    /// The results that wait for earlier ones.
    early: Vec<SeedResult>,
    pub(super) tally: Tally,
    /// The first run that has failed, or else the first that has stalled.
    pub(super) failure: Option<SeedResult>,
}

impl Driver {
    pub(super) fn new(runs: u32, runs_after_stall: u32) -> Self {
        Self {
            counted: 0,
            started: 0,
            needed: runs,
            runs_after_stall,
            early: Vec::new(),
            tally: Tally::default(),
            failure: None,
        }
    }

    /// Returns up to `size` further runs. None if no more are needed.
    pub fn next_batch(&mut self, size: u32) -> Option<SeedBatch> {
        let runs = self.started..self.needed.min(self.started.saturating_add(size));
        if runs.is_empty() {
            return None;
        }
        self.started = runs.end;
        Some(SeedBatch { runs, checks_progress: self.failure.is_none() })
    }

    /// Ends the search early. The verdict needs only the runs that are handed out already.
    pub fn stop(&mut self) {
        self.needed = self.needed.min(self.started);
    }

    /// Takes the results of a batch.
    pub fn record(&mut self, results: Vec<SeedResult>) {
        for result in results {
            if matches!(result.outcome, Outcome::Failed | Outcome::Aborted(_)) {
                self.needed = self.needed.min(result.index + 1);
            }
            self.early.push(result);
        }
        while !self.is_over()
            && let Some(position) = self.early.iter().position(|result| result.index == self.counted)
        {
            let result = self.early.swap_remove(position);
            self.count(result);
        }
    }

    fn count(&mut self, result: SeedResult) {
        self.counted += 1;
        match &result.outcome {
            Outcome::Passed(tally) => self.tally.merge(tally),
            Outcome::Stalled | Outcome::Aborted(_) if self.failure.is_some() => {}
            Outcome::Stalled => {
                self.needed = self.needed.min(self.counted.saturating_add(self.runs_after_stall));
                self.failure = Some(result);
            }
            Outcome::Failed | Outcome::Aborted(_) => self.failure = Some(result),
        }
    }

    /// Whether all results are there that the verdict needs.
    pub fn is_over(&self) -> bool {
        self.counted >= self.needed
    }

    /// Returns the number of runs that have passed before any has failed.
    pub fn passed(&self) -> u32 {
        self.failure.as_ref().map_or(self.counted, |failure| failure.index)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const RUNS: u32 = 12;
    const RUNS_AFTER_STALL: u32 = 3;

    proptest! {
        #[test]
        fn the_order_of_results_changes_nothing(
            stalls in prop::collection::btree_set(0..RUNS, 0..3),
            failures in prop::collection::btree_set(0..RUNS, 0..3),
            order in Just((0..RUNS).collect::<Vec<_>>()).prop_shuffle(),
        ) {
            let mut driver = Driver::new(RUNS, RUNS_AFTER_STALL);
            for index in order {
                let outcome = match index {
                    _ if failures.contains(&index) => Outcome::Failed,
                    _ if stalls.contains(&index) => Outcome::Stalled,
                    _ => Outcome::Passed(Box::default()),
                };
                driver.record(vec![SeedResult { index, outcome, counterexample: None }]);
            }
            let expected = match (stalls.first(), failures.first()) {
                (Some(stall), Some(failure)) if *failure > stall + RUNS_AFTER_STALL => Some(*stall),
                (stall, failure) => failure.or(stall).copied(),
            };
            prop_assert!(driver.is_over());
            prop_assert_eq!(driver.failure.map(|result| result.index), expected);
        }
    }
}
