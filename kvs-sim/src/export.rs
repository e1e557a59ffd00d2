//! Exports the history of a run, for the checkers of other projects.

use alloc::string::ToString;
use alloc::vec::Vec;
use core::fmt;

use kvs_check::Datum;
use kvs_check::foreign::{MODEL_COMMENT, ModelName};
use kvs_check::transactions::CommitStatus;
use kvs_process::data::SortedMap;
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{
    BatchData, BatchOperation, BatchResult, KVSOperation, KVSResponse, KVStoreError, Key, Keyless, ObjectModel,
    OperationKind, OperationOf, Outcome, Value, Version, Versioned, Workload,
};
use kvs_process::store::ClusterConfig;

use crate::check::observed::{Access, transactions};
use crate::{Ended, History, HistoryEvent, Operation};

/// Writes a history in the EDN format of [Jepsen](https://jepsen.io/) and its checkers: one map per line, in the order
/// of events.
///
/// ```text
/// ; kvs-zoo model: map
/// {:process 0, :type :invoke, :f :put, :key "k", :value "v", :time 0, :index 0}
/// {:process 0, :type :ok, :f :put, :key "k", :value "v", :time 21000000, :index 1}
/// ```
///
/// - The first line is a comment. It names the model with which `kvs_check::foreign` checks the history. An
///   object without a model has no such line.
/// - Operations that the model lacks are left out if they change no value: moves, and what the store can only refuse.
/// - For a counter or a set, `:f` is `:add` or `:read`, which returns a number or a vector.
/// - `:f` is `:put`, `:get` or `:delete`. The `:value` of a completed get is `nil`, a string, or a vector of concurrent
///   values. `:mget` and `:getall` have maps from keys to such values.
/// - If values have versions, a put is invoked with `["v" 2]`, where 2 is the version to replace. Its return has the
///   new version.
/// - For a store with compare-and-set, `:f` is `:read`, `:write` or `:cas`, whose `:value` is
///   `["old" "new"]`.
/// - For a replicated state machine, `:f` can also be `:put-for`, `:exists` (`true` or `false`), `:keys` (a vector),
///   `:size` (a number), `:clear`, or `:batch`, whose `:value` is a vector of operations like `[:put "k" "v"]`.
/// - A transaction is one operation, as Elle reads it: `:f` is `:txn`, and `:value` a vector like
///   `[[:r "x" "1"] [:w "y" "2"]]`. A delete writes `nil`. Without a request to commit, it has failed.
/// - `:type` is `:invoke` for a call. For a return it is `:ok`, `:fail` if the operation had no effect, or `:info` if
///   the outcome is unknown. A pending operation has no return.
/// - A process is one session of a client. After an `:info`, the client continues as a new process.
/// - `:time` is in nanoseconds.
pub fn jepsen(out: &mut impl fmt::Write, config: &ClusterConfig, history: &History) -> fmt::Result {
    let model = model(config);
    if let Some(model) = model {
        writeln!(out, "{MODEL_COMMENT}{model}")?;
    }
    if config.has_transactions() {
        return write_transactions(out, history);
    }
    let (mut processes, mut number, mut index) = (SortedMap::new(), 0, 0);
    for event in history.events() {
        let (operation, ended) = look_up(history, *event);
        let function = match operation.op() {
            KVSOperation::Get(_) if config.takes(OperationKind::CompareAndSet) => "read",
            KVSOperation::Put(..) if config.takes(OperationKind::CompareAndSet) => "write",
            op => name(op),
        };
        if !model.is_none_or(|model| is_of(model, function, operation.op())) && !has_used_values(operation) {
            continue;
        }
        let client = operation.id.client;
        let process = *processes.entry(client).or_insert_with(|| {
            number += 1;
            number - 1
        });
        if ended.is_some_and(|ended| ended.outcome == Outcome::MaybeClosed) {
            processes.remove(&client);
        }
        write_event(out, config.workload(), process, function, operation, ended, index)?;
        index += 1;
    }
    Ok(())
}

/// Whether a model has an operation, with such arguments.
fn is_of(model: ModelName, function: &str, op: &KVSOperation) -> bool {
    match op {
        KVSOperation::Put(..) if model == ModelName::Versioned => false,
        KVSOperation::Keyless(Keyless::Update { argument: amount, .. }) if model == ModelName::Counter => {
            whole(amount).is_some()
        }
        _ => model.has(function),
    }
}

/// Whether an operation is known to have read or written values.
fn has_used_values(operation: &Operation) -> bool {
    let outcome = operation.ended.as_ref().map(|ended| &ended.outcome);
    matches!(outcome, Some(Outcome::Ok(response)) if response.refusal().is_none())
        && !matches!(operation.op(), KVSOperation::Move(_))
}

/// Returns the operation of an event, with its end if the event is its return.
fn look_up(history: &History, event: HistoryEvent) -> (&Operation, Option<&Ended>) {
    match event {
        HistoryEvent::Called(index) => (&history.operations()[index], None),
        HistoryEvent::Returned(index) => (&history.operations()[index], history.operations()[index].ended.as_ref()),
    }
}

fn whole(value: &Value) -> Option<Datum> {
    value.as_str().parse().ok().map(Datum::Int)
}

/// Writes the transactions of a store whose clients send `begin`, requests and `commit` one by one.
fn write_transactions(out: &mut impl fmt::Write, history: &History) -> fmt::Result {
    let all = transactions(history, usize::MAX);
    let (mut begun, mut running, mut processes) = (all.iter().peekable(), SortedMap::new(), SortedMap::new());
    let (mut next_process, mut index) = (0, 0);
    for (moment, event) in (0..).zip(history.events()) {
        let (operation, ended) = look_up(history, *event);
        let time = u128::from(ended.map_or(operation.called, |ended| ended.at).as_us()) * 1_000;
        let process = *processes.entry(operation.id.client).or_insert_with(|| {
            next_process += 1;
            next_process - 1
        });
        let mut write = |kind: &str, accesses: &[Access<'_>]| {
            let request = |access: &Access<'_>| {
                let value = if access.is_write || kind == "ok" { access.value } else { None };
                let name = if access.is_write { "w" } else { "r" };
                request(name, access.key, value.map_or(Datum::Nil, |value| text(value.as_str())))
            };
            let value = Datum::List(accesses.iter().map(request).collect());
            index += 1;
            writeln!(
                out,
                "{{:process {process}, :type :{kind}, :f :txn, :value {value}, :time {time}, :index {}}}",
                index - 1
            )
        };
        if let Some(transaction) = begun.next_if(|transaction| transaction.began == moment) {
            write("invoke", &transaction.accesses)?;
            running.insert(operation.client(), transaction.began);
        }
        let current = running.get(&operation.client()).map(|began| &all[all.partition_point(|one| one.began < *began)]);
        let Some(transaction) = current.filter(|transaction| transaction.last_event == moment) else { continue };
        match transaction.outcome {
            CommitStatus::Committed { .. } => write("ok", &transaction.accesses)?,
            CommitStatus::Aborted => write("fail", &transaction.accesses)?,
            CommitStatus::Unknown if ended.is_some() => {
                write("info", &transaction.accesses)?;
                processes.remove(&operation.id.client);
            }
            CommitStatus::Unknown => {}
        }
    }
    Ok(())
}

/// Returns `[:r "x" nil]`.
fn request(name: &str, key: &Key, value: Datum) -> Datum {
    Datum::List([keyword(name), text(key.as_str()), value].into())
}

/// Returns the model against which a store's history can be checked. An object may have none.
fn model(config: &ClusterConfig) -> Option<ModelName> {
    if let Some(object) = config.workload().object() {
        return object.model.map(|model| match model {
            ObjectModel::Set => ModelName::Set,
            ObjectModel::Counter => ModelName::Counter,
        });
    }
    Some(if config.has_transactions() {
        ModelName::RwRegister
    } else if config.takes(OperationKind::CompareAndSet) {
        ModelName::CasRegister
    } else if config.takes(OperationKind::ConditionalPut) {
        ModelName::Versioned
    } else if config.values.evicts() {
        ModelName::Cache
    } else if config.takes(OperationKind::Command) {
        ModelName::Store
    } else {
        ModelName::Map
    })
}

/// Writes a call, or a return if `ended` is given.
fn write_event(
    out: &mut impl fmt::Write,
    workload: Workload,
    process: usize,
    function: &str,
    operation: &Operation,
    ended: Option<&Ended>,
    index: usize,
) -> fmt::Result {
    let outcome = ended.map(|ended| &ended.outcome);
    let kind = match outcome {
        None => "invoke",
        Some(Outcome::Ok(response)) if response.refusal().is_some() => "fail",
        Some(Outcome::Ok(_)) => "ok",
        Some(Outcome::Maybe | Outcome::MaybeClosed) => "info",
        Some(Outcome::Unavailable) => "fail",
    };
    let response = match outcome {
        Some(Outcome::Ok(response)) => Some(response),
        _ => None,
    };
    let op = operation.op();
    let counts = workload.model() == Some(ObjectModel::Counter);
    let value = match op {
        KVSOperation::Keyless(Keyless::Update { argument: amount, .. }) if counts => {
            whole(amount).unwrap_or(Datum::Nil)
        }
        KVSOperation::Keyless(Keyless::Read) => match response {
            Some(KVSResponse::GetResult { values, .. }) if counts => {
                values.first().and_then(whole).unwrap_or_else(|| found(values))
            }
            Some(KVSResponse::GetResult { values, .. }) => {
                Datum::List(values.iter().map(|value| text(value.as_str())).collect())
            }
            _ => Datum::Nil,
        },
        _ => value(op, response),
    };
    let key = of_key(op.key());
    write!(out, "{{:process {process}, :type :{kind}, :f :{function}, :key {key}, :value {value}")?;
    if let Some(error) = outcome.and_then(error) {
        write!(out, ", :error {error}")?;
    }
    let time = ended.map_or(operation.called, |ended| ended.at);
    // A time of 64 bits in microseconds can need more than 64 bits in nanoseconds.
    writeln!(out, ", :time {}, :index {index}}}", u128::from(time.as_us()) * 1_000)
}

fn name<B>(op: &OperationOf<B>) -> &str {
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

fn text(text: &str) -> Datum {
    Datum::Text(text.into())
}

fn keyword(word: &str) -> Datum {
    Datum::Other(format!(":{word}"))
}

fn of_key(key: Option<&Key>) -> Datum {
    key.map_or(Datum::Nil, |key| text(key.as_str()))
}

/// Returns the argument or the result: `nil`, `"v"`, `["v" 3]`, `3`, `["a" "b"]`, `{"a" "v"}`,
/// `[[:put "a" "1"] [:get "b" nil]]`.
fn value(op: &KVSOperation, response: Option<&KVSResponse>) -> Datum {
    match (op, response) {
        (KVSOperation::PutIf(_, value, _), Some(KVSResponse::PutAt(made))) => versioned(value, *made),
        (KVSOperation::PutIf(_, value, version), _) => versioned(value, *version),
        (KVSOperation::Put(_, value) | KVSOperation::PutFor(_, value, _), _) => text(value.as_str()),
        (KVSOperation::Cas(_, expected, value), _) => {
            Datum::List([expected, value].map(|value| text(value.as_str())).into())
        }
        (_, Some(KVSResponse::GetResult { values, .. })) => found(values),
        (_, Some(KVSResponse::GetAt(Versioned { value, version }))) => versioned(value, *version),
        (_, Some(KVSResponse::Exists(is_there))) => Datum::Bool(*is_there),
        (_, Some(KVSResponse::Size(size))) => Datum::Other(size.to_string()),
        (_, Some(KVSResponse::Keys(keys))) => list(keys),
        (_, Some(KVSResponse::Items(items) | KVSResponse::All { items, .. })) => {
            Datum::Map(items.iter().map(|item| (text(item.key.as_str()), found(&item.values))).collect())
        }
        (KVSOperation::Keyless(Keyless::Update { argument: value, .. }), _) => text(value.as_str()),
        (KVSOperation::MGet(keys), _) => Datum::Map(keys.iter().map(|key| (text(key.as_str()), Datum::Nil)).collect()),
        (KVSOperation::GetAll, _) => Datum::Map(Vec::new()),
        (KVSOperation::Batch(commands), response) => {
            let results = if let Some(KVSResponse::Batch(results)) = response { &results[..] } else { &[] };
            let results = results.iter().map(Some).chain(core::iter::repeat(None));
            Datum::List(commands.iter().zip(results).map(|(command, result)| executed(command, result)).collect())
        }
        _ => Datum::Nil,
    }
}

/// Returns why a versioned put was refused, or that its unknown outcome is final, in the form that `kvs_check::foreign`
/// parses.
fn error(outcome: &Outcome) -> Option<Datum> {
    Some(match outcome {
        Outcome::MaybeClosed => keyword("maybe-closed"),
        Outcome::Ok(KVSResponse::Refused(KVStoreError::KeyNotFound)) => keyword("no-key"),
        Outcome::Ok(KVSResponse::Refused(KVStoreError::KeyAlreadyExists)) => keyword("version"),
        Outcome::Ok(KVSResponse::Refused(KVStoreError::VersionMismatch { actual, .. })) => {
            Datum::List([keyword("version"), of_version(*actual)].into())
        }
        _ => return None,
    })
}

/// Returns `["x" 3]`.
fn versioned(value: &Value, version: Version) -> Datum {
    Datum::List([text(value.as_str()), of_version(version)].into())
}

/// Returns `3`, or the string `"3/1.0"` for a version of a later generation.
fn of_version(version: Version) -> Datum {
    let is_first = version == Version::new(version.number);
    if is_first { Datum::Other(version.to_string()) } else { Datum::Text(version.to_string()) }
}

fn list(keys: &[Key]) -> Datum {
    Datum::List(keys.iter().map(|key| text(key.as_str())).collect())
}

/// Returns a command of a batch as a vector: operation, key and value.
fn executed(command: &BatchOperation, result: Option<&BatchResult>) -> Datum {
    let value = match (command, result) {
        (BatchOperation::Put(_, value) | BatchOperation::PutFor(_, value, _), _)
        | (_, Some(BatchResult::Success(BatchData::Value(value)))) => text(value.as_str()),
        (_, Some(BatchResult::Success(BatchData::Answer(answer)))) => Datum::Bool(*answer),
        // A deletion returns whether the key existed.
        (BatchOperation::Delete(_), Some(BatchResult::Success(_))) => Datum::Bool(true),
        (BatchOperation::Delete(_), Some(BatchResult::NotFound)) => Datum::Bool(false),
        (_, Some(BatchResult::Success(BatchData::Count(count)))) => Datum::Other(count.to_string()),
        (_, Some(BatchResult::Success(BatchData::Keys(keys)))) => list(keys),
        _ => Datum::Nil,
    };
    Datum::List([keyword(name(command)), of_key(command.key()), value].into())
}

/// Returns what a read found: `nil`, a string, or a vector of concurrent values.
fn found(values: &[Value]) -> Datum {
    match values {
        [] => Datum::Nil,
        [value] => text(value.as_str()),
        several => Datum::List(several.iter().map(|value| text(value.as_str())).collect()),
    }
}
