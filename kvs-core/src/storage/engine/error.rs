//! The errors of storage engines.

use alloc::string::{String, ToString as _};

use kvs_process::disk::StorageFault;
use kvs_process::model::Version;
use serde::{Deserialize, Serialize};

/// Why a change or a read failed.
///
/// After a [`Fault`](Self::Fault), a change may have been written as a whole or not at all, and the store must be
/// reopened to find out. All other errors leave the store unchanged.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum StorageError {
    /// A version was expected, but the key does not exist.
    #[error("there is no such key")]
    KeyNotFound,
    /// The key exists, but was expected not to.
    #[error("the key already exists")]
    KeyAlreadyExists,
    /// The key has a different version than expected.
    #[error("expected version {expected}, found {actual}")]
    VersionMismatch {
        /// The version that was expected.
        expected: Version,
        /// The version found.
        actual: Version,
    },
    /// The store itself has failed, so it is unknown whether the key exists.
    #[error(transparent)]
    Fault(#[from] StorageFault),
}

/// A conversion for operations that can only fail with a [`StorageError::Fault`], such as scans and unconditional puts.
/// Any other error becomes an I/O fault with the same message.
impl From<StorageError> for StorageFault {
    fn from(error: StorageError) -> Self {
        match error {
            StorageError::Fault(fault) => fault,
            other => Self::Io {
                file: String::new(),
                why: other.to_string(),
            },
        }
    }
}
