//! Plays the schedule files of [`known`]. A file can have a second part, which repeats the run with a fix or another
//! ending.

use kvs_search::explore::verify;
use kvs_sim::schedule::{Schedule, ScheduleOutcome, Statement};

use crate::helpers::{failure_of, parse, run, trace_hash};
use crate::known;
use crate::support::parse_schedule;

#[test]
fn known_runs_break_exactly_what_they_expect() {
    let mut failures = Vec::new();
    for (name, text) in known::schedules() {
        let schedule = parse_schedule(&text).unwrap_or_else(|error| panic!("{name}: {error}"));
        for part in schedule.parts() {
            if let Some(failure) = verify(part, &mut ()).failure {
                failures.push(format!("{name}: {failure}"));
            }
        }
    }

    assert!(failures.is_empty(), "\n{}", failures.join("\n"));
}

fn statements(schedule: &Schedule) -> Vec<&Statement> {
    let lines = schedule.parts().flat_map(|part| &part.lines);
    lines.map(|line| &line.statement).collect()
}

#[test]
fn known_runs_round_trip_as_text() {
    for (name, text) in known::schedules() {
        let schedule = parse(&text);

        let reparsed = parse(&schedule.to_string());

        assert_eq!(statements(&reparsed), statements(&schedule), "{name}");
    }
}

#[test]
fn known_runs_can_be_repeated_from_their_printed_recordings() {
    for (name, text) in known::schedules() {
        for part in parse(&text).parts() {
            let ScheduleOutcome { recording, end, .. } = part.run(&mut ());

            let repeated = run(&Schedule::from_recording(&recording).to_string()).recording;

            assert_eq!(repeated, recording, "{name}");
            assert_eq!(trace_hash(&repeated, end), trace_hash(&recording, end), "{name}");
        }
    }
}

/// The file is meant to show a stale read from a leader, so it must not drift into one from a follower.
#[test]
fn leader_in_raft_stale_read_steps_down_only_after_the_read() {
    const READ: &str = "C2: get x -> S1 expect 1";
    const STEPS_DOWN: &str = "mark \"has not heard from a majority in time (check quorum, an extension of Raft)\"";
    let text = include_str!("schedules/raft_stale_read.kvs");
    let (before_read, _) = text.split_once(READ).expect("the read");

    let at_the_read = failure_of(&format!("{before_read}{READ}\nexpect {STEPS_DOWN} S1"));
    let later = parse(&format!("{before_read}run 2s\nexpect {STEPS_DOWN} S1")).run(&mut ());

    assert!(
        at_the_read.contains(&format!("expected the {STEPS_DOWN}")),
        "{at_the_read}"
    );
    assert_eq!(later.failure, None);
}
