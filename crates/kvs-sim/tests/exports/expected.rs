//! The expected export of each operation and outcome.

use std::collections::BTreeMap;

use kvs_process::model::{
    BatchData, BatchOperation, BatchResult, Generation, KVSOperation, KVSResponse, KVStoreError, Key, Outcome, Value,
    Version,
};
use kvs_process::time::Time;
use kvs_sim::{History, Operation};

use super::edn::Edn;
use super::lines::Line;

/// Returns the expected lines of a history, sorted by process.
pub(super) fn expected_lines(history: &History) -> Vec<Line> {
    let mut lines = Vec::new();
    for (process, operations) in (0..).zip(processes(history)) {
        for operation in operations {
            lines.push(Line {
                process,
                kind: "invoke".to_owned(),
                time_ns: nanoseconds(operation.called),
                operation: expected_call(operation),
                error: None,
            });
            if let Some(ended) = &operation.ended {
                lines.push(Line {
                    process,
                    kind: expected_type(&ended.outcome).to_owned(),
                    time_ns: nanoseconds(ended.at),
                    operation: expected_return(operation),
                    error: expected_error(&ended.outcome),
                });
            }
        }
    }
    lines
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

pub(super) fn outcome(operation: &Operation) -> Option<&Outcome> {
    operation.ended.as_ref().map(|ended| &ended.outcome)
}

fn nanoseconds(time: Time) -> u128 {
    u128::from(time.as_us()) * 1_000
}

fn key(key: &Key) -> Edn {
    Edn::Text(key.as_str().to_owned())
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

/// Returns the expected `:type` of a return.
fn expected_type(outcome: &Outcome) -> &'static str {
    match outcome {
        Outcome::Maybe | Outcome::MaybeClosed => "info",
        Outcome::Unavailable => "fail",
        Outcome::Ok(response) if response.refusal().is_some() => "fail",
        Outcome::Ok(_) => "ok",
    }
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

/// Returns the expected `:f`, `:key` and `:value` of an operation's call.
fn expected_call(operation: &Operation) -> [Edn; 3] {
    match operation.op() {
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
    }
}

/// Returns the same for its return, where a result replaces the `:value`.
fn expected_return(operation: &Operation) -> [Edn; 3] {
    let [function, called_key, mut result] = expected_call(operation);
    if let Some(Outcome::Ok(response)) = outcome(operation) {
        match response {
            KVSResponse::GetResult { values, .. } => result = Edn::values(values),
            KVSResponse::GetAt(read) => result = versioned(&read.value, read.version),
            KVSResponse::Items(items) | KVSResponse::All { items, .. } => {
                result = Edn::Map(
                    items
                        .iter()
                        .map(|item| (key(&item.key), Edn::values(&item.values)))
                        .collect(),
                );
            }
            KVSResponse::Exists(is_there) => result = Edn::Flag(*is_there),
            KVSResponse::Keys(keys) => result = Edn::Vector(keys.iter().map(key).collect()),
            KVSResponse::Size(size) => result = Edn::Number(u128::from(*size)),
            KVSResponse::Batch(results) => {
                let KVSOperation::Batch(commands) = operation.op() else {
                    panic!("no batch was asked for")
                };
                result = expected_batch(commands, results);
            }
            KVSResponse::PutAt(made) => {
                if let KVSOperation::PutIf(_, value, _) = operation.op() {
                    result = versioned(value, *made);
                }
            }
            KVSResponse::Custom(_) | KVSResponse::Transaction(_) => panic!("this test has no model of `{response}`"),
            KVSResponse::PutOk | KVSResponse::DeleteOk | KVSResponse::Cleared | KVSResponse::Refused(_) => {}
        }
    }
    [function, called_key, result]
}

/// Formats a batch: for each command, its name, its key, and its value or result.
fn expected_batch(commands: &[BatchOperation], results: &[BatchResult]) -> Edn {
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
