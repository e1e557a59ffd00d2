//! The data model: what clients ask of a store, what it answers, and the traits of the values that it keeps.
//!
//! - A client sends a [`KVSOperation`] inside a [`Request`], and gets a [`KVSResponse`] back. The operations of
//!   transactions are in [`transaction`].
//! - In gossip-based stores, each [`Key`] holds a [`Crdt`]: a value that replicas update independently and then
//!   [`Merge`]. Logical clocks such as [`VectorClock`] track the causal order of the writes.
//! - In consensus-based stores, all servers apply the same commands in the same order to a [`StateMachine`].

mod batch;
mod clock;
mod crdt;
mod error;
mod key;
mod laws;
mod machine;
mod merge;
mod notification;
mod operation;
mod operation_kind;
mod request;
mod request_id;
mod response;
pub mod transaction;
mod version;
mod workload;

pub use self::batch::{BatchData, BatchResult};
pub use self::clock::{CausalVersion, Dependencies, Dot, HybridTimestamp, ReplicaId, VectorClock};
pub use self::crdt::{AnyCrdt, ByReading, Clocks, Crdt, CrdtWrite, Flaw, MergeBasis, Replica, StoredCrdt, ValuePart};
pub use self::error::KVStoreError;
pub use self::key::{Key, TooLong, Value};
pub use self::laws::{BrokenLaw, Join, Law, check_laws};
pub use self::machine::{
    AnyMachine, KeyValue, MachineState, Snapshot, StateMachine, from_op, from_response, takes_operations, to_op,
};
pub(crate) use self::machine::{from_request, to_response};
pub use self::merge::{Merge, is_at_most};
pub use self::notification::{Cause, ChangeNotification, ChangePosition, PublishedChange, Queued, SubscriptionId};
pub use self::operation::{
    BatchOperation, Commands, CustomOp, KVSOperation, KeyMove, Keyless, MoveStep, NoBatch, OperationOf,
};
pub use self::operation_kind::{OperationKind, OperationKinds};
pub use self::request::{Request, Response, Seen, Write};
pub use self::request_id::{ClientId, RequestId, Sender};
pub use self::response::{DisplayValues, KVSResponse, KeyEntry, Outcome};
pub use self::version::{Generation, Version, Versioned};
pub use self::workload::{ObjectModel, ObjectType, UpdateType, Workload, numbered_key};
