//! Shrinks the counterexamples that the random search finds.

mod broken_stores;

use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::store::Guarantee;
use kvs_search::explore::{Counterexample, RandomRuns, first_violation, shrink};
use kvs_sim::schedule::Schedule;
use kvs_sim::{Input, Recording, Runner};

use self::broken_stores::{BROKEN_STORES, find_counterexample};
use crate::helpers::{WITHOUT_INVARIANTS, config, run};
use crate::support::parse_schedule;

fn assert_prints_as_a_valid_schedule(found: &Counterexample) {
    let text = Schedule::from_recording(&found.recording).to_string();
    assert_eq!(parse_schedule(&text).err(), None, "{text}");
}

fn assert_replays_from_text(small: &Counterexample) {
    let text = Schedule::from_recording(&small.recording).to_string();
    let again = run(&text);
    let again = first_violation(&again.recording, small.at, WITHOUT_INVARIANTS).expect("it breaks again");
    assert_eq!(again.violation, small.violation, "{text}");
}

fn assert_each_input_is_needed(small: &Counterexample) {
    let text = Schedule::from_recording(&small.recording).to_string();
    for left_out in 0..small.recording.inputs().len() {
        let mut rest = small.recording.inputs().to_vec();
        rest.remove(left_out);
        let mut recording = Recording::new(small.recording.config.clone(), small.recording.seed);
        recording.swap_tail(0, rest);

        let violation = first_violation(&recording, small.at, WITHOUT_INVARIANTS).map(|found| found.violation.name());
        assert_ne!(
            violation,
            Some(small.violation.name()),
            "input {left_out} is not needed in\n{text}"
        );
    }
}

#[test]
fn counterexample_shrinks_to_a_minimal_schedule_with_the_same_violation() {
    const INPUTS_MAX: usize = 12;
    for store in &BROKEN_STORES {
        let found = find_counterexample(store);
        assert_prints_as_a_valid_schedule(&found);

        let small = shrink(&found, &mut |_| true);

        assert_eq!(small.violation.name(), found.violation.name(), "{store:?}");
        assert!(small.recording.inputs().len() <= INPUTS_MAX, "{}", small.schedule());
        assert_replays_from_text(&small);
        assert_each_input_is_needed(&small);
    }
}

fn linearizability_search(store: &str, options: &[(&str, &str)]) -> RandomRuns {
    RandomRuns {
        target: Some(Guarantee::Linearizability).into(),
        ..RandomRuns::new(config(store, options))
    }
}

fn listed_calls(recording: &Recording) -> impl Iterator<Item = (NodeId, &KVSOperation)> {
    recording.inputs().iter().filter_map(|(_, input)| match input {
        Input::Call { client, call } => Some((*client, &call.op)),
        _ => None,
    })
}

/// A call can wait behind another one of its client. If it were listed when it starts to wait, a stale read could
/// appear before the write that it misses.
#[test]
fn shrunk_run_lists_calls_in_the_order_in_which_they_begin() {
    let search = linearizability_search("gossip", &[]);

    let mut compared = 0;
    for found in (1..=16).filter_map(|seed| search.run(seed)) {
        let small = shrink(&found, &mut |_| true);

        let runner = Runner::until(small.recording.clone(), small.at);
        let mut remaining = runner.history().operations().iter();
        for (client, op) in listed_calls(&small.recording) {
            let is_in_order = remaining.any(|begun| begun.client() == client && begun.op() == op);
            assert!(is_in_order, "`{op}` is out of order in\n{}", small.schedule());
            compared += 1;
        }
    }
    assert!(compared > 20, "too few calls: {compared}");
}

#[test]
fn shrinking_removes_time_in_which_nothing_happens() {
    const STEPS_MAX: usize = 8;
    let search = linearizability_search("raft", &[("reads", "local")]);
    let stale_reads: Vec<_> = (1..50).filter_map(|seed| search.run(seed)).take(3).collect();
    assert!(!stale_reads.is_empty(), "the search has found nothing");

    for found in stale_reads {
        let small = shrink(&found, &mut |_| true);

        let story = small.story();
        let events = Runner::until(small.recording.clone(), small.at).world().events();
        assert!(story.steps.len() <= STEPS_MAX, "too many steps:\n{story}");
        assert!(events <= 100, "{events} events are too many:\n{story}");
    }
}
