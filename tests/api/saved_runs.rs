//! `Hunt::replay` on a store that has not changed since a search saved its failing run.

use kvs_zoo::prelude::*;
use kvs_zoo::{Failure, Replayed};

use crate::fixtures::forwarder::{Original, SERVERS, hunt_without_crashes};
use crate::fixtures::journal::{hunt_journal_with_sync, hunt_journal_without_sync};
use crate::{assert_starts_with, failure_of, why_invalid};

/// Returns the lines of a report that describe the run. They are the indented ones.
fn steps(failure: &Failure) -> Vec<String> {
    let report = failure.to_string();
    let indented = report.lines().filter(|line| line.starts_with(' '));
    indented.map(String::from).collect()
}

#[test]
fn replay_of_a_users_store_reports_the_same_steps() {
    let search = hunt_without_crashes(&Original::new(SERVERS));
    let found = failure_of(search.check(Guarantee::Linearizability));
    assert!(steps(&found).len() > 3, "too few steps to compare: {found}");

    let replay = search.replay(found.saved_run().unwrap());
    let replayed = failure_of(replay.check(Guarantee::Linearizability));

    assert_eq!(steps(&replayed), steps(&found));
}

#[test]
fn replay_of_a_built_in_store_reports_the_same_steps() {
    let search = hunt_journal_without_sync();
    let found = failure_of(search.check(Guarantee::Linearizability));

    let replay = search.replay(found.saved_run().unwrap());
    let replayed = failure_of(replay.check(Guarantee::Linearizability));

    assert_eq!(steps(&replayed), steps(&found));
}

#[test]
fn replay_with_a_weaker_check_passes_after_one_run() {
    let search = hunt_journal_without_sync();
    let found = failure_of(search.check(Guarantee::Linearizability));

    let summary = search.replay(found.saved_run().unwrap()).check_assertions().unwrap();

    assert_eq!(summary.replayed, Some(Replayed::AsSaved));
    assert_eq!(summary.runs, 1);
    assert_eq!(summary.requests, 2, "the write that is lost, and a read");
}

#[test]
fn replay_refuses_text_that_is_not_a_saved_run() {
    let replay = hunt_journal_with_sync().replay("put x=1");

    let why = why_invalid(replay.check(Guarantee::Linearizability));

    assert_starts_with(&why, "this is no saved run");
}
