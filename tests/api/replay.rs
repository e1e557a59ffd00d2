//! Saved runs, after their store has changed.
//!
//! A search saves the failing run that it finds, and `Hunt::replay` uses that run as a regression test. If a change
//! keeps the run from happening exactly as it was saved, the replay also tries nearby runs: the same requests and
//! faults with other seeds.

use kvs_zoo::prelude::*;
use kvs_zoo::{Replayed, Summary, Testable};

use crate::fixtures::forwarder::{
    Original, SERVERS, WithExtraHop, WithOneGreeting, WithTwoGreetings, WithoutReplies, hunt_without_crashes,
};
use crate::fixtures::journal::{hunt_journal_with_sync, hunt_journal_without_sync};
use crate::{assert_contains, assert_starts_with, failure_of, why_invalid};

/// Far enough apart for each search to find a different run.
const FIRST_SEEDS: [Seed; 3] = [Seed(1), Seed(1_000), Seed(2_000)];

/// Returns a run in which the original store executes a duplicated request twice.
fn saved_run(first_seed: Seed) -> String {
    let search = hunt_without_crashes(&Original::new(SERVERS)).seed(first_seed);
    let failure = failure_of(search.check(Guarantee::Linearizability));
    failure.saved_run().unwrap().into()
}

fn replay(saved: &str, store: &impl Testable) -> Result<Summary, Error> {
    hunt_without_crashes(store)
        .replay(saved)
        .check(Guarantee::Linearizability)
}

#[test]
fn extra_messages_at_boot_do_not_hide_the_bug() {
    for first_seed in FIRST_SEEDS {
        let saved = saved_run(first_seed);

        let with_one = replay(&saved, &WithOneGreeting::new(SERVERS));
        let with_two = replay(&saved, &WithTwoGreetings::new(SERVERS));

        assert!(matches!(with_one, Err(Error::Failed(_))), "{saved}{with_one:?}");
        assert!(matches!(with_two, Err(Error::Failed(_))), "{saved}{with_two:?}");
    }
}

#[test]
fn extra_hop_for_each_request_does_not_hide_the_bug() {
    for first_seed in FIRST_SEEDS {
        let saved = saved_run(first_seed);

        let result = replay(&saved, &WithExtraHop::new(SERVERS));

        assert!(matches!(result, Err(Error::Failed(_))), "{saved}{result:?}");
    }
}

#[test]
fn store_that_no_longer_replies_does_not_pass() {
    let saved = saved_run(Seed(1));

    let result = replay(&saved, &WithoutReplies::new(SERVERS));

    assert_contains(&why_invalid(result), "nothing was tested");
}

#[test]
fn fixed_store_passes_after_the_nearby_runs() {
    const NEARBY_RUNS: u32 = 300;
    let lost_write = failure_of(hunt_journal_without_sync().check(Guarantee::Linearizability));

    let fixed = hunt_journal_with_sync().replay(lost_write.saved_run().unwrap());
    let summary = fixed.check(Guarantee::Linearizability).unwrap();

    assert_eq!(summary.replayed, Some(Replayed::Nearby));
    assert_eq!(summary.runs, 1 + NEARBY_RUNS);
    assert_starts_with(&summary.to_string(), "the run no longer happens as it was saved");
}
