//! The search finds stalls: mistakes that keep a Raft from answering, without ever making an answer wrong.

mod raft;

use kvs_search::explore::{self, Counterexample, RandomRuns};
use kvs_zoo::catalog::StoreInfo;
use kvs_zoo::prelude::*;

use self::raft::{Mistake, PLANTED, store};
use crate::runs::first_failure;

/// Returns the first failure in as many runs as a hunt has by default.
fn search(mistake: Option<Mistake>) -> Option<Counterexample> {
    PLANTED.set(mistake);
    let runs = RandomRuns::new(store().into_store(StoreInfo::named("stalling")).unwrap().config());
    first_failure(&runs, 500)
}

#[test]
fn each_mistake_is_found_as_a_stall() {
    // A report counts the messages that keep repeating, as in "134 × `AskVote`".
    for (mistake, symptom) in [
        (Mistake::LeaderDoesNotCountItself, "× `Stored`"),
        (Mistake::CandidateDoesNotCountItself, "× `Vote`"),
        (Mistake::RefusesAnyShorterLog, "ends as candidate"),
        (Mistake::ReplacedLeaderHasNoTimer, "follower with no timer set"),
        (Mistake::CandidateTriesOnce, "candidate with no timer set"),
        (Mistake::NeverSendsEarlierEntries, "× `Mismatch`"),
    ] {
        let found = search(Some(mistake)).unwrap_or_else(|| panic!("{mistake:?} passes"));

        assert_eq!(found.violation.name(), "Progress", "{mistake:?}: {}", found.summary());
        assert!(found.summary().contains(symptom), "{mistake:?}: {}", found.summary());
    }
}

#[test]
fn without_a_mistake_nothing_stalls() {
    assert_eq!(search(None).map(|found| found.summary()), None);
}

#[test]
fn stall_is_reported_as_a_short_run_with_its_repeating_messages() {
    PLANTED.set(Some(Mistake::RefusesAnyShorterLog));

    // The mistake is planted only on this thread.
    let error = hunt(&store()).threads(1).runs(50).check(Guarantee::Linearizability).unwrap_err();

    assert!(error.failure().unwrap().inputs() <= 10, "{error}");
    insta::assert_snapshot!(error.failure().unwrap().reason());
}

#[test]
fn report_of_a_stall_uses_a_key_that_the_reader_knows() {
    let stall = search(Some(Mistake::LeaderDoesNotCountItself)).unwrap();
    let shrunk = explore::shrink(&stall, &mut |_| true);
    let first_client = NodeId(3);
    let known_requests = [(first_client, KVSOperation::Get(Key::abridged("seat")))];

    let summary = explore::with_readable_data(&shrunk, &known_requests).summary();

    assert!(summary.contains("C1's `get seat` never succeeds"), "{summary}");
}
