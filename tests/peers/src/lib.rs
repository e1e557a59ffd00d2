//! Histories and checkers of linearizability, which the tests and the benchmark share.
//!
//! The tests compare our results with those of other implementations. The package in `bench` compares speed.

pub mod checkers;
pub mod histories;
