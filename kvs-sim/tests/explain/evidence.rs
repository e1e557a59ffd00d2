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
    let (mut runner, mut trace) = (Runner::new(found.recording.clone(), &mut ()), Trace::default());
    runner.advance_to(found.anomaly.at, &mut trace);
    for hop in &explanation.path {
        let is_on_link = |event: &TraceEvent| match *event {
            TraceEvent::Delivered { from, to, .. } => (from, to) == (hop.from, hop.to),
            _ => false,
        };
        if hop.role != HopRole::Missing {
            assert!(
                trace.entries().iter().any(|entry| is_on_link(&entry.event)),
                "{name}: {hop:?}"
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
            assert!(
                hop.from != hop.to && put.is_none_or(|(_, value)| !values.contains(value)),
                "{name}: {hop:?}"
            );
        }
    }
    if let Some(remedy) = &explanation.fix {
        let about = format!("{name}: {:?}", explanation.prevention());
        assert!(has_the_change(remedy, &runner), "{about}");
        assert!(ends_as_told(found, &runner, &remedy.experiment), "{about}");
    }
}

/// Whether the replay of a remedy differs from the run in what it says.
fn has_the_change(remedy: &Fix, run: &Runner) -> bool {
    let (store, other) = (run.config(), &remedy.experiment.recording.config);
    match &remedy.change {
        FixKind::Option(option, value) => other.option(option.name) == Some(*value),
        FixKind::Store { .. } => {
            (store.servers, store.links, store.disks, store.load)
                == (other.servers, other.links, other.disks, other.load)
        }
    }
}

fn ends_as_told(found: &Found, run: &Runner, experiment: &Experiment) -> bool {
    let replay = Runner::until(experiment.recording.clone(), experiment.at);
    // The same request is the one with as many equal ones before it.
    let same = |index: usize| {
        let operations = run.history().operations();
        let is_equal = |it: &&Operation| (it.client(), it.op()) == (operations[index].client(), operations[index].op());
        replay
            .history()
            .operations()
            .iter()
            .filter(is_equal)
            .nth(operations[..index].iter().filter(is_equal).count())
    };
    let outcome = |operation: Option<&Operation>| Some(operation?.ended.as_ref()?.outcome.clone());
    let anomaly = || first_anomaly(&experiment.recording, experiment.at);
    match &experiment.result {
        // A clerk adds the versions that it knows.
        ExperimentResult::Replies(_) if run.config().supports(OperationKind::ConditionalPut) => true,
        ExperimentResult::Replies(replies) => replies
            .iter()
            .all(|reply| outcome(same(reply.operation)) == reply.outcome),
        ExperimentResult::Unsent(index) => same(*index).is_none(),
        ExperimentResult::Recurs => false,
        ExperimentResult::Kept => {
            let is_lost =
                anomaly().is_some_and(|it| (it.kind, it.subject) == (AnomalyKind::LostWrite, found.anomaly.subject));
            !is_lost
                && outcome(same(found.anomaly.subject))
                    .as_ref()
                    .is_none_or(Outcome::is_success)
        }
        // In a long run, other operations have the same numbers.
        ExperimentResult::Gone if !is_small(&found.recording, found.anomaly.at) => {
            anomaly().is_none_or(|it| it.guarantee != found.anomaly.guarantee)
        }
        ExperimentResult::Allowed | ExperimentResult::Converged | ExperimentResult::Gone => {
            anomaly().is_none_or(|it| it.subject != found.anomaly.subject)
        }
    }
}
