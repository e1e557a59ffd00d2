//! Versions of keys, as a history reports them.

/// The version of a key in a store with conditional puts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Version {
    /// The generation in which the key was created, starting at 0. A store starts a new generation whenever it may have
    /// lost track of its version numbers.
    pub generation: u64,
    /// The number of puts since the key was created, from 1; 0 means that the key does not exist.
    pub number: u64,
}

impl Version {
    /// The version of a key that does not exist.
    pub const ABSENT: Self = Self::new(0);

    /// Creates a version of the first generation.
    pub const fn new(number: u64) -> Self {
        Self { generation: 0, number }
    }

    /// Returns the same version number in another generation. A generation is identified by how many crashes and
    /// deletions the store has had before it.
    #[must_use]
    pub const fn after(self, crashes: u32, deletions: u32) -> Self {
        Self {
            generation: (crashes as u64) << 32 | deletions as u64,
            ..self
        }
    }

    /// Returns the version after one more put.
    #[must_use]
    pub const fn next(self) -> Self {
        Self {
            number: self.number.saturating_add(1),
            ..self
        }
    }

    /// Parses `3`, or `3/1.0` for version 3 after one crash and no deletion.
    pub fn parse(text: &str) -> Option<Self> {
        let (number, generation) = text.split_once('/').unwrap_or((text, "0.0"));
        let (crashes, deletions) = generation.split_once('.')?;
        Some(Self::new(number.parse().ok()?).after(crashes.parse().ok()?, deletions.parse().ok()?))
    }
}
