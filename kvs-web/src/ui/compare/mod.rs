//! Shows several runs side by side: stores under the same faults, or a run and its fix.
//!
//! [`view`] has the component that plays the runs on one clock. It shows a [`lane`] for each run, and a [`chart`] for
//! each measure below them. The component is used in two places: [`page`] compares stores that the user picks, and
//! [`fix_dialog`] compares a run that broke a guarantee with a variant of that run.
//!
//! Tests and scripts can rely on these selectors, and on the `data-testid` of each control:
//!
//! - `[data-lane="Raft"] [data-figure=answered]` is one statistic of one run.
//! - `[data-chart=latency] [data-strip="0"]` is the first run's strip in a chart.
//! - `[data-testid=compare][data-ready=true]` matches once all runs have been computed.

pub mod chart;
mod faults;
pub mod fix_dialog;
pub mod lane;
pub mod page;
pub mod view;
