//! The storage layer: the data structures that hold a server's values.
//!
//! Servers that agree on an order of requests execute them on a [`Machine`]. It combines a state machine, such as
//! [`KVSCore`] or the richer store in [`smr`], with a client table ([`Sessions`]) that detects retries. If the keys are
//! sharded, its [`Group`] tracks which keys the replicas own.
//!
//! Servers that execute requests as they arrive keep [`Entries`] instead: either plain values, or a [`LatticeKVSCore`]
//! whose values are merged with those of other replicas.
//!
//! The [`engine`] module is independent of `Machine` and `Entries`. It keeps versioned values in memory or in files.

pub mod engine;
mod entries;
mod group;
mod lattice_core;
mod machine;
mod moves;
mod sessions;
pub mod smr;

pub use entries::{Entries, WriteOutcome};
pub use group::{Group, GroupSnapshot};
pub use lattice_core::LatticeKVSCore;
pub use machine::{Machine, MachineSnapshot};
pub use sessions::{RequestStatus, Sessions};

/// A plain map from keys to values. The original KVS Zoo has this name for [`KeyValue`](kvs_process::model::KeyValue).
pub type KVSCore = kvs_process::model::KeyValue;
