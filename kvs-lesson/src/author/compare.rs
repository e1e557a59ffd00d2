//! Tests whether edited source code behaves like an existing store.
//!
//! An exercise asks the reader to fix the store that its scene has shown, so the starting code should behave exactly
//! like that store. Since the simulator is deterministic, we can test this by replaying the same random runs on both.

use kvs_interpreter::Program;
use kvs_process::store::ClusterConfig;
use kvs_search::explore::{RandomRun, RandomRuns};
use kvs_sim::Runner;

use crate::workbench::{Draft, Exercise};

/// Why a draft (an edited source file) can't be run for comparison with the original store.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum DraftError {
    /// The store has no source code that the interpreter can run.
    #[error("this store can't be edited")]
    NotEditable,
    /// The interpreter rejects the draft.
    #[error("{}", .0.message)]
    InvalidCode(kvs_interpreter::Error),
}

/// Plays the random runs with seeds `1..=runs` on both the store of `config` and the edited source code in `draft`.
/// Returns the first seed for which the two differ in the number of events or in the clients' operations.
///
/// # Errors
///
/// Fails if the draft can't run.
pub fn first_different_run(
    config: &ClusterConfig,
    exercise: &Exercise,
    draft: &Draft,
    runs: u64,
) -> Result<Option<u64>, DraftError> {
    let listing = kvs_interpreter::listing(config).ok_or(DraftError::NotEditable)?;
    let program = Program::new(listing, &draft.text(), &[]).map_err(DraftError::InvalidCode)?;
    let random_runs = RandomRuns::new(config.clone());

    for seed in 1..=runs {
        let mut observer = ();
        let mut run = RandomRun::new(&random_runs, seed, &mut observer);
        // Ignore the verdict. The store may be broken on purpose, and a run that ends in a violation can be compared
        // like any other.
        let _verdict = run.play_fault_phase();
        let mut recording = run.runner().recording().clone();
        let end = run.runner().now();

        let original = Runner::until(recording.clone(), end);
        recording.config = program.install(&exercise.config);
        let edited = Runner::until(recording, end);
        if !is_same_run(&original, &edited) {
            return Ok(Some(seed));
        }
    }
    Ok(None)
}

fn is_same_run(a: &Runner, b: &Runner) -> bool {
    a.world().events() == b.world().events() && a.history().operations() == b.history().operations()
}
