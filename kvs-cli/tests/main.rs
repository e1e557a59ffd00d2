//! The command `kvs`, as users run it.

#![allow(
    clippy::expect_used,
    clippy::panic,
    clippy::unwrap_used,
    reason = "a failed test panics"
)]

mod arguments;
mod author;
mod bootstrap;
mod catalog;
mod check;
mod client;
mod coverage;
mod damage;
mod data_folder;
mod draw;
mod encodings;
mod export;
mod hunt;
mod lab;
mod maelstrom;
mod mdbook;
mod my_kvs;
mod other_users;
mod output;
mod program;
mod run;
mod security;
mod serve;
mod servers;
mod stored;
mod stress;
mod stress_config;

/// The path of the program.
const KVS: &str = env!("CARGO_BIN_EXE_kvs");
