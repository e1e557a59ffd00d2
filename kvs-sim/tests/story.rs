//! Replays every scene and scenario: its expectations must hold, and the run must be reproducible from its
//! recording and from its text.

use kvs_process::time::Time;
use kvs_sim::check::play;
use kvs_sim::explore::verify;
use kvs_sim::schedule::Schedule;
use kvs_sim::{Recording, Replay, TraceHash};

use crate::helpers::parse;
use crate::known;
use crate::support::parse_schedule;

fn trace_hash(recording: &Recording, until: Time) -> u64 {
    let mut hash = TraceHash::default();
    let mut replay = Replay::new(recording, &mut hash);
    replay.advance_to(until, recording, &mut hash);
    hash.digest()
}

#[test]
fn known_runs_break_exactly_what_they_expect() {
    let mut failures = Vec::new();
    for (name, text) in known::schedules() {
        let schedule = parse_schedule(&text).map_err(|error| failures.push(format!("{name}: {error}")));
        for half in schedule.iter().flat_map(Schedule::parts) {
            failures.extend(
                verify(half, &mut ())
                    .failure
                    .map(|failure| format!("{name}: {failure}")),
            );
        }
    }
    assert!(failures.is_empty(), "\n{}", failures.join("\n"));
}

/// The scenario shows what a leader may answer alone, so S1 must still take itself for the leader when C2 reads from
/// it.
#[test]
fn replaced_leader_has_not_stepped_down_when_it_answers() {
    let text = include_str!("schedules/raft_stale_read.kvs");
    let (before, _) = text.split_once("C2: get x -> S1").expect("the read");
    let steps_down = |then: &str| {
        let text = format!("{before}{then}\nexpect mark \"has not heard from a majority in time\" S1");
        play(&parse_schedule(&text).expect("a valid schedule"), &mut ())
            .failure
            .is_none()
    };

    assert!(!steps_down("C2: get x -> S1 expect 1"));
    assert!(steps_down("run 2s"));
}

#[test]
fn known_runs_round_trip_as_text_and_as_recordings() {
    for (name, text) in known::schedules() {
        let schedule = parse(&text);
        let printed =
            parse_schedule(&schedule.to_string()).unwrap_or_else(|error| panic!("{name}: {error}\n{schedule}"));
        let statements = |schedule: &Schedule| {
            let lines = schedule.parts().flat_map(|half| &half.lines);
            lines.map(|line| line.statement.clone()).collect::<Vec<_>>()
        };
        assert_eq!(statements(&printed), statements(&schedule), "{name}");
        for half in schedule.parts() {
            let outcome = half.run(&mut ());
            same_run_from_text(&outcome.recording, outcome.end);
        }
    }
}

/// Checks that a recording, printed as a schedule and run again, gives the same recording.
fn same_run_from_text(recording: &Recording, until: Time) {
    let text = Schedule::from_recording(recording).to_string();
    let schedule = parse_schedule(&text).unwrap_or_else(|error| panic!("{error}\n{text}"));
    let outcome = schedule.run(&mut ());
    assert_eq!(outcome.failure, None, "{text}");
    assert_eq!(&outcome.recording, recording, "{text}");
    assert_eq!(trace_hash(&outcome.recording, until), trace_hash(recording, until));
}
