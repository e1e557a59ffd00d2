//! The error type of this crate.

use std::fmt;

use kvs_process::model::{KVStoreError, TooLong};
use kvs_process::store::CatalogError;

use crate::Failure;

/// Why a call to a [`Cluster`](crate::Cluster) or a [`Hunt`](crate::Hunt) has failed.
///
/// `Debug` prints the same text as `Display`, so `?` and `unwrap` in a test show a readable report.
#[derive(Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The call or the configuration is invalid: for example, the parts of a store are incompatible, or a server
    /// doesn't exist. The text has the details.
    #[error("{0}")]
    Invalid(String),
    /// The store refused the request, which had no effect.
    #[error("refused: {0}")]
    Refused(KVStoreError),
    /// No reply came. The request had no effect: it was a read, or it was never sent.
    #[error("no reply: the store is unavailable")]
    Unavailable,
    /// No reply came to a write. It may have taken effect, or may still do so.
    #[error("no reply: the write may or may not take effect")]
    Unknown,
    /// Replicas still differ although they have had enough time to converge.
    #[error("the replicas still differ: is a link cut, or a server paused?")]
    Diverged,
    /// A run has broken a guarantee, a law or an invariant, or your code has panicked.
    #[error("{0}")]
    Failed(Box<Failure>),
}

impl Error {
    /// Returns the failing run if this is an `Error::Failed`, and `None` otherwise.
    pub fn failure(&self) -> Option<&Failure> {
        match self {
            Self::Failed(failure) => Some(failure),
            _ => None,
        }
    }

    pub(crate) fn invalid(reason: impl fmt::Display) -> Self {
        Self::Invalid(reason.to_string())
    }
}

impl fmt::Debug for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl From<TooLong> for Error {
    fn from(reason: TooLong) -> Self {
        Self::invalid(reason)
    }
}

impl From<CatalogError> for Error {
    fn from(reason: CatalogError) -> Self {
        Self::invalid(reason)
    }
}
