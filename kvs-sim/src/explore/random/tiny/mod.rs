//! Tiny runs: a few requests for one key, on a network that can deliver a message at any later time.
//!
//! Some bugs need a dozen choices in the right order, which a long run with random faults hardly ever makes. A tiny run
//! has few choices, and usually continues from a rare state of an earlier run instead of starting over. So the luck
//! that led to that state is needed only once (Ecoffet et al., *First return, then explore*, 2021).
//!
//! The runs that share their states form a [`batch`]. This module adds the method to [`RandomRuns`] that decides which
//! seeds have one. A batch depends on only one seed, so threads and workers can divide the seeds of a search in any
//! way. Tiny runs have no recovery phase, and check only safety.

mod archive;
mod batch;
mod network;
mod shape;

use kvs_process::store::Fault;

use self::batch::TinyBatch;
use super::{Counterexample, RandomRun, RandomRuns, RequestMix, RunRng, Style};

/// One in this many seeds has a batch. At this rate, batches take up to about half of a search's time.
const SEEDS_PER_BATCH: u64 = 40;
/// In a store that elects leaders, this many seeds at the start of each thousand have no batch. That lets runs in the
/// [`Style::Epochs`] find most bugs first, and those are quicker to shrink.
const EPOCHS_HEAD_START: u64 = 150;
/// The number of runs in [`RandomRuns::batch_of_rounds`].
const ROUNDS_BATCH_RUNS: u32 = 40;

impl RandomRuns {
    /// Simulates the tiny runs of a seed, and returns the first one that fails.
    ///
    /// Most seeds have no tiny runs. No seed has any if the [style](Self::style) is fixed or messages may not be
    /// delayed.
    pub fn tiny_runs(&self, seed: u64) -> Option<Counterexample> {
        let has_batch = seed % SEEDS_PER_BATCH == SEEDS_PER_BATCH - 1;
        if !has_batch || self.style.is_some() || !self.faults.contains(Fault::Delay) {
            return None;
        }

        let workload = RequestMix {
            keys: 1,
            ..self.workload
        };
        let settings = Self {
            style: Some(Style::Mixed),
            workload,
            ..self.clone()
        };
        let batch_number = seed / SEEDS_PER_BATCH;
        let mut observer = ();
        let mut batch = TinyBatch::new(RandomRun::new(&settings, seed, &mut observer), batch_number);
        if batch.has_terms() && seed % 1_000 < EPOCHS_HEAD_START {
            return None;
        }

        // Some stores get a batch of runs in the `Rounds` style, instead of the tiny runs or before them.
        if Style::rotation(self, batch.runner()).contains(&Style::Rounds) {
            let has_logs = batch.has_logs();
            // With logs but no leader, either kind of batch may find a bug first. Playing both would take too long, so
            // they alternate.
            if has_logs && !batch.has_terms() && batch_number % 2 == 1 {
                return self.batch_of_rounds(seed);
            }
            // Without logs, states look so much alike that continuing from rare ones doesn't lead to a bug in a round.
            if !has_logs && let Some(found) = self.batch_of_rounds(seed) {
                return Some(found);
            }
        }

        let violation = batch.play().err()?;
        Some(Counterexample::new(violation, batch.runner()))
    }

    /// Simulates the fault phases of some runs that aim at [rounds](Style::Rounds).
    fn batch_of_rounds(&self, seed: u64) -> Option<Counterexample> {
        let settings = Self {
            style: Some(Style::Rounds),
            ..self.clone()
        };
        let mut seeds = RunRng::new(seed);
        (0..ROUNDS_BATCH_RUNS).find_map(|_| {
            let mut observer = ();
            let mut run = RandomRun::new(&settings, seeds.next_seed(), &mut observer);
            let violation = run.play_fault_phase().err()?;
            Some(Counterexample::new(violation, &run.runner))
        })
    }
}
