//! The interface between a key-value store and the simulator.
//!
//! A server is a [`process::Process`]: its state, and a method for each kind of event. `kvs-core` has the built-in
//! stores, and `kvs-sim` runs any store in a simulated world. Both depend on this crate, and neither on the other.
//!
//! This crate is `no_std`, and uses no sockets, threads, files or clocks: the caller supplies them. The exception
//! is the module `guard` of the feature `std`, which catches the panics of a user's code and notices if it hangs.
//!
//! # Modules
//!
//! - The step function and what it may use: [`process`], [`time`], [`choice`] (randomness), [`disk`], [`environment`].
//! - Operations and their results: [`key`], [`op`], [`command`], [`version`], [`request`], [`clock`], [`transaction`],
//!   [`workload`].
//! - The nodes of a cluster and what they send: [`node`], [`message`], [`notification`], the [`client`] and its
//!   [`routing`].
//! - What a server shows to checks and figures: [`status`], [`log`], [`invariant`].
//! - The traits for values and state machines: [`merge`], [`crdt`], [`machine`], [`data`], [`custom`].
//! - [`zoo`]: a store as a value, with its [`options`](mod@options), its [`rules`](mod@rules), the options of each
//!   shared [`component`], and its guarantees. [`fault`]: the kinds of fault that can end a guarantee, or that a search
//!   injects. [`catalog`]: the stores that have a name.

#![no_std]
// `wasm-pack test` selects this crate, too, but its tests are native.
#![cfg(not(all(any(test, doctest), target_arch = "wasm32")))]

#[macro_use]
extern crate alloc;
#[cfg(any(test, feature = "std"))]
extern crate std;

pub mod catalog;
pub mod choice;
pub mod chunked;
pub mod client;
pub mod clock;
pub mod command;
pub mod component;
pub mod crdt;
pub mod custom;
pub mod data;
pub mod disk;
pub mod environment;
pub mod erased;
pub mod fault;
#[cfg(feature = "std")]
pub mod guard;
pub mod invariant;
pub mod key;
pub mod log;
pub mod machine;
mod mark;
pub mod merge;
pub mod message;
pub mod node;
mod node_id;
pub mod notification;
pub mod op;
pub mod options;
pub mod process;
pub mod quorum;
pub mod quotes;
pub mod request;
pub mod routing;
pub mod rules;
pub mod shared;
pub mod sorted;
pub mod status;
pub mod time;
pub mod transaction;
pub mod version;
pub mod workload;
pub mod zoo;
