//! Checks histories of clients: a history goes in, and a verdict with its proof comes out.
//!
//! The crate knows no store and no simulator. Each search has a [`Budget`]. A search that runs out of it returns
//! [`Verdict::Undecided`], never [`Verdict::Holds`].
//!
//! | module | question |
//! |---|---|
//! | [`linearizable`] | Does one order, which agrees with real time, explain all answers of a [`model`]? |
//! | [`store`] | The same for a key-value store, whose keys are searched separately where possible. |
//! | [`sequential`] | Does one order explain them that agrees with the order of each client? |
//! | [`causal`] | Are reads causally consistent, and which session guarantees hold? |
//! | [`transactions`] | Which isolation level do transactions have? |
//! | [`foreign`] | Reads the histories of Jepsen, Maelstrom and Porcupine, and asks these questions. |

#![no_std]
// `wasm-pack test` selects this crate, too, but its tests are native.
#![cfg(not(all(any(test, doctest), target_arch = "wasm32")))]

#[macro_use]
extern crate alloc;
#[cfg(test)]
extern crate std;

pub mod causal;
mod datum;
pub mod foreign;
pub mod linearizable;
pub mod model;
pub mod numbers;
pub mod sequential;
pub mod store;
pub mod transactions;
mod verdict;

pub use datum::Datum;
pub use verdict::{Budget, CheckProgress, Undecided, Verdict};
