//! Migrates a node's folder from earlier versions. Only the data files of version 1 change, because they lack headers.
//!
//! A crash can interrupt that at any point, and the next start continues:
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

use super::contents::{FileNames, INCARNATIONS_FILE, LEDGER_FILE, MEMO_FILE};
use super::node_record::{NodeRecord, VERSION};
use super::owner::Owner;
use super::{NODE_FILE, record};

/// The version whose files have no headers.
pub(super) const HEADERLESS: u64 = 1;

/// Whether one of the two files that every node has begins with its content. Destroyed headers don't look like that.
pub(super) fn lacks_headers(folder: &Path) -> io::Result<bool> {
    let read = |name| match fs::read(folder.join(name)) {
        Err(why) if why.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        result => result,
    };
    let begins_with_count = read(INCARNATIONS_FILE)?.starts_with(b".");
    let begins_with_frame = take_body(&mut read(LEDGER_FILE)?.as_slice()).is_some();
    Ok(begins_with_count || begins_with_frame)
}

/// Puts `header` before each data file in the folder of `node`, whose version is [`HEADERLESS`].
pub(super) fn add_headers(folder: &Path, mut node: NodeRecord, header: &[u8], names: FileNames) -> io::Result<()> {
    // A running node holds the same lock.
    let lock = File::open(folder)?;
    lock.try_lock().map_err(|why| match why {
        TryLockError::WouldBlock => io::Error::other("another process is using this folder: stop it first"),
        TryLockError::Error(why) => why,
    })?;
    record::write(&folder.join(NODE_FILE), &node)?;

    for path in names.files_with_headers(folder)? {
        let content = fs::read(&path)?;
        if !content.is_empty() && !content.starts_with(header) {
            record::replace(&path, &[header, &content].concat())?;
        }
    }

    node.version = Some(VERSION);
    record::write(&folder.join(NODE_FILE), &node)
}

/// Removes the file in which a Raft server of version 3 has noted its newest committed request.
pub(super) fn remove_memo(folder: &Path) -> io::Result<()> {
    let path = folder.join(MEMO_FILE);
    // Without a header, it is someone else's.
    if Owner::named_in(&path)?.is_empty() {
        return Ok(());
    }
    fs::remove_file(path)
}
