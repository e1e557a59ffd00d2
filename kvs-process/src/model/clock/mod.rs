//! The logical clocks that requests and responses carry.

mod dependencies;
mod timestamp;
mod vector_clock;

pub use dependencies::{CausalVersion, Dependencies};
pub use timestamp::HybridTimestamp;
pub use vector_clock::{Dot, ReplicaId, VectorClock};
