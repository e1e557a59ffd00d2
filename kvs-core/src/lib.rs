//! Distributed key-value stores as pure step functions.
//!
//! This crate is not a database. It is `no_std` and uses no sockets, threads, files or clocks: the caller supplies the
//! time and, if there is one, the network. (With the feature `std`, the [storage engines](storage::engine) can also use
//! a real directory.)
//!
//! A server is a [`process::Process`]: its state, and a method for each kind of event. `kvs-sim` runs such servers in a
//! simulated world, and `kvs serve` as real processes.
//!
//! # Modules
//!
//! - The step function and what it may use: [`process`], [`time`], [`choice`] (randomness), [`disk`], [`environment`].
//! - Operations and their results: [`key`], [`op`], [`command`], [`version`], [`request`], [`transaction`],
//!   [`workload`].
//! - The components of a store: [`lattice`] and [`crdt`] (values that merge), [`storage`] (how values are stored),
//!   [`routing`] (which server gets a request), [`gossip`] (how replicas exchange writes without agreement),
//!   [`consensus`] (how servers agree on an order of requests), [`sharding`] (how keys are divided among servers).
//! - [`server`]: the servers that several stores share, which combine the components, and the client.
//! - [`machine`], [`data`], [`custom`]: the traits for a user's types.
//! - [`zoo`]: a store as a value, with its components, [`options`](mod@options) and guarantees. [`fault`]: the
//!   kinds of fault that can end a guarantee, or that a search injects.
//! - [`invariant`]: the trait by which a store checks its own state and messages in a simulation.
//! - [`stores`]: the built-in stores. [`catalog`]: their list.

#![no_std]
#![forbid(unsafe_code)]

#[macro_use]
extern crate alloc;
#[cfg(any(test, feature = "std"))]
extern crate std;
// Followers and Dynamo import `kvs_zoo::prelude`, so that the same files compile in a user's crate.
extern crate self as kvs_zoo;

pub mod catalog;
pub mod choice;
mod chunked;
pub mod command;
pub mod consensus;
pub mod crdt;
pub mod custom;
pub mod data;
pub mod disk;
pub mod environment;
pub mod erased;
pub mod fault;
pub mod gossip;
pub mod invariant;
pub mod key;
pub mod lattice;
mod log;
pub mod machine;
mod mark;
mod message;
mod node_id;
pub mod op;
pub mod options;
pub mod process;
pub mod quorum;
pub mod quotes;
pub mod request;
pub mod routing;
pub mod rules;
pub mod server;
pub mod sharding;
pub mod shared;
pub mod sorted;
pub mod status;
pub mod storage;
pub mod stores;
pub mod time;
pub mod transaction;
pub mod version;
pub mod workload;
pub mod zoo;

/// The part of the preludes of `std` and `kvs-zoo` that Followers and Dynamo use.
mod prelude {
    pub(crate) use alloc::collections::BTreeMap;
    pub(crate) use alloc::string::String;
    pub(crate) use alloc::vec::Vec;

    pub(crate) use serde::{Deserialize, Serialize};

    pub(crate) use crate::op::{KVSOperation, KVSResponse, Key, RequestId, Value};
    pub(crate) use crate::options::{option, options};
    pub(crate) use crate::process::{Color, Context, Label, MessageKind, NodeId, Process};
    pub(crate) use crate::request::Request;
    pub(crate) use crate::status::{LogEntry, ServerRole, ServerStatus, ServerValues};
    pub(crate) use crate::time::{Instant, Span, Time};
}
