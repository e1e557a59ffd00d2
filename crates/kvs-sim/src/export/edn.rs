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
        OperationOf::Move(_) => "move",
        OperationOf::Custom(_) => "custom",
        OperationOf::Transaction(TransactionOp::Begin) => "begin",
        OperationOf::Transaction(TransactionOp::Transfer { .. }) => "transfer",
        OperationOf::Transaction(TransactionOp::Commit) => "commit",
        // Only `Abort` is a user's operation. Jepsen has no names for the other two, which a client sends to servers.
        OperationOf::Transaction(TransactionOp::Abort | TransactionOp::Timestamp | TransactionOp::Command(_)) => {
            "abort"
        }
    }
}

/// Returns the `:value` field for a line of a Jepsen history. Pass `None` as the `response` if the line is the call of
/// `op`, or if `op` ended without a response.
///
/// A write shows what it writes, such as `"v"` for a put. A read shows what it has read, such as `{"a" "v"}` for a
/// multi-get, or a placeholder such as `{"a" nil}` if it has no result.
pub(super) fn operation_value(op: &KVSOperation, response: Option<&KVSResponse>, workload: Workload) -> Datum {
    let result = || response.and_then(returned_data);
    match op {
        KVSOperation::Put(_, value) | KVSOperation::PutFor(_, value, _) => text(value.as_str()),
        KVSOperation::PutIf(_, value, expected_version) => match response {
            Some(KVSResponse::PutAt(new_version)) => versioned_value(value, *new_version),
            _ => versioned_value(value, *expected_version),
        },
        KVSOperation::Cas(_, expected, value) => Datum::List([text(expected.as_str()), text(value.as_str())].into()),
        KVSOperation::Keyless(op) if workload.model() == Some(ObjectModel::Counter) => counter_value(op, response),
        KVSOperation::Keyless(Keyless::Update { argument, .. }) => result().unwrap_or_else(|| text(argument.as_str())),
        KVSOperation::Keyless(Keyless::Read) => values_read(response).map_or(Datum::Nil, value_list),
        KVSOperation::MGet(keys) => result().unwrap_or_else(|| keys_without_values(keys)),
        KVSOperation::GetAll => result().unwrap_or_else(|| Datum::Map(Vec::new())),
        KVSOperation::Batch(commands) => result().unwrap_or_else(|| batch_value(commands, response)),
        KVSOperation::Get(_)
        | KVSOperation::Delete(_)
        | KVSOperation::Exists(_)
        | KVSOperation::ListKeys
        | KVSOperation::Clear
        | KVSOperation::Size
        | KVSOperation::Move(_)
        | KVSOperation::Transaction(_)
        | KVSOperation::Custom(_) => result().unwrap_or(Datum::Nil),
    }
}

/// Returns the data in a response to a read, or `None` for any other response.
fn returned_data(response: &KVSResponse) -> Option<Datum> {
    Some(match response {
        KVSResponse::GetResult { values, .. } => read_result(values),
        KVSResponse::GetAt(Versioned { value, version }) => versioned_value(value, *version),
        KVSResponse::Exists(exists) => Datum::Bool(*exists),
        KVSResponse::Size(size) => Datum::Other(size.to_string()),
        KVSResponse::Keys(keys) => key_list(keys),
        KVSResponse::Items(items) | KVSResponse::All { items, .. } => Datum::Map(
            items
                .iter()
                .map(|item| (text(item.key.as_str()), read_result(&item.values)))
                .collect(),
        ),
        KVSResponse::PutOk
        | KVSResponse::PutAt(_)
        | KVSResponse::DeleteOk
        | KVSResponse::Cleared
        | KVSResponse::Batch(_)
        | KVSResponse::Refused(_)
        | KVSResponse::Transaction(_)
        | KVSResponse::Custom(_) => return None,
    })
}

/// Returns the `:value` of an operation on a counter. A counter is stored as text, but checkers expect numbers.
fn counter_value(op: &Keyless, response: Option<&KVSResponse>) -> Datum {
    match op {
        Keyless::Update { argument: amount, .. } => integer(amount).unwrap_or(Datum::Nil),
        Keyless::Read => {
            let values = values_read(response).unwrap_or_default();
            values.first().and_then(integer).unwrap_or_else(|| read_result(values))
        }
    }
}

fn values_read(response: Option<&KVSResponse>) -> Option<&[Value]> {
    match response? {
        KVSResponse::GetResult { values, .. } => Some(values.as_slice()),
        _ => None,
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

/// Returns the `:value` of a batch, such as `[[:put "a" "v"] [:get "b" nil]]`.
fn batch_value(commands: &[BatchOperation], response: Option<&KVSResponse>) -> Datum {
    let results = match response {
        Some(KVSResponse::Batch(results)) => &results[..],
        _ => &[],
    };
    let commands = commands
        .iter()
        .enumerate()
        .map(|(index, command)| batch_command(command, results.get(index)));
    Datum::List(commands.collect())
}

/// Returns a command of a batch as a vector: operation, key and value.
fn batch_command(command: &BatchOperation, result: Option<&BatchResult>) -> Datum {
    let value = match command {
        BatchOperation::Put(_, value) | BatchOperation::PutFor(_, value, _) => text(value.as_str()),
        _ => result.map_or(Datum::Nil, |result| batch_result(command, result)),
    };
    Datum::List([keyword(function_name(command)), optional_key(command.key()), value].into())
}

/// Returns the result of a command in a batch. For a deletion, that is whether the key existed.
fn batch_result(command: &BatchOperation, result: &BatchResult) -> Datum {
    let is_deletion = matches!(command, BatchOperation::Delete(_));
    match result {
        BatchResult::Success(BatchData::Value(value)) => text(value.as_str()),
        BatchResult::Success(BatchData::Answer(answer)) => Datum::Bool(*answer),
        BatchResult::Success(_) if is_deletion => Datum::Bool(true),
        BatchResult::NotFound if is_deletion => Datum::Bool(false),
        BatchResult::Success(BatchData::Count(count)) => Datum::Other(count.to_string()),
        BatchResult::Success(BatchData::Keys(keys)) => key_list(keys),
        BatchResult::Success(BatchData::Done) | BatchResult::NotFound | BatchResult::Error(_) => Datum::Nil,
    }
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

fn keys_without_values(keys: &[Key]) -> Datum {
    Datum::Map(keys.iter().map(|key| (text(key.as_str()), Datum::Nil)).collect())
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
