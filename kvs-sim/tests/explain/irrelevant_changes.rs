//! A change of a run that has nothing to do with its anomaly leaves the explanation as it is.

use std::sync::Arc;

use kvs_process::model::{KVSOperation, OperationKind, Value};
use kvs_process::process::NodeId;
use kvs_sim::Input;
use kvs_sim::check::explain::{Explanation, Fix};
use kvs_sim::world::Moment;

use super::runs::Found;
use super::{cases, explain, first_anomaly, random_runs, small};
use crate::effort::effort;

fn case(name: &str) -> &'static str {
    cases().find(|(each, _)| *each == name).expect("a case").1
}

/// Returns the arrows and the remedy.
fn gist(explanation: &Explanation) -> Vec<String> {
    let arrows = explanation.path.iter().map(|hop| format!("{hop:?}"));
    arrows.chain(explanation.fix.as_ref().map(Fix::title)).collect()
}

fn gist_of_schedule(schedule: &str) -> Vec<String> {
    gist(&explain(&first_anomaly(schedule)))
}

/// Returns the facts of a run after a change of its inputs that leaves the anomaly as it is.
fn gist_after(found: &Found, change: impl FnOnce(&mut Vec<(Moment, Input)>)) -> Vec<String> {
    let mut recording = found.recording.clone();
    let mut inputs = recording.swap_tail(0, Vec::new());
    change(&mut inputs);
    recording.swap_tail(0, inputs);
    gist(&explain(&Found {
        recording,
        anomaly: found.anomaly.clone(),
    }))
}

/// Replaces the digits in the value of a put with letters, so that values keep their length and their order.
fn rename((_, input): &mut (Moment, Input)) {
    if let Input::Call { call, .. } = input
        && let KVSOperation::Put(_, value) = &mut Arc::make_mut(call).op
    {
        let letters = value.as_str().chars().map(|character| match character.to_digit(10) {
            Some(digit) => char::from_u32(u32::from('A') + digit).unwrap(),
            None => character,
        });
        *value = Value::new(&String::from_iter(letters)).expect("as long as before");
    }
}

#[test]
fn renamed_values_and_a_harmless_fault_change_no_fact() {
    let mut compared = 0;
    for (seed, found) in random_runs(effort(8, 64)) {
        let Some(found) = small(found) else { continue };
        let facts = gist(&explain(&found));

        let blink = [Input::Pause(NodeId(0)), Input::Resume(NodeId(0))].map(|input| (Moment::default(), input));
        let with_fault = gist_after(&found, |inputs| _ = inputs.splice(..0, blink));
        assert_eq!(with_fault, facts, "seed {seed}: a pause that takes no time");

        // These operations write or compare values, too.
        if !found.recording.config.supports(OperationKind::Command) {
            assert_eq!(
                gist_after(&found, |inputs| inputs.iter_mut().for_each(rename)),
                facts,
                "seed {seed}: renamed values"
            );
        }
        compared += 1;
    }

    assert_ne!(compared, 0, "no run is small enough to explain");
}

#[test]
fn an_unneeded_fault_or_another_key_change_no_fact() {
    for (name, old, new) in [
        ("crash_of_an_empty_spare", "crash S4\nrestart S4\n", ""),
        ("same_value_under_another_key", "y=1", "y=7"),
        (
            "same_value_written_again",
            "replicated\nC1: put x=1",
            "replicated\nC1: put x=0",
        ),
        ("cut", "run 5s", "crash R2\nrun 5s"),
    ] {
        assert!(case(name).contains(old), "{name} lacks {old:?}:\n{}", case(name));

        let changed = case(name).replace(old, new);

        assert_eq!(gist_of_schedule(&changed), gist_of_schedule(case(name)), "{name}");
    }
}

#[test]
fn a_fault_that_would_defeat_the_remedy_changes_no_other_fact() {
    let with_wipe = case("wipe_that_does_not_matter");
    let without_wipe = with_wipe.replace("wipe T1\nrestart T1\n", "");

    let mut expected = gist_of_schedule(with_wipe);
    expected.push("With “Isolation” “Snapshot isolation”".into());

    assert_eq!(gist_of_schedule(&without_wipe), expected);
}
