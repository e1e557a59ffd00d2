//! The data model: what clients ask of a store, what it answers, and the traits of the values that it keeps.
//!
//! - A [`KVSOperation`] on a [`Key`] travels in a [`Request`], and gets a [`KVSResponse`]. [`transaction`] has the
//!   operations of transactions.
//! - Replicas that gossip keep a [`Crdt`] under each key, which is a [`Merge`] with updates. A [`VectorClock`] and the
//!   other logical clocks say which write has seen which.
//! - Servers that agree on an order run a [`StateMachine`].

mod clock;
mod command;
mod crdt;
mod key;
mod laws;
mod machine;
mod merge;
mod notification;
mod operation;
mod operation_kind;
mod request;
pub mod transaction;
mod version;
mod workload;

pub use self::clock::{CausalVersion, Dependencies, Dot, HybridTimestamp, ReplicaId, VectorClock};
pub(crate) use self::command::write_list;
pub use self::command::{BatchData, BatchResult, KVStoreError};
pub use self::crdt::{AnyCrdt, ByReading, Clocks, Crdt, CrdtWrite, Flaw, Replica, Stored};
pub use self::key::{ClientId, Key, RequestId, Sender, TooLong, Value};
pub use self::laws::{BrokenLaw, Join, Law, check_laws};
pub use self::machine::{
    AnyMachine, KeyValue, MachineState, Snapshot, StateMachine, from_answer, from_op, takes_operations, to_op,
};
pub(crate) use self::machine::{from_request, to_answer};
pub use self::merge::{Merge, is_at_most};
pub use self::notification::{Cause, ChangeNotification, ChangePosition, PublishedChange, Queued, SubscriptionId};
pub use self::operation::{
    BatchOperation, Commands, CustomOp, KVSOperation, KVSResponse, KeyEntry, KeyMove, Keyless, MoveStep, NoBatch,
    OperationOf, Outcome, ShownValues,
};
pub use self::operation_kind::{OperationKind, OperationKinds};
pub use self::request::{Request, Response, Seen, Write};
pub use self::version::{Generation, Version, Versioned};
pub use self::workload::{ObjectModel, ObjectType, UpdateType, Workload, numbered_key};
