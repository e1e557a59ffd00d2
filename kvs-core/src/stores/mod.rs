//! The built-in stores. Each module has a store's servers, options and guarantees, and a function `store` that returns
//! it as a value. [`catalog`](crate::catalog) lists them.

pub mod abd;
pub mod local;
pub mod paxos;
pub mod primary_backup;
pub mod rabia;
pub mod raft;
pub mod replicated;
pub mod sharded;
pub mod sharded_causal;
pub mod sharded_raft;
pub mod sharded_replicated;
mod shared_invariants;
pub mod transactions;
pub mod versioned;
