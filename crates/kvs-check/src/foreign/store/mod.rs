//! Judges histories of registers, sets and key-value stores by the [general store model](crate::model::StoreModel).
//!
//! In that model, an operation on a key is an [`Access`]: what the operation found under the key, and how it changed
//! it. The [`Translator`] expresses each call in these terms. A register is treated as a store with a single key, and a
//! set as a store whose keys are the elements.
//!
//! The [`versioned`] and [`batch`] modules translate the operations with more complex arguments.

mod batch;
mod found_values;
mod versioned;

use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::iter;

use self::found_values::FoundValues;
use super::call::{ModelCall, ShapeError};
use super::datum_table::InternedDatum;
use super::error::Error;
use super::event::Function;
use super::history::{ForeignHistory, ForeignOperation, OperationEnd};
use super::keys::KeySource;
use super::model::ModelName;
use crate::linearizable::NotLinearizable;
use crate::model::{Access, Id, Modification, Observed, StoreOp};
use crate::store::{Semantics, StoreHistory};
use crate::{Budget, CheckProgress, Datum, Verdict};

/// The key that all operations use if the history has no keys, and so describes a single register.
const DEFAULT_KEY: Id = Id::MAX;

/// The placeholder value for members of a set. A set is modeled as a store whose keys are the elements, so the value
/// doesn't matter.
const SET_MEMBER: Id = 0;

/// How error messages describe the expected answer of `mget` and `getall`.
const MAP_SHAPE: &str = "{key value, …}";

/// Checks whether the history is linearizable, after translating its operations into `StoreOp`s.
pub(super) fn judge(
    history: &ForeignHistory,
    model: ModelName,
    initial: Option<&Datum>,
    keys: KeySource,
    budget: Budget,
    watch: &mut dyn FnMut(CheckProgress),
) -> Result<Verdict<NotLinearizable>, Error> {
    let semantics = Semantics {
        is_atomic: model.is_atomic(),
        evicts: model == ModelName::Cache,
    };
    let translator = Translator::new(history, model, initial);
    let translate =
        |operation: &ForeignOperation| translator.translate(&ModelCall::new(operation, keys, &history.datums)?);

    // Keys that one atomic operation touches must be searched together. Group them up front, because grouping them
    // later would reset the search.
    let mut search = StoreHistory::new(semantics);
    if semantics.is_atomic {
        for operation in history.operations() {
            search.group_keys(&translate(operation)?);
        }
    }

    // A write with an unknown outcome stays a candidate for every later place, so leave out those that explain nothing.
    let mut found = FoundValues::default();
    if history.has_unknown_outcomes() {
        for operation in history.operations() {
            if operation.end != OperationEnd::Failed {
                found.add(&translate(operation)?);
            }
        }
    }

    for event in history.events() {
        let index = event.operation as usize;
        let operation = &history.operations()[index];
        if event.is_call {
            let op = match operation.end {
                OperationEnd::Done => translate(operation)?,
                OperationEnd::Open => match translate(operation)? {
                    op if found.is_unread_write(&op) => StoreOp::nothing(),
                    op => op,
                },
                // In a versioned store, the error of a failed operation says something about the data, so the operation
                // takes part in the search. Until it returns, its outcome counts as unknown.
                OperationEnd::Failed if model == ModelName::Versioned => translate(&ForeignOperation {
                    end: OperationEnd::Open,
                    ..*operation
                })?,
                OperationEnd::Failed => StoreOp::nothing(),
            };
            search.call(op);
        } else {
            match operation.end {
                OperationEnd::Done => search.returned_as_called(index),
                OperationEnd::Failed => search.returned(index, translate(operation)?),
                OperationEnd::Open if history.is_settled_at_return(operation) => search.returned_unknown(index),
                OperationEnd::Open => {}
            }
        }
    }
    Ok(search.judge_with_progress(budget, watch))
}

/// Translates the calls of one history into [`StoreOp`]s.
struct Translator<'a> {
    history: &'a ForeignHistory,
    model: ModelName,
    /// The initial value of every key, or nil. In the store model, keys start out empty, so wherever this value occurs
    /// in the history, it is translated to "no value".
    initial: &'a Datum,
    /// Whether all versions belong to the first [generation](crate::model::Version::generation). If so, creating a key
    /// is known to give it version 1.
    is_one_generation: bool,
    /// Whether the history has operations that return a map from keys to values.
    has_map_answers: bool,
}

impl<'a> Translator<'a> {
    fn new(history: &'a ForeignHistory, model: ModelName, initial: Option<&'a Datum>) -> Self {
        Self {
            history,
            model,
            initial: initial.unwrap_or(&Datum::Nil),
            is_one_generation: versioned::is_one_generation(history),
            has_map_answers: history.has(Function::GetMany) || history.has(Function::GetAll),
        }
    }

    /// Translates a call, with its answer if it has one.
    fn translate(&self, call: &ModelCall<'_>) -> Result<StoreOp, Error> {
        if self.model == ModelName::Set && call.key.is_some() {
            return Err(call.argument_error("the model set has no keys: check each key's operations apart"));
        }
        let key = match call.key {
            Some(key) if self.has_map_answers => self.key_id(self.history.datums.get(key)),
            Some(key) => key.into(),
            None => DEFAULT_KEY,
        };

        match call.operation.function {
            Function::Add => {
                call.check_acknowledgment()?;
                Ok(StoreOp::write(self.key_id(call.argument.datum), Some(SET_MEMBER)))
            }
            Function::Read if self.model == ModelName::Set => self.read_set(call),
            Function::Get if self.model == ModelName::Versioned => self.versioned_get(key, call),
            Function::Put if self.model == ModelName::Versioned => self.versioned_put(key, call),
            Function::Cas => self.compare_and_swap(key, call),
            Function::Delete => self.delete(key, call),
            Function::GetMany => self.get_many(call),
            Function::GetAll => self.get_all(call),
            Function::Batch => self.batch(call),
            function => {
                if !function.is_query() {
                    call.check_acknowledgment()?;
                }
                self.basic_operation(function, key, call.argument, call.answer)
                    .map_err(|error| call.answer_error(error))
            }
        }
    }

    fn read_set(&self, call: &ModelCall<'_>) -> Result<StoreOp, Error> {
        match call.answer_datum() {
            None => Ok(StoreOp::List(None)),
            Some(Datum::List(elements) | Datum::Set(elements)) => Ok(self.list_keys(elements.iter())),
            Some(Datum::Nil) => Ok(self.list_keys(iter::empty())),
            Some(other) => Err(call.wrong_answer("a list or a set", other)),
        }
    }

    fn compare_and_swap(&self, key: Id, call: &ModelCall<'_>) -> Result<StoreOp, Error> {
        let [from, to] = call
            .argument
            .datum
            .as_pair()
            .ok_or_else(|| call.wrong_argument("[from to]"))?;
        call.check_acknowledgment()?;

        let found = self
            .value_id(self.identify(from))
            .map_or(Observed::Nothing, Observed::Value);
        let change = self
            .value_id(self.identify(to))
            .map_or(Modification::Delete, Modification::Put);
        Ok(StoreOp::One(Access { key, found, change }))
    }

    fn delete(&self, key: Id, call: &ModelCall<'_>) -> Result<StoreOp, Error> {
        // Only the atomic stores return whether the key existed. In the others, `true` is just an acknowledgment.
        let answer = call.answer_datum();
        let found = if self.model.is_atomic() && matches!(answer, Some(Datum::Bool(_))) {
            observed_existence(answer)
        } else {
            call.check_acknowledgment()?;
            Observed::Anything
        };
        Ok(StoreOp::One(Access {
            key,
            found,
            change: Modification::Delete,
        }))
    }

    fn get_many(&self, call: &ModelCall<'_>) -> Result<StoreOp, Error> {
        if let Some(answer) = call.answer_datum()
            && !matches!(answer, Datum::Map(_))
        {
            return Err(call.wrong_answer(MAP_SHAPE, answer));
        }
        // Use the raw return value instead of `call.answer`, which is None unless the operation succeeded. Even the
        // return value of an unsuccessful `mget` tells us its keys.
        let entries = match call.operation.answer.map(|id| self.history.datums.get(id)) {
            Some(Datum::Map(entries)) => entries.as_slice(),
            _ => &[],
        };

        let mut keys = self.requested_keys(call.argument.datum);
        if keys.is_empty() {
            // A call doesn't have to name its keys.
            keys.extend(entries.iter().map(|(key, _)| self.key_id(key)));
        } else if let Some(answer) = call.answer_datum()
            && entries.iter().any(|(key, _)| !keys.contains(&self.key_id(key)))
        {
            return Err(call.contradiction(call.argument.datum, answer));
        }

        let reads = keys.into_iter().map(|key| {
            if call.answer.is_none() {
                return read_only(key, Observed::Anything);
            }
            let entry = entries.iter().find(|(other, _)| self.key_id(other) == key);
            let value = entry.map_or(&Datum::Nil, |(_, value)| value);
            read_only(key, self.observed_value(Some(self.identify(value))))
        });
        Ok(StoreOp::Batch(reads.collect()))
    }

    /// Returns the keys that an `mget` asks for: the elements of a list or set, or the keys of a map.
    fn requested_keys(&self, argument: &Datum) -> Vec<Id> {
        match argument {
            Datum::List(keys) | Datum::Set(keys) => keys.iter().map(|key| self.key_id(key)).collect(),
            Datum::Map(entries) => entries.iter().map(|(key, _)| self.key_id(key)).collect(),
            _ => Vec::new(),
        }
    }

    fn get_all(&self, call: &ModelCall<'_>) -> Result<StoreOp, Error> {
        // In a store that isn't atomic, `getall` returns the data of one server, which may be stale, so there is
        // nothing to check.
        if !self.model.is_atomic() {
            return Ok(StoreOp::nothing());
        }
        let Some(answer) = call.answer_datum() else {
            return Ok(StoreOp::List(None));
        };
        let Datum::Map(entries) = answer else {
            return Err(call.wrong_answer(MAP_SHAPE, answer));
        };

        let list = self.list_keys(entries.iter().map(|(key, _)| key));
        let reads = entries
            .iter()
            .map(|(key, value)| StoreOp::read(self.key_id(key), self.value_id(self.identify(value))));
        Ok(StoreOp::Batch(iter::once(list).chain(reads).collect()))
    }

    /// Translates an operation that can stand alone or be part of a batch.
    fn basic_operation(
        &self,
        function: Function,
        key: Id,
        argument: InternedDatum<'_>,
        answer: Option<InternedDatum<'_>>,
    ) -> Result<StoreOp, TranslationError> {
        let write = |put: fn(Id) -> Modification| {
            let change = self.value_id(argument).map_or(Modification::Delete, put);
            StoreOp::One(Access {
                key,
                found: Observed::Anything,
                change,
            })
        };
        let wrong_shape = |expected, found| Err(ShapeError::new(function, expected, found).into());

        let returned = answer.map(|answer| answer.datum);
        match (function, returned) {
            (Function::Read | Function::Get, _) => Ok(read_only(key, self.observed_value(answer))),
            (Function::Write | Function::Put | Function::Set, _) => Ok(write(Modification::Put)),
            (Function::PutFor, _) => Ok(write(Modification::PutExpiring)),
            (Function::Delete, _) => Ok(StoreOp::One(Access {
                key,
                found: observed_existence(returned),
                change: Modification::Delete,
            })),
            (Function::Exists, None | Some(Datum::Bool(_))) => Ok(read_only(key, observed_existence(returned))),
            (Function::Exists, Some(other)) => wrong_shape("true or false", other),
            (Function::Size | Function::List, None) => Ok(StoreOp::List(None)),
            (Function::Size, Some(Datum::Int(size))) if *size >= 0 => Ok(StoreOp::Size(size.unsigned_abs())),
            (Function::Size, Some(other)) => wrong_shape("a number of keys", other),
            (Function::List, Some(Datum::List(keys) | Datum::Set(keys))) => Ok(self.list_keys(keys.iter())),
            (Function::List, Some(other)) => wrong_shape("a list of keys", other),
            (Function::Clear, _) => Ok(StoreOp::Clear),
            _ => Err(TranslationError::UnknownCommand(function.name().into())),
        }
    }

    /// Returns an operation that finds exactly these keys in the store.
    fn list_keys<'b>(&self, keys: impl Iterator<Item = &'b Datum>) -> StoreOp {
        let mut keys: Vec<Id> = keys.map(|key| self.key_id(key)).collect();
        keys.sort_unstable();
        StoreOp::List(Some(keys.into()))
    }

    /// Returns what a read with this answer found.
    fn observed_value(&self, answer: Option<InternedDatum<'_>>) -> Observed {
        let Some(answer) = answer else {
            return Observed::Anything;
        };
        // If the register has an initial value, a read of nil means that the result is unknown. This follows Knossos,
        // Jepsen's linearizability checker.
        if *answer.datum == Datum::Nil && *self.initial != Datum::Nil {
            return Observed::Anything;
        }
        self.value_id(answer).map_or(Observed::Nothing, Observed::Value)
    }

    /// Returns the ID of a key. JSON can only write the key 1 as `"1"` inside a map, so if any answers are maps, the
    /// number and the string get the same ID.
    fn key_id(&self, key: &Datum) -> Id {
        if self.has_map_answers
            && let Some(word) = key.as_word()
            && let Ok(number) = word.parse::<i64>()
            && number.to_string() == word
            && let Some(id) = self.history.datums.find(&Datum::Int(number))
        {
            return id.into();
        }
        self.identify(key).id.into()
    }

    /// Returns the ID of a value. Returns None for the initial value, which the store model represents as a missing
    /// key.
    fn value_id(&self, value: InternedDatum<'_>) -> Option<Id> {
        (value.datum != self.initial).then_some(value.id.into())
    }

    fn identify<'b>(&self, datum: &'b Datum) -> InternedDatum<'b> {
        self.history.datums.identify(datum)
    }
}

fn read_only(key: Id, found: Observed) -> StoreOp {
    StoreOp::One(Access {
        key,
        found,
        change: Modification::None,
    })
}

/// Interprets an answer that says whether a key existed.
fn observed_existence(answer: Option<&Datum>) -> Observed {
    match answer {
        Some(Datum::Bool(true)) => Observed::Something,
        Some(Datum::Bool(false)) => Observed::Nothing,
        _ => Observed::Anything,
    }
}

/// Why an operation can't be translated. The caller adds the line number.
#[derive(Debug, thiserror::Error)]
enum TranslationError {
    #[error(transparent)]
    Shape(#[from] ShapeError),
    #[error("a batch must be a list of operations, not {0}")]
    MalformedBatch(Datum),
    #[error("expected [name key value] in a batch, not {0}")]
    MalformedCommand(Datum),
    #[error("a batch has no operation `{0}`")]
    UnknownCommand(String),
}
