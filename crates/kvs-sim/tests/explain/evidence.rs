//! Checks an explanation against its run. The explanation has a *path* of messages, each of which was delivered or is
//! missing, and may have a *fix*: an option or a store with which a replay avoids the anomaly.

use kvs_explain::anomaly::{Contradiction, Experiment, ExperimentResult, Explanation, Fix, FixKind, HopRole, is_small};
use kvs_process::model::{OperationKind, Outcome};
use kvs_sim::check::AnomalyKind;
use kvs_sim::{Operation, Runner, Trace, TraceEvent};

use super::runs::{Found, first_anomaly};

/// Checks that the path and the fix of an explanation are true of its run.
pub(super) fn assert_matches_run(explanation: &Explanation, found: &Found, name: &str) {
    let mut run = Runner::new(found.recording.clone(), &mut ());
    let mut trace = Trace::default();
    run.advance_to(found.anomaly.at, &mut trace);

    assert_messages_were_delivered(explanation, &trace, name);
    assert_missing_write_had_not_arrived(explanation, found, &run, name);
    if let Some(fix) = &explanation.fix {
        let about = format!("{name}: {:?}", explanation.prevention());
        assert_replay_has_the_change(fix, &run, &about);
        assert!(
            replay_ends_as_claimed(found, &run, &fix.experiment),
            "{about}: the replay doesn't end with {:?}",
            fix.experiment.result
        );
    }
}

fn assert_messages_were_delivered(explanation: &Explanation, trace: &Trace, name: &str) {
    for hop in explanation.path.iter().filter(|hop| hop.role != HopRole::Missing) {
        let is_delivered = trace.entries().iter().any(|entry| match entry.event {
            TraceEvent::Delivered { from, to, .. } => from == hop.from && to == hop.to,
            _ => false,
        });
        assert!(is_delivered, "{name}: no message was delivered for {hop:?}");
    }
}

fn assert_missing_write_had_not_arrived(explanation: &Explanation, found: &Found, run: &Runner, name: &str) {
    let Contradiction::Missed { key, write, .. } = &explanation.contradiction else {
        return;
    };
    let operations = run.history().operations();
    for hop in explanation.path.iter().filter(|hop| hop.role == HopRole::Missing) {
        assert_ne!(hop.from, hop.to, "{name}: {hop:?}");

        let before_read = Runner::until(found.recording.clone(), operations[found.anomaly.subject].called);
        let receiver = before_read.world().node(hop.to).as_server().expect("a server");
        let stored = receiver.storage().entry(key).values;
        let puts = operations[*write].op().puts();
        if let Some((_, value)) = puts.into_iter().rfind(|(written, _)| *written == key) {
            assert!(!stored.contains(value), "{name}: the write has arrived: {hop:?}");
        }
    }
}

fn assert_replay_has_the_change(fix: &Fix, run: &Runner, about: &str) {
    let before = run.config();
    let after = &fix.experiment.recording.config;
    match &fix.change {
        FixKind::Options { needed, .. } => {
            for change in needed {
                assert_eq!(after.option(change.option.name), Some(change.value), "{about}");
            }
        }
        FixKind::Store { .. } => {
            assert_eq!(after.servers, before.servers, "{about}");
            assert_eq!(after.links, before.links, "{about}");
            assert_eq!(after.disks, before.disks, "{about}");
            assert_eq!(after.load, before.load, "{about}");
        }
    }
}

/// Finds an operation of `run` in `replay`: the one with as many equal requests before it.
fn same_operation<'a>(run: &Runner, index: usize, replay: &'a Runner) -> Option<&'a Operation> {
    let operations = run.history().operations();
    let wanted = &operations[index];
    let is_equal = |other: &&Operation| other.client() == wanted.client() && other.op() == wanted.op();
    let earlier = operations[..index].iter().filter(is_equal).count();
    replay.history().operations().iter().filter(is_equal).nth(earlier)
}

fn outcome(operation: Option<&Operation>) -> Option<Outcome> {
    Some(operation?.ended.as_ref()?.outcome.clone())
}

fn replay_ends_as_claimed(found: &Found, run: &Runner, experiment: &Experiment) -> bool {
    let replay = Runner::until(experiment.recording.clone(), experiment.at);
    let anomaly = || first_anomaly(&experiment.recording, experiment.at);
    match &experiment.result {
        // A clerk adds the versions that it knows.
        ExperimentResult::Replies(_) if run.config().supports(OperationKind::ConditionalPut) => true,
        ExperimentResult::Replies(replies) => replies
            .iter()
            .all(|reply| outcome(same_operation(run, reply.operation, &replay)) == reply.outcome),
        ExperimentResult::Unsent(index) => same_operation(run, *index, &replay).is_none(),
        ExperimentResult::Recurs => false,
        ExperimentResult::Kept => {
            let is_lost = anomaly()
                .is_some_and(|other| (other.kind, other.subject) == (AnomalyKind::LostWrite, found.anomaly.subject));
            !is_lost
                && outcome(same_operation(run, found.anomaly.subject, &replay))
                    .as_ref()
                    .is_none_or(Outcome::is_success)
        }
        // In a long run, other operations have the same numbers.
        ExperimentResult::Gone if !is_small(&found.recording, found.anomaly.at) => {
            anomaly().is_none_or(|other| other.guarantee != found.anomaly.guarantee)
        }
        ExperimentResult::Allowed | ExperimentResult::Converged | ExperimentResult::Gone => {
            anomaly().is_none_or(|other| other.subject != found.anomaly.subject)
        }
    }
}
