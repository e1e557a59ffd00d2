//! A conditional put checks the version and writes in one step, so only one of two racing clients can succeed.

use kvs_core::storage::engine::{ExpectedVersion, InMemoryStorage, Incarnation, Storage, StorageError};
use kvs_process::disk::{Disk, Honesty};
use kvs_process::model::Version;

use super::{key, value};

/// A store with a single key.
struct Register {
    store: InMemoryStorage,
    disk: Disk,
}

impl Register {
    fn at_version_1() -> Self {
        let mut register = Self {
            store: InMemoryStorage::new(Incarnation::counted(0)),
            disk: Disk::new(Honesty::Honest),
        };
        register.put("initial", ExpectedVersion::ABSENT).unwrap();
        register
    }

    fn put(&mut self, text: &str, expected: ExpectedVersion) -> Result<Version, StorageError> {
        self.store.put(&mut self.disk, &key("k"), &value(text), expected)
    }

    fn version(&self) -> Version {
        self.store.get(&self.disk, &key("k")).unwrap().unwrap().version
    }
}

#[test]
fn only_the_first_of_two_puts_that_expect_the_same_version_succeeds() {
    let mut register = Register::at_version_1();
    let expected = Version::new(1);

    let first = register.put("alice", expected.into());
    let second = register.put("bob", expected.into());

    let actual = Version::new(2);
    assert_eq!(first, Ok(actual));
    assert_eq!(second, Err(StorageError::VersionMismatch { expected, actual }));
}

/// This is the lost update that a conditional put prevents.
#[test]
fn both_puts_succeed_if_clients_check_the_version_in_a_separate_step() {
    let mut register = Register::at_version_1();
    assert_eq!(register.version(), Version::new(1), "Alice's check");
    assert_eq!(register.version(), Version::new(1), "Bob's check");

    let first = register.put("alice", ExpectedVersion::Any);
    let second = register.put("bob", ExpectedVersion::Any);

    assert_eq!(first, Ok(Version::new(2)));
    assert_eq!(second, Ok(Version::new(3)));
}
