//! The tests of kvs-core, except for the random runs and the mutants, which take long. `cargo test -p kvs-core --test core raft` runs the
//! tests with `raft` in their names.

#![allow(clippy::expect_used, clippy::panic, clippy::unwrap_used, reason = "a failed test panics")]

mod after_ok;
mod allocations;
mod anomalies;
mod cases;
mod causal;
mod commands;
mod crash_points;
mod damage;
mod determinism;
mod engines;
mod examples;
mod explore;
mod flipped_bits;
mod foreign;
mod gossip;
mod histories;
mod isolation;
mod laws;
mod levels;
mod linearizable;
mod live_check;
mod load;
mod own;
mod paper;
mod paxos;
mod primary_backup;
mod rabia;
mod raft_growth;
mod scenario_run;
mod schedule;
mod sequential;
mod sharding;
mod smr;
mod story;
mod survey;
mod tidy;
mod transactions;
mod verdicts;
mod versioned;
