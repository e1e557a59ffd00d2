//! The methods of [`Translator`] for batches, which run several operations atomically.
//!
//! A batch is called with a list of *commands*, such as `[[:put "a" 1] [:get "b" nil]]`. It returns a list of the same
//! form, with the answers filled in.

use alloc::sync::Arc;

use super::{TranslationError, Translator};
use crate::Datum;
use crate::foreign::call::{ModelCall, means_ok};
use crate::foreign::{Error, Function};
use crate::model::StoreOp;

impl Translator<'_> {
    /// Translates a batch, with its results if it has succeeded.
    pub(super) fn batch(&self, call: &ModelCall<'_>) -> Result<StoreOp, Error> {
        let commands = batch_items(call.argument.datum).map_err(|error| call.argument_error(error))?;
        let results = call
            .answer_datum()
            .map(batch_items)
            .transpose()
            .map_err(|error| call.answer_error(error))?;
        if results.is_some_and(|results| results.len() != commands.len()) {
            return Err(call.answer_error("a batch must return one result per operation"));
        }
        for (command, result) in commands.iter().zip(results.unwrap_or_default()) {
            if !BatchItem::new(result).answers(&BatchItem::new(command)) {
                return Err(call.contradiction(command, result));
            }
        }

        let ops: Result<Arc<[StoreOp]>, _> = commands
            .iter()
            .enumerate()
            .map(|(index, command)| self.batch_command(command, results.map(|results| &results[index])))
            .collect();
        match ops {
            Ok(ops) => Ok(StoreOp::Batch(ops)),
            Err(error) if results.is_some() => Err(call.answer_error(error)),
            Err(error) => Err(call.argument_error(error)),
        }
    }

    /// Translates an operation of a batch, such as `[:put "a" "1"]`. Its `result` has the same form, with the answer in
    /// place of the argument.
    fn batch_command(&self, command: &Datum, result: Option<&Datum>) -> Result<StoreOp, TranslationError> {
        let BatchItem { name, key, value } = BatchItem::new(command);
        let name = name
            .as_word()
            .ok_or_else(|| TranslationError::MalformedCommand(command.clone()))?;
        let function: Function = name
            .parse()
            .map_err(|_| TranslationError::UnknownCommand(name.into()))?;
        if function.has_key() && *key == Datum::Nil {
            return Err(TranslationError::MalformedCommand(command.clone()));
        }

        let answer = result.map(|result| self.identify(BatchItem::new(result).value));
        self.basic_operation(function, self.key_id(key), self.identify(value), answer)
    }
}

fn batch_items(batch: &Datum) -> Result<&[Datum], TranslationError> {
    match batch {
        Datum::List(items) => Ok(items),
        other => Err(TranslationError::MalformedBatch(other.clone())),
    }
}

/// The parts of a `[name key value]` in a batch. Missing parts are nil.
struct BatchItem<'a> {
    name: &'a Datum,
    key: &'a Datum,
    value: &'a Datum,
}

impl<'a> BatchItem<'a> {
    fn new(item: &'a Datum) -> Self {
        let part = |index: usize| match item {
            Datum::List(parts) => parts.get(index).unwrap_or(&Datum::Nil),
            _ => &Datum::Nil,
        };
        Self {
            name: part(0),
            key: part(1),
            value: part(2),
        }
    }

    /// Whether this can be the result of `command`.
    fn answers(&self, command: &Self) -> bool {
        let function = command.function();
        if self.function() != function || self.key != command.key {
            return false;
        }
        function.is_some_and(Function::is_query) || self.value == command.value || means_ok(self.value)
    }

    fn function(&self) -> Option<Function> {
        self.name.as_word()?.parse().ok()
    }
}
