//! Compares each checker with brute force, and reads the histories of other tools.

#![allow(
    clippy::expect_used,
    clippy::panic,
    clippy::unwrap_used,
    reason = "a failed test panics"
)]

mod causal;
#[path = "../../../tests/support/effort.rs"]
mod effort;
mod foreign;
mod linearizable;
mod models;
mod random;
mod reports;
mod sequential;
mod tally;
mod transactions;
