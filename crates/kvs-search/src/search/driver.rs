//! Hands out the runs of a search, and puts their results back in order.
//!
//! Threads and web workers finish their batches in any order. The [`Driver`] counts a result only after all earlier
//! ones, so the verdict is the same as on a single thread. The types here are serializable so that they can be sent to
//! web workers.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

use serde::{Deserialize, Serialize};

use crate::explore::{Counterexample, Tally};

/// A search ends once a [`WorkLimit`](crate::explore::WorkLimit) has cut this many of its runs short.
const CUT_SHORT_MAX: u32 = 5;

/// A range of a search's runs, which one thread or web worker simulates.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SeedBatch {
    /// The indices of the runs in the search, from 0.
    pub(super) runs: Range<u32>,
    /// Whether the runs look for stalls. False once a run has stalled, because finding another would only cost time.
    pub(super) checks_progress: bool,
}

/// The result of one seed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SeedResult {
    /// The index of the run in the search, from 0.
    pub(super) index: u32,
    pub(super) outcome: SeedOutcome,
    /// The run, if it has failed or stalled. It is not serialized, because the receiver can recreate it from the seed.
    #[serde(skip)]
    pub(super) counterexample: Option<Box<Counterexample>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum SeedOutcome {
    Passed(Box<Tally>),
    /// The run has passed the safety checks, but failed the progress check.
    Stalled,
    /// The run has failed a safety check.
    Failed,
    /// Code outside of a node's step, such as a user's request generator, has panicked with this message.
    Aborted(String),
}

/// Tracks which runs of a search are still needed, and collects their results.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Driver {
    /// The number of runs whose results have been counted.
    counted: u32,
    /// The number of runs that have been handed out.
    started: u32,
    /// The number of runs that must finish before the search can give its verdict. It is lowered when a run fails or
    /// stalls.
    needed: u32,
    /// See [`Search::runs_after_stall`](super::Search::runs_after_stall).
    runs_after_stall: u32,
    /// The results that have arrived out of order, and can't be counted yet.
    out_of_order: Vec<SeedResult>,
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
            out_of_order: Vec::new(),
            tally: Tally::default(),
            failure: None,
        }
    }

    /// Returns up to `size` further runs. `None` if no more are needed.
    pub fn next_batch(&mut self, size: u32) -> Option<SeedBatch> {
        let runs = self.started..self.needed.min(self.started.saturating_add(size));
        if runs.is_empty() {
            return None;
        }
        self.started = runs.end;
        Some(SeedBatch {
            runs,
            checks_progress: self.failure.is_none(),
        })
    }

    /// Ends the search early. No further runs are handed out, and the verdict is based on those that have already
    /// started.
    pub fn stop(&mut self) {
        self.needed = self.needed.min(self.started);
    }

    /// Records the results of a batch. Batches may arrive in any order.
    pub fn record(&mut self, results: Vec<SeedResult>) {
        for result in results {
            // Runs after a failure can't change the verdict, so stop handing them out right away.
            if matches!(result.outcome, SeedOutcome::Failed | SeedOutcome::Aborted(_)) {
                self.needed = self.needed.min(result.index + 1);
            }
            self.out_of_order.push(result);
        }

        while !self.is_over()
            && let Some(position) = self.out_of_order.iter().position(|result| result.index == self.counted)
        {
            let result = self.out_of_order.swap_remove(position);
            self.count(result);
        }
    }

    fn count(&mut self, result: SeedResult) {
        self.counted += 1;
        match &result.outcome {
            SeedOutcome::Passed(tally) => {
                self.tally.merge(tally);
                if self.tally.cut_short >= CUT_SHORT_MAX {
                    self.needed = self.counted;
                }
            }
            // Ignore this result. An earlier stall is already recorded as the failure, and only a safety violation may
            // replace it.
            SeedOutcome::Stalled | SeedOutcome::Aborted(_) if self.failure.is_some() => {}
            // Keep searching for a while, because a safety violation would explain the bug better than a stall.
            SeedOutcome::Stalled => {
                self.needed = self.needed.min(self.counted.saturating_add(self.runs_after_stall));
                self.failure = Some(result);
            }
            SeedOutcome::Failed | SeedOutcome::Aborted(_) => self.failure = Some(result),
        }
    }

    /// Whether all results that the verdict needs have arrived.
    pub fn is_over(&self) -> bool {
        self.counted >= self.needed
    }

    /// Returns the number of runs that have passed, up to the first failure.
    pub fn passed(&self) -> u32 {
        let ended = self.failure.as_ref().map_or(self.counted, |failure| failure.index);
        ended.saturating_sub(self.tally.cut_short)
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
                let outcome = if failures.contains(&index) {
                    SeedOutcome::Failed
                } else if stalls.contains(&index) {
                    SeedOutcome::Stalled
                } else {
                    SeedOutcome::Passed(Box::default())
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
