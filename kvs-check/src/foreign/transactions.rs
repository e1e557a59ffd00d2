//! Jepsen's transactions: the workloads `list-append` and `rw-register`.
//!
//! These histories are long, so their requests are parsed straight into numbers, and never become a [`Datum`].

use alloc::borrow::Cow;
use alloc::collections::BTreeSet;
use alloc::string::String;
use alloc::vec::Vec;

use super::error::{Error, short};
use super::event::{Datum, EventType, shown};
use super::history::{End, ForeignHistory};
use super::model::ModelName;
use super::syntax::{DataToken, Nest, ReadStop, Scanner};
use crate::transactions::{CommitStatus, MicroOp, Transaction, count};

/// A whole number below this one stands for itself. Any other value is this number plus its index in the history's
/// table of values.
const IN_TABLE: u32 = 1 << 31;

/// A value that no history contains.
const UNWRITTEN: u32 = u32::MAX;

#[derive(Default)]
pub(super) struct Transactions {
    /// In the order of their calls.
    pub(super) all: Vec<Transaction>,
    /// The model that the first write belongs to.
    pub(super) model: Option<ModelName>,
    /// The first transaction whose return has other writes than its call.
    pub(super) first_changed: Option<u32>,
}

fn is_write(request: &MicroOp) -> bool {
    matches!(request, MicroOp::Write { .. } | MicroOp::Append { .. })
}

fn values(request: &MicroOp) -> &[u32] {
    match request {
        MicroOp::Write { value, .. } | MicroOp::Read { value, .. } => value.as_slice(),
        MicroOp::Append { value, .. } => core::slice::from_ref(value),
        MicroOp::ReadList { values, .. } => values,
    }
}

/// Whether the next value begins like `[[:r`, `[[:w` or `[[:append`.
fn is_next(mut scanner: Scanner<'_>) -> bool {
    let mut opens = || matches!(scanner.begin(None), Ok(Some(DataToken::Open(Nest::Vector | Nest::List))));
    opens() && opens() && matches!(name(&mut scanner), Ok("r" | "w" | "append"))
}

fn name<'a>(scanner: &mut Scanner<'a>) -> Result<&'a str, ReadStop> {
    match scanner.begin(None)? {
        Some(DataToken::Atom(word) | DataToken::Text(word)) => Ok(word.strip_prefix(':').unwrap_or(word)),
        _ => Err(malformed()),
    }
}

fn malformed() -> ReadStop {
    ReadStop::Wrong("a transaction must be a list of [r key value], [w key value] and [append key value]".into())
}

impl ForeignHistory {
    /// Reads the next value if it is the requests of a transaction. If they have a mistake, the other fields of the
    /// operation tell whether that is an error.
    pub(super) fn requests_if_next(&mut self, scanner: &mut Scanner<'_>) -> Option<Vec<MicroOp>> {
        let before = scanner.clone();
        if !is_next(before.clone()) {
            return None;
        }
        self.requests(scanner).inspect_err(|_| *scanner = before).ok()
    }

    /// Parses the requests of a transaction, such as `[[:append 3 1] [:r 3 nil]]`.
    pub(super) fn requests(&mut self, scanner: &mut Scanner<'_>) -> Result<Vec<MicroOp>, ReadStop> {
        let Some(DataToken::Open(outer @ (Nest::Vector | Nest::List))) = scanner.begin(None)? else {
            return Err(malformed());
        };
        let mut requests = Vec::new();
        while let Some(token) = scanner.begin(Some(outer))? {
            let DataToken::Open(inner @ (Nest::Vector | Nest::List)) = token else { return Err(malformed()) };
            requests.push(self.request(scanner, inner)?);
            if scanner.begin(Some(inner))?.is_some() {
                return Err(malformed());
            }
        }
        requests.shrink_to_fit();
        Ok(requests)
    }

    fn request(&mut self, scanner: &mut Scanner<'_>, within: Nest) -> Result<MicroOp, ReadStop> {
        let name = name(scanner)?;
        let token = scanner.begin(Some(within))?.ok_or_else(malformed)?;
        let key = self.id(scanner.datum_from(token)?);
        let token = scanner.begin(Some(within))?.ok_or_else(malformed)?;
        Ok(match (name, token) {
            // A register may hold a list, but only after a write.
            ("r", DataToken::Open(nest @ (Nest::Vector | Nest::List)))
                if self.transactions.model != Some(ModelName::RwRegister) =>
            {
                let mut values = Vec::with_capacity(16);
                while let Some(token) = scanner.begin(Some(nest))? {
                    values.push(self.number(scanner, token)?.unwrap_or_else(|| IN_TABLE + self.id(Datum::Nil)));
                }
                values.shrink_to_fit();
                MicroOp::ReadList { key, values }
            }
            ("r", _) => MicroOp::Read { key, value: self.number(scanner, token)?, timestamp: None },
            ("w", _) => {
                self.transactions.model.get_or_insert(ModelName::RwRegister);
                MicroOp::Write { key, value: self.number(scanner, token)? }
            }
            ("append", _) => {
                self.transactions.model.get_or_insert(ModelName::ListAppend);
                let value = self.number(scanner, token)?.unwrap_or_else(|| IN_TABLE + self.id(Datum::Nil));
                MicroOp::Append { key, value }
            }
            _ => return Err(ReadStop::Wrong(format!("a transaction has r, w and append, but no `{}`", short(name)))),
        })
    }

    /// Reads the value that begins with this token, and returns its number. None for `nil`.
    fn number(&mut self, scanner: &mut Scanner<'_>, token: DataToken<'_>) -> Result<Option<u32>, ReadStop> {
        Ok(match scanner.datum_from(token)? {
            Datum::Nil => None,
            Datum::Int(number) if (0..IN_TABLE.into()).contains(&number) => u32::try_from(number).ok(),
            other => Some(IN_TABLE + self.id(other)),
        })
    }

    /// Notes the call of a transaction, or its return. Must be called before the event is added.
    pub(super) fn note_transaction(&mut self, number: u32, kind: EventType, requests: Option<Vec<MicroOp>>) {
        let now = count(self.events().len());
        let all = &mut self.transactions.all;
        if kind == EventType::Invoke {
            let mut requests = requests.unwrap_or_default();
            // The reads of a call have no results yet.
            requests.retain(is_write);
            return all.push(Transaction { began: now, outcome: CommitStatus::Unknown, timestamp: None, requests });
        }
        let Some(transaction) = all.get_mut(number as usize) else { return };
        match (kind, requests) {
            (EventType::Ok, requests) => {
                transaction.outcome = CommitStatus::Committed { ended: now };
                let called = core::mem::replace(&mut transaction.requests, requests.unwrap_or_default());
                if !called.is_empty() && !called.iter().eq(transaction.requests.iter().filter(|it| is_write(it))) {
                    self.transactions.first_changed.get_or_insert(number);
                }
            }
            (EventType::Fail, _) => transaction.outcome = CommitStatus::Aborted,
            (EventType::Info | EventType::Invoke, _) => {}
        }
    }

    /// Returns the transactions, as if all keys began empty. Fails if one has a request that the model lacks.
    pub(super) fn transactions_of(
        &self,
        model: ModelName,
        initial: Option<&Datum>,
    ) -> Result<Cow<'_, [Transaction]>, Error> {
        self.check_functions(model)?;
        let has_lists = model == ModelName::ListAppend;
        for (operation, transaction) in self.operations().iter().zip(&self.transactions.all) {
            let is_foreign = |request: &&MicroOp| match request {
                MicroOp::Read { value: None, .. } => false,
                MicroOp::Append { .. } | MicroOp::ReadList { .. } => !has_lists,
                MicroOp::Write { .. } | MicroOp::Read { .. } => has_lists,
            };
            if let Some(request) = transaction.requests.iter().find(is_foreign) {
                let line = match operation.returned {
                    Some(line) if operation.end == End::Done => line,
                    _ => operation.called,
                };
                let request = short(&self.describe_request(request));
                return Err(Error::new(line, format!("the model {model} has no request such as {request}")));
            }
        }
        let mut all = Cow::Borrowed(&self.transactions.all[..]);
        if let Some(initial) = initial {
            for request in all.to_mut().iter_mut().flat_map(|transaction| &mut transaction.requests) {
                match (self.initial_of(request.key(), initial), has_lists) {
                    (Datum::Nil, _) => {}
                    (Datum::List(first), true) => self.remove_beginning(request, first),
                    (other, true) => {
                        let fix = "set the option `initial` to a list such as [1 2], or to a map from keys to lists";
                        return Err(Error::new(1, format!("a list can't begin as {}: {fix}", shown(other))));
                    }
                    (first, false) => self.swap_with_nil(request, first),
                }
            }
        }
        Ok(all)
    }

    fn initial_of<'a>(&self, key: u32, initial: &'a Datum) -> &'a Datum {
        let Datum::Map(entries) = initial else { return initial };
        entries.iter().find(|(other, _)| other == self.datum(key)).map_or(&Datum::Nil, |(_, value)| value)
    }

    /// Gives a register's initial value the name `nil`, and `nil` a new one. No verdict depends on the names of values.
    fn swap_with_nil(&self, request: &mut MicroOp, initial: &Datum) {
        if let MicroOp::Read { value, .. } | MicroOp::Write { value, .. } = request {
            *value = value.map_or(Some(UNWRITTEN), |value| (*self.value(value) != *initial).then_some(value));
        }
    }

    /// Removes the initial values from a list that was read. No appends explain a list that lacks them.
    fn remove_beginning(&self, request: &mut MicroOp, initial: &[Datum]) {
        let (key, values) = match request {
            MicroOp::ReadList { key, values } => (*key, &values[..]),
            MicroOp::Read { key, .. } => (*key, &[][..]),
            MicroOp::Write { .. } | MicroOp::Append { .. } => return,
        };
        let is_initial = |first: &[u32]| first.iter().zip(initial).all(|(value, it)| *self.value(*value) == *it);
        let rest = values.split_at_checked(initial.len()).filter(|(first, _)| is_initial(first));
        *request = MicroOp::ReadList { key, values: rest.map_or(vec![UNWRITTEN], |(_, rest)| rest.to_vec()) };
    }

    /// Returns a value that a transaction read from a key, and that is neither initial nor written anywhere.
    pub(super) fn unwritten(&self, reader: u32, key: u32, initial: Option<&Datum>) -> Option<Datum> {
        let requests = self.transactions.all.iter().flat_map(|transaction| &transaction.requests);
        let written: BTreeSet<u32> =
            requests.filter(|it| it.key() == key && is_write(it)).flat_map(values).copied().collect();
        let initial = initial.map_or(&Datum::Nil, |initial| self.initial_of(key, initial));
        let is_initial = |value: &Datum| value == initial || matches!(initial, Datum::List(all) if all.contains(value));
        let own = self.transactions.all.get(reader as usize)?.requests.iter().filter(|it| it.key() == key);
        let unwritten = own.flat_map(values).filter(|value| !written.contains(value));
        unwritten.map(|value| self.value(*value).into_owned()).find(|value| !is_initial(value))
    }

    /// Returns the initial value of a key if a transaction read `nil` there, or a list with another beginning.
    pub(super) fn missed_initial<'a>(&self, reader: u32, key: u32, initial: Option<&'a Datum>) -> Option<&'a Datum> {
        let initial = self.initial_of(key, initial?);
        let misses = |request: &MicroOp| match (request, initial) {
            (_, Datum::Nil) => false,
            (MicroOp::Read { value, .. }, _) => value.is_none(),
            (MicroOp::ReadList { values, .. }, Datum::List(first)) => {
                !values.iter().take(first.len()).map(|value| self.value(*value).into_owned()).eq(first.iter().cloned())
            }
            _ => false,
        };
        let requests = &self.transactions.all.get(reader as usize)?.requests;
        requests.iter().any(|request| request.key() == key && misses(request)).then_some(initial)
    }

    /// Returns the value that a number in a request stands for.
    fn value(&self, number: u32) -> Cow<'_, Datum> {
        match number.checked_sub(IN_TABLE) {
            Some(id) => Cow::Borrowed(self.datum(id)),
            None => Cow::Owned(Datum::Int(number.into())),
        }
    }

    /// Describes a request as it is written: `[append 3 1]`.
    pub(super) fn describe_request(&self, request: &MicroOp) -> String {
        let datum = |number: u32| self.value(number).into_owned();
        let (name, value) = match request {
            MicroOp::Write { value, .. } => ("w", value.map_or(Datum::Nil, datum)),
            MicroOp::Read { value, .. } => ("r", value.map_or(Datum::Nil, datum)),
            MicroOp::Append { value, .. } => ("append", datum(*value)),
            MicroOp::ReadList { values, .. } => ("r", Datum::List(values.iter().copied().map(datum).collect())),
        };
        format!("[{name} {} {value}]", self.datum(request.key()))
    }
}
