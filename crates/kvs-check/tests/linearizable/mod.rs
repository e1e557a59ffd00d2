//! The linearizability checker.

mod brute_force;
mod comparison;
mod driver;
mod histories;
mod large_histories;

/// The checker judges independent parts of a store separately. These tests use only one.
const PART: u32 = 0;
