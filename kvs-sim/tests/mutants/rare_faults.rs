//! Mistakes that the usual random runs miss, because they take a particular fault or schedule.

use kvs_process::store::{Fault, Faults};
use kvs_sim::check::play;
use kvs_sim::explore::{RandomRuns, Style, first_violation};
use kvs_sim::schedule::{Schedule, ScheduleOutcome};

use crate::support::parse_schedule;

const RUNS: u64 = 60;

/// Returns the first seed with which Raft with leases fails.
fn failing_seed(options: &str, faults: &[Fault]) -> Option<u64> {
    let schedule = parse_schedule(&format!("zoo raft reads=lease {options}")).expect("a store");
    let hunt = RandomRuns {
        faults: Faults::new(faults),
        style: Some(Style::Steady),
        checks_progress: false,
        ..RandomRuns::new(schedule.config)
    };
    (1..=RUNS).find(|&seed| hunt.run(seed).is_some())
}

/// A leader that is slow handles replies late. If it counted its lease from then on, its followers could elect another
/// leader meanwhile.
#[test]
fn overload_alone_detects_a_lease_that_lasts_too_long() {
    let seed = failing_seed("lease-from-request=off", &[Fault::Roaming, Fault::Overload]);

    assert!(seed.is_some(), "not detected in {RUNS} runs");
}

#[test]
fn lease_that_lasts_too_long_goes_unnoticed_without_overload() {
    assert_eq!(failing_seed("lease-from-request=off", &[Fault::Roaming]), None);
}

#[test]
fn lease_that_counts_from_the_request_withstands_overload() {
    assert_eq!(failing_seed("", &[Fault::Roaming, Fault::Overload]), None);
}

fn known_schedule(name: &str) -> Schedule {
    parse_schedule(&crate::known::schedules()[name]).expect("a valid schedule")
}

fn violation(run: &ScheduleOutcome) -> Option<&'static str> {
    first_violation(&run.recording, run.end, true).map(|found| found.violation.name())
}

#[track_caller]
fn assert_broken_until_fixed(name: &str, broken: &str) {
    let schedule = known_schedule(name);
    let violations: Vec<_> = schedule.parts().map(|part| violation(&part.run(&mut ()))).collect();
    assert_eq!(violations, [Some(broken), None], "{name}, without and with the rule");
}

#[test]
fn tail_that_answers_alone_breaks_linearizability() {
    assert_broken_until_fixed("chain_tail_reads_alone", "Linearizable");
}

/// Random runs trigger these about once in a thousand, so schedules do: a leader counts replicas of entries from
/// earlier terms, as in figure 8 (`commit-own-term`), or changes the members before it has committed an entry of its
/// own (`change-after-own-entry`).
#[test]
fn schedules_break_leader_completeness_without_the_rule() {
    assert_broken_until_fixed("raft_figure_8", "leader completeness");
    assert_broken_until_fixed("raft_two_majorities", "leader completeness");
}

#[test]
fn lease_of_a_primary_holds_unless_clocks_drift() {
    for (name, expectation) in [
        ("primary_lease_is_kept", "expect linearizable holds"),
        ("primary_lease_and_clocks", "expect linearizable broken"),
    ] {
        let schedule = known_schedule(name);
        assert!(schedule.to_string().contains(expectation), "{name}:\n{schedule}");

        let run = play(&schedule, &mut ());

        assert_eq!(run.failure, None, "{name}");
        // Clock drift ends the guarantee of a store with leases, so this is no violation.
        assert_eq!(violation(&run), None, "{name}");
    }
}
