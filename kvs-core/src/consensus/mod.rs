//! Agreement: protocols by which several servers execute the same requests in the same order.
//!
//! The servers agree on one sequence of `LogCommand`s. Each server applies it, slot by slot, to its
//! [`Machine`](crate::storage::Machine) through its [`ReplicaContext`], which also collects the [`Reply`]s for clients.
//! The server sends them. The protocols are in [`stores`](crate::stores).

mod agreement;
mod replica_context;
#[cfg(test)]
pub(crate) mod test_host;

pub use agreement::{Agreement, AgreementProgress, ReplyRoute};
pub use replica_context::{FOREIGN_SNAPSHOT, ReplicaContext, Reply};
