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
mod original_options;
mod random;
mod rename;
mod run_check;
mod shrink;
mod stall;
mod tally;
mod vacuous;
mod verify;

pub use self::counterexample::Counterexample;
pub use self::coverage::Coverage;
pub use self::crdt::use_crdt;
pub use self::custom::{CustomCheck, specification};
pub(crate) use self::endless::ENDLESS;
pub use self::fix_search::search_after_fix;
pub use self::random::{CLIENTS_MIN, RandomRun, RandomRuns, RequestMix, Style, WorkLimit};
pub(crate) use self::random::{CheckScope, FailedCheck};
pub use self::rename::with_readable_data;
pub use self::run_check::{
    CheckTarget, RunCheck, first_violation, first_violation_of, replay_checked, replay_observed,
};
pub(crate) use self::shrink::without_needless_inputs;
pub use self::shrink::{shrink, shrink_anomaly};
pub use self::stall::{NoProgressCheck, has_long_timeouts, stall_after};
pub use self::tally::Tally;
pub use self::verify::{missing_expectation, missing_violation, verify, violation_error};
pub use crate::shrink::ShrinkProgress;
