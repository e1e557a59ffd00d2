//! Exports the history of a run, for the checkers of other projects.
//!
//! This module decides which calls and returns become lines of the output, and numbers the lines and their processes.
//! `edn` converts the arguments and results of operations.

mod edn;

use core::fmt;

use kvs_check::Datum;
use kvs_check::foreign::{MODEL_COMMENT, ModelName};
use kvs_check::transactions::CommitStatus;
use kvs_process::data::SortedMap;
use kvs_process::model::{ClientId, KVSOperation, Keyless, ObjectModel, OperationKind, Outcome, Workload};
use kvs_process::store::ClusterConfig;
use kvs_process::time::Time;

use crate::check::observed::{ObservedTransaction, transactions};
use crate::{History, HistoryEvent, Operation, OperationEnd};

/// Writes a history in the EDN format of [Jepsen](https://jepsen.io/) and its checkers: one map per line, in the order
/// of events.
///
/// ```text
/// ; kvs-zoo model: map
/// {:process 0, :type :invoke, :f :put, :key "k", :value "v", :time 0, :index 0}
/// {:process 0, :type :ok, :f :put, :key "k", :value "v", :time 21000000, :index 1}
/// ```
///
/// - The first line is a comment. It names the model with which `kvs_check::foreign` checks the history. The line is
///   omitted if the store holds a data type for which there is no model.
/// - Operations that the model lacks are left out, unless they are known to have read or written a value. This omits
///   moves of keys between shards, and requests that the store refuses.
/// - For a counter or a set, `:f` is `:add` or `:read`, which returns a number or a vector.
/// - For a plain key-value store, `:f` is `:put`, `:get` or `:delete`. The `:value` of a completed get is `nil`, a
///   string, or a vector of concurrent values. For `:mget` and `:getall`, it is a map from keys to such values.
/// - If values have versions, a put is invoked with `["v" 2]`, where 2 is the version to replace. Its return has the
///   new version.
/// - For a store with compare-and-set, `:f` is `:read`, `:write` or `:cas`, whose `:value` is
///   `["old" "new"]`.
/// - For a replicated state machine, `:f` can also be `:put-for`, `:exists` (`true` or `false`), `:keys` (a vector),
///   `:size` (a number), `:clear`, or `:batch`, whose `:value` is a vector of operations like `[:put "k" "v"]`.
/// - A transaction is one operation, as Elle reads it: `:f` is `:txn`, and `:value` a vector like
///   `[[:r "x" "1"] [:w "y" "2"]]`. A delete writes `nil`. A transaction counts as failed unless its client
///   has asked to commit it.
/// - `:type` is `:invoke` for a call. For a return it is `:ok`, `:fail` if the operation had no effect, or `:info` if
///   the outcome is unknown. A pending operation has no return.
/// - A process is one session of a client. After an `:info`, the client continues as a new process.
/// - `:time` is in nanoseconds.
pub fn jepsen(out: &mut impl fmt::Write, config: &ClusterConfig, history: &History) -> fmt::Result {
    let model = model_for(config);
    if let Some(model) = model {
        writeln!(out, "{MODEL_COMMENT}{model}")?;
    }

    let mut writer = JepsenWriter {
        out,
        processes: SortedMap::new(),
        next_process: 0,
        next_index: 0,
    };
    if config.has_transactions() {
        writer.write_transactions(history)
    } else {
        writer.write_operations(history, config, model)
    }
}

struct JepsenWriter<'a> {
    out: &'a mut dyn fmt::Write,
    /// The current `:process` of each client session.
    processes: SortedMap<ClientId, usize>,
    next_process: usize,
    /// The `:index` of the next line.
    next_index: usize,
}

impl JepsenWriter<'_> {
    fn write_operations(&mut self, history: &History, config: &ClusterConfig, model: Option<ModelName>) -> fmt::Result {
        for event in history.events() {
            let event = CallOrReturn::new(history, *event);
            let operation = event.operation;
            let function = match operation.op() {
                KVSOperation::Get(_) if config.supports(OperationKind::CompareAndSet) => "read",
                KVSOperation::Put(..) if config.supports(OperationKind::CompareAndSet) => "write",
                op => edn::function_name(op),
            };
            let is_in_model = model.is_none_or(|model| model_supports(model, function, operation.op()));
            if !is_in_model && !has_used_values(operation) {
                continue;
            }

            self.write_operation(event, function, config.workload())?;
            // This outcome was written as `:info`, after which Jepsen doesn't allow a process to continue. Forget the
            // client's process number, so that its next operation gets a new one.
            if event.outcome() == Some(&Outcome::MaybeClosed) {
                self.processes.remove(&operation.id.client);
            }
        }
        Ok(())
    }

    fn write_operation(&mut self, event: CallOrReturn<'_>, function: &str, workload: Workload) -> fmt::Result {
        let outcome = event.outcome();
        let kind = match outcome {
            None => LineType::Invoke,
            Some(Outcome::Ok(response)) if response.refusal().is_none() => LineType::Ok,
            Some(Outcome::Ok(_) | Outcome::Unavailable) => LineType::Fail,
            Some(Outcome::Maybe | Outcome::MaybeClosed) => LineType::Info,
        };
        let response = match outcome {
            Some(Outcome::Ok(response)) => Some(response),
            _ => None,
        };
        let op = event.operation.op();
        let key = edn::optional_key(op.key());
        let value = edn::operation_value(op, response, workload);

        let process = self.process(event.operation.id.client);
        write!(
            self.out,
            "{{:process {process}, :type :{kind}, :f :{function}, :key {key}, :value {value}"
        )?;
        if let Some(error) = outcome.and_then(edn::error) {
            write!(self.out, ", :error {error}")?;
        }
        self.finish_line(event)
    }

    /// Writes each transaction as one operation, although its client sent `begin`, requests and `commit` one by one.
    fn write_transactions(&mut self, history: &History) -> fmt::Result {
        let transactions = transactions(history, usize::MAX);
        let mut upcoming = transactions.iter().peekable();
        let mut latest_by_client = SortedMap::new();
        for (event_index, event) in (0..).zip(history.events()) {
            let event = CallOrReturn::new(history, *event);
            let client = event.operation.id.client;
            let process = self.process(client);
            if let Some(transaction) = upcoming.next_if(|transaction| transaction.first_event == event_index) {
                self.write_transaction(event, process, LineType::Invoke, transaction)?;
                latest_by_client.insert(client.node, transaction);
            }

            let Some(transaction) = latest_by_client.get(&client.node) else {
                continue;
            };
            if transaction.last_event != event_index {
                continue;
            }
            let kind = match transaction.outcome {
                CommitStatus::Committed { .. } => LineType::Ok,
                CommitStatus::Aborted => LineType::Fail,
                CommitStatus::Unknown if event.ended.is_some() => LineType::Info,
                // The last request is still pending, so the transaction has no return.
                CommitStatus::Unknown => continue,
            };
            self.write_transaction(event, process, kind, transaction)?;
            if kind == LineType::Info {
                self.processes.remove(&client);
            }
        }
        Ok(())
    }

    fn write_transaction(
        &mut self,
        event: CallOrReturn<'_>,
        process: usize,
        kind: LineType,
        transaction: &ObservedTransaction<'_>,
    ) -> fmt::Result {
        let accesses = transaction.accesses.iter().map(|access| {
            let function = if access.is_write { "w" } else { "r" };
            // The results of reads appear only in the return of a committed transaction.
            let value = if access.is_write || kind == LineType::Ok {
                access.value
            } else {
                None
            };
            edn::access(function, access.key, value)
        });
        let value = Datum::List(accesses.collect());
        write!(self.out, "{{:process {process}, :type :{kind}, :f :txn, :value {value}")?;
        self.finish_line(event)
    }

    fn finish_line(&mut self, event: CallOrReturn<'_>) -> fmt::Result {
        // A time of 64 bits in microseconds can need more than 64 bits in nanoseconds.
        let time_ns = u128::from(event.time().as_us()) * 1_000;
        let index = self.next_index;
        self.next_index += 1;
        writeln!(self.out, ", :time {time_ns}, :index {index}}}")
    }

    /// Returns the `:process` of a client session, and assigns the next number if it has none.
    fn process(&mut self, client: ClientId) -> usize {
        *self.processes.entry(client).or_insert_with(|| {
            let process = self.next_process;
            self.next_process += 1;
            process
        })
    }
}

/// The `:type` of a line.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LineType {
    Invoke,
    Ok,
    Fail,
    Info,
}

impl fmt::Display for LineType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Invoke => "invoke",
            Self::Ok => "ok",
            Self::Fail => "fail",
            Self::Info => "info",
        })
    }
}

/// An event of a history, together with its operation.
#[derive(Clone, Copy)]
struct CallOrReturn<'a> {
    operation: &'a Operation,
    /// How the operation ended if this event is its return, or `None` if it is its call.
    ended: Option<&'a OperationEnd>,
}

impl<'a> CallOrReturn<'a> {
    fn new(history: &'a History, event: HistoryEvent) -> Self {
        let operations = history.operations();
        match event {
            HistoryEvent::Called(index) => Self {
                operation: &operations[index],
                ended: None,
            },
            HistoryEvent::Returned(index) => Self {
                operation: &operations[index],
                ended: operations[index].ended.as_ref(),
            },
        }
    }

    fn outcome(self) -> Option<&'a Outcome> {
        self.ended.map(|ended| &ended.outcome)
    }

    fn time(self) -> Time {
        self.ended.map_or(self.operation.called, |ended| ended.at)
    }
}

/// Returns the model against which a store's history can be checked, or `None` if the store holds a single object for
/// which there is no model.
fn model_for(config: &ClusterConfig) -> Option<ModelName> {
    if let Some(object) = config.workload().object() {
        return object.model.map(|model| match model {
            ObjectModel::Set => ModelName::Set,
            ObjectModel::Counter => ModelName::Counter,
        });
    }
    Some(if config.has_transactions() {
        ModelName::RwRegister
    } else if config.supports(OperationKind::CompareAndSet) {
        ModelName::CasRegister
    } else if config.supports(OperationKind::ConditionalPut) {
        ModelName::Versioned
    } else if config.values.evicts() {
        ModelName::Cache
    } else if config.supports(OperationKind::Command) {
        ModelName::Store
    } else {
        ModelName::Map
    })
}

/// Whether a model has an operation called `function` that accepts the arguments of `op`.
fn model_supports(model: ModelName, function: &str, op: &KVSOperation) -> bool {
    match op {
        KVSOperation::Put(..) if model == ModelName::Versioned => false,
        KVSOperation::Keyless(Keyless::Update { argument: amount, .. }) if model == ModelName::Counter => {
            edn::integer(amount).is_some()
        }
        _ => model.has(function),
    }
}

/// Whether an operation is known to have read or written values.
fn has_used_values(operation: &Operation) -> bool {
    operation.is_answered() && !matches!(operation.op(), KVSOperation::Move(_))
}
