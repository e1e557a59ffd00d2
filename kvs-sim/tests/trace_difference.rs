//! Finds the first event in which two traces differ.

use kvs_process::time::Time;
use kvs_sim::schedule::ScheduleOutcome;
use kvs_sim::{Input, Recording, Replay, Trace, TraceEvent, first_difference};

use crate::helpers::run;

fn traces(one: &Recording, other: &Recording, until: Time) -> [Trace; 2] {
    [one, other].map(|recording| {
        let mut trace = Trace::default();
        Replay::new(recording, &mut trace).advance_to(until, recording, &mut trace);
        trace
    })
}

#[test]
fn equal_runs_have_no_difference() {
    let ScheduleOutcome { recording, end, .. } = run("zoo replicated replicas=3\nput k=a -> R1\nrun 3s\n");
    let [one, other] = traces(&recording, &recording, end);
    assert_eq!(first_difference(one.entries(), other.entries()), None);
}

#[test]
fn first_difference_is_an_event_of_only_one_run() {
    let ScheduleOutcome { recording, end, .. } = run("zoo replicated replicas=3\nput k=a -> R1\nrun 3s\n");

    // The same run, but the first message to a server is lost.
    let mut changed = Recording::new(recording.config.clone(), recording.seed);
    let mut replay = Replay::new(&changed, &mut ());
    for (_, input) in recording.inputs() {
        replay
            .act(&mut changed, input.clone(), &mut ())
            .expect("it was done before");
    }
    let first = replay.sim().world().in_flight()[0].0;
    let fate = kvs_sim::Fate::Drop;
    replay
        .act(&mut changed, Input::Message { id: first, fate }, &mut ())
        .expect("it is in flight");

    let [one, other] = traces(&recording, &changed, end);
    let dropped = other
        .entries()
        .iter()
        .position(|entry| matches!(entry.event, TraceEvent::Lost { .. }))
        .expect("it is lost");
    let difference = first_difference(&one.entries()[dropped..], &other.entries()[dropped + 1..]).expect("they differ");

    // The first difference is the delivery of the lost message, which happens only in the original run.
    let arrives = difference.one.expect("an event of the original run");
    assert!(
        matches!(arrives.event, TraceEvent::Delivered { id, .. } if id == first),
        "{arrives:?}"
    );
    assert_eq!(difference.time, arrives.time);
    assert_eq!(difference.other, None);
}

#[test]
fn shorter_trace_differs_at_its_end() {
    let ScheduleOutcome { recording, end, .. } = run("zoo local\nput k=a\nrun 2s\n");
    let [trace, _] = traces(&recording, &recording, end);
    let whole = trace.entries();
    let (last, part) = whole.split_last().expect("there are entries");

    let difference = first_difference(whole, part).expect("one goes on");
    assert_eq!(difference.one, Some(last));
    assert_eq!(difference.other, None);
    assert_eq!(difference.time, last.time);
    assert_eq!(first_difference(part, part), None);
}
