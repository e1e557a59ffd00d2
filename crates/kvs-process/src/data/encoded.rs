//! Values of a user's types in encoded form.
//!
//! A user's data travels through messages and journals as [`Encoded`]. That way, servers, protocols and the simulator
//! don't have to be generic over the user's types, and are compiled only once.

use alloc::sync::Arc;
use core::fmt;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// A value of a user's type, as created by [`encode`](super::encode).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Encoded {
    /// The value in postcard's format. Decoding it requires knowing its type.
    pub bytes: Arc<[u8]>,
    /// The value as human-readable text.
    pub text: Arc<str>,
}

impl Encoded {
    /// Decodes a value that another node has sent. None if the bytes are of another type.
    pub fn to<T: DeserializeOwned>(&self) -> Option<T> {
        postcard::from_bytes(&self.bytes).ok()
    }
}

impl fmt::Display for Encoded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}
