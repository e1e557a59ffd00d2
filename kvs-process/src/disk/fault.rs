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
}
