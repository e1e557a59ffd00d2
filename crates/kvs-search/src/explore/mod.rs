//! Generates and checks runs of a store to find a bug.
//!
//! [`RandomRuns`] turns a seed into a run with its own mix of requests and faults. If a [`RunCheck`] finds a violation
//! in that run, the result is a [`Counterexample`], which [`shrink()`] makes smaller. Otherwise, a [`Tally`] records
//! what the run has tested. The [`search`](crate::search) module repeats this for many seeds. For small clusters,
//! [`exhaustive`] tries every order of events instead.

mod counterexample;
mod coverage;
mod crdt;
mod custom;
mod endless;
pub mod exhaustive;
mod fix_search;
mod random;
mod rename;
mod run_check;
mod shrink;
mod stall;
mod tally;
mod verify;

pub use counterexample::Counterexample;
pub use coverage::Coverage;
pub use crdt::use_crdt;
pub use custom::{CustomCheck, specification};
pub(crate) use endless::ENDLESS;
pub use fix_search::search_after_fix;
pub use random::{CLIENTS_MIN, RandomRun, RandomRuns, RequestMix, Style, WorkLimit};
pub(crate) use random::{CheckScope, FailedCheck};
pub use rename::with_readable_data;
pub use run_check::{CheckTarget, RunCheck, first_violation, first_violation_of, replay_checked};
pub(crate) use shrink::without_needless_inputs;
pub use shrink::{ShrinkProgress, shrink, shrink_anomaly};
pub use stall::{NoProgressCheck, has_long_timeouts, stall_after};
pub use tally::Tally;
pub use verify::{missing_expectation, missing_violation, verify};
