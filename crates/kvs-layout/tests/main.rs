//! Tests of the layout, mostly on generated input.

#![allow(clippy::panic, clippy::unwrap_used, reason = "tests may panic")]

mod clusters;
mod flaws;
mod paragraphs;
mod samples;
