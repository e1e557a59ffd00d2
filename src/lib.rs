//! Compose a distributed key-value store, and let a simulator find the run in which it fails.
//!
//! This is no database. Servers are pure step functions in a simulated world, with a network that loses messages,
//! disks that forget, and clocks that drift. **A run follows from its seed,** so each failure can be repeated and
//! shrunk.
//!
//! ```toml
//! [dependencies]
//! kvs-zoo = "0.1"
//! serde = { version = "1", features = ["derive"] } # For types of your own.
//!
//! [profile.dev.package."*"]
//! opt-level = 1 # Searches get several times faster. The first build then takes a few minutes.
//! ```
//!
//! # 1. Compose a store, and drive it
//!
//! A [`KVSServer`] has three parts: its values, a [`Backend`] that stores and replicates them, and a way of [`Routing`]
//! requests. A [`Cluster`] runs it step by step, and a [`Client`] sends requests.
//!
//! ```
//! use kvs_zoo::prelude::*;
//!
//! let store = KVSServer::<LastWriteWins, _, _>::new(Gossip::default(), RoundRobin).replicas(3);
//! let mut cluster = Cluster::new(&store, Seed(1))?;
//!
//! cluster.cut(["R1"], ["R2", "R3"])?;
//! cluster.client("Alice").at("R1").put("x", "1")?;
//! assert_eq!(cluster.client("Bob").at("R2").get("x")?, None); // A stale read.
//!
//! cluster.heal()?;
//! cluster.settle()?;
//! assert_eq!(cluster.client("Bob").at("R2").get("x")?.as_deref(), Some("1"));
//! # Ok::<(), Error>(())
//! ```
//!
//! # 2. Hunt for a run that fails
//!
//! [`hunt()`] simulates many runs with random requests and [`Fault`]s, and checks a [`Guarantee`] in each. In a test,
//! end the call with `?` or `unwrap()`. A [`Failure`] prints the reason, the smallest run, and how to repeat and watch
//! it.
//!
//! ```
//! use kvs_zoo::prelude::*;
//!
//! let store = KVSServer::<KeyValue, _, _>::new(Raft, RoundRobin);
//! hunt(&store).runs(20).check(Guarantee::Linearizability)?;
//!
//! let faster = store.local_reads();
//! let error = hunt(&faster).check(Guarantee::Linearizability).unwrap_err();
//! println!("{error}");
//! # Ok::<(), Error>(())
//! ```
//!
//! # 3. Bring a part of your own
//!
//! The page of each trait has a complete example with a bug, and says what is checked.
//!
//! | you write | implement | compose | check |
//! |---|---|---|---|
//! | a value that merges | [`Merge`], [`Crdt`] | `KVSServer::<Mine, _, _>::new(Gossip::default(), Sticky)` | `Convergence` |
//! | a state machine | [`StateMachine`] | `KVSServer::<Mine, _, _>::new(Raft, Leader)` | `Linearizability` |
//! | a whole protocol | [`Process`] | `KVSServer::<KeyValue, _, _>::new(Servers::<Mine>::new(), Sticky)` | most |
//! | an async server | `AsyncProcess` (feature `tokio`) | likewise, with `Servers::<Tokio<Mine>>::minimal()` | most |
//! | a router | [`Router`] | `KVSServer::<Siblings, _, _>::new(Gossip::default(), Mine)` | any |
//! | a storage engine | [`engine`] | `KVSServer::<Versioned, _, _>::new(OnDisk::<Mine>::new(), Sticky)` | `Durability` |
//!
//! Your types need [`Data`], which is a line of derives. A panic in your code fails the run like a broken guarantee, so
//! `assert!` is a way to state what must hold.
//!
//! A value from start to end follows. [`lattice`] has ready-made parts for one.
//!
//! ```
//! use std::collections::BTreeSet;
//!
//! use kvs_zoo::prelude::*;
//!
//! #[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
//! struct Cart(BTreeSet<String>);
//!
//! impl Merge for Cart {
//!     fn merge(&mut self, other: &Self) -> bool {
//!         let before = self.0.len();
//!         self.0.extend(other.0.iter().cloned());
//!         self.0.len() > before
//!     }
//! }
//!
//! impl Crdt for Cart {
//!     type Update = String;
//!
//!     fn update(&mut self, item: &String, _replica: Replica) {
//!         self.0.insert(item.clone());
//!     }
//!
//!     fn random_update(random: &mut Random<'_>) -> String {
//!         random.pick(&["eggs", "milk", "tea"]).into()
//!     }
//! }
//!
//! let store = KVSServer::<Cart, _, _>::new(Sharded::new(2, Gossip::default()), RoundRobin);
//!
//! let mut cluster = Cluster::new(&store, Seed(1))?;
//! cluster.client("Alice").update("cart", "milk".into())?;
//! cluster.client("Bob").update("cart", "eggs".into())?;
//! cluster.settle()?;
//! assert_eq!(cluster.client("Bob").value("cart")?, Some(Cart(["eggs".into(), "milk".into()].into())));
//!
//! hunt(&store).runs(20).check(Guarantee::Convergence)?;
//! # Ok::<(), Error>(())
//! ```
//!
//! # Keep the real clock out
//!
//! A simulated minute takes milliseconds. So a lease that reads `std::time::Instant` never expires, and a hunt passes
//! without testing it. The simulator can't notice that, but Clippy can. Save this as `clippy.toml` beside the
//! `Cargo.toml` of your store, and run `cargo clippy --all-targets -- -D warnings`:
//!
//! ```toml
#![doc = include_str!("../examples/lints/clippy.toml")]
//! ```
//!
//! # Further
//!
//! The repository's folder `examples` has a program for each store and each kind of part: `cargo run --example local`.
//! The *page* is the playground that shows runs in a browser: `scripts/serve` in the repository serves it, with its
//! book, at `http://127.0.0.1:8080`. `cargo install --path kvs-cli` there installs the command `kvs`.
//!
//! The protocols are in the crate `kvs-core`, the simulator in `kvs-sim`, and the checkers in `kvs-check`.

// `wasm-pack test` in the top folder would build the examples in these docs for WebAssembly, where no panic is caught.
#![cfg(not(all(doctest, target_arch = "wasm32")))]
#![warn(clippy::missing_errors_doc)]

#[cfg(feature = "tokio")]
mod asynchronous;
mod backend;
mod blueprint;
mod cluster;
mod crdt;
mod data;
pub mod engine;
mod error;
mod failure;
mod guard;
mod hunt;
pub mod lattice;
mod machine;
mod notes;
mod process;
mod routing;
mod server;
pub mod smr;
mod values;

pub use kvs_core::catalog;
pub use kvs_process::model::{Dot, KVStoreError, Merge, Replica, ReplicaId, VectorClock, Version, Versioned};
pub use kvs_process::process::NodeId;
pub use kvs_process::store::guard::watch;
pub use kvs_process::store::{Claim, Fault, Figure, Guarantee, Store, StoreInfo, Survives};
pub use kvs_sim::explore::Coverage;
pub use kvs_sim::search::{Replayed, Summary, Untested};

#[cfg(feature = "tokio")]
pub use crate::asynchronous::AsyncContext;
#[cfg(feature = "tokio")]
pub use crate::asynchronous::AsyncProcess;
#[cfg(feature = "tokio")]
pub use crate::asynchronous::Tokio;
pub use crate::backend::{
    Abd, Backend, Chain, EmbeddedDb, FlatFile, Gossip, InMemory, Local, MultiPaxos, PrimaryBackup, Rabia, Raft, Sharded,
};
pub use crate::cluster::{Client, Cluster, Messages};
pub use crate::crdt::*;
pub use crate::data::{Data, Random, Seed};
pub use crate::error::Error;
pub use crate::failure::Failure;
pub use crate::hunt::{Hunt, hunt};
// Only a glob keeps the docs that these modules add to traits of `kvs-core`.
pub use crate::machine::*;
#[doc(hidden)]
pub use crate::notes::write_note;
pub use crate::process::*;
pub use crate::routing::{Leader, Proxy, RoundRobin, Route, Router, Routing, Sticky};
pub use crate::server::KVSServer;
pub use crate::values::{Causal, KVSOperation, KVSResponse, KVStoreSMR, KeyValue, LastWriteWins, Siblings};

/// Everything in this crate and its modules, with `BTreeMap`, `Duration` and serde's two derives.
pub mod prelude {
    #[doc(no_inline)]
    pub use std::collections::BTreeMap;
    #[doc(no_inline)]
    pub use std::time::Duration;

    #[doc(no_inline)]
    pub use serde::Deserialize;
    #[doc(no_inline)]
    pub use serde::Serialize;

    #[doc(no_inline)]
    pub use crate::Abd;
    #[cfg(feature = "tokio")]
    #[doc(no_inline)]
    pub use crate::AsyncContext;
    #[cfg(feature = "tokio")]
    #[doc(no_inline)]
    pub use crate::AsyncProcess;
    #[doc(no_inline)]
    pub use crate::Backend;
    #[doc(no_inline)]
    pub use crate::Causal;
    #[doc(no_inline)]
    pub use crate::Chain;
    #[doc(no_inline)]
    pub use crate::Claim;
    #[doc(no_inline)]
    pub use crate::Client;
    #[doc(no_inline)]
    pub use crate::ClientId;
    #[doc(no_inline)]
    pub use crate::Cluster;
    #[doc(no_inline)]
    pub use crate::Color;
    #[doc(no_inline)]
    pub use crate::Context;
    #[doc(no_inline)]
    pub use crate::Crdt;
    #[doc(no_inline)]
    pub use crate::Data;
    #[doc(no_inline)]
    pub use crate::Dot;
    #[doc(no_inline)]
    pub use crate::EmbeddedDb;
    #[doc(no_inline)]
    pub use crate::Error;
    #[doc(no_inline)]
    pub use crate::Failure;
    #[doc(no_inline)]
    pub use crate::Fault;
    #[doc(no_inline)]
    pub use crate::Field;
    #[doc(no_inline)]
    pub use crate::FlatFile;
    #[doc(no_inline)]
    pub use crate::Gossip;
    #[doc(no_inline)]
    pub use crate::Guarantee;
    #[doc(no_inline)]
    pub use crate::Hunt;
    #[doc(no_inline)]
    pub use crate::InMemory;
    #[doc(no_inline)]
    pub use crate::Instant;
    #[doc(no_inline)]
    pub use crate::KVSOperation;
    #[doc(no_inline)]
    pub use crate::KVSResponse;
    #[doc(no_inline)]
    pub use crate::KVSServer;
    #[doc(no_inline)]
    pub use crate::KVStoreError;
    #[doc(no_inline)]
    pub use crate::KVStoreSMR;
    #[doc(no_inline)]
    pub use crate::Key;
    #[doc(no_inline)]
    pub use crate::KeyValue;
    #[doc(no_inline)]
    pub use crate::Label;
    #[doc(no_inline)]
    pub use crate::LastWriteWins;
    #[doc(no_inline)]
    pub use crate::Leader;
    #[doc(no_inline)]
    pub use crate::Local;
    #[doc(no_inline)]
    pub use crate::LogEntry;
    #[doc(no_inline)]
    pub use crate::Merge;
    #[doc(no_inline)]
    pub use crate::MessageKind;
    #[doc(no_inline)]
    pub use crate::MultiPaxos;
    #[doc(no_inline)]
    pub use crate::NodeId;
    #[doc(no_inline)]
    pub use crate::PrimaryBackup;
    #[doc(no_inline)]
    pub use crate::Process;
    #[doc(no_inline)]
    pub use crate::Proxy;
    #[doc(no_inline)]
    pub use crate::Rabia;
    #[doc(no_inline)]
    pub use crate::Raft;
    #[doc(no_inline)]
    pub use crate::Random;
    #[doc(no_inline)]
    pub use crate::Replica;
    #[doc(no_inline)]
    pub use crate::ReplicaId;
    #[doc(no_inline)]
    pub use crate::Request;
    #[doc(no_inline)]
    pub use crate::RequestId;
    #[doc(no_inline)]
    pub use crate::RoundRobin;
    #[doc(no_inline)]
    pub use crate::Route;
    #[doc(no_inline)]
    pub use crate::Router;
    #[doc(no_inline)]
    pub use crate::Routine;
    #[doc(no_inline)]
    pub use crate::Routing;
    #[doc(no_inline)]
    pub use crate::RuleSet;
    #[doc(no_inline)]
    pub use crate::Seed;
    #[doc(no_inline)]
    pub use crate::ServerRole;
    #[doc(no_inline)]
    pub use crate::ServerStatus;
    #[doc(no_inline)]
    pub use crate::ServerValues;
    #[doc(no_inline)]
    pub use crate::Servers;
    #[doc(no_inline)]
    pub use crate::Sharded;
    #[doc(no_inline)]
    pub use crate::SharedDisk;
    #[doc(no_inline)]
    pub use crate::Siblings;
    #[doc(no_inline)]
    pub use crate::Span;
    #[doc(no_inline)]
    pub use crate::StateMachine;
    #[doc(no_inline)]
    pub use crate::Sticky;
    #[doc(no_inline)]
    pub use crate::Store;
    #[doc(no_inline)]
    pub use crate::StoreInfo;
    #[doc(no_inline)]
    pub use crate::Summary;
    #[doc(no_inline)]
    pub use crate::Survives;
    #[doc(no_inline)]
    pub use crate::Term;
    #[doc(no_inline)]
    pub use crate::Time;
    #[cfg(feature = "tokio")]
    #[doc(no_inline)]
    pub use crate::Tokio;
    #[doc(no_inline)]
    pub use crate::TransactionOp;
    #[doc(no_inline)]
    pub use crate::Value;
    #[doc(no_inline)]
    pub use crate::VectorClock;
    #[doc(no_inline)]
    pub use crate::Version;
    #[doc(no_inline)]
    pub use crate::Versioned;
    #[doc(no_inline)]
    pub use crate::engine::*;
    #[doc(no_inline)]
    pub use crate::hunt::hunt;
    #[doc(no_inline)]
    pub use crate::lattice::*;
    #[doc(no_inline)]
    pub use crate::note;
    #[doc(no_inline)]
    pub use crate::option;
    #[doc(no_inline)]
    pub use crate::options;
    #[doc(no_inline)]
    pub use crate::rules;
    #[doc(no_inline)]
    pub use crate::smr::*;
}

/// Runs the Rust of the README as a test.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
