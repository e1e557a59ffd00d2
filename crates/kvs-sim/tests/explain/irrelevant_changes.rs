//! A change to a run that is unrelated to its anomaly (a broken guarantee) doesn't change the explanation.

use std::sync::Arc;

use kvs_explain::anomaly::{Fix, Hop, is_small};
use kvs_process::model::{KVSOperation, OperationKind, Value};
use kvs_process::process::NodeId;
use kvs_sim::Input;
use kvs_sim::world::Moment;

use super::runs::Found;
use super::{cases, explain, first_anomaly, random_runs, shrunk};
use crate::effort::effort;

/// What an explanation claims, without its wording.
#[derive(Debug, PartialEq)]
struct Facts {
    /// The messages between the write and the wrong answer.
    path: Vec<Hop>,
    /// The title of the change that prevents the anomaly.
    fix: Option<String>,
}

fn facts(found: &Found) -> Facts {
    let explanation = explain(found);
    Facts {
        fix: explanation.fix.as_ref().map(Fix::title),
        path: explanation.path,
    }
}

fn facts_of_schedule(schedule: &str) -> Facts {
    facts(&first_anomaly(schedule))
}

/// Returns the schedule with this name in `cases.txt`.
fn case(wanted: &str) -> &'static str {
    let (_, schedule) = cases().find(|(name, _)| *name == wanted).expect(wanted);
    schedule
}

#[track_caller]
fn replace_first(schedule: &str, old: &str, new: &str) -> String {
    assert!(schedule.contains(old), "no {old:?} in:\n{schedule}");
    schedule.replacen(old, new, 1)
}

#[track_caller]
fn without_lines(schedule: &str, lines: &[&str]) -> String {
    replace_first(schedule, &lines.join("\n"), "")
}

#[test]
fn crash_of_an_empty_spare_changes_no_fact() {
    let original = case("crash_of_an_empty_spare");

    let changed = without_lines(original, &["crash S4", "restart S4"]);

    assert_eq!(facts_of_schedule(&changed), facts_of_schedule(original));
}

/// The write goes to R1, and the stale read to R3.
#[test]
fn crash_of_an_uninvolved_replica_changes_no_fact() {
    let original = case("cut");

    let changed = replace_first(original, "run 5s", "crash R2\nrun 5s");

    assert_eq!(facts_of_schedule(&changed), facts_of_schedule(original));
}

/// The read misses the write `x=1`.
#[test]
fn equal_value_under_another_key_changes_no_fact() {
    let original = case("same_value_under_another_key");

    let changed = replace_first(original, "y=1", "y=7");

    assert_eq!(facts_of_schedule(&changed), facts_of_schedule(original));
}

/// The read misses the second of two writes `x=1`.
#[test]
fn earlier_write_of_an_equal_value_changes_no_fact() {
    let original = case("same_value_written_again");

    let changed = replace_first(original, "put x=1", "put x=0");

    assert_eq!(facts_of_schedule(&changed), facts_of_schedule(original));
}

#[test]
fn unrelated_fault_that_defeats_the_fix_leaves_the_path_unchanged() {
    let schedule = case("wipe_that_does_not_matter");

    let with_wipe = facts_of_schedule(schedule);
    let without_wipe = facts_of_schedule(&without_lines(schedule, &["wipe T1", "restart T1"]));

    assert_eq!(with_wipe.path, without_wipe.path);
    assert_eq!(with_wipe.fix, None);
    assert_eq!(
        without_wipe.fix.as_deref(),
        Some("With “Isolation” “Snapshot isolation”")
    );
}

fn with_inputs(found: &Found, inputs: Vec<(Moment, Input)>) -> Found {
    let mut changed = found.clone();
    changed.recording.swap_tail(0, inputs);
    changed
}

/// Pauses a server at the start, and resumes it at once.
fn with_empty_pause(found: &Found) -> Found {
    let start = Moment::default();
    let mut inputs = vec![(start, Input::Pause(NodeId(0))), (start, Input::Resume(NodeId(0)))];
    inputs.extend_from_slice(found.recording.inputs());
    with_inputs(found, inputs)
}

/// Replaces the digits in the values of puts with letters, so that values keep their length and their order.
fn with_renamed_values(found: &Found) -> Found {
    let mut inputs = found.recording.inputs().to_vec();
    for (_, input) in &mut inputs {
        if let Input::Call { call, .. } = input
            && let KVSOperation::Put(_, value) = &mut Arc::make_mut(call).op
        {
            let renamed: String = value.as_str().chars().map(digit_to_letter).collect();
            *value = Value::new(&renamed).expect("as long as before");
        }
    }
    with_inputs(found, inputs)
}

fn digit_to_letter(character: char) -> char {
    match character.to_digit(10) {
        Some(digit) => char::from_u32(u32::from('A') + digit).unwrap(),
        None => character,
    }
}

/// Finding and shrinking the runs is slow, so both edits use the same ones.
#[test]
fn harmless_edits_of_random_runs_change_no_fact() {
    let runs: Vec<_> = random_runs(effort(8, 64))
        .filter_map(|(seed, found)| Some((seed, shrunk(&found)?)))
        .collect();
    assert!(!runs.is_empty(), "no run is small enough to explain");

    for (seed, found) in &runs {
        let original = facts(found);

        // The two inputs of the pause can take a run past the size up to which it is explained in full.
        let paused = with_empty_pause(found);
        let is_explained_in_full = |found: &Found| is_small(&found.recording, found.anomaly.at);
        if is_explained_in_full(&paused) == is_explained_in_full(found) {
            assert_eq!(facts(&paused), original, "seed {seed}");
        }
        // Commands also write or compare values, and those aren't renamed.
        if !found.recording.config.supports(OperationKind::Command) {
            assert_eq!(facts(&with_renamed_values(found)), original, "seed {seed}");
        }
    }
}
