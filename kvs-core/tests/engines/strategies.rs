//! Random actions on a storage engine, for property tests.

use std::ops::Bound;

use kvs_core::storage::engine::{Change, ExpectedVersion, KeyRange};
use kvs_process::model::{Generation, Key, Version};
use proptest::prelude::*;

use super::{key, value};

#[derive(Clone, Debug)]
pub(super) enum Action {
    Batch(Vec<Change>),
    Get(Key),
    Scan(KeyRange),
    /// Closes the store and opens it again, without a crash.
    Reopen,
}

fn keys() -> impl Strategy<Value = Key> {
    // Few keys, so that changes collide, and some that need escaping in a text file.
    prop_oneof!["[a-e]", "[,\n\"\\\\{} ]{0,2}"].prop_map(|text| key(&text))
}

fn changes() -> impl Strategy<Value = Change> {
    let expected = prop_oneof![
        2 => Just(ExpectedVersion::Any),
        1 => (0..4_u64, 0..3_u32).prop_map(|(number, deletions)| {
            ExpectedVersion::Version(Version { number, generation: Generation { incarnation: 0, deletions } })
        }),
    ];
    let values = "[a-z,\n\"\u{0}🦓=]{0,12}".prop_map(|text| value(&text));
    (
        keys(),
        prop_oneof![3 => values.prop_map(Some), 1 => Just(None)],
        expected,
    )
        .prop_map(|(key, value, expected)| match value {
            Some(value) => Change::Put { key, value, expected },
            None => Change::Delete { key, expected },
        })
}

fn bounds() -> impl Strategy<Value = Bound<Key>> {
    prop_oneof![
        Just(Bound::Unbounded),
        keys().prop_map(Bound::Included),
        keys().prop_map(Bound::Excluded)
    ]
}

pub(super) fn actions() -> impl Strategy<Value = Action> {
    prop_oneof![
        6 => prop::collection::vec(changes(), 1..4).prop_map(Action::Batch),
        2 => keys().prop_map(Action::Get),
        2 => (bounds(), bounds()).prop_map(|(from, to)| Action::Scan(KeyRange { from, to })),
        1 => Just(Action::Reopen),
    ]
}
