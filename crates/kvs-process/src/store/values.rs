//! The types of values that a store can hold, independently of the protocol that replicates them.
//!
//! A [`ValueType`] is either a state machine, which executes requests in one order, or a CRDT, whose replicas accept
//! writes independently and merge them later.

use alloc::boxed::Box;
use alloc::vec::Vec;

use super::{Claim, ClusterConfig, OptionError, Vocabulary};
use crate::client::ClientNode;
use crate::data::{Boxable, Boxed};
use crate::model::{KeyValue, MachineState, OperationKinds, StoredCrdt, Workload};
use crate::options::Options;
use crate::process::{NodeId, Server};

/// The type of a store's values. It defines the servers' initial state, and what clients and checks can assume.
pub trait ValueType: Options + Boxable {
    /// Returns what a server stores before the first write.
    fn initial_state(&self) -> InitialState;

    /// Returns how replicas merge two values. `None` if servers execute requests in one order.
    fn merging(&self) -> Option<Merging> {
        None
    }

    /// Returns the kind of data that requests operate on, such as a map or a counter.
    fn workload(&self) -> Workload {
        Workload::Map
    }

    /// Returns the kinds of operation that the store supports, given the kinds that its protocol supports.
    fn operations(&self, protocol_operations: OperationKinds) -> OperationKinds {
        protocol_operations
    }

    /// Returns the claims of the store, given the claims of its protocol.
    fn claims(&self, protocol_claims: Vec<Claim>) -> Vec<Claim> {
        protocol_claims
    }

    /// Whether a full store may evict entries to make room for others, as a cache does.
    fn evicts(&self) -> bool {
        false
    }

    /// Adapts a newly created client to this value type, for example by installing a
    /// [library](ClientNode::with_library).
    fn client(&self, config: &ClusterConfig, plain: ClientNode) -> ClientNode {
        let _ = config;
        plain
    }

    /// Returns a function that creates the timestamp server, if clients run transactions with its help.
    fn timestamp_server(&self) -> Option<fn(NodeId) -> Server> {
        None
    }

    /// Returns the messages and timers that this value type uses in addition to the protocol's.
    fn vocabulary(&self) -> Vocabulary {
        Vocabulary::default()
    }

    /// Checks that this value type is compatible with the rest of the configuration.
    fn validate(&self, config: &ClusterConfig) -> Result<(), OptionError> {
        let _ = config;
        Ok(())
    }
}

/// Any type of values with its options.
pub type AnyValueType = Boxed<dyn ValueType>;

impl AnyValueType {
    /// Boxes a value type as a trait object.
    pub fn new(values: impl ValueType) -> Self {
        Self(Box::new(values))
    }
}

/// The state of a server before the first write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum InitialState {
    /// The state of the machine that executes all requests.
    Machine(MachineState),
    /// The CRDT value that each key starts with.
    Crdt(StoredCrdt),
}

/// How replicas merge two values of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Merging {
    /// Which of two concurrent writes survives.
    pub resolution: Option<ConflictResolution>,
    /// How a value records which writes it has seen.
    pub causality: Option<CausalityTracking>,
}

impl Merging {
    /// Describes a merge whose rules are unknown, as in a user's CRDT.
    pub const UNSTATED: Self = Self {
        resolution: None,
        causality: None,
    };
}

/// Which of two concurrent writes survives a merge.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConflictResolution {
    /// Both writes survive as siblings, until a client that has read them overwrites them.
    Siblings,
    /// The write with the later timestamp wins.
    Timestamp,
    /// The later write in a logical order wins. That order respects causality, but not necessarily real time.
    LogicalOrder,
}

/// How a value records which writes it has seen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CausalityTracking {
    /// Each write has a unique ID, called a dot. A write or a delete replaces exactly the writes that its client has
    /// seen.
    Dots,
    /// Each write lists the versions that it depends on, including versions of other keys.
    Dependencies,
}

impl Options for KeyValue {}

impl ValueType for KeyValue {
    fn initial_state(&self) -> InitialState {
        InitialState::Machine(MachineState::new(self.clone()))
    }
}

impl Options for InitialState {}

/// A user's state machine or CRDT has no options, so its initial state serves as its value type.
impl ValueType for InitialState {
    fn initial_state(&self) -> InitialState {
        self.clone()
    }

    fn merging(&self) -> Option<Merging> {
        matches!(self, Self::Crdt(_)).then_some(Merging::UNSTATED)
    }
}
