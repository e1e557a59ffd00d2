//! The error that simulated and real disks report.

use alloc::string::String;

use serde::{Deserialize, Serialize};

/// Why files can't be read or written.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum StorageFault {
    /// The system refused to read or write.
    #[error("{file}: {why}")]
    Io {
        /// The file.
        file: String,
        /// The system's error message.
        why: String,
    },
    /// A file has invalid content.
    #[error("{file} is damaged at byte {position}: {what}")]
    Damaged {
        /// The file.
        file: String,
        /// The byte offset.
        position: u64,
        /// What is wrong.
        what: String,
    },
    /// A record has the right checksum, but not the expected type. Unlike damage, other replicas must not repair this,
    /// because the program that wrote the record can still read it.
    #[error("{file}: record {record} is intact, but this program can't decode it: use the version that wrote it")]
    Undecodable {
        /// The file.
        file: String,
        /// The number of the record in the file, from 1.
        record: u64,
    },
}
