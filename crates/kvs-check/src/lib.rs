//! Consistency checkers for histories, the records of what clients requested and which answers they got.
//!
//! Each checker takes a history and returns a [`Verdict`], with a proof if it finds a violation. The checkers don't
//! depend on any store or on the simulator. Their searches can take exponential time, so each has a [`Budget`]. A
//! search that exhausts its budget returns [`Verdict::Undecided`], never [`Verdict::Holds`].
//!
//! | module | question |
//! |---|---|
//! | [`linearizable`] | Does one order, which agrees with real time, explain all answers of a [`model`]? |
//! | [`store`] | The same for a key-value store, whose keys are searched separately where possible. |
//! | [`sequential`] | Does one order, which agrees with each client's own order, explain all answers? |
//! | [`causal`] | Are reads causally consistent, and which session guarantees hold? |
//! | [`transactions`] | Which isolation level do transactions have? |
//! | [`foreign`] | Reads the histories of Jepsen, Maelstrom and Porcupine, and asks these questions. |

#![no_std]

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
