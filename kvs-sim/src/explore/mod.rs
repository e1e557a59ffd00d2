//! Generates and checks runs of a store, either to find a bug or to compare stores.
//!
//! To find a bug, [`RandomRuns`] turns a seed into a run with its own mix of requests and faults. If a [`RunCheck`]
//! finds a violation in that run, the result is a [`Counterexample`], which [`shrink()`] makes smaller. Otherwise, a
//! [`Tally`] records what the run has tested. The [`search`](crate::search) module repeats this for many seeds. For
//! small clusters, [`exhaustive`] tries every order of events instead.
//!
//! To compare stores, [`ScenarioInputs`] gives them all the same requests and faults, and [`Measurements`] describes
//! how each one has coped. The playground shows such runs side by side, and [`survey`] rates them for a table.
//! [`load_curve`] measures how much load a store can take.

mod counterexample;
mod coverage;
mod crdt;
mod custom;
mod endless;
pub mod exhaustive;
mod fix_search;
pub mod load_curve;
mod measurements;
mod random;
mod rename;
mod run_check;
mod scenario;
mod scenario_inputs;
mod served;
mod shrink;
mod stall;
pub mod survey;
mod tally;
mod verify;

pub use counterexample::Counterexample;
pub use coverage::Coverage;
pub use crdt::use_crdt;
pub use custom::{CustomCheck, specification};
pub(crate) use endless::ENDLESS;
pub use fix_search::search_after_fix;
pub use measurements::{Measurements, Percentiles};
pub use random::{CLIENTS_MIN, RandomRun, RandomRuns, RequestMix, Style, WorkLimit};
pub(crate) use random::{CheckScope, FailedCheck};
pub use rename::with_readable_data;
pub use run_check::{CheckTarget, RunCheck, first_violation, first_violation_of, replay_checked};
pub use scenario::FaultScenario;
pub use scenario_inputs::ScenarioInputs;
pub use served::{ServedTime, served};
pub(crate) use shrink::without_needless_inputs;
pub use shrink::{ShrinkProgress, shrink, shrink_anomaly};
pub use stall::{NoProgressCheck, has_long_timeouts, stall_after};
pub use tally::Tally;
pub use verify::{missing_violation, verify};
