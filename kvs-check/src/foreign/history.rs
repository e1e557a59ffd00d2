use alloc::collections::BTreeMap;
use alloc::string::{String, ToString};
use alloc::vec::Vec;

use hashbrown::HashTable;

use super::error::Error;
use super::event::{Datum, EventType, Function, RawEvent};
use super::model::ModelName;
use super::transactions::Transactions;
use crate::linearizable::memo::fingerprint;
use crate::transactions::count;

/// The maximum number of operations. It keeps a history below some 500 MB.
const OPERATIONS_MAX: usize = 4_000_000;

/// The index of a value in the history's table of values.
pub(super) type DatumId = u32;

/// The calls and returns of several processes, in order.
#[derive(Default)]
pub struct ForeignHistory {
    operations: Vec<ForeignOperation>,
    events: Vec<ForeignEvent>,
    open_operations: BTreeMap<DatumId, u32>,
    data: Vec<Datum>,
    /// The IDs of these values, by the hash of the value.
    known: HashTable<DatumId>,
    /// The model that the history names.
    pub(super) model: Option<ModelName>,
    pub(super) transactions: Transactions,
}

/// An operation that a process has called.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ForeignOperation {
    /// The type of operation.
    pub function: Function,
    /// How it ended.
    pub end: End,
    /// The line number of its call.
    pub called: u64,
    /// The line number of its return.
    pub returned: Option<u64>,
    pub(super) process: DatumId,
    pub(super) key: Option<DatumId>,
    /// For a transaction: its index among the transactions.
    pub(super) argument: DatumId,
    pub(super) answered: Option<DatumId>,
    pub(super) error: Option<DatumId>,
}

impl ForeignOperation {
    /// Says where it is in the text: `lines 3 to 5`.
    pub(super) fn lines(&self) -> String {
        match self.returned {
            Some(returned) if returned == self.called => format!("line {returned}"),
            Some(returned) => format!("lines {} to {returned}", self.called),
            None => format!("line {}, no return", self.called),
        }
    }
}

/// How an operation ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    /// The outcome is unknown: it may take effect at any time after its call, or never.
    Open,
    /// It took effect.
    Done,
    /// It did not happen.
    Failed,
}

/// A call or a return.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ForeignEvent {
    /// The operation, as an index among the calls.
    pub(super) operation: u32,
    pub(super) is_call: bool,
}

impl ForeignHistory {
    /// Returns all operations, in order of their calls.
    pub fn operations(&self) -> &[ForeignOperation] {
        &self.operations
    }

    pub(super) fn events(&self) -> &[ForeignEvent] {
        &self.events
    }

    /// Returns the process that called an operation: its number or name.
    pub(super) fn process(&self, operation: &ForeignOperation) -> &Datum {
        self.datum(operation.process)
    }

    /// Returns the error that an operation ended with, and its argument, as in `[:version 3]`.
    pub(super) fn error(&self, operation: &ForeignOperation) -> Option<[&Datum; 2]> {
        match self.datum(operation.error?) {
            Datum::List(items) => Some([0, 1].map(|index| items.get(index).unwrap_or(&Datum::Nil))),
            word => Some([word, &Datum::Nil]),
        }
    }

    /// Whether an operation with an unknown outcome can no longer take effect.
    pub(super) fn is_closed(&self, operation: &ForeignOperation) -> bool {
        self.error(operation).is_some_and(|[error, _]| error.word() == Some("maybe-closed"))
    }

    /// Describes an operation: `put "x" "1"`, `read → 3`.
    pub fn describe(&self, operation: &ForeignOperation) -> String {
        let mut text = String::from(operation.function.name());
        if let Some(key) = operation.key {
            text += &format!(" {}", self.datum(key));
        }
        let argument = self.datum(operation.argument);
        if operation.function == Function::Txn {
            let transaction = self.transactions.all.get(operation.argument as usize);
            for request in transaction.iter().flat_map(|transaction| &transaction.requests) {
                text += &format!(" {}", self.describe_request(request));
            }
        } else if *argument != Datum::Nil || operation.function == Function::Write {
            text += &format!(" {argument}");
        }
        match (operation.end, operation.answered) {
            (End::Open, _) => text += " → ?",
            (End::Failed, _) => text += " → failed",
            (End::Done, Some(answered)) if answered != operation.argument || *argument == Datum::Nil => {
                text += &format!(" → {}", self.datum(answered));
            }
            (End::Done, _) => {}
        }
        text
    }

    pub(super) fn datum(&self, id: DatumId) -> &Datum {
        self.data.get(id as usize).unwrap_or(&Datum::Nil)
    }

    pub(super) fn id(&mut self, datum: Datum) -> DatumId {
        if let Some(id) = self.find(&datum) {
            return id;
        }
        // Also add the elements, so that they can be looked up.
        let add = |item: &Datum| {
            if self.find(item).is_none() {
                self.id(item.clone());
            }
        };
        match &datum {
            Datum::List(items) | Datum::Set(items) => items.iter().for_each(add),
            Datum::Map(entries) => entries.iter().flat_map(|(key, value)| [key, value]).for_each(add),
            _ => {}
        }
        let id = self.data();
        let Self { data, known, .. } = self;
        known.insert_unique(hash(&datum), id, |id| hash(&data[*id as usize]));
        data.push(datum);
        id
    }

    pub(super) fn find(&self, datum: &Datum) -> Option<DatumId> {
        self.known.find(hash(datum), |id| self.data[*id as usize] == *datum).copied()
    }

    /// Returns the number of different values.
    pub(super) fn data(&self) -> u32 {
        u32::try_from(self.data.len()).unwrap_or(u32::MAX)
    }

    pub(super) fn add(&mut self, mut record: RawEvent, line: u64) -> Result<(), Error> {
        let process = self.id(record.process.clone());
        if record.kind != EventType::Invoke {
            match self.open_operations.get(&process).map(|call| self.operations[*call as usize].function) {
                Some(Function::Txn) if record.kind != EventType::Ok => record.function = Function::Txn,
                // Elle also reads histories without calls. Such a transaction may have begun at any time.
                None if record.function == Function::Txn => {
                    let (process, requests) = (record.process.clone(), record.requests.clone());
                    let (kind, key, value, error) = (EventType::Invoke, None, Datum::Nil, None);
                    self.add(RawEvent { process, kind, function: Function::Txn, key, value, requests, error }, line)?;
                    if let Some(transaction) = self.transactions.all.last_mut() {
                        transaction.began = 0;
                    }
                }
                _ => {}
            }
        }
        let is_transaction = record.function == Function::Txn;
        let name = |history: &Self| history.datum(process).to_string();
        let wrong = |cause| Err(Error::new(line, cause));
        let key = record.key.map(|key| self.id(key));
        let value = if is_transaction { count(self.transactions.all.len()) } else { self.id(record.value) };
        if record.kind == EventType::Invoke {
            if self.operations.len() >= OPERATIONS_MAX {
                return wrong(format!("a history can have at most {OPERATIONS_MAX} operations"));
            }
            let number = u32::try_from(self.operations.len()).unwrap_or(u32::MAX);
            if let Some(other) = self.open_operations.insert(process, number) {
                let other = self.operations[other as usize].called;
                let name = name(self);
                return wrong(format!("process {name} has not returned yet from its call in line {other}"));
            }
            self.operations.push(ForeignOperation {
                function: record.function,
                end: End::Open,
                called: line,
                returned: None,
                process,
                key,
                argument: value,
                answered: None,
                error: None,
            });
            if is_transaction {
                self.note_transaction(value, record.kind, record.requests);
            }
            self.events.push(ForeignEvent { operation: number, is_call: true });
            return Ok(());
        }
        let Some(number) = self.open_operations.remove(&process) else {
            return wrong(format!("process {} returns without a call", name(self)));
        };
        let error = record.error.map(|error| self.id(error));
        let ForeignOperation { called, function, key: called_with, argument, .. } = self.operations[number as usize];
        if function != record.function {
            let (name, returns, had_called) = (name(self), record.function.name(), function.name());
            return wrong(format!("process {name} returns from {returns}, but called {had_called} in line {called}"));
        }
        if key.is_some() && called_with.is_some() && key != called_with {
            return wrong(format!("the key differs from that of the call in line {called}"));
        }
        if is_transaction {
            self.note_transaction(argument, record.kind, record.requests);
        }
        let operation = &mut self.operations[number as usize];
        operation.end = match record.kind {
            EventType::Ok => End::Done,
            EventType::Fail => End::Failed,
            EventType::Info | EventType::Invoke => End::Open,
        };
        operation.key = operation.key.or(key);
        operation.answered = (!is_transaction).then_some(value);
        operation.error = error;
        operation.returned = Some(line);
        self.events.push(ForeignEvent { operation: number, is_call: false });
        Ok(())
    }
}

#[expect(clippy::cast_possible_truncation, reason = "half of a fingerprint is a good hash of it")]
fn hash(datum: &Datum) -> u64 {
    fingerprint(datum) as u64
}
