//! Version numbers for conditional puts.
//!
//! A client reads a [`Versioned`] value, and can then write on the condition that the key still has the same
//! [`Version`]. This is safe only if versions are never reused, so each version includes a [`Generation`].

use core::fmt;

use serde::{Deserialize, Serialize};

use crate::model::Value;

/// Counts the events after which a store may have forgotten the version of a key: crashes and deletions. Versions of
/// different generations are never equal.
///
/// Without generations, a key that is deleted and created again would count from 1 again. A client that remembers
/// version 3 of the old key would mistake version 3 of the new key for it (the ABA problem).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Generation {
    /// How many times the server had crashed when the store last started out empty.
    pub incarnation: u32,
    /// The number of keys that have been deleted since the store last started out empty.
    pub deletions: u32,
}

impl Generation {
    /// Returns the generation of a store that starts empty in this incarnation of its server.
    pub const fn of_incarnation(incarnation: u32) -> Self {
        Self {
            incarnation,
            deletions: 0,
        }
    }

    /// Returns the generation after one more deletion.
    #[must_use]
    pub const fn after_deletion(self) -> Self {
        match self.deletions.checked_add(1) {
            Some(deletions) => Self { deletions, ..self },
            None => Self {
                incarnation: self.incarnation.saturating_add(1),
                deletions: 0,
            },
        }
    }
}

impl fmt::Display for Generation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.incarnation, self.deletions)
    }
}

/// The version of a key. The versions of a key only increase.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Version {
    /// The generation in which the key was created.
    pub generation: Generation,
    /// The number of puts since the key was created, from 1; 0 means that the key does not exist.
    pub number: u64,
}

impl Version {
    /// The version of a key that does not exist.
    pub const ABSENT: Self = Self {
        generation: Generation::of_incarnation(0),
        number: 0,
    };

    /// Creates a version in the first generation, that is, before any crash or deletion.
    pub const fn new(number: u64) -> Self {
        Self { number, ..Self::ABSENT }
    }

    /// Returns the version of a key that has just been created in `generation`.
    pub const fn first(generation: Generation) -> Self {
        Self { generation, number: 1 }
    }

    /// Returns the version after one more put.
    #[must_use]
    pub const fn next(self) -> Self {
        Self {
            number: self.number.saturating_add(1),
            ..self
        }
    }

    /// Parses the format that [`Display`](fmt::Display) writes.
    pub fn parse(text: &str) -> Option<Self> {
        let Some((number, generation)) = text.split_once('/') else {
            return text.parse().ok().map(Self::new);
        };
        let (incarnation, deletions) = generation.split_once('.')?;
        let generation = Generation {
            incarnation: incarnation.parse().ok()?,
            deletions: deletions.parse().ok()?,
        };
        Some(Self {
            generation,
            number: number.parse().ok()?,
        })
    }
}

impl fmt::Display for Version {
    /// Writes `3`, or `3/1.0` if the generation is not the first.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.number.fmt(f)?;
        if self.generation != Generation::default() {
            write!(f, "/{}", self.generation)?;
        }
        Ok(())
    }
}

/// A value and its version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Versioned {
    /// The value.
    pub value: Value,
    /// The version.
    pub version: Version,
}

impl fmt::Display for Versioned {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.value.fmt(f)?;
        write!(f, " v{}", self.version)
    }
}
