//! Compose a distributed key-value store, and let a simulator find the run in which it fails.
//!
//! This is not a database. Servers are pure step functions in a simulated world, with a network that loses messages,
//! disks that forget, and clocks that drift. **A run is determined by its seed,** so each failure can be repeated and
//! shrunk.
//!
//! ```toml
//! [dependencies]
//! kvs-zoo = "0.1"
//! serde = { version = "1", features = ["derive"] } # For types of your own.
//!
//! [profile.dev]
//! debug = false # These two lines shorten the first build a lot.
//! lto = "off"
//! opt-level = 1 # Searches get several times faster.
//! ```
//!
//! **To test a protocol of your own,** implement [`Process`], and give it to [`Servers`], whose docs have a complete
//! test with two invariants. The rest of this page begins with the built-in stores.
//!
//! # 1. Compose a store, and drive it
//!
//! A [`KVSServer`] has three parts: its [`values`], a [`backend`] that stores and replicates them, and a way of
//! [`routing`] requests. A [`Cluster`] runs it step by step, and a [`Client`] sends requests.
//!
//! ```
//! use kvs_zoo::backend::Gossip;
//! use kvs_zoo::prelude::*;
//! use kvs_zoo::values::LastWriteWins;
//!
//! let store = KVSServer::<LastWriteWins, _, _>::new(Gossip::default(), RoundRobin).replicas(3);
//! let mut cluster = Cluster::new(&store, Seed(1))?;
//!
//! cluster.cut([NodeId(0)], [NodeId(1), NodeId(2)])?;
//! cluster.client("Alice").at(NodeId(0)).put("x", "1")?;
//! assert_eq!(cluster.client("Bob").at(NodeId(1)).get("x")?, None); // A stale read.
//!
//! cluster.heal()?;
//! cluster.settle()?;
//! assert_eq!(cluster.client("Bob").at(NodeId(1)).get("x")?.as_deref(), Some("1"));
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
//! use kvs_zoo::backend::Raft;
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
//! The docs of each trait have a complete example with a bug, and say what is checked.
//!
//! | you write | implement | compose | check |
//! |---|---|---|---|
//! | a CRDT | [`Merge`], [`Crdt`] | `KVSServer::<Mine, _, _>::new(Gossip::default(), Sticky)` | `Convergence` |
//! | a state machine | [`StateMachine`] | `KVSServer::<Mine, _, _>::new(Raft, Leader)` | `Linearizability` |
//! | a whole protocol | [`Process`] | `Servers::<Mine>::new(3)` | most |
//! | an async server | `AsyncProcess` (feature `tokio`) | `Servers::<Tokio<Mine>>::minimal(3)` | most |
//! | a router | [`Router`](routing::Router) | `KVSServer::<Siblings, _, _>::new(Gossip::default(), Mine)` | any |
//! | storage | [`engine`] | `KVSServer::<Versioned, _, _>::new(OnDisk::<Mine>::new(), Sticky)` | `Durability` |
//!
//! Your types must be [`Data`], which only takes a few derives. A panic in your code fails the run like a broken
//! guarantee, so `assert!` is a way to state what must hold.
//!
//! Here is a complete example of a value that merges. [`lattice`] has ready-made parts for such values.
//!
//! ```
//! use std::collections::BTreeSet;
//!
//! use kvs_zoo::backend::{Gossip, Sharded};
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
//! # Features
//!
//! | feature | adds |
//! |---|---|
//! | `stores` (default) | [`KVSServer`] and the built-in stores |
//! | `html` (default) | an HTML file with a diagram for each run that fails |
//! | `tokio` | the module `asynchronous`, for servers that are written for tokio |
//!
//! A test of your own [`Process`] compiles faster with `default-features = false`. Add `features = ["html"]` if you
//! want the diagrams.
//!
//! # Further
//!
//! The repository's `examples` folder has a program for each store and for each kind of part that you can write. Try
//! `cargo run --example local`.
//!
//! The *playground* shows runs in a browser. Run `trunk serve` in the repository to serve the playground and its book
//! at `http://127.0.0.1:8080`. To install the `kvs` command, run `cargo install --path kvs-cli`.
//!
//! The protocols are in the crate `kvs-core`, the simulator in `kvs-sim`, and the checkers in `kvs-check`. `Process`
//! and its macros are defined in `kvs-process`, so their examples import from that crate. In your own code, import them
//! from the [`prelude`].

// Skip the doctests on WebAssembly, where panics can't be caught. Otherwise, `wasm-pack test` in the top folder would
// build them.
#![cfg(not(all(doctest, target_arch = "wasm32")))]
#![warn(clippy::missing_errors_doc)]

#[cfg(feature = "tokio")]
pub mod asynchronous;
#[cfg(feature = "stores")]
pub mod backend;
mod cluster;
#[cfg(feature = "stores")]
mod crdt;
mod data;
#[cfg(feature = "stores")]
pub mod engine;
mod erased_store;
mod error;
mod failure;
mod hunt;
pub mod lattice;
mod machine;
mod notes;
mod process;
pub mod routing;
#[cfg(feature = "stores")]
mod server;
mod servers;
#[cfg(feature = "stores")]
pub mod smr;
pub mod status;
pub mod values;

pub use kvs_process::model::{Merge, Request, RequestId};
pub use kvs_process::process::{Context, NodeId};
pub use kvs_process::store::guard::watch;
pub use kvs_process::store::{Claim, Fault, Guarantee, Survives};
pub use kvs_search::explore::Coverage;
pub use kvs_search::search::{Replayed, Summary, Untested};

pub use crate::cluster::{Client, Cluster, Messages};
#[cfg(feature = "stores")]
pub use crate::crdt::*;
pub use crate::data::{Data, Random, Seed};
pub use crate::erased_store::Testable;
pub use crate::error::Error;
pub use crate::failure::Failure;
pub use crate::hunt::{Hunt, hunt};
// `crdt`, `machine` and `process` add docs to traits of `kvs-process`. Rustdoc keeps those docs only if the modules are
// re-exported with a glob.
pub use crate::machine::*;
#[doc(hidden)]
pub use crate::notes::write_note;
pub use crate::process::*;
#[cfg(feature = "stores")]
pub use crate::server::KVSServer;
pub use crate::servers::Servers;

/// The named stores that the playground and the command `kvs` offer. [`Servers::into_store`] adds yours.
pub mod catalog {
    #[cfg(feature = "stores")]
    pub use kvs_core::catalog::built_in;
    pub use kvs_process::store::{Catalog, CatalogError, Store, StoreInfo};
}

/// Disk access for servers that manage their own files. Most servers only need [`Context::save`] and
/// [`Context::durably`].
pub mod disk {
    pub use kvs_process::disk::{Disk, StorageFault};
    pub use kvs_process::process::{SharedDisk, SyncContext};
}

/// Declares the [options](Process::Options) of a process, and the safety rules that a test can switch off.
pub mod options {
    pub use kvs_process::options::{RuleSet, option, options, rules};
}

/// Simulated time, in microseconds.
pub mod time {
    pub use kvs_process::time::{Instant, Span, Time};
}

/// The names that nearly every protocol and test needs, including `BTreeMap`, `Duration` and serde's two derives.
///
/// The built-in parts of a `KVSServer` aren't here. They are in the modules `backend` and [`values`].
pub mod prelude {
    #[doc(no_inline)]
    pub use std::{collections::BTreeMap, time::Duration};

    #[doc(no_inline)]
    pub use serde::{Deserialize, Serialize};

    #[doc(no_inline)]
    pub use crate::{
        Claim, Cluster, Context, Error, Fault, Guarantee, Merge, NodeId, Process, Random, Request, RequestId, Seed,
        Servers, StateMachine, Survives,
        hunt::hunt,
        lattice::{Replica, VectorClock},
        note,
        options::{RuleSet, option, options, rules},
        routing::{Failover, Leader, RoundRobin, Sticky},
        time::{Instant, Span},
        values::{KVSOperation, KVSResponse, Key, KeyValue, Value},
    };
    #[cfg(feature = "stores")]
    #[doc(no_inline)]
    pub use crate::{Crdt, KVSServer};
}

/// Runs the code examples of the README as doctests.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
