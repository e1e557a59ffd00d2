//! A conditional put must check the version and write in one step.

use kvs_core::storage::engine::{ExpectedVersion, InMemoryStorage, Incarnation, Storage};
use kvs_process::disk::{Disk, Honesty};
use kvs_process::model::Version;
use kvs_process::random::{Choose as _, Odometer};

use super::{key, value};

enum Step {
    Check,
    Put(ExpectedVersion),
}

/// Two clients have read version 1 and try to replace it. Each takes two steps: a check of the version, and a put.
/// Returns the most puts that succeed in any order of these steps.
fn most_successful_puts(is_atomic: bool) -> u32 {
    let key = key("k");
    let seen = Version::new(1);
    let mut most = 0;
    let mut order = Odometer::default();
    while order.next_run() {
        let mut disk = Disk::new(Honesty::Honest);
        let mut store = InMemoryStorage::new(Incarnation::counted(0));
        store
            .put(&mut disk, &key, &value("0"), ExpectedVersion::ABSENT)
            .expect("it is new");

        let mut successes = 0;
        let mut next_steps = vec![Step::Check, Step::Check];
        while !next_steps.is_empty() {
            let client = order.choose(u32::try_from(next_steps.len()).expect("two")) as usize;
            match next_steps.remove(client) {
                Step::Check if is_atomic => next_steps.push(Step::Put(seen.into())),
                Step::Check => {
                    let found = store.get(&disk, &key).expect("it works");
                    if found.is_some_and(|found| found.version == seen) {
                        next_steps.push(Step::Put(ExpectedVersion::Any));
                    }
                }
                Step::Put(expected) => {
                    let result = store.put(&mut disk, &key, &value("1"), expected);
                    assert!(is_atomic || result.is_ok(), "an unconditional put failed: {result:?}");
                    successes += u32::from(result.is_ok());
                }
            }
        }
        most = most.max(successes);
    }
    most
}

#[test]
fn conditional_put_succeeds_once() {
    assert_eq!(most_successful_puts(true), 1);
}

#[test]
fn mutant_separate_check_and_put_succeeds_twice() {
    assert_eq!(most_successful_puts(false), 2);
}
