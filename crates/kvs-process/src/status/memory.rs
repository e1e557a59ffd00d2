//! The contents of a server's memory and files, for the figure [`Disk`](crate::store::Figure::Disk).
//!
//! The figure doesn't know any store's data structures or file formats. So a store translates both into [`Record`]s:
//! its memory by providing a [`Memory`], and its files by providing a [`DecodeFile`] function.

use alloc::string::String;
use alloc::vec::Vec;

use crate::model::{KVSOperation, Key, RequestId, Value};

/// Decodes a file, given its name and its contents. The contents may be cut off in the middle of a record.
pub type DecodeFile = fn(&str, &[u8]) -> Vec<Record>;

/// One item of a file, or of a table in memory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Record {
    /// A key with its value.
    Value(Key, Value),
    /// A marker that a key was deleted.
    Tombstone(Key),
    /// A client's request.
    Request(RequestId, KVSOperation),
    /// The ID of a request.
    Id(RequestId),
    /// The name of another file.
    File(String),
    /// Bytes that can't be decoded. The server reads no record after them.
    Torn,
}

/// The contents of a running server's memory.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Memory {
    /// The in-memory tables, each with a name of a word or two.
    pub tables: Vec<(&'static str, Vec<Record>)>,
    /// The names of the files that reads and recovery still use, or `None` if all files are in use.
    pub files_in_use: Option<Vec<String>>,
    /// The Bloom filters, as pairs of a file name and the bits of that file's filter.
    pub filters: Vec<(String, Vec<bool>)>,
    /// The most recent read, unless the server's data has changed since.
    pub lookup: Option<Lookup>,
}

/// The places in which a read has looked for its key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lookup {
    /// The key that was read.
    pub key: Key,
    /// The bits of a Bloom filter that the key hashes to.
    pub bits: Vec<bool>,
    /// The names of the tables in memory and of the files that the read has searched.
    pub searched: Vec<String>,
    /// The files that the read skipped, because their Bloom filters ruled out the key.
    pub skipped: Vec<String>,
}
