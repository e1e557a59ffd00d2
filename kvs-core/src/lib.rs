//! Distributed key-value stores as pure step functions.
//!
//! This crate is not a database. It is `no_std` and uses no sockets, threads, files or clocks: the caller supplies the
//! time and, if there is one, the network. (With the feature `std`, the [storage engines](storage::engine) can also use
//! a real directory.)
//!
//! A node is a [`process::Process`]: its state, and a `step` function that handles one event. `kvs-sim` runs such nodes
//! in a simulated world, and `kvs serve` as real processes.
//!
//! # Modules
//!
//! - The step function and what it may use: [`process`], [`time`], [`choice`] (randomness), [`disk`], [`environment`].
//! - Operations and their results: [`key`], [`op`], [`command`], [`version`], [`request`], [`transaction`].
//! - The components of a store: [`lattice`] and [`crdt`] (values that merge), [`storage`] (how values are stored),
//!   [`routing`] (which server gets a request), [`gossip`] (how replicas exchange writes without agreement),
//!   [`consensus`] (how servers agree on an order of requests), [`sharding`] (how keys are divided among servers).
//! - [`server`]: the programs of servers, which combine the components, and the client.
//! - [`custom`]: parts that a user has written, in place of the built-in ones. [`typed`]: the traits for that.
//! - [`examples`]: two stores that are written as a user would write them.
//! - [`zoo`]: the catalog of stores, with the components, options and guarantees of each. [`fault`]: the kinds of
//!   fault that can end a guarantee, or that a search injects.

#![no_std]
#![forbid(unsafe_code)]

#[macro_use]
extern crate alloc;
#[cfg(any(test, feature = "std"))]
extern crate std;
// The examples import `kvs_zoo::prelude`, so that the same files compile in a user's crate.
extern crate self as kvs_zoo;

pub mod choice;
pub mod command;
pub mod consensus;
pub mod crdt;
pub mod custom;
pub mod data;
pub mod disk;
pub mod environment;
pub mod erased;
pub mod examples;
pub mod fault;
pub mod gossip;
pub mod key;
pub mod lattice;
mod mark;
pub mod op;
pub(crate) mod options;
pub mod process;
pub mod quorum;
pub mod quotes;
pub mod request;
pub mod routing;
pub mod server;
pub mod sharding;
pub mod shared;
pub mod sorted;
pub mod storage;
pub mod time;
pub mod transaction;
pub mod typed;
pub mod version;
pub mod zoo;

use examples::prelude;
