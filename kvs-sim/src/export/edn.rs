//! Converts the arguments and results of operations to EDN, the data notation in which Jepsen's histories are written.
//!
//! Each line of a history is a map with keys such as `:f` and `:value`. See [`jepsen`](super::jepsen) for the format.

use alloc::string::ToString;
use alloc::vec::Vec;

use kvs_check::Datum;
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{
    BatchData, BatchOperation, BatchResult, KVSOperation, KVSResponse, KVStoreError, Key, Keyless, ObjectModel,
    OperationOf, Outcome, Value, Version, Versioned, Workload,
};

/// Returns the name of an operation in a Jepsen history, such as `put` for `:f :put`.
pub(super) fn function_name<B>(op: &OperationOf<B>) -> &str {
    match op {
        OperationOf::Put(..) | OperationOf::PutIf(..) => "put",
        OperationOf::Get(_) => "get",
        OperationOf::Delete(_) => "delete",
        OperationOf::MGet(_) => "mget",
        OperationOf::GetAll => "getall",
        OperationOf::PutFor(..) => "put-for",
        OperationOf::Exists(_) => "exists",
        OperationOf::ListKeys => "keys",
        OperationOf::Clear => "clear",
        OperationOf::Size => "size",
        OperationOf::Batch(_) => "batch",
        OperationOf::Cas(..) => "cas",
        OperationOf::Keyless(Keyless::Update { verb, .. }) => verb.as_str(),
        OperationOf::Keyless(Keyless::Read) => "read",
        OperationOf::Transaction(TransactionOp::Commit) => "commit",
        OperationOf::Move(_) => "move",
        OperationOf::Custom(_) => "custom",
        OperationOf::Transaction(TransactionOp::Begin) => "begin",
        OperationOf::Transaction(TransactionOp::Transfer { .. }) => "transfer",
        OperationOf::Transaction(_) => "abort",
    }
}

/// Returns the `:value` field for a line of a Jepsen history. Pass `None` as the `response` if the line is the call of
/// `op`, or if `op` ended without a response.
pub(super) fn operation_value(op: &KVSOperation, response: Option<&KVSResponse>, workload: Workload) -> Datum {
    // A counter's values are stored as text, but checkers expect numbers.
    let is_counter = workload.model() == Some(ObjectModel::Counter);
    match op {
        KVSOperation::Keyless(Keyless::Update { argument: amount, .. }) if is_counter => {
            integer(amount).unwrap_or(Datum::Nil)
        }
        KVSOperation::Keyless(Keyless::Read) => match response {
            Some(KVSResponse::GetResult { values, .. }) if is_counter => {
                values.first().and_then(integer).unwrap_or_else(|| read_result(values))
            }
            Some(KVSResponse::GetResult { values, .. }) => value_list(values),
            _ => Datum::Nil,
        },
        _ => argument_or_result(op, response),
    }
}

/// Returns what an operation writes or has read: for example, `"v"` for a put, or `{"a" "v"}` for a multi-get.
fn argument_or_result(op: &KVSOperation, response: Option<&KVSResponse>) -> Datum {
    match (op, response) {
        (KVSOperation::PutIf(_, value, _), Some(KVSResponse::PutAt(new_version))) => {
            versioned_value(value, *new_version)
        }
        (KVSOperation::PutIf(_, value, version), _) => versioned_value(value, *version),
        (KVSOperation::Put(_, value) | KVSOperation::PutFor(_, value, _), _) => text(value.as_str()),
        (KVSOperation::Cas(_, expected, value), _) => {
            Datum::List([text(expected.as_str()), text(value.as_str())].into())
        }
        (_, Some(KVSResponse::GetResult { values, .. })) => read_result(values),
        (_, Some(KVSResponse::GetAt(Versioned { value, version }))) => versioned_value(value, *version),
        (_, Some(KVSResponse::Exists(exists))) => Datum::Bool(*exists),
        (_, Some(KVSResponse::Size(size))) => Datum::Other(size.to_string()),
        (_, Some(KVSResponse::Keys(keys))) => key_list(keys),
        (_, Some(KVSResponse::Items(items) | KVSResponse::All { items, .. })) => Datum::Map(
            items
                .iter()
                .map(|item| (text(item.key.as_str()), read_result(&item.values)))
                .collect(),
        ),
        (KVSOperation::Keyless(Keyless::Update { argument: value, .. }), _) => text(value.as_str()),
        (KVSOperation::MGet(keys), _) => Datum::Map(keys.iter().map(|key| (text(key.as_str()), Datum::Nil)).collect()),
        (KVSOperation::GetAll, _) => Datum::Map(Vec::new()),
        (KVSOperation::Batch(commands), response) => {
            let results = if let Some(KVSResponse::Batch(results)) = response {
                &results[..]
            } else {
                &[]
            };
            let commands = commands
                .iter()
                .enumerate()
                .map(|(index, command)| batch_command(command, results.get(index)));
            Datum::List(commands.collect())
        }
        _ => Datum::Nil,
    }
}

/// Returns the `:error` of an outcome, in the form that `kvs_check::foreign` parses. It says why a versioned put was
/// refused, or that an operation with an unknown outcome can no longer take effect.
pub(super) fn error(outcome: &Outcome) -> Option<Datum> {
    Some(match outcome {
        Outcome::MaybeClosed => keyword("maybe-closed"),
        Outcome::Ok(KVSResponse::Refused(KVStoreError::KeyNotFound)) => keyword("no-key"),
        Outcome::Ok(KVSResponse::Refused(KVStoreError::KeyAlreadyExists)) => keyword("version"),
        Outcome::Ok(KVSResponse::Refused(KVStoreError::VersionMismatch { actual, .. })) => {
            Datum::List([keyword("version"), version_number(*actual)].into())
        }
        _ => return None,
    })
}

/// Returns a value with its version, such as `["x" 3]`.
fn versioned_value(value: &Value, version: Version) -> Datum {
    Datum::List([text(value.as_str()), version_number(version)].into())
}

/// Returns a version as a plain number such as `3` if its key was created in the first
/// [generation](Version::generation). Otherwise, returns a string that includes the generation, such as `"3/1.0"`.
fn version_number(version: Version) -> Datum {
    let is_first_generation = version == Version::new(version.number);
    if is_first_generation {
        Datum::Other(version.to_string())
    } else {
        Datum::Text(version.to_string())
    }
}

/// Returns a command of a batch as a vector: operation, key and value.
fn batch_command(command: &BatchOperation, result: Option<&BatchResult>) -> Datum {
    let value = match (command, result) {
        (BatchOperation::Put(_, value) | BatchOperation::PutFor(_, value, _), _)
        | (_, Some(BatchResult::Success(BatchData::Value(value)))) => text(value.as_str()),
        (_, Some(BatchResult::Success(BatchData::Answer(answer)))) => Datum::Bool(*answer),
        // A deletion returns whether the key existed.
        (BatchOperation::Delete(_), Some(BatchResult::Success(_))) => Datum::Bool(true),
        (BatchOperation::Delete(_), Some(BatchResult::NotFound)) => Datum::Bool(false),
        (_, Some(BatchResult::Success(BatchData::Count(count)))) => Datum::Other(count.to_string()),
        (_, Some(BatchResult::Success(BatchData::Keys(keys)))) => key_list(keys),
        _ => Datum::Nil,
    };
    Datum::List([keyword(function_name(command)), optional_key(command.key()), value].into())
}

/// Returns what a read found: `nil`, a string, or a vector of concurrent values.
fn read_result(values: &[Value]) -> Datum {
    match values {
        [] => Datum::Nil,
        [value] => text(value.as_str()),
        several => value_list(several),
    }
}

/// Returns a read or write of a transaction, such as `[:r "x" nil]`.
pub(super) fn access(function: &str, key: &Key, value: Option<&Value>) -> Datum {
    let value = value.map_or(Datum::Nil, |value| text(value.as_str()));
    Datum::List([keyword(function), text(key.as_str()), value].into())
}

pub(super) fn integer(value: &Value) -> Option<Datum> {
    value.as_str().parse().ok().map(Datum::Int)
}

fn value_list(values: &[Value]) -> Datum {
    Datum::List(values.iter().map(|value| text(value.as_str())).collect())
}

fn key_list(keys: &[Key]) -> Datum {
    Datum::List(keys.iter().map(|key| text(key.as_str())).collect())
}

pub(super) fn optional_key(key: Option<&Key>) -> Datum {
    key.map_or(Datum::Nil, |key| text(key.as_str()))
}

fn text(text: &str) -> Datum {
    Datum::Text(text.into())
}

fn keyword(word: &str) -> Datum {
    Datum::Other(format!(":{word}"))
}
