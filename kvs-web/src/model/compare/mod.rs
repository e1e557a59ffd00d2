//! Compares several runs that share one clock: stores under the same fault scenario, or a run and its fix.
//!
//! A [`Comparison`] plays any list of recordings side by side, each in a [`Lane`]. [`summary`] and [`chart`] present
//! the measurements of these runs. A [`ComparisonLink`] names the stores and the fault scenario in a URL.

pub mod chart;
pub mod lanes;
pub mod link;
pub mod summary;

pub use lanes::{Comparison, Lane};
pub use link::{ComparisonError, ComparisonLink};
