//! Versions: the version that a change expects, and the rule that admits or refuses the change.

pub use kvs_process::model::{Generation, Version, Versioned};
use serde::{Deserialize, Serialize};

use super::StorageError;

/// The version that a change expects to find.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ExpectedVersion {
    /// Any version, or no such key.
    Any,
    /// Exactly the given version. [`Version::ABSENT`], or any other version with number 0, means that the key must not
    /// exist.
    Version(Version),
}

impl ExpectedVersion {
    /// The key must not exist.
    pub const ABSENT: Self = Self::Version(Version::ABSENT);
}

impl From<Version> for ExpectedVersion {
    fn from(version: Version) -> Self {
        Self::Version(version)
    }
}

/// Checks a put against the `current` version and returns the new version. A new key gets version 1 of `generation`.
/// All engines use this rule.
pub fn admit_put(
    current: Option<Version>,
    expected: ExpectedVersion,
    generation: Generation,
) -> Result<Version, StorageError> {
    match (current, expected) {
        (None, ExpectedVersion::Any) => Ok(Version::first(generation)),
        (None, ExpectedVersion::Version(version)) if version.number == 0 => Ok(Version::first(generation)),
        (None, ExpectedVersion::Version(_)) => Err(StorageError::KeyNotFound),
        (Some(current), ExpectedVersion::Any) => Ok(current.next()),
        (Some(current), ExpectedVersion::Version(version)) if version == current => Ok(current.next()),
        (Some(_), ExpectedVersion::Version(version)) if version.number == 0 => Err(StorageError::KeyAlreadyExists),
        (Some(actual), ExpectedVersion::Version(expected)) => Err(StorageError::VersionMismatch { expected, actual }),
    }
}

/// Checks a deletion against the `current` version and returns the deleted version.
pub fn admit_delete(current: Option<Version>, expected: ExpectedVersion) -> Result<Version, StorageError> {
    match (current, expected) {
        (None, _) => Err(StorageError::KeyNotFound),
        (Some(current), ExpectedVersion::Any) => Ok(current),
        (Some(current), ExpectedVersion::Version(version)) if version == current => Ok(current),
        (Some(actual), ExpectedVersion::Version(expected)) => Err(StorageError::VersionMismatch { expected, actual }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn expected_versions_are_enforced() {
        let now = Generation {
            incarnation: 2,
            deletions: 5,
        };
        let three = Version::new(3);
        let four = Version::new(4);
        let put = |current, expected: Version| admit_put(current, expected.into(), now);

        assert_eq!(
            put(None, Version::ABSENT),
            Ok(Version {
                generation: now,
                number: 1
            })
        );
        assert_eq!(put(None, three), Err(StorageError::KeyNotFound));
        assert_eq!(put(Some(three), three), Ok(four));
        assert_eq!(put(Some(three), Version::ABSENT), Err(StorageError::KeyAlreadyExists));
        assert_eq!(
            put(Some(three), four),
            Err(StorageError::VersionMismatch {
                expected: four,
                actual: three
            })
        );
        assert_eq!(admit_put(Some(three), ExpectedVersion::Any, now), Ok(four));

        assert_eq!(admit_delete(Some(three), three.into()), Ok(three));
        assert_eq!(admit_delete(None, ExpectedVersion::Any), Err(StorageError::KeyNotFound));
        let mismatch = StorageError::VersionMismatch {
            expected: Version::ABSENT,
            actual: three,
        };
        assert_eq!(admit_delete(Some(three), ExpectedVersion::ABSENT), Err(mismatch));
    }

    #[test]
    fn equal_numbers_of_different_generations_differ() {
        let old = Version::new(3);
        let new = Version {
            generation: Generation::of_incarnation(1),
            number: 3,
        };
        let refused = admit_put(Some(new), old.into(), new.generation);
        assert_eq!(
            refused,
            Err(StorageError::VersionMismatch {
                expected: old,
                actual: new
            })
        );
        assert!(old < new);
    }

    #[test]
    fn overflow_of_the_deletion_count_starts_a_new_incarnation() {
        let last = Generation {
            incarnation: 1,
            deletions: u32::MAX,
        };
        assert_eq!(last.after_deletion(), Generation::of_incarnation(2));
    }
}
