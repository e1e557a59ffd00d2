//! Two stores of the Workshop, for tests that need a user's store: one without marks, rules or invariants of its own.

use std::sync::Once;

use crate::support::catalog;

const FILES: [(&str, &str); 2] = [
    ("dynamo.rs", include_str!("../../../book/src/scenes/quorums/dynamo.rs")),
    (
        "followers.rs",
        include_str!("../../../kvs-lesson/templates/followers.rs"),
    ),
];

/// Lets schedules name these files after `zoo`.
pub(crate) fn load() {
    static LOADED: Once = Once::new();
    LOADED.call_once(|| {
        for (name, text) in FILES {
            catalog().add(kvs_interpreter::load(name, text).unwrap_or_else(|error| panic!("{name}: {error}")));
        }
    });
}
