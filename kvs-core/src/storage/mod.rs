//! The storage layer: the stores that hold a server's values, and the engines below them.

pub mod engine;
mod entries;
mod group;
mod lattice_core;
mod machine;
mod moves;
pub mod smr;

pub use entries::Entries;
pub use group::{Group, GroupSnapshot};
pub use lattice_core::LatticeKVSCore;
pub use machine::{Known, Machine, MachineSnapshot, Sessions};

/// The name of [`KeyValue`](kvs_process::model::KeyValue) in the original KVS Zoo.
pub type KVSCore = kvs_process::model::KeyValue;
