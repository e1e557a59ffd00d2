//! Helpers for passing values between compiled and interpreted code.
//!
//! Both sides use the `postcard` encoding, so most values cross the boundary as bytes. Simple IDs and times are built
//! directly.

use alloc::vec::Vec;
use core::fmt;

use kvs_process::process::NodeId;
use serde::de::{SeqAccess, Visitor};
use serde::ser::SerializeTuple;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::fuel::Fuel;
use crate::layout::Layout;
use crate::value::Value;

/// Returns the interpreted value of a struct that wraps a single number, such as `Span` or `NodeId`.
pub(super) fn newtype(number: u64) -> Value {
    Value::Data(0, [Value::Number(number.into())].into())
}

pub(super) fn node_value(node: NodeId) -> Value {
    newtype(node.0.into())
}

/// Decodes a value. Returns `None` if the bytes are invalid, or if any are left over.
pub(super) fn decode(layout: &Layout, bytes: &[u8]) -> Option<Value> {
    let mut bytes = bytes.iter().copied();
    let value = layout.decode(&mut bytes, &mut Fuel::full())?;
    bytes.next().is_none().then_some(value)
}

/// An already encoded value, which passes through `postcard` unchanged. Deserializing it consumes all remaining input.
pub(super) struct RawBytes(pub(super) Vec<u8>);

/// Serializes bytes as a tuple, because `postcard` writes tuples without a length prefix.
pub(super) fn serialize_raw<S: Serializer>(bytes: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
    let mut tuple = serializer.serialize_tuple(bytes.len())?;
    for byte in bytes {
        tuple.serialize_element(byte)?;
    }
    tuple.end()
}

impl Serialize for RawBytes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serialize_raw(&self.0, serializer)
    }
}

impl<'de> Deserialize<'de> for RawBytes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_tuple(usize::MAX, Self(Vec::new()))
    }
}

impl<'de> Visitor<'de> for RawBytes {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("bytes")
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut bytes: A) -> Result<Self, A::Error> {
        // Reading a byte fails only at the end of the input.
        while let Ok(Some(byte)) = bytes.next_element() {
            self.0.push(byte);
        }
        Ok(self)
    }
}
