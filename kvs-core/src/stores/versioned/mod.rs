//! The versioned store: a single server whose puts name the version that they replace.
//!
//! [`VersionedServer`] handles the messages, and keeps its values in a storage engine behind [`KeyValueServer`]. It
//! doesn't remember its replies, so a retried put can conflict with its own first attempt. The client library, the
//! [`clerk`], works out what a client can conclude in that case. Both sides can drop messages on purpose to provoke
//! such retries.
//!
//! # Reading order
//!
//! 1. `message.rs` has the two messages.
//! 2. `server.rs` handles a request, and `storage.rs` executes it on an [engine](crate::storage::engine).
//! 3. `clerk.rs` retries, and decides what a response proves.
//!
//! Recovery is in `disk.rs`, display in `show.rs`, and the simulator's checks in `invariants.rs`.

pub mod clerk;
mod invariants;
mod message;
mod options;
mod packet_loss;
mod server;
mod show;
mod storage;
mod store;

pub use self::message::ClerkMessage;
pub use self::options::{Rule, VersionedOptions};
pub use self::packet_loss::PacketLossWrapper;
pub use self::server::disk::NEW_GENERATION;
pub use self::server::{COPY_DROPPED, REPLY_DROPPED, VERSION_CONFLICT, VersionedServer};
pub use self::storage::KeyValueServer;
pub use self::store::{ConditionalPuts, store};
