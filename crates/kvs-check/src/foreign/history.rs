//! A parsed history, independent of its file format and of the model that will judge it.
//!
//! The parsers add calls and returns one by one. A process runs only one operation at a time, so each return belongs to
//! the pending call of its process, and the two become a [`ForeignOperation`]. The order of the events is kept as well,
//! because it shows which operations overlapped in time.

use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::vec::Vec;

use super::datum_table::{DatumId, DatumTable};
use super::error::{Error, contradicts_call, datum_excerpt};
use super::event::{EventType, Function, RawEvent};
use super::model::ModelName;
use super::timeline::Timeline;
use super::transactions::{Transactions, describe_request};
use super::unread_fields::UnreadFields;
use crate::Datum;
use crate::transactions::to_u32;

/// The maximum number of operations. It keeps a history below about 500 MB of memory.
const OPERATIONS_MAX: usize = 4_000_000;

/// The calls and returns of several processes, in order.
#[derive(Default)]
pub struct ForeignHistory {
    operations: Vec<ForeignOperation>,
    events: Vec<ForeignEvent>,
    /// For each process that is waiting for a return, the index of its operation.
    pending_calls: BTreeMap<DatumId, u32>,
    pub(super) datums: DatumTable,
    /// The model to check the history against, if a comment in the file declares one.
    pub(super) declared_model: Option<ModelName>,
    pub(super) transactions: Transactions,
    pub(super) timeline: Timeline,
    pub(super) unread_fields: UnreadFields,
}

impl ForeignHistory {
    /// Returns all operations, in order of their calls.
    pub fn operations(&self) -> &[ForeignOperation] {
        &self.operations
    }

    /// Describes an operation: `put "x" "1"`, `read → 3`.
    pub fn describe(&self, operation: &ForeignOperation) -> String {
        let mut text = String::from(operation.function.name());
        if let Some(key) = operation.key {
            text += &format!(" {}", self.datums.get(key));
        }

        let argument = self.argument(operation);
        if let CallArgument::Transaction(index) = operation.argument {
            for request in self.transactions.requests_of(index) {
                text += &format!(" {}", describe_request(request, &self.datums));
            }
        } else if *argument != Datum::Nil || operation.function == Function::Write {
            text += &format!(" {argument}");
        }

        match operation.end {
            OperationEnd::Open => text += " → ?",
            OperationEnd::Failed => text += " → failed",
            OperationEnd::Done => {
                let echoes_argument =
                    operation.answer.map(CallArgument::Value) == Some(operation.argument) && *argument != Datum::Nil;
                if !echoes_argument && let Some(answer) = operation.answer {
                    text += &format!(" → {}", self.datums.get(answer));
                }
            }
        }
        text
    }

    pub(super) fn events(&self) -> &[ForeignEvent] {
        &self.events
    }

    pub(super) fn has(&self, function: Function) -> bool {
        self.operations.iter().any(|operation| operation.function == function)
    }

    pub(super) fn has_unknown_outcomes(&self) -> bool {
        self.operations
            .iter()
            .any(|operation| operation.end == OperationEnd::Open)
    }

    pub(super) fn has_transactions(&self) -> bool {
        !self.transactions.all.is_empty()
    }

    /// Returns the number or name of the process that called an operation.
    pub(super) fn process(&self, operation: &ForeignOperation) -> &Datum {
        self.datums.get(operation.process)
    }

    /// Returns the value that an operation was called with, or nil for a transaction.
    pub(super) fn argument(&self, operation: &ForeignOperation) -> &Datum {
        match operation.argument {
            CallArgument::Value(id) => self.datums.get(id),
            CallArgument::Transaction(_) => &Datum::Nil,
        }
    }

    /// Returns the name of the error that an operation ended with: `version` for both `:version` and `[:version 3]`.
    pub(super) fn error_name(&self, operation: &ForeignOperation) -> Option<&str> {
        match self.datums.get(operation.error?) {
            Datum::List(items) => items.first()?.as_word(),
            error => error.as_word(),
        }
    }

    /// Returns the argument of the error that an operation ended with: 3 for `[:version 3]`.
    pub(super) fn error_argument(&self, operation: &ForeignOperation) -> Option<&Datum> {
        match self.datums.get(operation.error?) {
            Datum::List(items) => items.get(1),
            _ => None,
        }
    }

    /// Whether the operation ended with the error `maybe-closed`, which means that it either took effect before its
    /// return or never will. Any other operation with an unknown outcome could still take effect later.
    pub(super) fn is_settled_at_return(&self, operation: &ForeignOperation) -> bool {
        self.error_name(operation) == Some("maybe-closed")
    }

    /// Appends a call or a return. Fails if, for example, the process calls again before it has returned, or a return
    /// doesn't match its call.
    pub(super) fn add(&mut self, mut event: RawEvent, line: u64) -> Result<(), Error> {
        let process = self.datums.intern(event.process.clone());
        if event.kind == EventType::Invoke {
            return self.add_call(process, event, line);
        }

        let pending_function = self
            .pending_calls
            .get(&process)
            .map(|index| self.operations[*index as usize].function);
        if pending_function == Some(Function::Txn) && event.kind.is_fail_or_info() {
            // A transaction that didn't succeed need not repeat its requests when it returns, so the parser may not
            // have recognized this return as that of a transaction.
            event.function = Function::Txn;
        } else if pending_function.is_none() && event.function == Function::Txn {
            self.add_implied_call(process, &event, line)?;
        }
        self.add_return(process, event, line)
    }

    /// Adds a call for a transaction that has only a return. Elle, Jepsen's transaction checker, accepts those too.
    fn add_implied_call(&mut self, process: DatumId, returned: &RawEvent, line: u64) -> Result<(), Error> {
        let call = RawEvent {
            process: returned.process.clone(),
            kind: EventType::Invoke,
            function: Function::Txn,
            key: None,
            value: Datum::Nil,
            requests: returned.requests.clone(),
            error: None,
            time: None,
        };
        self.add_call(process, call, line)?;

        // The transaction may have begun at any time, so assume the earliest.
        self.timeline.backdate_last();
        if let Some(transaction) = self.transactions.all.last_mut() {
            transaction.began = 0;
        }
        Ok(())
    }

    fn add_call(&mut self, process: DatumId, event: RawEvent, line: u64) -> Result<(), Error> {
        if self.operations.len() >= OPERATIONS_MAX {
            return Err(Error::new(
                line,
                format!("a history can have at most {OPERATIONS_MAX} operations"),
            ));
        }
        let index = to_u32(self.operations.len());
        let already_pending = self.pending_calls.insert(process, index);
        if let Some(pending) = already_pending {
            let called = self.operations[pending as usize].called;
            let cause = format!(
                "process {} has not returned yet from its call in line {called}",
                event.process
            );
            return Err(Error::new(line, cause));
        }

        let key = event.key.map(|key| self.datums.intern(key));
        let argument = if event.function == Function::Txn {
            CallArgument::Transaction(self.transactions.begin(event.requests.unwrap_or_default(), self.now()))
        } else {
            CallArgument::Value(self.datums.intern(event.value))
        };
        self.operations.push(ForeignOperation {
            function: event.function,
            end: OperationEnd::Open,
            called: line,
            returned: None,
            process,
            key,
            argument,
            answer: None,
            error: None,
        });
        self.events.push(ForeignEvent {
            operation: index,
            is_call: true,
        });
        self.timeline.push(event.time, line);
        Ok(())
    }

    fn add_return(&mut self, process: DatumId, mut event: RawEvent, line: u64) -> Result<(), Error> {
        let Some(index) = self.pending_calls.remove(&process) else {
            return Err(Error::new(
                line,
                format!("process {} returns without a call", event.process),
            ));
        };
        let operation = &self.operations[index as usize];
        if operation.function != event.function {
            let cause = format!(
                "process {} returns from {}, but called {} in line {}",
                event.process,
                event.function.name(),
                operation.function.name(),
                operation.called
            );
            return Err(Error::new(line, cause));
        }
        let key = event.key.take().map(|key| self.datums.intern(key));
        if key.is_some() && operation.key.is_some() && key != operation.key {
            let cause = format!("the key differs from that of the call in line {}", operation.called);
            return Err(Error::new(line, cause));
        }
        if let Some([called, returned]) = self.contradiction(operation, &event) {
            return Err(Error::new(line, contradicts_call(operation.called, &called, &returned)));
        }

        let now = self.now();
        let operation = &mut self.operations[index as usize];
        if let CallArgument::Transaction(transaction) = operation.argument {
            self.transactions
                .end(transaction, event.kind, event.requests.unwrap_or_default(), now);
        } else {
            operation.answer = Some(self.datums.intern(event.value));
        }
        operation.end = match event.kind {
            EventType::Ok => OperationEnd::Done,
            EventType::Fail => OperationEnd::Failed,
            EventType::Info | EventType::Invoke => OperationEnd::Open,
        };
        operation.key = operation.key.or(key);
        operation.error = event.error.map(|error| self.datums.intern(error));
        operation.returned = Some(line);
        self.events.push(ForeignEvent {
            operation: index,
            is_call: false,
        });
        self.timeline.push(event.time, line);
        Ok(())
    }

    /// Describes the value of a call and that of its return, if they contradict each other in every model.
    fn contradiction(&self, call: &ForeignOperation, returned: &RawEvent) -> Option<[String; 2]> {
        if let CallArgument::Transaction(index) = call.argument {
            return self
                .transactions
                .contradiction(index, returned.requests.as_ref()?, &self.datums);
        }
        // The value of an `ok` is an answer, which the model checks.
        let argument = self.argument(call);
        let is_contradiction = returned.kind.is_fail_or_info() && is_other_argument(argument, &returned.value);
        is_contradiction.then(|| [argument, &returned.value].map(datum_excerpt))
    }

    /// Returns a copy with the events in another order, given by their indices. Each call must stay before its return.
    pub(super) fn reordered(&self, order: &[usize]) -> Self {
        let mut copy = Self {
            datums: self.datums.clone(),
            ..Self::default()
        };
        let mut new_indices = vec![0; self.operations.len()];
        for event in order.iter().map(|index| self.events[*index]) {
            let now = copy.now();
            let new_index = &mut new_indices[event.operation as usize];
            if event.is_call {
                let mut operation = self.operations[event.operation as usize];
                if let CallArgument::Transaction(index) = &mut operation.argument {
                    *index = copy
                        .transactions
                        .begin_copy(&self.transactions.all[*index as usize], now);
                }
                *new_index = to_u32(copy.operations.len());
                copy.operations.push(operation);
            } else if let CallArgument::Transaction(index) = copy.operations[*new_index as usize].argument {
                copy.transactions.move_end(index, now);
            }
            copy.events.push(ForeignEvent {
                operation: *new_index,
                ..event
            });
        }
        copy
    }

    /// Returns the logical time of the next event, which is its position in the history.
    fn now(&self) -> u32 {
        to_u32(self.events.len())
    }
}

/// Whether the value of a `fail` or `info` is another argument than that of its call. Only numbers can show that,
/// because any word or string may be an explanation, such as `:timed-out`.
fn is_other_argument(called: &Datum, returned: &Datum) -> bool {
    match (called, returned) {
        (Datum::Int(called), Datum::Int(returned)) => called != returned,
        (Datum::List(called), Datum::List(returned)) => called
            .iter()
            .zip(returned)
            .any(|(called, returned)| is_other_argument(called, returned)),
        _ => false,
    }
}

/// An operation that a process has called.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ForeignOperation {
    /// The type of operation.
    pub function: Function,
    /// How the operation ended.
    pub end: OperationEnd,
    /// The line number of the call.
    pub called: u64,
    /// The line number of the return, if the history has one.
    pub returned: Option<u64>,
    pub(super) process: DatumId,
    pub(super) key: Option<DatumId>,
    pub(super) argument: CallArgument,
    /// The value of the return. Always None for a transaction.
    pub(super) answer: Option<DatumId>,
    pub(super) error: Option<DatumId>,
}

impl ForeignOperation {
    /// Describes where the operation is in the file: `lines 3 to 5`.
    pub(super) fn location(&self) -> String {
        match self.returned {
            Some(returned) if returned == self.called => format!("line {returned}"),
            Some(returned) => format!("lines {} to {returned}", self.called),
            None => format!("line {}, no return", self.called),
        }
    }

    /// Returns the line number of the return, or of the call if there is no return.
    pub(super) fn last_line(&self) -> u64 {
        self.returned.unwrap_or(self.called)
    }

    pub(super) fn is_successful_read(&self) -> bool {
        self.function == Function::Read && self.end == OperationEnd::Done
    }
}

/// The argument of an operation's call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CallArgument {
    Value(DatumId),
    /// The requests of the transaction with this index in [`Transactions::all`].
    Transaction(u32),
}

/// How an operation ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OperationEnd {
    /// The outcome is unknown: the operation may take effect at any time after its call, or never.
    Open,
    /// The operation took effect.
    Done,
    /// The operation did not happen.
    Failed,
}

/// A call or a return.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ForeignEvent {
    /// An index into [`ForeignHistory::operations`].
    pub(super) operation: u32,
    pub(super) is_call: bool,
}
