//! Finds the first event in which two traces differ.

use kvs_process::store::invariant::Sequence;
use kvs_sim::schedule::ScheduleOutcome;
use kvs_sim::{Replay, Trace, TraceEntry, TraceEvent, first_difference};

use crate::helpers::run;

const ONE_PUT: &str = "zoo replicated replicas=3\nput k=a -> R1";

/// Returns the events of a schedule and of the three seconds after it.
fn trace(text: &str) -> Vec<TraceEntry> {
    let ScheduleOutcome { recording, end, .. } = run(&format!("{text}\nrun 3s"));
    let mut trace = Trace::default();
    Replay::new(&recording, &mut trace).advance_to(end, &recording, &mut trace);
    trace.entries().to_vec()
}

#[test]
fn equal_runs_have_no_difference() {
    assert_eq!(first_difference(&trace(ONE_PUT), &trace(ONE_PUT)), None);
}

/// Returns the position of the first loss, and the ID of the lost message.
fn find_loss(entries: &[TraceEntry]) -> Option<(usize, Sequence)> {
    entries
        .iter()
        .enumerate()
        .find_map(|(position, entry)| match entry.event {
            TraceEvent::Lost { id, .. } => Some((position, id)),
            _ => None,
        })
}

#[test]
fn after_a_message_is_dropped_the_first_difference_is_its_delivery() {
    let original = trace(ONE_PUT);
    let changed = trace(&format!("{ONE_PUT}\ndrop Request"));
    let (loss, request) = find_loss(&changed).expect("a lost message");

    // The loss itself is skipped, because it would be the first difference.
    let difference = first_difference(&original[loss..], &changed[loss + 1..]).expect("a difference");

    let delivery = difference.one.expect("an event of the original run");
    assert!(
        matches!(delivery.event, TraceEvent::Delivered { id, .. } if id == request),
        "{delivery:?}"
    );
    assert_eq!(difference.time, delivery.time);
    assert_eq!(difference.other, None);
}

#[test]
fn shorter_trace_differs_at_its_end() {
    let whole = trace("zoo local\nput k=a");
    let (last, shorter) = whole.split_last().expect("an event");

    let difference = first_difference(&whole, shorter).expect("a difference");

    assert_eq!(difference.one, Some(last));
    assert_eq!(difference.other, None);
    assert_eq!(difference.time, last.time);
}
