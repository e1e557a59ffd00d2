//! The interface between a key-value store and the simulator.
//!
//! A server is a [`process::Process`]: its state, and a method for each kind of event. `kvs-core` has the built-in
//! stores, and `kvs-sim` runs any store in a simulated world. Both depend on this crate, but not on each other.
//!
//! This crate is `no_std`, and uses no sockets, threads, files or clocks: the caller supplies them. The exception
//! is the module `guard` of the feature `std`, which catches the panics of a user's code and notices if it hangs.
//!
//! # Modules
//!
//! Each module depends only on the modules listed before it.
//!
//! - The basics: [`data`] and its encoding, [`time`], [`random`] numbers, and how to declare [`options`](mod@options)
//!   and safety rules.
//! - What stores are made of: the data [`model`], the parts of [`replication`], [`routing`] to shards, and the
//!   [`disk`].
//! - Nodes: a server shows a [`status`], sends a [`message`], and is a [`process`]. A [`client`] sends it requests.
//! - [`store`]: a whole store as a value, with its options, guarantees and invariants.

#![no_std]

#[macro_use]
extern crate alloc;
#[cfg(any(test, feature = "std"))]
extern crate std;

pub mod client;
pub mod data;
pub mod disk;
mod mark;
pub mod message;
pub mod model;
mod node_id;
pub mod options;
pub mod process;
pub mod random;
pub mod replication;
pub mod routing;
pub mod status;
pub mod store;
pub mod time;
