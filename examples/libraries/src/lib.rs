//! Adapters that run published consensus libraries in the simulator. The adapter for noraft is in `book/code`.
//!
//! The adapters define no invariants. Each one reports its server's role, term and log in `status`, which is enough for
//! the simulator to check the standard consensus invariants.

pub mod openraft;
pub mod raft_rs;
