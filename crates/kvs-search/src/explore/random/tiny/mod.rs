//! Tiny runs: a few requests for one key, on a network that can deliver a message at any later time.
//!
//! Some bugs need a dozen choices in the right order, which a long run with random faults hardly ever makes. A tiny run
//! has few choices, and usually continues from a rare state of an earlier run instead of starting over. So the luck
//! that led to that state is needed only once (Ecoffet et al., *First return, then explore*, 2021).
//!
//! Tiny runs that continue from each other's states form a [`batch`]. Only some seeds get a batch, and this module adds
//! the method to [`RandomRuns`] that decides which. A batch depends only on its own seed, so threads and workers can
//! divide the seeds of a search in any way. Tiny runs have no recovery phase, and check only safety.

mod archive;
mod batch;
mod network;
mod shape;

use kvs_process::store::Fault;

use self::batch::TinyBatch;
use super::{Counterexample, RandomRun, RandomRuns, RequestMix, RunRng, Style};

/// One in this many seeds also gets a batch of tiny runs. At this rate, tiny runs take up to about half of a search's
/// time.
const SEEDS_PER_BATCH: u64 = 40;
/// If a store elects leaders, tiny runs are skipped for this many seeds at the start of every thousand. That lets
/// [`Style::Epochs`] runs, which are quicker to shrink, find most bugs first.
const EPOCHS_HEAD_START: u64 = 150;
/// Some stores get a batch of [`Style::Rounds`] runs before, or instead of, a seed's tiny runs. This is the number
/// of runs in such a batch.
const ROUNDS_BATCH_RUNS: u32 = 40;

impl RandomRuns {
    /// Simulates the tiny runs of a seed, and returns the first one that fails.
    ///
    /// Most seeds have no tiny runs. Tiny runs are skipped altogether if a fixed [style](Self::style) is set, or if
    /// `Fault::Delay` is disabled.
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
            // If the store has a log but no leader, either `Rounds` runs or tiny runs may find a bug first. Doing both
            // would take too long, so batches alternate between the two.
            if has_logs && !batch.has_terms() && batch_number % 2 == 1 {
                return self.batch_of_rounds(seed);
            }
            // If the store has no log, try `Rounds` runs first. Its states look so much alike that tiny runs, which
            // continue from rare states, don't find bugs in its rounds of messages.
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
