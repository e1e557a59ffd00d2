//! `with_readable_data` renames the random keys and values in a failing run.

use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_search::explore::{Counterexample, with_readable_data};
use kvs_sim::Input;
use kvs_sim::schedule::Statement;

use super::counterexample;
use crate::support::parse_schedule;

/// Returns a run that reads `old` after it has been overwritten with `new`.
fn stale_read(old: &str, new: &str) -> Counterexample {
    counterexample(&format!(
        "zoo replicated values=lww
         isolate R3
         put k7={old} -> R3 expect ok
         run 1ms
         put k7={new} -> R1 expect ok
         run 1ms
         get k7 -> R3 expect {old}"
    ))
}

fn operations(found: &Counterexample) -> Vec<String> {
    let calls = found.recording.inputs().iter().filter_map(|(_, input)| match input {
        Input::Call { call, .. } => Some(call.op.to_string()),
        _ => None,
    });
    calls.collect()
}

#[test]
fn random_keys_and_values_get_plain_names() {
    let renamed = with_readable_data(&stale_read("w9", "w4"), &[]);

    assert_eq!(operations(&renamed), ["put x=1", "put x=2", "get x"]);
}

/// Renaming `w4` to `1` would write the same value twice, and the read would be right.
#[test]
fn names_stay_if_the_renamed_run_would_not_fail() {
    let renamed = with_readable_data(&stale_read("1", "w4"), &[]);

    assert_eq!(operations(&renamed), ["put k7=1", "put k7=w4", "get k7"]);
}

/// Returns the requests of a schedule, each with its client.
fn requests(schedule: &str) -> Vec<(NodeId, KVSOperation)> {
    let lines = parse_schedule(schedule).unwrap().lines;
    let calls = lines.into_iter().filter_map(|line| match line.statement {
        Statement::Call { client, call, .. } => Some((client, call.op.clone())),
        _ => None,
    });
    calls.collect()
}

#[test]
fn names_are_taken_from_requests_that_the_reader_knows() {
    let known = requests(
        "zoo replicated
         C2: put cart=jam
         C1: put cart=tea",
    );
    let stale = counterexample(
        "zoo replicated
         isolate R1
         put k7=w9 -> R1 expect ok
         C2: get k7 -> R3
         run 1s",
    );

    let outcome = with_readable_data(&stale, &known).outcome();

    assert!(
        outcome.starts_with("C1's write of cart=tea was confirmed, but"),
        "{outcome}"
    );
}
