//! A handle to a part of a store that a user has written, such as a router or a storage engine.

use alloc::sync::Arc;
use core::fmt;
use core::ops::Deref;

use serde::{Serialize, Serializer};

/// A shared pointer to a component that a user has written, such as a router or a storage engine. `T` is usually a
/// trait object.
///
/// It implements `Clone`, `Debug`, `Eq` and `Serialize` even if `T` doesn't, so that a struct that contains it can
/// derive these traits. Two handles are equal only if they point to the same part.
pub struct CustomPart<T: ?Sized>(pub Arc<T>);

impl<T: ?Sized> CustomPart<T> {
    /// Returns the part for mutation, like [`Arc::make_mut`]. If the part is shared, first replaces it with the result
    /// of `duplicate`.
    ///
    /// # Panics
    ///
    /// Panics if `duplicate` returns an `Arc` that is shared.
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

/// Serializes as `()`, because the part itself need not be serializable.
impl<T: ?Sized> Serialize for CustomPart<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_unit()
    }
}
