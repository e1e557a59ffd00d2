//! How a [`Process`](crate::Process) shows itself in pictures and reports. All of this is optional.
//!
//! [`Process::status`](crate::Process::status) returns a [`ServerStatus`]. If the status includes a role, a term and a
//! log, searches aim their faults at the leader, and check the usual invariants of consensus.
//! [`Process::describe`](crate::Process::describe) gives each message a [`Label`].

pub use kvs_process::message::{Color, Label, MessageKind, Payload, RoundId, RoundStep, Routine};
pub use kvs_process::status::{
    Ballot, Field, LogEntry, Lookup, Memory, Record, ServerRole, ServerStatus, ServerValues, Term,
};
pub use kvs_process::store::Figure;
