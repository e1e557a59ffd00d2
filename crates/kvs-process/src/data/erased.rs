//! Data whose type is known only to its store.
//!
//! Servers and messages hold such data as [`Erased`], so they are compiled once rather than for each type of value or
//! state machine. A value stays typed while it is in memory, and is encoded only for a disk or a real network.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::any::Any;
use core::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::data::{Data, to_bytes};

/// [`Data`] as a trait object.
pub trait AnyData: Any + fmt::Debug + Send + Sync + erased_serde::Serialize {
    /// Returns the value for a downcast.
    fn as_any(&self) -> &dyn Any;

    /// Whether `other` has the same type and is equal.
    fn equals(&self, other: &dyn Any) -> bool;

    /// Encodes the value.
    fn encode(&self) -> Vec<u8>;
}

impl<T: Data> AnyData for T {
    fn as_any(&self) -> &dyn Any {
        self
    }

    fn equals(&self, other: &dyn Any) -> bool {
        other.downcast_ref() == Some(self)
    }

    fn encode(&self) -> Vec<u8> {
        to_bytes(self)
    }
}

/// A value behind the trait object `T`. Clones share the value.
///
/// Binary formats encode it as a string of bytes, and human-readable ones show its structure.
pub enum Erased<T: ?Sized> {
    /// The value in memory, which can be downcast to its type.
    Typed(Arc<T>),
    /// The value as read from a disk or a real network, to be decoded by the store that knows its type. Unlike
    /// `Arc<[u8]>`, `Arc<Vec<u8>>` is a thin pointer, which keeps the enum as small as `Typed`.
    Encoded(Arc<Vec<u8>>),
}

impl<T: AnyData + ?Sized> Erased<T> {
    /// Returns the value if it is a `V` and is not encoded.
    pub fn get<V: Any>(&self) -> Option<&V> {
        T::as_any(self.typed()?).downcast_ref()
    }

    /// Whether both point to the same typed value. This is faster than `==`, but can be false for equal values.
    pub fn is_same(&self, other: &Self) -> bool {
        matches!((self, other), (Self::Typed(one), Self::Typed(other)) if Arc::ptr_eq(one, other))
    }

    /// Encodes the value.
    pub fn to_bytes(&self) -> Vec<u8> {
        match self {
            Self::Typed(value) => T::encode(value),
            Self::Encoded(bytes) => bytes.to_vec(),
        }
    }

    pub(crate) fn typed(&self) -> Option<&T> {
        match self {
            Self::Typed(value) => Some(value),
            Self::Encoded(_) => None,
        }
    }
}

impl Erased<dyn AnyData> {
    /// Erases the type of a value.
    pub fn from_data(value: impl Data) -> Self {
        Self::Typed(Arc::new(value))
    }

    /// Returns a copy of the value, decoded if it is encoded. None if it is not a `V`.
    pub fn to<V: Data>(&self) -> Option<V> {
        match self {
            Self::Typed(_) => self.get().cloned(),
            Self::Encoded(bytes) => postcard::from_bytes(bytes).ok(),
        }
    }
}

impl<T: ?Sized> Clone for Erased<T> {
    fn clone(&self) -> Self {
        match self {
            Self::Typed(value) => Self::Typed(value.clone()),
            Self::Encoded(bytes) => Self::Encoded(bytes.clone()),
        }
    }
}

impl<T: AnyData + ?Sized> PartialEq for Erased<T> {
    fn eq(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Typed(one), Self::Typed(other)) => Arc::ptr_eq(one, other) || T::equals(one, T::as_any(other)),
            _ => self.to_bytes() == other.to_bytes(),
        }
    }
}

impl<T: AnyData + ?Sized> Eq for Erased<T> {}

impl<T: AnyData + ?Sized> fmt::Debug for Erased<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Typed(value) => value.fmt(f),
            Self::Encoded(bytes) => write!(f, "{} bytes", bytes.len()),
        }
    }
}

impl<T: AnyData + ?Sized> Serialize for Erased<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Typed(value) if serializer.is_human_readable() => erased_serde::serialize(&**value, serializer),
            _ => serializer.serialize_bytes(&self.to_bytes()),
        }
    }
}

impl<'de, T: ?Sized> Deserialize<'de> for Erased<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Self::Encoded(Arc::new(Vec::deserialize(deserializer)?)))
    }
}
