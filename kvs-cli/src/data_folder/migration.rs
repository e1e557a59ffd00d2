//! Migrates a node's folder from version 1, whose files have no headers. Version 2 needs no change to its data files.
//!
//! A crash can interrupt this at any point, and the next start continues:
//!
//! 1. `node.json` gets the version 1. The program that wrote the folder doesn't know that field, so it now refuses the
//!    folder. It would take the headers for damage.
//! 2. Each file without a header is replaced atomically by a copy with one. Positions in a file count from the end of
//!    its header, so the file `synced` stays valid.
//! 3. `node.json` gets the current version.

use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind};
use std::path::Path;

use kvs_process::disk::frame::take_body;

use super::node_record::{NodeRecord, VERSION};
use super::{INCARNATIONS_FILE, NODE_FILE, is_data_file, list, record};

/// The version whose files have no headers.
pub(super) const HEADERLESS: u64 = 1;

/// Whether one of the two files that every node has begins with its content. Destroyed headers don't look like that.
pub(super) fn lacks_headers(folder: &Path) -> io::Result<bool> {
    let read = |name| match fs::read(folder.join(name)) {
        Err(why) if why.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        result => result,
    };
    let begins_with_count = read(INCARNATIONS_FILE)?.starts_with(b".");
    let begins_with_frame = take_body(&mut read("synced")?.as_slice()).is_some();
    Ok(begins_with_count || begins_with_frame)
}

/// Puts `header` before each data file in the folder of `node`, whose version is [`HEADERLESS`].
pub(super) fn add_headers(folder: &Path, mut node: NodeRecord, header: &[u8]) -> io::Result<()> {
    // A running node holds the same lock.
    let lock = File::open(folder)?;
    lock.try_lock().map_err(|why| match why {
        TryLockError::WouldBlock => io::Error::other("another process is using this folder: stop it first"),
        TryLockError::Error(why) => why,
    })?;
    record::write(&folder.join(NODE_FILE), &node)?;

    for name in list(folder)? {
        let path = folder.join(&name);
        let needs_header = name == INCARNATIONS_FILE || is_data_file(&name.to_string_lossy());
        if !needs_header || !path.is_file() {
            continue;
        }
        let content = fs::read(&path)?;
        if !content.is_empty() && !content.starts_with(header) {
            record::replace(&path, &[header, &content].concat())?;
        }
    }

    node.version = Some(VERSION);
    record::write(&folder.join(NODE_FILE), &node)
}
