//! Distributed key-value stores as pure step functions.
//!
//! This crate is not a database. It is `no_std` and uses no sockets, threads, files or clocks: the caller supplies the
//! time and, if there is one, the network. (With the feature `std`, the [storage engines](storage::engine) can also use
//! a real directory.)
//!
//! A server is a [`Process`](kvs_process::process::Process): its state, and a method for each kind of event. `kvs-sim`
//! runs such servers in a simulated world, and `kvs serve` as real processes.
//!
//! # Modules
//!
//! - The components of a store: [`lattice`] and [`crdt`] (values that merge), [`storage`] (how values are stored),
//!   [`gossip`] (how replicas exchange writes without agreement), [`consensus`] (how servers agree on an order of
//!   requests), [`sharding`] (how keys are divided among servers), [`transactions`] (how several keys change
//!   atomically).
//! - [`server`]: the servers that several stores share, which combine the components.
//! - [`stores`]: the built-in stores.
//! - [`catalog`]: the list of those stores.
//!
//! The stores are written against [`kvs_process`], which has `Process`, requests, time and the disk.

#![no_std]

#[macro_use]
extern crate alloc;
#[cfg(any(test, feature = "std"))]
extern crate std;

pub mod catalog;
pub mod consensus;
pub mod crdt;
pub mod gossip;
pub mod lattice;
pub mod server;
pub mod sharding;
pub mod storage;
pub mod stores;
pub mod transactions;
