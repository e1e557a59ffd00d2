//! Tests the storage of a single server. Tests of whole clusters are in `kvs-sim`.

#![allow(
    clippy::expect_used,
    clippy::panic,
    clippy::unwrap_used,
    reason = "a failed test panics"
)]

mod engines;
mod message_kinds;
mod reference;
mod smr;
