//! Checks the facts of an explanation against the trace, and replays their experiments as any recording is replayed.

use kvs_core::op::{KVSResponse, Key, Outcome, RequestId};
use kvs_core::process::NodeId;
use kvs_core::status::{LogEntry, StatusSnapshot};
use kvs_core::time::Time;
use kvs_sim::check::AnomalyKind;
use kvs_sim::check::explain::{
    Ending, Event, EventKind, Experiment, Explanation, Fact, Persistence, Possession, Statement, is_small,
};
use kvs_sim::world::Sequence;
use kvs_sim::{Input, Operation, Recording, Runner, Trace, TraceEntry, TraceEvent};

use crate::runs::{Found, first_anomaly};

/// Panics if a fact is false.
pub(crate) fn check(found: &Found, explanation: &Explanation, name: &str) {
    let (mut runner, mut trace) = (Runner::new(found.recording.clone(), &mut ()), Trace::default());
    runner.advance_to(found.anomaly.at, &mut trace);
    let asked = runner.history().operations()[found.anomaly.subject].op().key();
    for fact in &explanation.facts {
        let about = format!("{name}: {}", explanation.tell(fact));
        assert!(is_in_trace(fact, asked, &runner, &trace), "{about}");
        assert!(fact.experiment.is_some() || !matches!(fact.statement, Statement::Fault { .. }), "{about}");
        if let Some(experiment) = &fact.experiment {
            assert!(has_the_change(fact, &runner, experiment), "{about}");
            assert!(ends_as_told(found, &runner, experiment), "{about}");
            if matches!(fact.statement, Statement::Fault { .. }) {
                let wrong = first_anomaly(&experiment.recording, experiment.at).map(|it| (it.kind, it.guarantee));
                assert_ne!(wrong, Some((AnomalyKind::WrongAnswer, found.anomaly.guarantee)), "{about}");
            }
        }
    }
}

fn is_in_trace(fact: &Fact, asked: Option<&Key>, run: &Runner, trace: &Trace) -> bool {
    let is_stated = match &fact.statement {
        Statement::Fault { at, input, .. } => run.inputs().iter().any(|(when, it)| (when.time, it) == (*at, input)),
        Statement::Option { option, value, mark } => {
            let is_marked = |(at, node, mark)| {
                has(trace, at, |event| match *event {
                    TraceEvent::Marked { node: by, mark: left, .. } => (by, left) == (node, mark),
                    _ => false,
                })
            };
            run.architecture().option(option.name) == Some(*value) && mark.is_none_or(is_marked)
        }
        _ => true,
    };
    is_stated && fact.event().is_none_or(|event| has_happened(event, asked, &fact.evidence.messages, run, trace))
}

fn has(trace: &Trace, at: Time, is_it: impl Fn(&TraceEvent) -> bool) -> bool {
    trace.entries().iter().any(|entry| entry.time == at && is_it(&entry.what))
}

/// Checks an event by the values that servers show in the run itself, so it can't tell equal values apart. Of a
/// batch, only the last value for the key that was `asked` for counts.
fn has_happened(event: &Event, asked: Option<&Key>, cited: &[Sequence], run: &Runner, trace: &Trace) -> bool {
    let Event { at, node, write, ref kind } = *event;
    let operations = run.history().operations();
    let (op, before) = (operations[write].op(), |at: Time| at.shifted(-1));
    let key = asked.filter(|key| op.writes(key)).or(op.puts().first().map(|(key, _)| *key)).or(op.written());
    let state = |node: NodeId, at: Time| {
        let then = Runner::until(run.recording().clone(), at);
        then.world().is_up(node).then(|| then.world().node(node).clone())
    };
    let status = |node, at| state(node, at).and_then(|it| it.status().snapshot());
    let log = |node, at| status(node, at).map_or_else(Vec::new, |status| status.log);
    let shows = |write: usize, node, at| {
        let values = state(node, at).zip(key).and_then(|(state, key)| {
            let server = state.as_server()?;
            let leaving = server.status().shards.and_then(|shards| Some(shards.leaving?.kept(key).values));
            Some([server.storage().kept(key).values, leaving.unwrap_or_default()].concat())
        });
        // A deletion can be one of several siblings, or be of all keys.
        let put = operations[write].op().puts().into_iter().rfind(|(written, _)| Some(*written) == key);
        key.is_none() || values.is_some_and(|values| put.is_none_or(|(_, value)| values.contains(value)))
    };
    // The log has the writes of a transaction as requests of their own.
    let is_of_client = |id: &RequestId| {
        run.architecture().transactions().is_some() && id.client.sender() == operations[write].id.client.sender()
    };
    let logs = |node, at| {
        log(node, at).iter().flat_map(LogEntry::requests).any(|id| id == operations[write].id || is_of_client(&id))
    };
    let is_long = |node, at| log(node, at).len() == StatusSnapshot::LOG_MAX;
    let holds = |node, at| shows(write, node, at) || logs(node, at) || is_long(node, at);
    let is_unique = !op.puts().is_empty() && operations.iter().filter(|it| it.op().puts() == op.puts()).count() == 1;
    let lacks = |node, at| !is_unique || !shows(write, node, at);
    let sends = || {
        has(
            trace,
            at,
            |it| matches!(*it, TraceEvent::Sent { from, .. } | TraceEvent::Lost { from, .. } if from == node),
        )
    };
    match kind {
        EventKind::Stored => shows(write, node, at),
        EventKind::Stamped(_) => has(trace, at, |it| matches!(*it, TraceEvent::Delivered { to, .. } if to == node)),
        EventKind::Began => {
            operations.iter().any(|it| (it.client(), it.called) == (node, at) && it.begins_transaction())
        }
        EventKind::Committed { timestamp, .. } => operations.iter().filter(|it| it.client() == node).any(|it| {
            let ended = it.ended.as_ref().filter(|ended| ended.at == at).map(|ended| &ended.outcome);
            matches!(ended, Some(Outcome::Ok(KVSResponse::PutAt(version))) if version.number == *timestamp)
        }),
        EventKind::ReadAsOf { server, .. } => {
            has(trace, at, |it| matches!(*it, TraceEvent::Delivered { from, to, .. } if (from, to) == (node, *server)))
        }
        EventKind::Confirmed { holders, is_only_copy, .. } => {
            let is_alone = || run.architecture().server_ids().all(|other| other == node || lacks(other, at));
            sends() && holders.iter().all(|it| holds(*it, at)) && (!is_only_copy || is_alone())
        }
        EventKind::Retried { .. } => {
            has(trace, at, |it| match it {
                TraceEvent::Sent { message, .. } => {
                    message.as_request().is_some_and(|it| it.id == operations[write].id)
                }
                _ => false,
            }) && operations[write].called < at
                && operations[write].ended.as_ref().is_none_or(|ended| ended.at > at)
        }
        EventKind::Undelivered { senders, count, loss, .. } => {
            let is_it = |entry: &&TraceEntry| match entry.what {
                TraceEvent::Lost { id, from, to, why, .. } if *loss == Some(why) => {
                    cited.contains(&id) && to == node && senders.contains(&from)
                }
                TraceEvent::Sent { id, from, to, .. } if loss.is_none() => {
                    cited.contains(&id) && to == node && senders.contains(&from)
                }
                _ => false,
            };
            let found: Vec<_> = trace.entries().iter().filter(is_it).collect();
            found.len() == cited.len() && cited.len() <= *count && found[0].time == at
        }
        EventKind::Unapplied { from: sender, kept } => {
            let is_it = |it: &TraceEvent| match *it {
                TraceEvent::Delivered { id, from, to, .. } => cited == [id] && (from, to) == (*sender, node),
                _ => false,
            };
            has(trace, at, is_it) && lacks(node, at) && kept.iter().all(|kept| shows(*kept, node, at))
        }
        EventKind::Crashed { persistence, is_wiped, restart, is_logged, .. } => {
            let written = |at| Runner::until(run.recording().clone(), at).world().disk(node).last_write();
            let is_back = |at| {
                has(trace, at, |it| *it == TraceEvent::Booted { node })
                    && lacks(node, at)
                    && (!is_logged || holds(node, at))
            };
            has(trace, at, |it| *it == TraceEvent::Crashed { node })
                && (*is_logged || holds(node, before(at)))
                && *is_wiped == run.inputs().iter().any(|(when, it)| when.time == at && *it == Input::Wipe(node))
                && restart.is_none_or(is_back)
                && (*persistence != Persistence::Memory || written(before(at)) == written(operations[write].called))
        }
        EventKind::Replaced { by, .. } => {
            holds(node, before(at)) && lacks(node, at) && by.iter().all(|by| shows(*by, node, at))
        }
        EventKind::Truncated(_) => holds(node, before(at)) && !logs(node, at),
        EventKind::Elected { is_lacking, voter, rival, .. } => {
            let mut lacking = voter.iter().chain(is_lacking.then_some(&node));
            status(node, at).is_some_and(|it| it.leads)
                && !status(node, before(at)).is_some_and(|it| it.leads)
                && rival != &Some(node)
                && lacking.all(|it| lacks(*it, at))
        }
        EventKind::Conflict { slot, earlier: (first, then, _), .. } => {
            let command =
                |node, at| log(node, at).iter().find(|it| it.index == *slot).map(|it| Vec::from_iter(it.requests()));
            command(node, at).zip(command(*first, *then)).is_some_and(|(one, other)| one != other)
        }
        EventKind::Acquired => {
            let owns = |at| state(node, at).and_then(|it| Some(it.status().shards?.map.owns(node, key?)));
            owns(at) == Some(true) && owns(before(at)) != Some(true)
        }
        EventKind::Answered { had, asked, holders, .. } => {
            let is_so = match *had {
                Possession::Applied(since) => shows(write, node, since),
                Possession::Logged(_) => lacks(node, at) && holds(node, at),
                _ => lacks(node, at),
            };
            sends() && is_so && !asked.contains(&node) && holders.iter().all(|other| shows(write, *other, at))
        }
    }
}

/// Whether an experiment differs from the run in what its fact says.
fn has_the_change(fact: &Fact, run: &Runner, experiment: &Experiment) -> bool {
    let (store, other) = (run.architecture(), &experiment.recording.architecture);
    let count = |recording: &Recording, input: &Input| recording.inputs().iter().filter(|it| it.1 == *input).count();
    match &fact.statement {
        Statement::Fault {
            input: input @ (Input::Cut(_) | Input::Crash(_) | Input::Wipe(_) | Input::Pause(_)),
            ..
        } => {
            count(&experiment.recording, input) < count(run.recording(), input)
                && (!experiment.also_without.is_empty() || store == other)
        }
        Statement::Option { option, value, .. } => other.option(option.name) != Some(*value),
        Statement::NoFault => {
            let is_fault = |input: &Input| input.fault().is_some() && *input != Input::LinksEverywhere(store.links);
            store == other && !experiment.recording.inputs().iter().any(|(_, input)| is_fault(input))
        }
        Statement::BetterOption(option, value) => other.option(option.name) == Some(*value),
        Statement::BetterStore { .. } => {
            (store.servers, store.links, store.disks, store.load)
                == (other.servers, other.links, other.disks, other.load)
        }
        _ => true,
    }
}

fn ends_as_told(found: &Found, run: &Runner, experiment: &Experiment) -> bool {
    let replay = Runner::until(experiment.recording.clone(), experiment.at);
    // The same request is the one with as many equal ones before it.
    let same = |index: usize| {
        let operations = run.history().operations();
        let is_equal = |it: &&Operation| (it.client(), it.op()) == (operations[index].client(), operations[index].op());
        replay.history().operations().iter().filter(is_equal).nth(operations[..index].iter().filter(is_equal).count())
    };
    let outcome = |operation: Option<&Operation>| Some(operation?.ended.as_ref()?.outcome.clone());
    let anomaly = || first_anomaly(&experiment.recording, experiment.at);
    match &experiment.ending {
        // A clerk adds the versions that it knows.
        Ending::Replies(_) if run.architecture().versioned().is_some() => true,
        Ending::Replies(replies) => replies.iter().all(|(index, told)| outcome(same(*index)) == *told),
        Ending::Unsent(index) => same(*index).is_none(),
        Ending::Recurs => found.anomaly.kind != AnomalyKind::WrongAnswer || anomaly().is_some(),
        Ending::Kept => {
            let is_lost =
                anomaly().is_some_and(|it| (it.kind, it.subject) == (AnomalyKind::LostWrite, found.anomaly.subject));
            !is_lost && outcome(same(found.anomaly.subject)).as_ref().is_none_or(Outcome::is_success)
        }
        // In a long run, other operations have the same numbers.
        Ending::Gone if !is_small(&found.recording, found.anomaly.at) => {
            anomaly().is_none_or(|it| it.guarantee != found.anomaly.guarantee)
        }
        Ending::Allowed | Ending::Converged | Ending::Gone => {
            anomaly().is_none_or(|it| it.subject != found.anomaly.subject)
        }
    }
}
