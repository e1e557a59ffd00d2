//! The built-in stores. Each module has a store's servers, options and guarantees, and a function `store` that returns
//! it as a value. [`catalog`](crate::catalog) lists them.
//!
//! # Adding to the zoo
//!
//! - **A store** is a folder with an `opening.kvs`, a line below, and one in `catalog/mod.rs`. `local` is the smallest,
//!   and `abd` has a protocol. The playground, the command and `crates/kvs-sim/tests/default_search.rs` then have it.
//!   Its other tests go into `random_runs` and `mutants` there. To give it the zoo's menus and a `KVSServer`, add a
//!   line to `catalog/parts.rs`, and its type to `src/backend.rs` at the top of the repository.
//! - **A client library** goes into the store's folder, and its `StoreProtocol::client` installs it.
//!   `versioned/clerk.rs` is an example.
//! - **An option** goes into the store's `options.rs`, or into `crates/kvs-process/src/store/component` if stores share
//!   it. `KVS_BLESS=1 cargo test -p kvs-core options_are_documented` then adds it to the reference.
//! - **A safety rule** is such an option. In `crates/kvs-sim/tests`, it also needs a schedule with a `fix` line, such
//!   as `abd_written_twice.kvs`, and a line in both `mutants/searches.txt` and `explain/rule_marks.rs`.
//!
//! Some tests fail until they know a new store: `book/code/tests/zoo.rs`, `catalog/tests`,
//! `crates/kvs-sim/tests/schedule/snapshots` and `tests/support/recordings.rs`. The lists in the README and in
//! `book/src/reference/cli.md` are written by hand.

pub mod abd;
pub mod local;
pub mod paxos;
pub mod primary_backup;
pub mod rabia;
pub mod raft;
pub mod replicated;
pub mod sharded;
pub mod sharded_causal;
pub mod sharded_raft;
pub mod sharded_replicated;
mod shared_invariants;
pub mod transactions;
pub mod versioned;
