//! Files are damaged while a server is off. The server must not begin as if it had never had their data.

mod cluster;
mod every_file;
mod old_copy;
mod owners;
mod single_server;
mod stray_files;
mod unknown_records;

use std::fs;
use std::path::{Path, PathBuf};

use tempfile::{TempDir, tempdir};

use crate::servers::{Result, Server, ask, find_in_files, free_addresses};

/// Changes the content of a file. None: the file is removed.
type Damage = fn(Vec<u8>) -> Option<Vec<u8>>;

const REMOVE: Damage = |_| None;
const BLOCK_SIZE: usize = 4_096;

fn damage_file(path: &Path, damage: Damage) -> Result<()> {
    match damage(fs::read(path)?) {
        Some(content) => fs::write(path, content)?,
        None => fs::remove_file(path)?,
    }
    Ok(())
}

fn zero_last_block(mut content: Vec<u8>) -> Option<Vec<u8>> {
    let last_block = content.len().saturating_sub(1) / BLOCK_SIZE * BLOCK_SIZE;
    content[last_block..].fill(0);
    Some(content)
}

/// Flips one bit of a text in a server's files: `2222` becomes `3222`, and the other way around.
fn flip_bit(folder: &Path, text: &str) -> Result<()> {
    let (path, place) = find_in_files(folder, text)?.ok_or("the text is in no file")?;
    let mut content = fs::read(&path)?;
    content[place] ^= 1;
    Ok(fs::write(path, content)?)
}

/// The address and the data folder of a store with one server, S1.
struct Machine {
    store: &'static str,
    address: String,
    data: TempDir,
}

impl Machine {
    fn new(store: &'static str) -> Result<Self> {
        let [address] = free_addresses()?;
        Ok(Self {
            store,
            address,
            data: tempdir()?,
        })
    }

    /// The folder with the files of S1.
    fn folder(&self) -> PathBuf {
        self.data.path().join("S1")
    }

    fn spawn(&self) -> Result<Server> {
        Server::start(self.store, "S1", &format!("S1={}", self.address), self.data.path())
    }

    /// Starts the server, and waits until it accepts connections.
    fn start(&self) -> Result<Server> {
        self.spawn()?.wait_for(&self.address)
    }

    fn ask(&self, words: &str) -> Result<String> {
        ask(&self.address, words)
    }
}
