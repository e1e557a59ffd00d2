//! Tests what the chapters say about their stores.
//! `cargo test -p kvs-book raft::` runs the tests of one chapter.

#![allow(clippy::expect_used, clippy::panic, clippy::unwrap_used, reason = "a failed test panics")]

mod advice;
mod anchors;
mod claims;
mod copies;
mod database;
#[path = "../../../tests/support/effort.rs"]
mod effort;
mod endings;
mod first_scenes;
mod gallery;
#[path = "../../../tests/support/known_seed.rs"]
#[rustfmt::skip] // It is formatted with the settings of the workspace.
mod known_seed;
mod lattice_files;
mod lattices;
mod load;
mod lock;
mod lsm;
mod merge;
mod near_misses;
mod noraft;
mod one_server;
mod overview;
mod pages;
mod paths;
mod paxos;
mod pictures;
mod progress;
mod quorums;
mod raft;
mod runs;
mod scene_files;
mod scenes;
mod shards;
mod spoilers;
mod stalls;
mod stories;
mod sweep;
mod templates;
mod time;
mod transactions;
mod waits;
mod which_store;
mod wins;
mod workbench;
mod workshop;
mod zoo;

use std::sync::LazyLock;

use kvs_lesson::library::Library;

/// Returns all that tests can name: the stores, lattices and programs of the book.
fn library() -> &'static Library {
    static LIBRARY: LazyLock<Library> = LazyLock::new(kvs_book::library);
    &LIBRARY
}
