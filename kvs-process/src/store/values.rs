//! The values of a store: the `V` of its type.

use alloc::boxed::Box;
use alloc::vec::Vec;

use super::{Claim, ClusterConfig, OptionError, Vocabulary};
use crate::client::ClientNode;
use crate::data::{Boxable, Boxed};
use crate::model::{KeyValue, MachineState, OperationKinds, Stored, Workload};
use crate::options::Options;
use crate::process::{NodeId, Server};

/// A type of values with its options. It states what servers start with, and what clients and checks must know.
pub trait ValueType: Options + Boxable {
    /// Returns what a server stores before the first write.
    fn initial_state(&self) -> InitialState;

    /// Returns how replicas merge two values. None if servers execute requests in one order.
    fn merging(&self) -> Option<Merging> {
        None
    }

    /// Returns the kind of data that requests are about.
    fn workload(&self) -> Workload {
        Workload::Map
    }

    /// Returns the kinds of operation that the store takes, given those that its protocol takes by itself.
    fn operations(&self, of_protocol: OperationKinds) -> OperationKinds {
        of_protocol
    }

    /// Returns the guarantees of the store, given those of its protocol.
    fn claims(&self, of_protocol: Vec<Claim>) -> Vec<Claim> {
        of_protocol
    }

    /// Whether a value can vanish to make room for others.
    fn evicts(&self) -> bool {
        false
    }

    /// Turns a plain client into one of this store.
    fn client(&self, config: &ClusterConfig, plain: ClientNode) -> ClientNode {
        let _ = config;
        plain
    }

    /// Returns a function that creates the timestamp server, if clients run transactions with its help.
    fn timestamp_server(&self) -> Option<fn(NodeId) -> Server> {
        None
    }

    /// Returns the messages and timers that its clients add to those of the protocol.
    fn vocabulary(&self) -> Vocabulary {
        Vocabulary::default()
    }

    /// Checks that it fits the other parts of the store.
    fn validate(&self, config: &ClusterConfig) -> Result<(), OptionError> {
        let _ = config;
        Ok(())
    }
}

/// Any type of values with its options.
pub type AnyValueType = Boxed<dyn ValueType>;

impl AnyValueType {
    /// Erases a type of values.
    pub fn new(values: impl ValueType) -> Self {
        Self(Box::new(values))
    }
}

/// The state of a server before the first write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum InitialState {
    /// The state of the machine that executes all requests.
    Machine(MachineState),
    /// The value of each key, which replicas merge.
    Crdt(Stored),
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
    /// A merge about which the checks assume nothing.
    pub const UNSTATED: Self = Self { resolution: None, causality: None };
}

/// Which of two concurrent writes survives a merge.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConflictResolution {
    /// Both, as siblings, until a client that has read them writes.
    Siblings,
    /// The one with the later timestamp.
    Timestamp,
    /// The one that comes later in an order that extends causality. It may be the one that was written first.
    LogicalOrder,
}

/// How a value records which writes it has seen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CausalityTracking {
    /// Each write has a dot, so a write or a delete replaces exactly those that its client knew.
    Dots,
    /// Each write names the versions, of all keys, that it depends on.
    Dependencies,
}

impl Options for KeyValue {}

impl ValueType for KeyValue {
    fn initial_state(&self) -> InitialState {
        InitialState::Machine(MachineState::new(self.clone()))
    }
}

/// A user's state machine or CRDT.
impl Options for InitialState {}

impl ValueType for InitialState {
    fn initial_state(&self) -> InitialState {
        self.clone()
    }

    fn merging(&self) -> Option<Merging> {
        matches!(self, Self::Crdt(_)).then_some(Merging::UNSTATED)
    }
}
