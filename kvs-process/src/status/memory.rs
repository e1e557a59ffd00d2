//! The contents of a server's memory and files, for the figure [`Disk`](crate::store::Figure::Disk).

use alloc::string::String;
use alloc::vec::Vec;

use crate::model::{KVSOperation, Key, RequestId, Value};

/// Decodes the file with this name and these bytes, which may end anywhere.
pub type DecodeFile = fn(&str, &[u8]) -> Vec<Record>;

/// One item of a file, or of a table in memory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Record {
    /// A key with its value.
    Value(Key, Value),
    /// The note that a key is deleted.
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
    /// Its tables, each with a name of a word or two.
    pub tables: Vec<(&'static str, Vec<Record>)>,
    /// The files that its reads and its recovery use. None if they use all.
    pub files_in_use: Option<Vec<String>>,
    /// The files that have a Bloom filter, each with its bits.
    pub filters: Vec<(String, Vec<bool>)>,
    /// The last read, unless something has changed since.
    pub lookup: Option<Lookup>,
}

/// The places in which a read has looked for its key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lookup {
    /// The key.
    pub key: Key,
    /// The bits that the key has in a Bloom filter.
    pub bits: Vec<bool>,
    /// The names of the tables in memory and of the files that the read has searched.
    pub searched: Vec<String>,
    /// The files that a filter has ruled out.
    pub skipped: Vec<String>,
}
