//! Logical clocks, which order writes without relying on synchronized wall clocks.
//!
//! - A [`VectorClock`] can tell whether two writes are causally related or concurrent.
//! - A [`HybridTimestamp`] respects causality and stays close to wall-clock time.
//! - A [`CausalVersion`] is a Lamport timestamp. [`Dependencies`] lists the versions that a write depends on.

mod dependencies;
mod timestamp;
mod vector_clock;

pub use dependencies::{CausalVersion, Dependencies};
pub use timestamp::HybridTimestamp;
pub use vector_clock::{Dot, ReplicaId, VectorClock};
