//! Tests of the layout, mostly on generated input.

#![allow(clippy::panic, reason = "tests may panic")]

mod clusters;
mod flaws;
mod paragraphs;
mod samples;
