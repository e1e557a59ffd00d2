//! Compares several runs that share one clock: stores under the same fault scenario, or a run and an alternative.
//!
//! A [`Comparison`] has lanes, each a run with its figures, and their common current time. It takes any list of titles
//! and recordings. [`ComparisonLink`] is a link to some stores under a fault scenario. [`WhatIf`] is a run in which one
//! message has another fate.

pub mod chart;
pub mod figures;
pub mod lanes;
pub mod link;
pub mod ranking;
pub mod what_if;

pub use lanes::{Comparison, Lane};
pub use link::{ComparisonError, ComparisonLink};
pub use what_if::{AlternateFate, ChangedMessage, WhatIf};
