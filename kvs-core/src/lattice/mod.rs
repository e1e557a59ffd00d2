//! Values that can be merged: lattices, and two types that look like lattices but are not.
//!
//! | type | `merge` keeps | a lattice? |
//! |---|---|---|
//! | [`Max`], [`Min`] | the greater value, the smaller value | yes |
//! | [`SetUnion`], [`MapUnion`] | the union | yes |
//! | [`MapUnionWithTombstones`] | the union without the keys removed on either side | yes |
//! | [`Pair`] | both sides, merged separately | yes |
//! | [`VectorClock`], [`GrowOnlyCounter`], [`UpDownCounter`] | the greater count of each replica | yes |
//! | [`MvRegister`] | the values that neither side has replaced | yes |
//! | [`Lww`] | the value with the later timestamp | yes |
//! | [`CausalWrapper`] | the value with the greater version, with its dependencies | yes, if versions are unique |
//! | [`LwwWrapper`] | the value that arrives last | **no**: not commutative |
//! | [`DomPair`] | the value with the greater clock | **no**: not associative |
//!
//! If `merge` is commutative, associative and idempotent, replicas that have received the same writes have the same
//! value, regardless of the order and number of deliveries. [`check_laws`](kvs_process::model::check_laws) tests a type
//! against these three laws.
//!
//! A new lattice also needs a test in `crates/kvs-sim/tests/guards/lattices/contract.rs`.

mod causal_wrapper;
mod counter;
mod dom_pair;
mod lww;
mod map_union;
mod mv_register;
mod order;
mod pair;
mod set_union;

pub use causal_wrapper::CausalWrapper;
pub use counter::{GrowOnlyCounter, UpDownCounter};
pub use dom_pair::DomPair;
use kvs_process::model::{CausalVersion, Dependencies, Dot, HybridTimestamp, Merge, ReplicaId, VectorClock};
pub use lww::{Lww, LwwWrapper};
pub use map_union::{MapUnion, MapUnionWithTombstones};
pub use mv_register::MvRegister;
pub use order::{Max, Min};
pub use pair::Pair;
pub use set_union::SetUnion;
