//! Verdicts on durability and convergence depend on the moment at which they are made.
//!
//! `run` plays a schedule, and fails unless each `expect` in it holds.

use kvs_search::explore::first_violation;
use kvs_sim::check::play;

use crate::helpers::{WITHOUT_INVARIANTS, failure_of, parse, run};

/// Replicas that never exchange data after a partition.
const DIVERGED: &str = "zoo replicated rumors=off anti-entropy=off
    cut R1 | R2 R3
    put x=1 -> R1
    run 1s
    heal";

#[test]
fn durability_holds_after_a_long_quiet_time() {
    for store in ["abd", "smr", "raft", "linearizable", "primary-backup"] {
        run(&format!(
            "zoo {store}
             put x=1 expect ok
             run 1000s
             expect durable holds"
        ));
    }
}

#[test]
fn convergence_is_broken_if_replicas_differ_after_a_long_quiet_time() {
    run(&format!(
        "{DIVERGED}
         run 1000s
         expect convergent broken"
    ));
}

#[test]
fn convergence_is_undecided_right_after_a_partition() {
    let failure = failure_of(&format!("{DIVERGED}\nexpect convergent broken"));

    let expected = "line 6: expected convergent broken, found it is undecided";
    assert!(failure.starts_with(expected), "{failure}");
}

#[test]
fn convergence_is_eventually_broken_whichever_replica_has_the_extra_key() {
    for replica in ["R1", "R2", "R3"] {
        run(&format!(
            "zoo replicated rumors=off anti-entropy=off
             put x=1 -> {replica} expect ok
             run 1000s
             expect convergent broken"
        ));
    }
}

#[test]
fn verdict_ignores_a_crash_that_follows_at_the_same_instant() {
    run("zoo local
         put x=1 expect ok
         expect durable holds
         crash S1
         expect durable broken");
}

/// This store claims durability only as long as no server crashes.
#[test]
fn write_that_is_lost_at_the_instant_of_its_execution_violates_no_claim() {
    for fault in ["crash S1", "wipe S1"] {
        let outcome = run(&format!(
            "zoo versioned
             put x=1
             deliver Request C1->S1
             {fault}
             run 1s
             expect durable broken"
        ));

        let found = first_violation(&outcome.recording, outcome.end, WITHOUT_INVARIANTS);

        assert_eq!(found, None, "{fault}");
    }
}

#[test]
fn replay_finds_a_divergence_at_the_same_moment_as_the_schedule() {
    let schedule = parse(&format!(
        "{DIVERGED}
         run 1000s
         expect convergent holds"
    ));
    let outcome = play(&schedule, &mut ());
    let failure = outcome.failure.expect("a failed expectation").to_string();

    let found = first_violation(&outcome.recording, outcome.end, WITHOUT_INVARIANTS).expect("a violation");

    assert_eq!(found.violation.name(), "Eventually consistent");
    assert_eq!(found.at, outcome.end);
    assert!(failure.ends_with(&found.summary()), "{failure}");
}
