//! Parts of a store that a user has written in Rust, with their types erased.
//!
//! Their data travels through messages and journals as [`Encoded`]. So servers, protocols and the simulator are
//! compiled once, and run a user's parts and the built-in ones with the same code.

use alloc::sync::Arc;
use core::fmt;
use core::ops::Deref;

use serde::{Deserialize, Serialize, Serializer};

/// A value of a user's type.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Encoded {
    /// The value. Only the user's part can decode it.
    pub bytes: Arc<[u8]>,
    /// The value for people to read.
    pub text: Arc<str>,
}

impl fmt::Display for Encoded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// A user's part. Copies share it, and only they are equal.
pub struct CustomPart<T: ?Sized>(pub Arc<T>);

impl<T: ?Sized> CustomPart<T> {
    /// Returns the part for changes. If copies share it, replaces it with a duplicate first.
    #[expect(clippy::expect_used, reason = "the contract of `duplicate`")]
    pub fn make_mut(&mut self, duplicate: fn(&T) -> Arc<T>) -> &mut T {
        if Arc::get_mut(&mut self.0).is_none() {
            self.0 = duplicate(&self.0);
        }
        Arc::get_mut(&mut self.0).expect("a duplicate is not shared")
    }
}

impl<T: ?Sized> Deref for CustomPart<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

impl<T: ?Sized> Clone for CustomPart<T> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<T: ?Sized> PartialEq for CustomPart<T> {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl<T: ?Sized> Eq for CustomPart<T> {}

impl<T: ?Sized> fmt::Debug for CustomPart<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Part")
    }
}

/// Shows nothing of the part.
impl<T: ?Sized> Serialize for CustomPart<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_unit()
    }
}
