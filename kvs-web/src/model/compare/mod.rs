//! Compares several runs that share one clock: stores under the same fault scenario, or a run and its fix.
//!
//! A [`Comparison`] has lanes, each a run with its figures, and their common current time. It takes any list of titles
//! and recordings. [`ComparisonLink`] is a link to some stores under a fault scenario.

pub mod chart;
pub mod figures;
pub mod lanes;
pub mod link;

pub use lanes::{Comparison, Lane};
pub use link::{ComparisonError, ComparisonLink};
