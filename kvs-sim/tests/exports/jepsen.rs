//! The history in Jepsen's format: every call and return.

use std::collections::BTreeMap;
use std::sync::Arc;

use kvs_check::foreign;
use kvs_process::message::{Message, Return};
use kvs_process::model::{ClientId, KVSOperation, KVSResponse, Key, Outcome, Request, RequestId, VectorClock};
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;
use kvs_sim::world::Observer;
use kvs_sim::{History, Operation};

use super::edn::Edn;
use super::expected::{expected_call, expected_error, expected_return, expected_type};
use super::{exported, runs_of_gets_and_puts};
use crate::support::catalog;

/// One line of a history.
struct Told {
    process: u128,
    kind: String,
    time: u128,
    /// `:f`, `:key` and `:value`.
    what: [Edn; 3],
    error: Option<Edn>,
}

/// Splits a text into lines and checks that the last one is terminated.
fn lines(text: &str) -> Vec<&str> {
    let text = text.strip_suffix('\n').expect("it ends with the end of a line");
    text.split('\n').collect()
}

fn read_jepsen(text: &str) -> Vec<Told> {
    let lines = lines(text);
    let Some((head, lines)) = lines.split_first() else {
        panic!("it names its model")
    };
    assert!(head.starts_with(foreign::MODEL_COMMENT), "{head}");
    let read = |(index, line): (usize, &&str)| {
        let (Edn::Map(mut map), "") = Edn::read(line) else {
            panic!("not a map: {line}")
        };
        let mut take = |key: &str| map.remove(&Edn::word(key)).expect(key);
        assert_eq!(take("index"), Edn::Number(index as u128), "{line}");
        let (Edn::Number(process), Edn::Number(time)) = (take("process"), take("time")) else {
            panic!("process and time must be numbers: {line}")
        };
        let Edn::Word(kind) = take("type") else {
            panic!("the type must be a keyword: {line}")
        };
        let what = [take("f"), take("key"), take("value")];
        let error = map.remove(&Edn::word("error"));
        assert!(map.is_empty(), "unknown fields: {line}");
        Told {
            process,
            kind,
            time,
            what,
            error,
        }
    };
    lines.iter().enumerate().map(read).collect()
}

/// Groups operations by the process that Jepsen sees, in the order of their first calls. After an operation with an
/// unknown outcome, the session continues as another process, even if the outcome is final.
fn processes(history: &History) -> Vec<Vec<&Operation>> {
    let mut processes = Vec::new();
    let mut process_of = BTreeMap::new();
    for operation in history.operations() {
        let process = *process_of.entry(operation.id.client).or_insert_with(|| {
            processes.push(Vec::new());
            processes.len() - 1
        });
        processes[process].push(operation);
        if outcome(operation) == Some(&Outcome::MaybeClosed) {
            process_of.remove(&operation.id.client);
        }
    }
    processes
}

fn outcome(operation: &Operation) -> Option<&Outcome> {
    operation.ended.as_ref().map(|ended| &ended.outcome)
}

fn nanoseconds(time: Time) -> u128 {
    u128::from(time.as_us()) * 1_000
}

/// Checks that the lines of a process are the calls and returns of its operations, in turn.
fn check_process<'a>(name: &str, operations: &[&Operation], mut lines: impl Iterator<Item = &'a Told>) {
    for (index, operation) in operations.iter().enumerate() {
        let is_last = index + 1 == operations.len();
        let call = lines.next().unwrap_or_else(|| panic!("{name}: a call is missing"));
        assert_eq!(call.kind, "invoke", "{name}");
        assert_eq!(call.what, expected_call(operation), "{name}");
        assert_eq!(call.time, nanoseconds(operation.called), "{name}");

        let Some(ended) = &operation.ended else {
            assert!(is_last, "{name}: a process has only one open call");
            return;
        };
        let back = lines.next().unwrap_or_else(|| panic!("{name}: a return is missing"));
        assert_eq!(back.kind, expected_type(&ended.outcome), "{name}");
        assert_eq!(back.what, expected_return(operation), "{name}");
        assert_eq!(back.error, expected_error(&ended.outcome), "{name}");
        assert_eq!(back.time, nanoseconds(ended.at), "{name}");
        assert!(is_last || back.kind != "info", "{name}: a process goes on after :info");
    }
}

fn check_jepsen(name: &str, config: &ClusterConfig, history: &History) {
    let told = read_jepsen(&exported(config, history));
    let operations = history.operations();
    let ended = operations.iter().filter(|operation| operation.ended.is_some()).count();
    assert_eq!(told.len(), operations.len() + ended, "{name}");
    let times: Vec<_> = told.iter().map(|line| line.time).collect();
    assert!(times.is_sorted(), "{name}: lines are out of order: {times:?}");

    for (process, operations) in (0..).zip(processes(history)) {
        let lines = told.iter().filter(|line| line.process == process);
        check_process(&format!("{name}, process {process}"), &operations, lines);
    }
}

fn has_siblings(outcome: &Outcome) -> bool {
    matches!(outcome, Outcome::Ok(KVSResponse::GetResult { values, .. }) if values.len() > 1)
}

#[test]
fn jepsen_export_contains_every_call_and_return() {
    let runs = runs_of_gets_and_puts();

    for run in &runs {
        check_jepsen(&run.name, &run.recording.config, &run.history);
    }

    let operations = runs.iter().flat_map(|run| run.history.operations());
    let outcomes: Vec<_> = operations.map(outcome).collect();
    assert!(outcomes.contains(&None), "no operation is pending");
    assert!(outcomes.contains(&Some(&Outcome::Maybe)), "no outcome is unknown");
    assert!(outcomes.into_iter().flatten().any(has_siblings), "no read has siblings");
}

fn client(node: u32, session: u32) -> ClientId {
    ClientId {
        node: NodeId(node),
        session,
    }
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

/// Builds a history from calls and returns, with their times in microseconds.
fn history_of(events: &[(u64, Message)]) -> History {
    let mut history = History::default();
    for (time, message) in events {
        let node = NodeId(0);
        history.on_event(Time::from_us(*time), WorldEvent::ToOutside { node, message });
    }
    history
}

#[test]
fn simultaneous_events_keep_their_order() {
    let config = catalog().get("local").config();
    let history = history_of(&[
        (0, called(client(5, 0), 1)),
        (7, returned(client(5, 0), 1, no_value())),
        (7, called(client(5, 0), 2)),
        (7, returned(client(5, 0), 2, Outcome::Maybe)),
        (7, called(client(5, 1), 1)),
        (7, called(client(4, 0), 1)),
        // In nanoseconds, this time doesn't fit in 64 bits.
        (u64::MAX, returned(client(4, 0), 1, no_value())),
    ]);

    check_jepsen("one instant", &config, &history);

    let told = read_jepsen(&exported(&config, &history));
    let order: Vec<_> = told
        .iter()
        .map(|line| (line.time, line.process, line.kind.as_str()))
        .collect();
    assert_eq!(
        order,
        [
            (0, 0, "invoke"),
            (7_000, 0, "ok"),
            (7_000, 0, "invoke"),
            (7_000, 0, "info"),
            (7_000, 1, "invoke"),
            (7_000, 2, "invoke"),
            (u128::from(u64::MAX) * 1_000, 2, "ok"),
        ]
    );
}

#[test]
fn empty_history_has_only_the_line_of_its_model() {
    let text = exported(&catalog().get("local").config(), &History::default());

    assert_eq!(text.lines().count(), 1, "{text}");
}
