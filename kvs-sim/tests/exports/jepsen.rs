//! The history in Jepsen's format: every call and return.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kvs_check::{Budget, Verdict, foreign};
use kvs_core::crdt::CRDTS;
use kvs_process::message::{Message, Return};
use kvs_process::model::{
    BatchData, BatchOperation, BatchResult, ClientId, Generation, KVSOperation, KVSResponse, KVStoreError, Key,
    Outcome, Request, RequestId, Value, VectorClock, Version,
};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_process::time::Time;
use kvs_sim::explore::{RandomRun, RandomRuns};
use kvs_sim::world::{Moment, Observer, World};
use kvs_sim::{History, Input, Operation, Replay, check, export};

use super::{lines, runs, written};
use crate::support::{catalog, parse_schedule};

/// The subset of EDN that histories need.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Edn {
    Nil,
    Flag(bool),
    Number(u128),
    Word(String),
    Text(String),
    Vector(Vec<Edn>),
    Map(BTreeMap<Edn, Edn>),
}

impl Edn {
    /// Parses one form and returns the rest of the text. Commas count as whitespace.
    fn read(text: &str) -> (Self, &str) {
        let text = text.trim_start_matches([' ', ',']);
        let end = |text: &str| text.find([' ', ',', '}', ']']).unwrap_or(text.len());
        match text.chars().next().expect("a form") {
            '{' => {
                let (forms, rest) = Self::read_all(&text[1..], '}');
                assert_eq!(forms.len() % 2, 0, "keys and values");
                let map: BTreeMap<_, _> = forms.chunks(2).map(|pair| (pair[0].clone(), pair[1].clone())).collect();
                assert_eq!(map.len() * 2, forms.len(), "each key once");
                (Self::Map(map), rest)
            }
            '[' => {
                let (forms, rest) = Self::read_all(&text[1..], ']');
                (Self::Vector(forms), rest)
            }
            '"' => Self::read_text(&text[1..]),
            ':' => {
                let (word, rest) = text[1..].split_at(end(&text[1..]));
                assert!(
                    word.bytes().all(|letter| letter.is_ascii_lowercase() || letter == b'-'),
                    "{word}"
                );
                (Self::Word(word.to_owned()), rest)
            }
            _ => {
                let (word, rest) = text.split_at(end(text));
                let form = match word {
                    "nil" => Self::Nil,
                    "true" | "false" => Self::Flag(word == "true"),
                    number => Self::Number(number.parse().expect("a number")),
                };
                (form, rest)
            }
        }
    }

    fn read_all(mut text: &str, close: char) -> (Vec<Self>, &str) {
        let mut forms = Vec::new();
        loop {
            text = text.trim_start_matches([' ', ',']);
            if let Some(rest) = text.strip_prefix(close) {
                return (forms, rest);
            }
            let (form, rest) = Self::read(text);
            forms.push(form);
            text = rest;
        }
    }

    fn read_text(text: &str) -> (Self, &str) {
        let mut plain = String::new();
        let mut rest = text.chars();
        loop {
            let c = match rest.next().expect("a string ends") {
                '"' => return (Self::Text(plain), rest.as_str()),
                '\\' => match rest.next().expect("something is escaped") {
                    'n' => '\n',
                    'r' => '\r',
                    't' => '\t',
                    c @ ('"' | '\\') => c,
                    'u' => {
                        let code: String = rest.by_ref().take(4).collect();
                        assert_eq!(code.len(), 4);
                        char::from_u32(u32::from_str_radix(&code, 16).expect("a number")).expect("a character")
                    }
                    other => panic!("\\{other} is no escape"),
                },
                c => {
                    assert!(!c.is_control(), "{text}");
                    c
                }
            };
            plain.push(c);
        }
    }

    fn word(word: &str) -> Self {
        Self::Word(word.to_owned())
    }

    fn values(values: &[Value]) -> Self {
        let texts: Vec<_> = values
            .iter()
            .map(|value| Self::Text(value.as_str().to_owned()))
            .collect();
        match &texts[..] {
            [] => Self::Nil,
            [text] => text.clone(),
            _ => Self::Vector(texts),
        }
    }
}

/// One line of a history.
struct Told {
    process: u128,
    kind: String,
    time: u128,
    /// `:f`, `:key` and `:value`.
    what: [Edn; 3],
    error: Option<Edn>,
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
        assert_eq!(take("index"), Edn::Number(index as u128));
        let (Edn::Number(process), Edn::Number(time)) = (take("process"), take("time")) else {
            panic!("{line}")
        };
        let Edn::Word(kind) = take("type") else {
            panic!("{line}")
        };
        let what = [take("f"), take("key"), take("value")];
        let error = map.remove(&Edn::word("error"));
        assert!(map.is_empty(), "{line}");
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

/// Formats a version: a plain number in the first generation.
fn version(version: Version) -> Edn {
    match version {
        Version { generation, number } if generation == Generation::default() => Edn::Number(number.into()),
        later => Edn::Text(later.to_string()),
    }
}

fn versioned(value: &Value, of: Version) -> Edn {
    Edn::Vector(vec![Edn::Text(value.as_str().to_owned()), version(of)])
}

/// Returns the expected `:error`: the reason for a refusal, or that the outcome is unknown but final.
fn expected_error(outcome: &Outcome) -> Option<Edn> {
    match outcome {
        Outcome::MaybeClosed => Some(Edn::word("maybe-closed")),
        Outcome::Ok(KVSResponse::Refused(KVStoreError::KeyNotFound)) => Some(Edn::word("no-key")),
        Outcome::Ok(KVSResponse::Refused(KVStoreError::KeyAlreadyExists)) => Some(Edn::word("version")),
        Outcome::Ok(KVSResponse::Refused(KVStoreError::VersionMismatch { actual, .. })) => {
            Some(Edn::Vector(vec![Edn::word("version"), version(*actual)]))
        }
        _ => None,
    }
}

/// Returns the expected `:f`, `:key` and `:value` of an operation's call and return.
fn expected_in_jepsen(operation: &Operation) -> ([Edn; 3], [Edn; 3]) {
    let key = |key: &Key| Edn::Text(key.as_str().to_owned());
    let call = match operation.op() {
        KVSOperation::Put(k, value) => [Edn::word("put"), key(k), Edn::values(std::slice::from_ref(value))],
        KVSOperation::PutIf(k, value, version) => [Edn::word("put"), key(k), versioned(value, *version)],
        KVSOperation::Get(k) => [Edn::word("get"), key(k), Edn::Nil],
        KVSOperation::Delete(k) => [Edn::word("delete"), key(k), Edn::Nil],
        KVSOperation::MGet(keys) => [
            Edn::word("mget"),
            Edn::Nil,
            Edn::Map(keys.iter().map(|k| (key(k), Edn::Nil)).collect()),
        ],
        KVSOperation::GetAll => [Edn::word("getall"), Edn::Nil, Edn::Map(BTreeMap::new())],
        KVSOperation::PutFor(k, value, _) => [Edn::word("put-for"), key(k), Edn::values(std::slice::from_ref(value))],
        KVSOperation::Exists(k) => [Edn::word("exists"), key(k), Edn::Nil],
        KVSOperation::ListKeys => [Edn::word("keys"), Edn::Nil, Edn::Nil],
        KVSOperation::Size => [Edn::word("size"), Edn::Nil, Edn::Nil],
        KVSOperation::Clear => [Edn::word("clear"), Edn::Nil, Edn::Nil],
        KVSOperation::Batch(commands) => [Edn::word("batch"), Edn::Nil, expected_batch(commands, &[])],
        other => panic!("this test has no model of `{other}`"),
    };
    let mut back = call.clone();
    if let Some(Outcome::Ok(response)) = operation.ended.as_ref().map(|e| &e.outcome) {
        match response {
            KVSResponse::GetResult { values, .. } => back[2] = Edn::values(values),
            KVSResponse::GetAt(read) => back[2] = versioned(&read.value, read.version),
            KVSResponse::Items(items) | KVSResponse::All { items, .. } => {
                back[2] = Edn::Map(
                    items
                        .iter()
                        .map(|item| (key(&item.key), Edn::values(&item.values)))
                        .collect(),
                );
            }
            KVSResponse::Exists(is_there) => back[2] = Edn::Flag(*is_there),
            KVSResponse::Keys(keys) => back[2] = Edn::Vector(keys.iter().map(key).collect()),
            KVSResponse::Size(size) => back[2] = Edn::Number(u128::from(*size)),
            KVSResponse::Batch(results) => {
                let KVSOperation::Batch(commands) = operation.op() else {
                    panic!("no batch was asked for")
                };
                back[2] = expected_batch(commands, results);
            }
            KVSResponse::PutAt(made) => {
                if let KVSOperation::PutIf(_, value, _) = operation.op() {
                    back[2] = versioned(value, *made);
                }
            }
            KVSResponse::Custom(_) | KVSResponse::Transaction(_) => panic!("this test has no model of `{response}`"),
            KVSResponse::PutOk | KVSResponse::DeleteOk | KVSResponse::Cleared | KVSResponse::Refused(_) => {}
        }
    }
    (call, back)
}

/// Formats a batch: for each command, its name, its key, and its value or result.
fn expected_batch(commands: &[BatchOperation], results: &[BatchResult]) -> Edn {
    let key = |key: &Key| Edn::Text(key.as_str().to_owned());
    let one = |(place, command): (usize, &BatchOperation)| {
        let (f, asked) = match command {
            BatchOperation::Put(_, value) => ("put", Some(Edn::values(std::slice::from_ref(value)))),
            BatchOperation::PutFor(_, value, _) => ("put-for", Some(Edn::values(std::slice::from_ref(value)))),
            BatchOperation::Get(_) => ("get", None),
            BatchOperation::Delete(_) => ("delete", None),
            BatchOperation::Exists(_) => ("exists", None),
            BatchOperation::ListKeys => ("keys", None),
            BatchOperation::Size => ("size", None),
            BatchOperation::Clear => ("clear", None),
            _ => panic!("no command of a batch: {command}"),
        };
        let answered = match results.get(place) {
            Some(BatchResult::Success(BatchData::Value(value))) => Edn::values(std::slice::from_ref(value)),
            Some(BatchResult::Success(BatchData::Answer(answer))) => Edn::Flag(*answer),
            Some(BatchResult::Success(BatchData::Count(count))) => Edn::Number(u128::from(*count)),
            Some(BatchResult::Success(BatchData::Keys(keys))) => Edn::Vector(keys.iter().map(key).collect()),
            Some(result @ (BatchResult::Success(_) | BatchResult::NotFound)) if f == "delete" => {
                Edn::Flag(*result != BatchResult::NotFound)
            }
            _ => Edn::Nil,
        };
        Edn::Vector(
            [
                Edn::word(f),
                command.key().map_or(Edn::Nil, key),
                asked.unwrap_or(answered),
            ]
            .into(),
        )
    };
    Edn::Vector(commands.iter().enumerate().map(one).collect())
}

fn check_jepsen(name: &str, config: &ClusterConfig, history: &History) {
    let told = read_jepsen(&written(|out| export::jepsen(out, config, history)));
    let operations = history.operations();
    let ended = operations.iter().filter(|operation| operation.ended.is_some()).count();
    assert_eq!(told.len(), operations.len() + ended, "{name}");
    assert!(told.is_sorted_by_key(|line| line.time), "{name}");

    // Pair the calls and returns of each process. Then compare them with the session that the process stands for.
    let mut open: BTreeMap<u128, &Told> = BTreeMap::new();
    let mut finished = BTreeSet::new();
    let mut pairs: BTreeMap<u128, Vec<(&Told, Option<&Told>)>> = BTreeMap::new();
    let mut calls = Vec::new();
    for line in &told {
        assert!(
            !finished.contains(&line.process),
            "{name}: a process goes on after :info"
        );
        if line.kind == "invoke" {
            assert!(
                open.insert(line.process, line).is_none(),
                "{name}: a process has only one open call"
            );
            pairs.entry(line.process).or_default().push((line, None));
            calls.push(line);
        } else {
            open.remove(&line.process).expect("it was called");
            pairs
                .get_mut(&line.process)
                .expect("it was called")
                .last_mut()
                .expect("it was called")
                .1 = Some(line);
            if line.kind == "info" {
                finished.insert(line.process);
            }
        }
    }
    // After an operation with an unknown outcome, the session continues as another process, even if the outcome is
    // final.
    let mut over: BTreeMap<ClientId, u32> = BTreeMap::new();
    let mut sessions: Vec<(ClientId, u32)> = Vec::new();
    let mut session_of = Vec::new();
    for operation in operations {
        let client = operation.id.client;
        let session = (client, over.get(&client).copied().unwrap_or(0));
        if !sessions.contains(&session) {
            sessions.push(session);
        }
        session_of.push(session);
        if operation
            .ended
            .as_ref()
            .is_some_and(|ended| ended.outcome == Outcome::MaybeClosed)
        {
            *over.entry(client).or_default() += 1;
        }
    }
    assert!(
        pairs.keys().copied().eq(0..sessions.len() as u128),
        "{name}: processes are numbered without gaps"
    );
    let mut taken: BTreeMap<u128, usize> = BTreeMap::new();
    for (operation, own) in operations.iter().zip(session_of) {
        let process = sessions.iter().position(|session| *session == own).expect("above") as u128;
        let place = taken.entry(process).or_default();
        let (call, back) = pairs[&process][*place];
        *place += 1;
        let (expected_call, expected_back) = expected_in_jepsen(operation);
        assert_eq!(call.what, expected_call, "{name}");
        assert_eq!(call.time, u128::from(operation.called.as_us()) * 1_000, "{name}");
        match (&operation.ended, back) {
            (None, None) => {}
            (Some(ended), Some(back)) => {
                let kind = match ended.outcome {
                    Outcome::Maybe | Outcome::MaybeClosed => "info",
                    Outcome::Unavailable => "fail",
                    Outcome::Ok(ref response) if response.refusal().is_some() => "fail",
                    Outcome::Ok(_) => "ok",
                };
                assert_eq!(back.kind, kind, "{name}");
                assert_eq!(back.what, expected_back, "{name}");
                assert_eq!(back.error, expected_error(&ended.outcome), "{name}");
                assert_eq!(back.time, u128::from(ended.at.as_us()) * 1_000, "{name}");
            }
            _ => panic!("{name}: exactly the ended operations must have a return"),
        }
    }
}

/// A transaction is exported as one operation. The tests of isolation cover that.
fn runs_of_gets_and_puts() -> Vec<super::Run> {
    let is_plain = |config: &ClusterConfig| !config.clients_run_transactions() && config.workload().has_keys();
    runs()
        .into_iter()
        .filter(|run| is_plain(&run.recording.config))
        .collect()
}

#[test]
fn jepsen_export_contains_every_call_and_return() {
    let runs = runs_of_gets_and_puts();
    runs.iter()
        .for_each(|run| check_jepsen(&run.name, &run.recording.config, &run.history));
    let operations = || runs.iter().flat_map(|run| run.history.operations());
    let outcome = |operation: &Operation| operation.ended.as_ref().map(|ended| ended.outcome.clone());
    assert!(
        operations().any(|operation| outcome(operation).is_none()),
        "one is pending"
    );
    assert!(
        operations().any(|operation| outcome(operation) == Some(Outcome::Maybe)),
        "one has an unknown outcome"
    );
    let siblings =
        |outcome| matches!(outcome, Some(Outcome::Ok(KVSResponse::GetResult { values, .. })) if values.len() > 1);
    assert!(
        operations().any(|operation| siblings(outcome(operation))),
        "one has siblings"
    );
}

/// Returns the linearizability verdicts of the run itself and of its export.
fn verdicts(config: &ClusterConfig, world: &World, history: &History, inputs: &[(Moment, Input)]) -> [&'static str; 2] {
    let run = check::CheckedRun::new(config, world, history, history.events().len(), inputs);
    let judgments = check::Judge::new(config).judge(&run, Budget::LIVE);
    let found = judgments
        .into_iter()
        .find(|judgment| judgment.guarantee == Guarantee::Linearizability);
    let own = found.expect("every store is checked for it").verdict;

    let text = written(|out| export::jepsen(out, config, history));
    let mut reader = foreign::Reader::default();
    let read = reader
        .read(text.as_bytes())
        .and_then(|()| reader.finish())
        .unwrap_or_else(|error| panic!("{error}\n{text}"));
    let (_, back) = read
        .judge(&foreign::CheckOptions::default(), Budget::LIVE)
        .unwrap_or_else(|error| panic!("{error}\n{text}"));
    fn word<T>(verdict: &Verdict<T>) -> &'static str {
        match verdict {
            Verdict::Holds => "holds",
            Verdict::Broken(_) => "broken",
            Verdict::Undecided(_) => "undecided",
        }
    }
    [word(&own), word(&back)]
}

#[test]
fn exported_scenes_get_the_same_verdict() {
    let mut seen = BTreeMap::new();
    for run in runs_of_gets_and_puts() {
        let mut replay = Replay::new(&run.recording, &mut ());
        replay.advance_to(run.end, &run.recording, &mut ());
        let config = &run.recording.config;
        let [own, back] = verdicts(config, replay.sim().world(), &run.history, run.recording.inputs());
        assert_eq!(own, back, "{}", run.name);
        let text = written(|out| export::jepsen(out, config, &run.history));
        *seen
            .entry((text.lines().next().expect("a model").to_owned(), own))
            .or_insert(0) += 1;
    }
    for model in ["map", "versioned", "store"] {
        for verdict in ["holds", "broken"] {
            assert!(
                seen.contains_key(&(format!("{}{model}", foreign::MODEL_COMMENT), verdict)),
                "{model}: {seen:?}"
            );
        }
    }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn exported_random_runs_get_the_same_verdict() {
    let mut broken = BTreeSet::new();
    for (name, options) in [
        ("local", &[("pipeline", "split")][..]),
        ("replicated", &[]),
        ("sharded-causal", &[]),
        ("raft", &[("reads", "local")]),
        ("versioned", &[("recovery", "false-recovery")]),
        ("smr", &[]),
        ("smr", &[("dedupe", "off")]),
        ("smr", &[("eviction", "lru"), ("max-entries", "1")]),
    ] {
        let mut config = catalog().find(name).expect("it is there").config();
        for (option, value) in options {
            config
                .set(option, value)
                .unwrap_or_else(|error| panic!("{name}: {error}"));
        }
        let hunt = RandomRuns::new(config);
        for seed in 0..30 {
            let mut nobody = ();
            let mut run = RandomRun::new(&hunt, seed, &mut nobody);
            let _breach = run.play_fault_phase();
            let (world, recording) = (run.runner().world(), run.runner().recording());
            let [own, back] = verdicts(&recording.config, world, run.runner().history(), recording.inputs());
            assert_eq!(own, back, "{name} {options:?} {seed}");
            if own == "broken" {
                broken.insert(name);
            }
        }
    }
    assert!(broken.len() >= 3, "{broken:?}");
}

/// Returns the report on the export of a run.
fn read_back(config: &ClusterConfig, history: &History) -> foreign::HistoryReport {
    let text = written(|out| export::jepsen(out, config, history));
    let mut reader = foreign::Reader::default();
    let read = reader.read(text.as_bytes()).and_then(|()| reader.finish());
    let report = read.and_then(|read| read.report(&foreign::CheckOptions::default(), Budget::LIVE, &mut |_| {}));
    report.unwrap_or_else(|error| panic!("{error}\n{text}"))
}

/// Each store gets all kinds of requests, also those that it refuses, and then the same without an answer.
#[test]
fn the_export_of_every_store_is_read_back() {
    const REQUESTS: [&str; 13] = [
        "put k=1",
        "put k=2 @1",
        "put j=3 ttl=1s",
        "get k",
        "exists k",
        "mget k j",
        "getall",
        "size",
        "delete k",
        "cas k=1 to 2",
        "add 2",
        "add pear",
        "read",
    ];
    let kinds: Vec<String> = CRDTS.iter().map(|crdt| format!("values={}", crdt.name)).collect();
    let mut seen = BTreeSet::new();
    for store in catalog().stores() {
        for values in kinds
            .iter()
            .map(String::as_str)
            .chain(["", "eviction=lru max-entries=1"])
        {
            let zoo = format!("zoo {} {values}\nrun 1s\n", store.name);
            if parse_schedule(&zoo).is_err() {
                continue;
            }
            let parses = |line: &String| parse_schedule(&format!("{zoo}{line}")).is_ok();
            let lines: Vec<String> = REQUESTS.iter().map(|it| format!("C1: {it}\n")).filter(parses).collect();
            let expected = match (store.name, values) {
                (_, "values=set") => "set",
                (_, "values=counter") => "counter",
                ("transactions", _) => "rw-register",
                ("versioned", _) => "versioned",
                ("smr", "") => "store",
                ("smr", _) => "cache",
                _ => "map",
            };
            let answered = lines.join("run 500ms\n") + "run 1s\n";
            let unanswered = lines.iter().map(|line| format!("{line}step 1\n"));
            for requests in unanswered.chain([answered]) {
                let schedule = parse_schedule(&format!("{zoo}{requests}")).expect("each line is right");
                let report = read_back(&schedule.config, &schedule.run(&mut ()).history);
                assert_eq!(report.model.name(), expected, "{zoo}");
            }
            seen.insert(expected);
        }
    }
    assert_eq!(seen.len(), 7, "{seen:?}");
}

#[test]
fn exported_counters_and_sets_are_judged() {
    for values in ["counter", "set"] {
        for (server, expected) in [("R1", "linearizable"), ("R2", "not linearizable")] {
            let text = format!(
                "zoo replicated values={values}\ncut R1 | R2 R3\nC1: add 1 -> R1 expect ok\n\
                 C1: read -> {server}\nrun 1s"
            );
            let schedule = parse_schedule(&text).expect("a schedule");
            let report = read_back(&schedule.config, &schedule.run(&mut ()).history);
            assert_eq!((report.model.name(), report.headline.as_str()), (values, expected));
        }
    }
}

#[test]
fn simultaneous_events_keep_their_order() {
    let mut history = History::default();
    let client = |node, session| ClientId {
        node: NodeId(node),
        session,
    };
    let mut tell = |time, message: Message| {
        let event = WorldEvent::ToOutside {
            node: NodeId(0),
            message: &message,
        };
        history.on_event(Time::from_us(time), event);
    };
    let call = |client, sequence| {
        let op = KVSOperation::Get(Key::new("k").unwrap());
        let id = RequestId { client, sequence };
        let (context, seen) = Default::default();
        Message::Called(Arc::new(Request {
            id,
            op,
            called: Time::ZERO,
            context,
            seen,
            epoch: 1,
        }))
    };
    let back = |client, sequence, outcome| {
        Message::Returned(Arc::new(Return {
            id: RequestId { client, sequence },
            outcome,
        }))
    };
    let read = || {
        Outcome::Ok(KVSResponse::GetResult {
            values: Vec::new(),
            context: VectorClock::default(),
        })
    };
    tell(0, call(client(5, 0), 1));
    tell(7, back(client(5, 0), 1, read()));
    tell(7, call(client(5, 0), 2));
    tell(7, back(client(5, 0), 2, Outcome::Maybe));
    tell(7, call(client(5, 1), 1));
    tell(7, call(client(4, 0), 1));
    tell(u64::MAX, back(client(4, 0), 1, read()));
    let config = catalog().find("local").expect("it is there").config();
    check_jepsen("one instant", &config, &history);
    let told = read_jepsen(&written(|out| export::jepsen(out, &config, &history)));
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
            (18_446_744_073_709_551_615_000, 2, "ok"),
        ]
    );
    assert_eq!(
        written(|out| export::jepsen(out, &config, &History::default()))
            .lines()
            .count(),
        1
    );
}
