//! Verdicts on durability and convergence are about the present: after a long quiet time, and within one instant.

use kvs_sim::check::play;
use kvs_sim::explore::first_violation;

use crate::support::parse_schedule;

fn failure(text: &str) -> Option<String> {
    let schedule = parse_schedule(text).unwrap_or_else(|error| panic!("{error}\n{text}"));
    play(&schedule, &mut ()).failure.map(|failure| failure.to_string())
}

/// Replicas that never exchange data after a partition.
const APART: &str = "zoo replicated rumors=off anti-entropy=off\ncut R1 | R2 R3\nput x=1 -> R1\nrun 1s\nheal\n";

#[test]
fn durability_holds_after_a_long_quiet_time() {
    for store in ["abd", "smr", "raft", "linearizable", "primary-backup"] {
        assert_eq!(
            failure(&format!(
                "zoo {store}\nput x=1 expect ok\nrun 1000s\nexpect durable holds"
            )),
            None,
            "{store}"
        );
    }
}

#[test]
fn convergence_is_broken_if_replicas_differ_after_a_long_quiet_time() {
    assert_eq!(failure(&format!("{APART}run 1000s\nexpect convergent broken")), None);
}

#[test]
fn convergence_is_undecided_right_after_a_partition() {
    let early = failure(&format!("{APART}expect convergent broken")).expect("replicas may still become equal");
    assert!(early.contains("line 6"), "{early}");
    assert!(early.contains("undecided"), "{early}");
}

#[test]
fn replicas_differ_whichever_of_them_has_the_extra_key() {
    for replica in ["R1", "R2", "R3"] {
        let store = "zoo replicated rumors=off anti-entropy=off";
        let text = format!("{store}\nput x=1 -> {replica} expect ok\nrun 1000s\nexpect convergent broken");
        assert_eq!(failure(&text), None, "{replica}");
    }
}

#[test]
fn an_expected_verdict_ignores_what_follows_at_the_same_instant() {
    let text = "zoo local\nput x=1 expect ok\nexpect durable holds\ncrash S1\nexpect durable broken";
    assert_eq!(failure(text), None);
}

#[test]
fn a_fault_excuses_a_write_that_was_served_at_the_same_instant() {
    for fault in ["crash S1", "wipe S1"] {
        let text = format!("zoo versioned\nput x=1\ndeliver Request C1->S1\n{fault}\nrun 1s\nexpect durable broken");
        let outcome = play(&parse_schedule(&text).expect("a schedule"), &mut ());
        assert_eq!(outcome.failure, None, "{fault}");
        let found = first_violation(&outcome.recording, outcome.end, false);
        assert!(found.is_none(), "{fault}: {found:?}");
    }
}

#[test]
fn a_schedule_and_a_replay_of_its_run_find_the_same_breach() {
    let schedule = parse_schedule(&format!("{APART}run 1000s\nexpect convergent holds")).expect("a schedule");
    let outcome = play(&schedule, &mut ());
    let said = outcome.failure.expect("it is broken").to_string();
    let found = first_violation(&outcome.recording, outcome.end, false).expect("it is broken");
    assert_eq!(found.violation.name(), "Eventually consistent");
    assert_eq!(found.at, outcome.end);
    assert!(said.ends_with(&found.summary()), "{said}");
}
