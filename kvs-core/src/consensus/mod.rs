//! Agreement: protocols by which several servers execute the same requests in the same order.
//!
//! The servers agree on one sequence of [`LogCommand`]s. Each server applies it, slot by slot, to its
//! [`Machine`](crate::storage::Machine) through its [`ReplicaContext`], which also collects the [`Reply`]s for clients.
//! The server sends them.

mod command;
mod members;
pub mod paxos;
pub mod primary_backup;
pub mod rabia;
pub mod raft;
mod reads;
mod replica_context;
mod status;
#[cfg(test)]
mod test_host;
pub mod vr;

pub use command::{LogCommand, Reply};
pub use members::Members;
pub(crate) use reads::READS;
pub use reads::ReadMode;
pub use replica_context::ReplicaContext;
pub use status::{EntryState, LogEntry, ServerRole, ServerStatus, Term};
