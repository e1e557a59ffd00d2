//! Searches for a run in which a store fails, and makes that run small.
//!
//! - [`explore`] makes runs, at random or in every order of events, and checks each of them.
//! - [`search`] tries such runs until one fails. Start reading there.
//! - [`shrink`] removes inputs from a failing run, and [`moves`] reduces it to single deliveries and timeouts.
//! - A [`Report`] has the result in the words of `kvs-explain`.

#![no_std]

#[macro_use]
extern crate alloc;
#[cfg(any(test, feature = "std"))]
extern crate std;

pub mod explore;
pub mod moves;
mod report;
pub mod search;
pub mod shrink;

pub use report::Report;
