//! The short search that a changed store must pass before a report calls the change a fix.

use kvs_explain::anomaly::Explanation;
use kvs_process::store::{ClusterConfig, Fault};
use kvs_sim::Recording;

use super::counterexample::Counterexample;
use super::{CLIENTS_MIN, CheckScope, RandomRuns, Tally};

const RUNS_MIN: u64 = 20;
const RUNS_MAX: u64 = 100;
/// Between these two, the search ends once this many messages have arrived, weighted by the store's cost per step. They
/// take about a second, and a reader waits for the result.
const MESSAGES_MAX: u64 = 100_000;

/// Checks the claims and invariants of a store in random runs. Returns the number of runs that have tested a claim, or
/// `None` if a run fails or none has tested anything.
///
/// `original` is the run that needs the fix.
pub fn search_after_fix(config: &ClusterConfig, original: &Recording) -> Option<u32> {
    let mut runs = RandomRuns::new(ClusterConfig {
        clients: config.clients.max(CLIENTS_MIN),
        ..config.clone()
    });
    // By default, random runs leave the disks intact.
    for (_, input) in original.inputs() {
        if let Some(fault @ (Fault::Wipe | Fault::FlippedBit | Fault::DamagedFile)) = input.fault() {
            runs.faults = runs.faults.with(&[fault]);
        }
    }

    let mut tally = Tally::default();
    for seed in 1..=RUNS_MAX {
        if runs.run_counted(seed, CheckScope::SafetyOnly, &mut tally).is_some() {
            return None;
        }
        if seed >= RUNS_MIN && tally.messages * config.testability().step_cost > MESSAGES_MAX {
            break;
        }
    }
    tally.check(&runs).is_ok().then(|| tally.counted())
}

impl Counterexample {
    /// Explains what went wrong, and looks for a change that prevents it. Returns `None` if the violation is not an
    /// [anomaly](Self::anomaly).
    pub fn explanation(&self) -> Option<Explanation> {
        Some(self.outline()?.with_fix(search_after_fix))
    }
}
