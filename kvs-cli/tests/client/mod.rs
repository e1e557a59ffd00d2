//! Requests such as `kvs put` and `kvs get`, against clusters of real processes.

mod copy;
mod failover;
mod load;
mod rabia;
mod requests;
mod text;
mod transactions;
mod unsupported;

use std::process::Command;
use std::thread;
use std::time::{Duration, Instant};

use kvs_cli::cluster::LocalCluster;
use tempfile::{TempDir, tempdir};

use crate::program::{FAILURE, KEY_NOT_FOUND, Printed, SUCCESS, kvs};
use crate::servers::{Result, ask, launch};

/// The exit code and the output of a request.
#[derive(Debug, PartialEq)]
struct Reply {
    code: i32,
    text: String,
}

fn success(text: &str) -> Reply {
    Reply {
        code: SUCCESS,
        text: text.into(),
    }
}

fn failure(text: &str) -> Reply {
    Reply {
        code: FAILURE,
        text: text.into(),
    }
}

fn not_found(text: &str) -> Reply {
    Reply {
        code: KEY_NOT_FOUND,
        text: text.into(),
    }
}

/// A cluster of up to three processes, with a temporary data folder.
struct Cluster {
    processes: LocalCluster,
    _folder: TempDir,
}

impl Cluster {
    fn start(store: &str) -> Self {
        let folder = tempdir().unwrap();
        Self {
            processes: launch(store, folder.path()).expect(store),
            _folder: folder,
        }
    }

    /// Prepares a client that knows the addresses of all processes.
    fn command(&self, words: &str) -> Command {
        kvs(&format!("--server {} {words}", self.processes.addresses().join(",")))
    }

    fn request(&self, words: &str) -> Reply {
        self.request_with(&words.split_whitespace().collect::<Vec<_>>())
    }

    /// Sends a request whose arguments may contain spaces.
    fn request_with(&self, arguments: &[&str]) -> Reply {
        let output = self.command("").args(arguments).output().unwrap();
        Reply {
            code: output.status.code().expect("no signal ends the client"),
            text: Printed::from(output).text().trim_end().into(),
        }
    }

    /// Waits until a read of `key` that is sent to this process gets the `expected` reply.
    fn wait_for_value(&self, member: usize, key: &str, expected: &str) -> Result<()> {
        let began = Instant::now();
        loop {
            let reply = ask(&self.processes.addresses()[member], &format!("get {key}"))?;
            if reply == format!("{expected}\n") {
                return Ok(());
            }
            let names = self.processes.names(member);
            assert!(
                began.elapsed() < Duration::from_secs(30),
                "{names} still replies {reply:?}, not {expected}"
            );
            thread::sleep(Duration::from_millis(100));
        }
    }
}
