//! Tests of the store whose servers run a program.

#![allow(clippy::expect_used, clippy::panic, clippy::unwrap_used, reason = "a failed test panics")]

mod own;
mod reference;

/// Returns the store, which schedules can name from now on.
fn own() -> &'static kvs_core::zoo::Store {
    kvs_core::catalog::add_unlisted(&kvs_maelstrom::store())
}
