//! The parts of a merged value, as a server's card shows them.

use alloc::vec::Vec;

use crate::model::{Dot, HybridTimestamp, Value, VectorClock};
use crate::node_id::NodeId;

/// One of the versions that a replica keeps of a key, with what a merge decides by.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ValuePart {
    /// The value, or `None` for a tombstone.
    pub value: Option<Value>,
    /// The metadata that a merge compares.
    pub basis: MergeBasis,
}

/// The part of a value's state that decides the result of a merge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MergeBasis {
    /// The writes that this version has seen, including its own.
    Clock(VectorClock),
    /// The clock of a whole set, which all of its elements share.
    ClockOfSet(VectorClock),
    /// One of several writes of which none has seen another.
    Sibling {
        /// The name of the write. Unlike a clock, it doesn't say what the write has seen.
        dot: Dot,
        /// The client that has made the write, if the value records that.
        writer: Option<NodeId>,
    },
    /// The time of the write, if the last write wins.
    Timestamp(HybridTimestamp),
    /// The Lamport time of the write, and the replica that has taken it.
    Lamport(u64, NodeId),
    /// How much each replica has added to a counter. Its subtractions are a second, negative entry, because a merge
    /// compares them separately.
    Counts(Vec<(NodeId, i128)>),
}
