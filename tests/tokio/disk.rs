//! An async store waits for its disk with `cx.sync().await`.

use kvs_zoo::prelude::*;
use kvs_zoo::{Hunt, Testable};

use crate::primary::{NO_SYNC, Primary, RIGHT, UNLOCKS_EARLY};
use crate::{assert_fails, store};

/// `Primary` would execute a duplicated call twice, which is another bug.
fn hunt_without_duplicates(store: &impl Testable) -> Hunt {
    hunt(store).without(Fault::Duplicate)
}

#[test]
fn store_that_awaits_its_disk_survives_crashes() {
    let search = hunt_without_duplicates(&store::<Primary<RIGHT>>()).runs(50);

    let summary = search.check(Guarantee::Linearizability).unwrap();

    assert!(
        summary.answered * 3 > summary.requests,
        "under a third got a reply: {summary}"
    );
    assert_eq!(summary.served_without, Some(0), "progress wasn't tested: {summary}");
}

#[test]
fn store_that_does_not_await_its_disk_is_not_linearizable() {
    let search = hunt_without_duplicates(&store::<Primary<NO_SYNC>>());

    assert_fails(search.check(Guarantee::Linearizability), "not linearizable");
}

#[test]
fn other_tasks_can_read_unlocked_data_during_a_sync() {
    let slow_disk = store::<Primary<UNLOCKS_EARLY>>().option("sync-latency", "200ms");
    let search = hunt_without_duplicates(&slow_disk).without_progress();

    assert_fails(search.check(Guarantee::Linearizability), "not linearizable");
}
