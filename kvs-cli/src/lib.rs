//! The command `kvs` as a library: [`main`] starts it with a list of stores, which may include your own.
//!
//! The other modules run stores as real processes. A node is the same step function that the simulator runs. This crate
//! replaces only what surrounds it:
//!
//! | | in the simulator | here |
//! |---|---|---|
//! | clocks, timers, randomness | `world` | [`host`] |
//! | disk | `world` | `files`: a real directory, synced before a message leaves that needs it |
//! | messages | `world` | [`network`]: TCP, limited by `connection` and protected by `encryption` with a [`secret`] |
//! | clients | `ClientNode` | the same node, behind [`client`] |
//!
//! The remaining modules build on those in the table:
//!
//! - `data_folder` ties files to their cluster and node, and `bootstrap` lets new processes agree on the members.
//! - `witness` compares the `lineage` of each node's folder with what the others have seen, to notice an older copy.
//! - [`server`] combines nodes, files and network into one server process.
//! - [`cluster`] starts, pauses and kills such processes on one machine.
//! - `survival` predicts which processes a store can't do without.
//! - `session` sends single requests, and [`load`] sends random ones and records their history.
//! - `maelstrom` replaces the network with standard input and output, for the test tool of that name.
//! - [`stress`] simulates the versioned store under packet loss.

use std::fmt::Display;
use std::io::{self, Write};

mod bootstrap;
pub mod client;
pub mod cluster;
mod command;
mod connection;
mod data_folder;
mod encryption;
mod files;
pub mod host;
mod lineage;
pub mod load;
mod maelstrom;
pub mod network;
pub mod secret;
pub mod server;
mod session;
mod store;
pub mod stress;
mod survival;
mod text;
mod witness;

pub use command::main;
pub use store::{assign_servers, parse_store};
use store::{find_store, set_options};

/// An error that ends a command. Its message is written for the user.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Says what is wrong, and how to fix it.
    #[error("{0}")]
    Message(String),
    /// Writing to standard output failed, for example because of a closed pipe or a full disk.
    #[error("can't write to standard output: {0}")]
    Output(io::Error),
}

/// A result whose error type defaults to this crate's [`Error`].
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// Creates an error from a sentence.
pub fn error(sentence: impl Into<String>) -> Error {
    Error::Message(sentence.into())
}

/// Prints to standard output and flushes it. Unlike `print!`, returns an error instead of panicking.
fn print(text: impl Display) -> Result<()> {
    let mut output = io::stdout();
    write!(output, "{text}")
        .and_then(|()| output.flush())
        .map_err(Error::Output)
}

/// Prints a line to standard error. Write errors are ignored, so that a node keeps running if its log pipe is closed.
fn log(line: impl Display) {
    let _ = writeln!(io::stderr(), "{line}");
}

/// Installs a panic hook that exits the process, so that the other threads don't keep running after one has panicked.
fn exit_on_panic() {
    /// The code with which Rust exits when the main thread panics.
    const PANIC_EXIT_CODE: i32 = 101;

    let previous_hook = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |info| {
        previous_hook(info);
        std::process::exit(PANIC_EXIT_CODE);
    }));
}

/// Returns a random number from the operating system, or exits the process if that fails.
///
/// A fixed fallback would not be safe: clients could share request IDs, and nodes with identical timeouts could keep
/// blocking each other.
fn random_u64() -> u64 {
    getrandom::u64().unwrap_or_else(|why| {
        log(format_args!(
            "can't get random numbers from the operating system: {why}"
        ));
        std::process::exit(1);
    })
}

fn random_u32() -> u32 {
    (random_u64() >> u32::BITS) as u32
}
