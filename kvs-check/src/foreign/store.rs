//! Translates calls to operations on the [model of a store](crate::model::StoreModel).

use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;

use super::call::{KeySource, ModelCall};
use super::error::Error;
use super::event::{Datum, Function};
use super::history::{DatumId, End, ForeignHistory, ForeignOperation};
use super::model::ModelName;
use crate::linearizable::NotLinearizable;
use crate::model::{Access, Id, Modification, Observed, StoreOp, Version};
use crate::store::{Semantics, StoreHistory};
use crate::{Budget, CheckProgress, Verdict};

/// Searches for an order of all operations.
pub(super) fn judge(
    history: &ForeignHistory,
    model: ModelName,
    initial: Option<&Datum>,
    keys: KeySource,
    budget: Budget,
    watch: &mut dyn FnMut(CheckProgress),
) -> Result<Verdict<NotLinearizable>, Error> {
    let semantics = Semantics { is_atomic: model.is_atomic(), evicts: model == ModelName::Cache };
    let translator = Translator::new(history, model, initial);
    let translate = |operation: &ForeignOperation| translator.translate(&ModelCall::new(history, operation, keys)?);
    let mut search = StoreHistory::new(semantics);
    if semantics.is_atomic {
        for operation in history.operations() {
            search.group(&translate(operation)?);
        }
    }
    for event in history.events() {
        let (call, operation) = (event.operation as usize, &history.operations()[event.operation as usize]);
        match operation.end {
            // Only in a versioned store, the error of a failed operation depends on the data.
            End::Failed if model != ModelName::Versioned && event.is_call => search.call(StoreOp::nothing()),
            // Until its return, it may have had an effect.
            End::Failed if event.is_call => {
                search.call(translate(&ForeignOperation { end: End::Open, ..*operation })?);
            }
            End::Failed => search.returned(call, translate(operation)?),
            End::Done | End::Open if event.is_call => search.call(translate(operation)?),
            End::Done => search.returned_as_called(call),
            End::Open if history.is_closed(operation) => search.returned_unknown(call),
            End::Open => {}
        }
    }
    Ok(search.judge_watched(budget, watch))
}

type NumberedDatum<'a> = (DatumId, &'a Datum);

/// What the meaning of a call depends on.
struct Translator<'a> {
    history: &'a ForeignHistory,
    model: ModelName,
    /// The content of a key at the beginning: nil or the initial value of a register. The model takes it for no value.
    absent: &'a Datum,
    /// Whether the history has only versions of the first generation. Then each key is created with version 1.
    is_one_generation: bool,
    /// Whether answers have maps from keys to values.
    has_maps: bool,
}

impl<'a> Translator<'a> {
    fn new(history: &'a ForeignHistory, model: ModelName, initial: Option<&'a Datum>) -> Self {
        let is_later = |version: Version| version.generation != 0;
        let has_later = (0..history.data()).any(|id| version_of(history.datum(id)).is_some_and(is_later));
        let has_maps = history.has(Function::GetMany) || history.has(Function::GetAll);
        Self { history, model, absent: initial.unwrap_or(&Datum::Nil), is_one_generation: !has_later, has_maps }
    }

    fn said<'b>(&self, datum: &'b Datum) -> NumberedDatum<'b> {
        (self.history.find(datum).unwrap_or(self.history.data()), datum)
    }

    fn id(&self, datum: &Datum) -> Id {
        self.said(datum).0.into()
    }

    /// Returns the ID of a key. JSON writes the key 1 of a map as `"1"`, so with maps, both are the same key.
    fn key(&self, datum: &Datum) -> Id {
        if self.has_maps
            && let Some(word) = datum.word()
            && let Ok(number) = word.parse::<i64>()
            && number.to_string() == word
            && let Some(id) = self.history.find(&Datum::Int(number))
        {
            return id.into();
        }
        self.id(datum)
    }

    /// Returns the value that a datum stands for, or None for no value.
    fn value(&self, (id, datum): NumberedDatum<'_>) -> Option<Id> {
        (datum != self.absent).then_some(id.into())
    }

    /// Returns what a read found. If a register had an initial value, a read of nil may mean that the answer is
    /// unknown.
    fn found(&self, answer: Option<NumberedDatum<'_>>) -> Observed {
        match answer {
            None => Observed::Anything,
            Some((_, Datum::Nil)) if *self.absent != Datum::Nil => Observed::Anything,
            Some(answer) => self.value(answer).map_or(Observed::Nothing, Observed::Value),
        }
    }

    /// Translates a call, with its answer if it has one.
    fn translate(&self, call: &ModelCall<'_>) -> Result<StoreOp, Error> {
        let key = match call.key {
            Some(key) if self.has_maps => self.key(self.history.datum(key)),
            key => key.map_or(Id::MAX, Id::from),
        };
        let access = |found, change| StoreOp::One(Access { key, found, change });
        let (argument, answer) = (call.argument(), call.answer());
        let wrong = |shape: &str, found: &Datum| call.answer_error(call.expected(shape, found));
        Ok(match call.operation.function {
            _ if self.model == ModelName::Set && call.key.is_some() => {
                return Err(call.argument_error("the model set has no keys: check each key's operations apart".into()));
            }
            // A set is a store whose keys are its elements.
            Function::Add => {
                call.expect_acknowledgment()?;
                StoreOp::write(self.key(argument), Some(0))
            }
            Function::Read if self.model == ModelName::Set => match answer {
                None => StoreOp::List(None),
                Some((_, Datum::List(elements) | Datum::Set(elements))) => self.list(elements.iter()),
                Some((_, Datum::Nil)) => self.list([].iter()),
                Some((_, other)) => return Err(wrong("a list or a set", other)),
            },
            Function::Get if self.model == ModelName::Versioned => match answer {
                Some((_, seen)) if *seen != Datum::Nil => {
                    let (value, version) = self.versioned(seen).ok_or_else(|| wrong("[value version]", seen))?;
                    access(Observed::ValueAt(value, version), Modification::None)
                }
                answer => access(self.found(answer), Modification::None),
            },
            Function::Put if self.model == ModelName::Versioned => self.put_at(key, call)?,
            Function::Cas => {
                let pair = argument.pair().map(|pair| pair.map(|datum| self.value(self.said(datum))));
                let [from, to] = pair.ok_or_else(|| call.argument_error(call.expected("[from to]", argument)))?;
                call.expect_acknowledgment()?;
                access(
                    from.map_or(Observed::Nothing, Observed::Value),
                    to.map_or(Modification::Delete, Modification::Put),
                )
            }
            Function::GetMany => {
                if let Some((_, other)) = answer.filter(|(_, answer)| !matches!(answer, Datum::Map(_))) {
                    return Err(wrong("{key value, …}", other));
                }
                // The answer may have other keys than the call.
                let entries = match call.operation.answered.map(|id| self.history.datum(id)) {
                    Some(Datum::Map(entries)) => &entries[..],
                    _ => &[],
                };
                let asked = requested_keys(argument);
                let is_same = |one: &Datum, other: &Datum| self.key(one) == self.key(other);
                let others = entries.iter().map(|(key, _)| key).filter(|key| !asked.iter().any(|it| is_same(it, key)));
                let read = |key: &Datum| {
                    let value =
                        entries.iter().find(|(other, _)| is_same(other, key)).map_or(&Datum::Nil, |(_, value)| value);
                    let found = self.found(answer.map(|_| self.said(value)));
                    StoreOp::One(Access { key: self.key(key), found, change: Modification::None })
                };
                StoreOp::Batch(asked.iter().copied().chain(others).map(read).collect())
            }
            // Without atomic operations, it returned the data of one server, which may be stale.
            Function::GetAll if !self.model.is_atomic() => StoreOp::nothing(),
            Function::GetAll => match answer {
                None => StoreOp::List(None),
                Some((_, Datum::Map(entries))) => {
                    let list = self.list(entries.iter().map(|(key, _)| key));
                    let reads = entries.iter();
                    let reads = reads.map(|(key, value)| StoreOp::read(self.key(key), self.value(self.said(value))));
                    StoreOp::Batch([list].into_iter().chain(reads).collect())
                }
                Some((_, other)) => return Err(wrong("{key value, …}", other)),
            },
            Function::Batch => {
                let commands = list_of(argument).map_err(|cause| call.argument_error(cause))?;
                let results = answer.map(|(_, answer)| list_of(answer)).transpose();
                let results = results.map_err(|cause| call.answer_error(cause))?;
                if results.is_some_and(|results| results.len() != commands.len()) {
                    return Err(call.answer_error("a batch must return one result per operation".into()));
                }
                let command = |(index, command)| self.command(command, results.map(|results| &results[index]));
                let commands: Result<Arc<[_]>, _> = commands.iter().enumerate().map(command).collect();
                StoreOp::Batch(commands.map_err(|cause| match answer {
                    None => call.argument_error(cause),
                    Some(_) => call.answer_error(cause),
                })?)
            }
            // Only a store with batches says whether a deleted key existed.
            Function::Delete if !(self.model.is_atomic() && matches!(answer, Some((_, Datum::Bool(_))))) => {
                call.expect_acknowledgment()?;
                access(Observed::Anything, Modification::Delete)
            }
            function => {
                if !function.asks() {
                    call.expect_acknowledgment()?;
                }
                let op = self.simple(function, key, (call.argument, argument), answer);
                op.map_err(|cause| call.answer_error(cause))?
            }
        })
    }

    /// Translates an operation that can also be part of a batch.
    fn simple(
        &self,
        function: Function,
        key: Id,
        argument: NumberedDatum<'_>,
        answer: Option<NumberedDatum<'_>>,
    ) -> Result<StoreOp, String> {
        let access = |found, change| StoreOp::One(Access { key, found, change });
        let put = |put: fn(Id) -> Modification| {
            access(Observed::Anything, self.value(argument).map_or(Modification::Delete, put))
        };
        let wrong = |shape: &str, found| Err(function.expected(shape, found));
        let is_there = match answer {
            Some((_, Datum::Bool(true))) => Observed::Something,
            Some((_, Datum::Bool(false))) => Observed::Nothing,
            _ => Observed::Anything,
        };
        Ok(match (function, answer.map(|(_, answer)| answer)) {
            (Function::Read | Function::Get, _) => access(self.found(answer), Modification::None),
            (Function::Write | Function::Put | Function::Set, _) => put(Modification::Put),
            (Function::PutFor, _) => put(Modification::PutFor),
            (Function::Delete, _) => access(is_there, Modification::Delete),
            (Function::Exists, None | Some(Datum::Bool(_))) => access(is_there, Modification::None),
            (Function::Exists, Some(other)) => return wrong("true or false", other),
            (Function::Size | Function::List, None) => StoreOp::List(None),
            (Function::Size, Some(Datum::Int(size))) if *size >= 0 => StoreOp::Size(size.unsigned_abs()),
            (Function::Size, Some(other)) => return wrong("a number of keys", other),
            (Function::List, Some(Datum::List(keys) | Datum::Set(keys))) => self.list(keys.iter()),
            (Function::List, Some(other)) => return wrong("a list of keys", other),
            (Function::Clear, _) => StoreOp::Clear,
            _ => return Err(format!("a batch has no operation `{}`", function.name())),
        })
    }

    /// Translates an operation of a batch, such as `[:put "a" "1"]`. The result has the same form.
    fn command(&self, command: &Datum, result: Option<&Datum>) -> Result<StoreOp, String> {
        let unknown = || format!("expected [name key value] in a batch, not {command}");
        let name = item(command, 0).word().ok_or_else(unknown)?;
        let function = Function::parse(name).map_err(|_| format!("a batch has no operation `{name}`"))?;
        let key = item(command, 1);
        if function.has_key() && *key == Datum::Nil {
            return Err(unknown());
        }
        let answer = result.map(|result| self.said(item(result, 2)));
        self.simple(function, self.key(key), self.said(item(command, 2)), answer)
    }

    fn list<'b>(&self, keys: impl Iterator<Item = &'b Datum>) -> StoreOp {
        let mut keys: Vec<Id> = keys.map(|key| self.key(key)).collect();
        keys.sort_unstable();
        StoreOp::List(Some(keys.into()))
    }

    /// Translates a put that names the version that it replaces.
    fn put_at(&self, key: Id, call: &ModelCall<'_>) -> Result<StoreOp, Error> {
        let expected = |found| call.expected("[value version]", found);
        let argument = call.argument();
        let (value, version) = self.versioned(argument).ok_or_else(|| call.argument_error(expected(argument)))?;
        if call.operation.end == End::Failed {
            let [error, actual] = self.history.error(call.operation).unwrap_or([&Datum::Nil; 2]);
            let found = match (error.word(), version_of(actual)) {
                (Some("no-key"), _) if version.number > 0 => Observed::Nothing,
                (Some("version"), Some(actual)) if actual != version => Observed::Version(actual),
                (Some("no-key"), _) | (Some("version"), Some(_)) => Observed::Impossible,
                // Without the actual version and its generation, the error says only that the key exists.
                (Some("version"), None) if version.number == 0 || !self.is_one_generation => Observed::Something,
                (Some("version"), None) => Observed::NotVersion(version),
                _ => Observed::Anything,
            };
            return Ok(StoreOp::One(Access { key, found, change: Modification::None }));
        }
        // A put returns its argument or the version that it made.
        let made = match call.answer().filter(|(id, answer)| *id != call.argument && answer.pair().is_some()) {
            Some((_, answer)) => {
                let (same, made) = self.versioned(answer).ok_or_else(|| call.answer_error(expected(answer)))?;
                if same != value {
                    call.expect_acknowledgment()?;
                }
                Some(made)
            }
            None => {
                call.expect_acknowledgment()?;
                (version.number == 0 && self.is_one_generation).then_some(Version::new(1))
            }
        };
        Ok(StoreOp::put_at(key, value, version, made))
    }

    /// Reads `[value version]`.
    fn versioned(&self, datum: &Datum) -> Option<(Id, Version)> {
        let [value, version] = datum.pair()?;
        Some((self.id(value), version_of(version)?))
    }
}

/// Reads `3`, or `3/1.0` for a version of a later generation.
fn version_of(datum: &Datum) -> Option<Version> {
    match datum {
        Datum::Int(number) => Some(Version::new(u64::try_from(*number).ok()?)),
        other => Version::parse(other.word()?),
    }
}

/// Returns the keys that a read of several keys asks for: a list, or the keys of a map.
fn requested_keys(argument: &Datum) -> Vec<&Datum> {
    match argument {
        Datum::List(keys) | Datum::Set(keys) => keys.iter().collect(),
        Datum::Map(entries) => entries.iter().map(|(key, _)| key).collect(),
        _ => Vec::new(),
    }
}

fn list_of(batch: &Datum) -> Result<&[Datum], String> {
    match batch {
        Datum::List(commands) => Ok(commands),
        other => Err(format!("a batch must be a list of operations, not {other}")),
    }
}

/// Returns an item of a list, or nil if there is none.
fn item(datum: &Datum, index: usize) -> &Datum {
    match datum {
        Datum::List(items) => items.get(index).unwrap_or(&Datum::Nil),
        _ => &Datum::Nil,
    }
}
