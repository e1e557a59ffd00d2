//! The tests of stores in the simulator.
//! `cargo test -p kvs-sim --test sim raft` runs the tests with `raft` in their names.

#![allow(
    clippy::expect_used,
    clippy::panic,
    clippy::unwrap_used,
    reason = "a failed test panics"
)]

mod allocations;
mod anomalies;
mod cases;
mod commands;
mod damage_search;
mod default_search;
mod determinism;
#[path = "../../../tests/support/effort.rs"]
mod effort;
mod exhaustive_search;
mod explain;
mod explore;
mod exports;
mod file_stores;
mod flipped_bits;
mod gossip;
mod guards;
mod helpers;
mod incremental_verdicts;
mod invariants;
mod isolation;
mod known;
mod known_runs;
#[path = "../../../tests/support/known_seed.rs"]
mod known_seed;
mod laws;
mod live_check;
mod load;
mod log_quoting;
mod marks;
mod moves;
mod mutants;
mod packet_loss;
mod paper;
mod paxos;
mod paxos_messages;
mod primary_backup;
mod rabia;
mod raft_growth;
mod random_runs;
mod reach;
mod rig;
mod scene_texts;
mod schedule;
mod sequential;
mod shard_errors;
mod shard_map;
mod shard_routing;
mod sharding;
mod shrink_predicate;
#[path = "../../../tests/support/schedule.rs"]
mod support;
mod telling;
mod tiny_runs;
mod trace_difference;
mod verdicts;
mod versioned;
mod violations;
mod waits;
