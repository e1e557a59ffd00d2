//! Checks an explanation against its run, and replays its remedy as any recording is replayed.

use kvs_process::model::{OperationKind, Outcome};
use kvs_sim::check::AnomalyKind;
use kvs_sim::check::explain::{
    Contradiction, Experiment, ExperimentResult, Explanation, Fix, FixKind, HopRole, is_small,
};
use kvs_sim::{Operation, Runner, Trace, TraceEvent};

use super::runs::{Found, first_anomaly};

/// Panics if an arrow or the remedy is false.
pub(crate) fn check(found: &Found, explanation: &Explanation, name: &str) {
    let mut runner = Runner::new(found.recording.clone(), &mut ());
    let mut trace = Trace::default();
    runner.advance_to(found.anomaly.at, &mut trace);

    for hop in &explanation.path {
        let is_on_link = |event: &TraceEvent| match *event {
            TraceEvent::Delivered { from, to, .. } => (from, to) == (hop.from, hop.to),
            _ => false,
        };
        if hop.role != HopRole::Missing {
            assert!(
                trace.entries().iter().any(|entry| is_on_link(&entry.event)),
                "{name}: no message was delivered for {hop:?}"
            );
        } else if let Contradiction::Missed { key, write, .. } = &explanation.contradiction {
            let operations = runner.history().operations();
            let then = Runner::until(found.recording.clone(), operations[found.anomaly.subject].called);
            let values = then
                .world()
                .node(hop.to)
                .as_server()
                .expect("a server")
                .storage()
                .entry(key)
                .values;
            let put = operations[*write]
                .op()
                .puts()
                .into_iter()
                .rfind(|(written, _)| *written == key);
            assert_ne!(hop.from, hop.to, "{name}: {hop:?}");
            assert!(
                put.is_none_or(|(_, value)| !values.contains(value)),
                "{name}: the write has arrived: {hop:?}"
            );
        }
    }

    if let Some(remedy) = &explanation.fix {
        let about = format!("{name}: {:?}", explanation.prevention());
        assert_has_the_change(remedy, &runner, &about);
        assert!(
            ends_as_told(found, &runner, &remedy.experiment),
            "{about}: the replay ends differently"
        );
    }
}

/// Checks that the replay of a remedy differs from the run in what it says.
fn assert_has_the_change(remedy: &Fix, run: &Runner, about: &str) {
    let before = run.config();
    let after = &remedy.experiment.recording.config;
    match &remedy.change {
        FixKind::Option(option, value) => assert_eq!(after.option(option.name), Some(*value), "{about}"),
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

fn ends_as_told(found: &Found, run: &Runner, experiment: &Experiment) -> bool {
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
