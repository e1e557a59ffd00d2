//! Keys and values. Both are immutable strings of limited length, and are cheap to clone.

use alloc::borrow::Cow;
use alloc::string::String;
use alloc::sync::Arc;
use core::cmp::Ordering;
use core::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::data::quotes::quoted;

/// The error for a key or value that is too long.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a {what} has at most {limit} characters, but this one has {length}")]
pub struct TooLong {
    /// The kind of text: "key" or "value".
    pub what: &'static str,
    /// The maximum length in characters.
    pub limit: u32,
    /// The actual length in characters.
    pub length: u32,
}

/// Defines a reference-counted string type with at most `$limit` characters. `$what` names it in docs and errors.
macro_rules! bounded_string {
    ($(#[$doc:meta])* $name:ident, $what:literal, $limit:literal) => {
        $(#[$doc])*
        #[derive(Clone, PartialEq, Eq, Hash)]
        pub struct $name(Arc<str>);

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Debug::fmt(&self.0, f)
            }
        }

        impl Ord for $name {
            fn cmp(&self, other: &Self) -> Ordering {
                // Equal strings are nearly always clones of each other, so try comparing the pointers first.
                if Arc::ptr_eq(&self.0, &other.0) { Ordering::Equal } else { self.0.cmp(&other.0) }
            }
        }

        impl PartialOrd for $name {
            fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
                Some(self.cmp(other))
            }
        }

        impl $name {
            #[doc = concat!("The most characters a ", $what, " may have.")]
            pub const CHARS_MAX: u32 = $limit;

            #[doc = concat!("Creates a ", $what, " from `text`, which may be empty.")]
            ///
            /// # Errors
            ///
            /// Fails if the text has more than [`Self::CHARS_MAX`] characters.
            pub fn new(text: &str) -> Result<Self, TooLong> {
                // No text has more characters than bytes, so most need no counting.
                if text.len() > $limit {
                    let length = u32::try_from(text.chars().count()).unwrap_or(u32::MAX);
                    if length > $limit {
                        return Err(TooLong { what: $what, limit: $limit, length });
                    }
                }
                Ok(Self(text.into()))
            }

            #[doc = concat!("Creates a ", $what, " from `text`, which is truncated if it is too long.")]
            pub fn abridged(text: &str) -> Self {
                let end = text.char_indices().nth($limit).map_or(text.len(), |(end, _)| end);
                Self(text[..end].into())
            }

            /// Returns the text.
            pub fn as_str(&self) -> &str {
                &self.0
            }
        }

        impl Default for $name {
            /// The empty text.
            fn default() -> Self {
                Self("".into())
            }
        }

        impl fmt::Display for $name {
            /// Writes the text, in quotes if it would be ambiguous in a schedule. The alternate form `{:#}` adds quotes
            /// only if the text is empty.
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                let is_plain = f.alternate() && !self.0.is_empty();
                if is_plain { f.write_str(&self.0) } else { f.write_str(&quoted(&self.0)) }
            }
        }

        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.serialize_str(&self.0)
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                let text = Cow::<str>::deserialize(deserializer)?;
                Self::new(&text).map_err(serde::de::Error::custom)
            }
        }
    };
}

bounded_string! {
    /// The name of an entry in a store, with at most [`CHARS_MAX`](Self::CHARS_MAX) characters.
    Key, "key", 64
}

bounded_string! {
    /// The value that a store keeps for a key, with at most [`CHARS_MAX`](Self::CHARS_MAX) characters.
    Value, "value", 256
}

impl Value {
    /// Returns the word by which the stage refers to this value of `key`: `milk`, but `x=1`, because a bare number
    /// would look like that of a slot or a term.
    pub fn gist(&self, key: &Key) -> String {
        if self.as_str().parse::<i64>().is_ok() {
            format!("{key}={self}")
        } else {
            format!("{self}")
        }
    }
}

#[cfg(test)]
mod tests {
    use alloc::string::ToString;

    use super::*;

    #[test]
    fn keys_and_values_may_be_empty_but_not_too_long() {
        assert_eq!(Key::new("").map(|key| key.to_string()), Ok("\"\"".into()));
        assert_eq!(Value::new("🦓").map(|value| value.to_string()), Ok("🦓".into()));
        let long = "é".repeat(65);
        assert_eq!(
            Key::new(&long),
            Err(TooLong {
                what: "key",
                limit: 64,
                length: 65
            })
        );
    }

    #[test]
    fn deserialization_rejects_values_that_are_too_long() {
        let bytes = postcard::to_allocvec(&"x".repeat(257)).expect("a string is encoded");
        assert!(postcard::from_bytes::<Value>(&bytes).is_err());
    }
}
