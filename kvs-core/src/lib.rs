//! Distributed key-value stores as pure step functions.
//!
//! This page is a tour of the five stores of Joe Hellerstein's [KVS Zoo](https://github.com/jhellerstein/kvs_zoo). Each
//! adds one idea. Paths start at `kvs-core/src`, and those with a leading `/` at the top of the repository.
//!
//! # The five stores
//!
//! 1. **[Local](stores::local)** is one server with a map, so the last write wins. Read the map in
//!    `/crates/kvs-process/src/model/machine/key_value.rs`, and then `server/direct/requests.rs`. The next three stores
//!    use the same server.
//! 2. **[Replicated](stores::replicated)** adds copies. A replica answers alone, tells the others later, and merges
//!    what they tell it. Read the merge in `storage/lattice_core.rs`, and then `gossip/mod.rs` and `gossip/rumor.rs`.
//! 3. **[Sharded](stores::sharded)** divides the keys among servers instead. A proxy hashes each key to find its shard.
//!    Read the ring in `/crates/kvs-process/src/routing/ring.rs`, and then `server/proxy.rs`.
//! 4. **[Sharded + replicated](stores::sharded_replicated)** gives each shard replicas that gossip, and lets clients
//!    find the shard without a proxy. It adds causal consistency: a write stays hidden until the writes that it depends
//!    on have arrived. Read `lattice/causal_wrapper.rs`, and then `seen.rs` and `visibility.rs` in `server/direct`.
//! 5. **[Linearizable](stores::paxos)** adds consensus. Multi-Paxos puts all requests into one order, so a plain map is
//!    enough again. In `stores/paxos`, read `message.rs`, `acceptor.rs`, `proposer.rs` (phase 1) and `leader.rs`
//!    (phase 2).
//!
//! Each has an example, such as `cargo run --example local`, and a folder in `stores`, whose `mod.rs` says what to read
//! next. Leave four kinds of files for later: `disk.rs` (writing to disk, and recovery), `show.rs` (what the pictures
//! show), `captions.rs` (what they say) and `invariants.rs` (what the simulator checks).
//!
//! # One step, by hand
//!
//! A server is a [`Process`](kvs_process::process::Process): an event goes in, and effects come out. This crate is
//! `no_std`, and the caller supplies the clock, the disk and the random numbers. Usually, that caller is the simulator
//! or `kvs serve`, but it can be you:
//!
//! ```
//! # use std::sync::Arc;
//! # use kvs_process::disk::{Disk, Honesty};
//! # use kvs_process::message::Message;
//! # use kvs_process::model::{ClientId, KVSOperation, KVSResponse, Key, Request, RequestId, Value};
//! # use kvs_process::process::{ClockReadings, Effect, Event, Host, NodeId};
//! # use kvs_process::random::{Stream, StreamPurpose};
//! let mut server = kvs_core::stores::local::store().config().build().remove(0);
//! let mut disk = Arc::new(Disk::new(Honesty::Honest));
//! let mut random = Stream::new(1, StreamPurpose::Workload);
//! let mut step = |event| {
//!     let mut effects = Vec::new();
//!     let host = Host {
//!         me: NodeId(0),
//!         incarnation: 0,
//!         clocks: ClockReadings::default(),
//!         effects: &mut effects,
//!         disk: &mut disk,
//!         choices: &mut random,
//!     };
//!     server.step(event, host);
//!     effects
//! };
//! step(Event::Boot);
//!
//! // An event goes in: Alice's request arrives.
//! let alice = ClientId { node: NodeId(1), session: 0 };
//! let put = KVSOperation::Put(Key::new("cart")?, Value::new("milk")?);
//! let request = Request::new(RequestId { client: alice, sequence: 1 }, put);
//! let effects = step(Event::Receive { from: alice.node, message: Message::Request(request.into()) });
//!
//! // An effect comes out: the server asks for its reply to be sent.
//! let Some(Effect::Send { to, message: Message::Response(reply), .. }) = effects.last() else {
//!     panic!("the server has not replied");
//! };
//! assert_eq!(*to, alice.node);
//! assert_eq!(reply.result, KVSResponse::PutOk);
//! # Ok::<(), kvs_process::model::TooLong>(())
//! ```
//!
//! # The KVS Zoo's types
//!
//! | name in the KVS Zoo | where it is here |
//! |---|---|
//! | [`KVSOperation`](kvs_process::model::KVSOperation) | `/crates/kvs-process/src/model/operation.rs` |
//! | [`KVSCore`](storage::KVSCore) | `KeyValue` in `/crates/kvs-process/src/model/machine/key_value.rs` |
//! | [`LatticeKVSCore`](storage::LatticeKVSCore) | `storage/lattice_core.rs` |
//! | [`Merge`](kvs_process::model::Merge) | `/crates/kvs-process/src/model/merge.rs` |
//! | [`VectorClock`](kvs_process::model::VectorClock) | `/crates/kvs-process/src/model/clock/vector_clock.rs` |
//! | [`DomPair`](lattice::DomPair), [`SetUnion`](lattice::SetUnion) | `lattice/dom_pair.rs`, `lattice/set_union.rs` |
//! | `CausalString` | [`Siblings`](crdt::Siblings), an `MvRegister` (`lattice/mv_register.rs`) instead of a `DomPair` |
//! | [`MapUnionWithTombstones`](lattice::MapUnionWithTombstones) | `lattice/map_union.rs`. It holds the rumors |
//! | `CorePaxos` | [`Proposer`](stores::paxos::Proposer) and [`Acceptor`](stores::paxos::Acceptor), in `stores/paxos` |
//! | `KVSServer<V, Storage, Router>` | `/src/server.rs`, in the crate `kvs-zoo` |
//! | its `Storage` and `Router` | `Backend` in `/src/backend.rs`, and `Routing` in `/src/routing.rs` |
//! | `ReplicatedKVSServer` | a `KVSServer` with the backend `Gossip`, as in `/examples/replicated.rs` |
//! | `KVSDemo`, `run_kvs_demo_impl!` | `Cluster` in `/src/cluster/mod.rs` |
//!
//! # The other stores
//!
//! - [`stores::rabia`] replicates a state machine without a leader. `KVStoreSMR`, with its `KVStoreState`,
//!   `KVStoreConfig` and `NotificationBus`, is in [`storage::smr`]. In `/crates/kvs-process/src/model`,
//!   `machine/mod.rs` has the trait `StateMachine`, and `notification.rs` has `ChangeNotification`.
//! - [`stores::versioned`] has conditional puts, with `KeyValueServer`, `PacketLossWrapper` and a client that retries.
//!   Its `Storage` trait and three engines are in [`storage::engine`]. With the feature `std`, they can use real files.
//! - [`stores::primary_backup`] is strongly consistent, and [`stores::sharded_causal`] is highly available.
//! - [`stores::raft`], [`stores::sharded_raft`], [`stores::abd`] and [`stores::transactions`] complete the [`catalog`].
//!
//! `/book/src/reference/origins.md` says where they come from and how ours differ, and lists more of their names.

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
