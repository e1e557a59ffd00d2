//! Looks for runs that break a guarantee: random runs that are then shrunk, or every run of a small cluster.
//!
//! A [`RandomRuns`] turns a seed into a run of one store, with its own mix of faults. If a [`RunCheck`] finds a violation in
//! it, the run is a [`Counterexample`], which [`shrink()`] makes smaller. A [`search`](crate::search) does that for
//! many seeds. [`exhaustive`] tries every order of deliveries, and faults up to a bound.
//!
//! A [`ScenarioInputs`] is one workload and one fault scenario for any configuration. [`Measurements`] measure a run.
//! Together they compare configurations: side by side on the page, or all of them in a [`survey`].

mod counterexample;
mod coverage;
mod crdt;
mod custom;
mod endless;
pub mod exhaustive;
mod figures;
pub mod load_curve;
mod random;
mod rename;
mod run_check;
mod scenario;
mod scenario_run;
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
pub use figures::{Measure, Measurements, Percentiles, Sample};
pub(crate) use random::Phase;
pub use random::{RandomRun, RandomRuns, RequestMix, Style};
pub use rename::with_plain_data;
pub use run_check::{CheckTarget, RunCheck, first_found, first_violation, first_violation_of};
pub use scenario::FaultScenario;
pub use scenario_run::{FaultPeriod, PeriodFault, ScenarioInputs};
pub use served::{ServedTime, served};
pub(crate) use shrink::without_needless_inputs;
pub use shrink::{Shrinking, shrink, shrink_anomaly};
pub use stall::{NoProgressCheck, has_long_timeouts, stall_after};
pub use tally::Tally;
pub use verify::verify;
