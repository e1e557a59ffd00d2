//! The command `kvs`, as users run it.

#![allow(
    clippy::expect_used,
    clippy::panic,
    clippy::unwrap_used,
    reason = "a failed test panics"
)]

mod author;
mod client;
mod commands;
mod damage;
mod data_folder;
mod draw;
mod encodings;
mod hunt;
mod lab;
mod maelstrom;
mod my_kvs;
mod simulate;
mod stress;

/// The path of the program.
const KVS: &str = env!("CARGO_BIN_EXE_kvs");
