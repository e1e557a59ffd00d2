//! The export of a history in Jepsen's format has a line for each call and each return.
//!
//! A call has the type `invoke`. A return has `ok`, `fail`, or `info` if the outcome is unknown. Jepsen calls a
//! sequential client a *process*.

use std::collections::BTreeMap;
use std::sync::Arc;

use kvs_process::message::{Message, Return};
use kvs_process::model::{ClientId, KVSOperation, KVSResponse, Key, Outcome, Request, RequestId, VectorClock};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;
use kvs_sim::History;
use kvs_sim::world::Observer;

use super::expected::{expected_lines, outcome};
use super::lines::{Line, parse_history};
use super::{Run, exported, runs_of_gets_and_puts};
use crate::support::catalog;

/// The sequence numbers of a client's requests.
const FIRST: u32 = 1;
const SECOND: u32 = 2;

#[test]
fn export_of_each_known_run_is_a_faithful_jepsen_history() {
    let runs = runs_of_gets_and_puts();
    assert_runs_include_rare_outcomes(&runs);

    for run in &runs {
        let lines = parse_history(&exported(&run.recording.config, &run.history));

        assert_sorted_by_time(&lines, &run.name);
        assert_processes_call_only_after_a_known_outcome(&lines, &run.name);
        assert_has_each_call_and_return(&lines, &run.history, &run.name);
    }
}

#[test]
fn simultaneous_events_keep_their_order() {
    let client = client_on(NodeId(5));
    let new_session = ClientId { session: 1, ..client };
    let other_client = client_on(NodeId(4));
    let now = Time::from_us(7);
    let history = history_of(&[
        (Time::ZERO, called(client, FIRST)),
        (now, returned(client, FIRST, no_value())),
        (now, called(client, SECOND)),
        (now, returned(client, SECOND, Outcome::Maybe)),
        (now, called(new_session, FIRST)),
        (now, called(other_client, FIRST)),
    ]);

    let lines = parse_history(&export_from_single_server(&history));

    assert_has_each_call_and_return(&lines, &history, "simultaneous events");
    assert_eq!(
        summaries(&lines),
        [
            "0 ns: process 0 invoke",
            "7000 ns: process 0 ok",
            "7000 ns: process 0 invoke",
            "7000 ns: process 0 info",
            "7000 ns: process 1 invoke",
            "7000 ns: process 2 invoke",
        ]
    );
}

#[test]
fn time_in_nanoseconds_may_exceed_64_bits() {
    let client = client_on(NodeId(4));
    let history = history_of(&[
        (Time::ZERO, called(client, FIRST)),
        (Time::from_us(u64::MAX), returned(client, FIRST, no_value())),
    ]);

    let lines = parse_history(&export_from_single_server(&history));

    assert_has_each_call_and_return(&lines, &history, "late return");
    assert_eq!(lines.last().unwrap().time_ns, u128::from(u64::MAX) * 1_000);
}

#[test]
fn export_of_an_empty_history_has_only_its_header() {
    let text = export_from_single_server(&History::default());

    assert_eq!(text.lines().count(), 1, "{text}");
}

fn assert_runs_include_rare_outcomes(runs: &[Run]) {
    let operations = runs.iter().flat_map(|run| run.history.operations());
    let outcomes: Vec<_> = operations.map(outcome).collect();
    assert!(outcomes.contains(&None), "no operation is pending");
    assert!(outcomes.contains(&Some(&Outcome::Maybe)), "no outcome is unknown");
    assert!(outcomes.into_iter().flatten().any(has_siblings), "no read has siblings");
}

fn has_siblings(outcome: &Outcome) -> bool {
    matches!(outcome, Outcome::Ok(KVSResponse::GetResult { values, .. }) if values.len() > 1)
}

fn assert_sorted_by_time(lines: &[Line], name: &str) {
    let times: Vec<_> = lines.iter().map(|line| line.time_ns).collect();
    assert!(times.is_sorted(), "{name}: {times:?}");
}

fn assert_processes_call_only_after_a_known_outcome(lines: &[Line], name: &str) {
    let mut last_kinds = BTreeMap::new();
    for line in lines {
        let previous = last_kinds.insert(line.process, line.kind.as_str());
        if line.kind == "invoke" {
            let is_idle = matches!(previous, None | Some("ok" | "fail"));
            assert!(is_idle, "{name}: {line:?} follows {previous:?}");
        }
    }
}

fn assert_has_each_call_and_return(lines: &[Line], history: &History, name: &str) {
    let expected = expected_lines(history);
    let mut by_process: Vec<&Line> = lines.iter().collect();
    by_process.sort_by_key(|line| line.process);

    assert_eq!(by_process.len(), expected.len(), "{name}");
    for (line, expected) in by_process.into_iter().zip(&expected) {
        assert_eq!(line, expected, "{name}");
    }
}

fn export_from_single_server(history: &History) -> String {
    exported(&catalog().get("local").config(), history)
}

fn summaries(lines: &[Line]) -> Vec<String> {
    lines
        .iter()
        .map(|line| format!("{} ns: process {} {}", line.time_ns, line.process, line.kind))
        .collect()
}

fn client_on(node: NodeId) -> ClientId {
    ClientId { node, session: 0 }
}

fn called(client: ClientId, sequence: u32) -> Message {
    Message::Called(Arc::new(Request {
        id: RequestId { client, sequence },
        op: KVSOperation::Get(Key::new("k").unwrap()),
        called: Time::ZERO,
        context: Default::default(),
        seen: Default::default(),
        epoch: 1,
    }))
}

fn returned(client: ClientId, sequence: u32, outcome: Outcome) -> Message {
    Message::Returned(Arc::new(Return {
        id: RequestId { client, sequence },
        outcome,
    }))
}

fn no_value() -> Outcome {
    Outcome::Ok(KVSResponse::GetResult {
        values: Vec::new(),
        context: VectorClock::default(),
    })
}

/// Builds a history from calls and returns.
fn history_of(events: &[(Time, Message)]) -> History {
    let mut history = History::default();
    for (time, message) in events {
        let node = NodeId(0);
        history.on_event(*time, WorldEvent::ToOutside { node, message });
    }
    history
}
