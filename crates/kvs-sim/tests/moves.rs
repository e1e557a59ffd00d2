//! The report of a failing run reduces it to the few moves that cause the failure. A move delivers a message, fires a
//! timer, reboots a server or sends a request, and gets one caption.

mod captions;

use kvs_process::store::Guarantee;
use kvs_search::Report;
use kvs_search::explore::{Counterexample, RandomRuns, first_violation, first_violation_of, shrink};
use kvs_search::moves::{Play, ReportedRun};
use kvs_sim::check::Property;

use self::captions::assert_captions_match_a_replay;
use crate::helpers::{WITH_INVARIANTS, WITHOUT_INVARIANTS, parse, run};
use crate::support::parse_schedule;

const TWO_VOTES: &str = "zoo raft vote-once=off pre-vote=off
    cut S1 | S2
    fire Election S1
    fire Election S2
    run 1s";

const STALE_READ: &str = "zoo replicated
    put y=1 expect ok
    crash R2
    cut R1 | R3
    put x=1 -> R1 expect ok
    run 1s
    C2: get x -> R3 expect none";

const LOST_WRITE: &str = "zoo local journal=on sync-before-reply=off
    get x expect none
    put x=1 expect ok
    crash S1
    restart S1
    get x expect none";

fn counterexample(schedule: &str) -> Counterexample {
    let outcome = run(schedule);
    let wrong_answer = first_violation_of(Guarantee::Linearizability, &outcome.recording, outcome.end);
    wrong_answer
        .or_else(|| first_violation(&outcome.recording, outcome.end, WITH_INVARIANTS))
        .expect("it fails")
}

fn reduced_report(found: &Counterexample) -> Report {
    let run = ReportedRun::reduced(found).unwrap_or_else(|| ReportedRun::timed(found.clone()));
    Report::explained(&run)
}

fn fails_like(original: &Counterexample, play: &Play) -> bool {
    let recording = play.runner().recording();
    let end = play.runner().now();
    let found = match original.violation.property {
        Property::Goal(goal) => first_violation_of(goal, recording, end),
        Property::Claim(_) => first_violation(recording, end, WITHOUT_INVARIANTS),
        Property::Invariant(_) | Property::Progress => first_violation(recording, end, WITH_INVARIANTS),
    };
    found.is_some_and(|found| found.violation.name() == original.violation.name())
}

/// Checks that the moves of a report fail as the original does, and not without any one of them.
fn assert_moves_are_a_minimal_failure(original: &Counterexample, report: &Report) {
    let play = report.play.as_ref().unwrap_or_else(|| panic!("no moves: {report}"));
    assert!(fails_like(original, play), "{report}");
    for left_out in play.moves() {
        let shorter = play.restarted().after(play.moves().filter(|made| *made != left_out));
        assert!(!fails_like(original, &shorter), "{left_out:?} is not needed: {report}");
    }
}

struct Case {
    schedule: &'static str,
    moves: usize,
    /// The move in which the run goes wrong, counted from 1.
    culprit: usize,
}

const CASES: [Case; 3] = [
    Case {
        schedule: TWO_VOTES,
        moves: 4,
        culprit: 4,
    },
    Case {
        schedule: STALE_READ,
        moves: 2,
        culprit: 2,
    },
    Case {
        schedule: LOST_WRITE,
        moves: 3,
        culprit: 1,
    },
];

#[test]
fn a_failure_keeps_only_the_moves_that_it_needs() {
    for Case {
        schedule,
        moves,
        culprit,
    } in CASES
    {
        let found = counterexample(schedule);

        let report = reduced_report(&found);

        assert_moves_are_a_minimal_failure(&found, &report);
        assert_captions_match_a_replay(&report);
        let story = report.story.as_ref().expect("steps");
        let blamed = story.culprit.as_ref().map(|culprit| culprit.step + 1);
        assert_eq!(story.steps.len(), moves, "{report}");
        assert_eq!(blamed, Some(culprit), "{report}");
    }
}

#[test]
fn unreduced_report_keeps_an_irrelevant_crash() {
    let found = counterexample(STALE_READ);

    let report = Report::from_run(&found);

    assert!(report.to_string().contains("R2 crashes"), "{report}");
    assert_eq!(report.counterexample.recording, found.recording, "{report}");
}

#[test]
fn failure_that_depends_on_clocks_is_not_reduced_to_moves() {
    let outcome = parse_schedule(include_str!("schedules/lease_and_clocks.kvs"))
        .expect("a schedule")
        .run(&mut ());
    let found = first_violation_of(Guarantee::Linearizability, &outcome.recording, outcome.end).expect("a stale read");

    let report = reduced_report(&found);

    assert!(report.play.is_none(), "{report}");
    assert!(report.to_string().contains("S2's clock"), "{report}");
}

#[test]
fn failures_of_the_random_search_are_reduced_to_moves() {
    for store in [
        "raft keep-vote=off",
        "raft vote-for-whole-logs=off pre-vote=off",
        "paxos acceptor-journal=off",
        "abd ask-majority=off",
    ] {
        let search = RandomRuns::new(parse(&format!("zoo {store}")).config);
        let first = (1..2_000).find_map(|seed| search.run(seed)).expect(store);
        let found = shrink(&first, &mut |_| true);

        let report = reduced_report(&found);

        assert_moves_are_a_minimal_failure(&found, &report);
        assert_captions_match_a_replay(&report);
    }
}
