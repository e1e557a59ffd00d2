//! Prepares an operation for translation into a model.
//!
//! A history may have its keys in a field of their own, or inside its values as `[key value]`. A [`ModelCall`] hides
//! that difference: it has a separate key, argument and answer either way.

use alloc::string::String;
use core::fmt;

use super::datum_table::{DatumId, DatumTable, InternedDatum};
use super::error::{Error, contradicts_call, datum_excerpt};
use super::event::Function;
use super::history::{CallArgument, ForeignOperation, OperationEnd};
use super::keys::KeySource;
use crate::Datum;

/// An operation whose key has been separated from its values.
pub(super) struct ModelCall<'a> {
    pub(super) operation: &'a ForeignOperation,
    pub(super) key: Option<DatumId>,
    pub(super) argument: InternedDatum<'a>,
    /// The return value, if the operation is known to have happened.
    pub(super) answer: Option<InternedDatum<'a>>,
}

impl<'a> ModelCall<'a> {
    /// Separates the key of an operation from its values. Fails if `keys` says that values have the form `[key value]`,
    /// but those of this operation don't.
    pub(super) fn new(operation: &'a ForeignOperation, keys: KeySource, datums: &'a DatumTable) -> Result<Self, Error> {
        let answer = if operation.end == OperationEnd::Done {
            operation.answer
        } else {
            None
        };
        let call = Self {
            operation,
            key: operation.key,
            argument: match operation.argument {
                CallArgument::Value(id) => datums.resolve(id),
                CallArgument::Transaction(_) => datums.identify(&Datum::Nil),
            },
            answer: answer.map(|id| datums.resolve(id)),
        };
        if keys == KeySource::Apart || !operation.function.has_key() {
            return Ok(call);
        }

        let [key, argument] = call.split_argument()?;
        Ok(Self {
            operation,
            key: Some(datums.identify(key).id),
            argument: datums.identify(argument),
            answer: call.answer_without_key(key, datums)?,
        })
    }

    /// Splits an argument of the form `[key value]`.
    fn split_argument(&self) -> Result<[&'a Datum; 2], Error> {
        let pair = self.argument.datum.as_pair();
        if self.operation.function == Function::Cas {
            return pair
                .filter(|[_, value]| value.as_pair().is_some())
                .ok_or_else(|| self.wrong_argument("[key [from to]]"));
        }
        let shape = if self.operation.function.is_query() {
            "[key nil]"
        } else {
            "[key value]"
        };
        pair.ok_or_else(|| self.wrong_argument(shape))
    }

    /// Returns the value in an answer of the form `[key value]`.
    fn answer_without_key(&self, key: &Datum, datums: &DatumTable) -> Result<Option<InternedDatum<'a>>, Error> {
        let Some(answer) = self.answer else { return Ok(None) };
        if let Some([answer_key, value]) = answer.datum.as_pair()
            && answer_key == key
        {
            return Ok(Some(datums.identify(value)));
        }

        // A plain `nil` and the acknowledgment of a write don't have to repeat the key.
        let acknowledges_write = !self.operation.function.is_query() && self.is_acknowledgment(answer);
        if *answer.datum == Datum::Nil || acknowledges_write {
            return Ok(Some(answer));
        }
        Err(self.answer_error(format!("expected [{key} value], not {}", datum_excerpt(answer.datum))))
    }

    pub(super) fn answer_datum(&self) -> Option<&'a Datum> {
        self.answer.map(|answer| answer.datum)
    }

    /// Checks that a write returned only an acknowledgment, such as `ok`. With any other answer, it would be unclear
    /// whether the argument or the answer was written.
    pub(super) fn check_acknowledgment(&self) -> Result<(), Error> {
        if let Some(answer) = self.answer
            && !self.is_acknowledgment(answer)
        {
            let name = self.operation.function.name();
            let answer = datum_excerpt(answer.datum);
            return Err(self.answer_error(format!("`{name}` must return ok or its argument, not {answer}")));
        }
        Ok(())
    }

    fn is_acknowledgment(&self, answer: InternedDatum<'_>) -> bool {
        answer.id == self.argument.id || means_ok(answer.datum)
    }

    /// Creates the error for an answer that has `returned` where the call has `called`.
    pub(super) fn contradiction(&self, called: &Datum, returned: &Datum) -> Error {
        let [called, returned] = [called, returned].map(datum_excerpt);
        self.answer_error(contradicts_call(self.operation.called, &called, &returned))
    }

    /// Creates the error for an argument that doesn't have the `expected` shape.
    pub(super) fn wrong_argument(&self, expected: &'static str) -> Error {
        self.argument_error(ShapeError::new(self.operation.function, expected, self.argument.datum))
    }

    /// Creates the error for an answer that doesn't have the `expected` shape.
    pub(super) fn wrong_answer(&self, expected: &'static str, answer: &Datum) -> Error {
        self.answer_error(ShapeError::new(self.operation.function, expected, answer))
    }

    /// Creates an error that points to the line of the call.
    pub(super) fn argument_error(&self, cause: impl fmt::Display) -> Error {
        Error::new(self.operation.called, cause)
    }

    /// Creates an error that points to the line of the return.
    pub(super) fn answer_error(&self, cause: impl fmt::Display) -> Error {
        Error::new(self.operation.last_line(), cause)
    }
}

/// Whether the answer to a write says only that the write has succeeded.
pub(super) fn means_ok(answer: &Datum) -> bool {
    matches!(answer, Datum::Nil | Datum::Bool(true))
        || answer.as_word().is_some_and(|word| word.eq_ignore_ascii_case("ok"))
}

/// An argument or an answer doesn't have the shape that its operation requires.
#[derive(Debug, thiserror::Error)]
#[error("the value of `{}` must be {expected}, not {found}", .function.name())]
pub(super) struct ShapeError {
    function: Function,
    expected: &'static str,
    found: String,
}

impl ShapeError {
    pub(super) fn new(function: Function, expected: &'static str, found: &Datum) -> Self {
        Self {
            function,
            expected,
            found: datum_excerpt(found),
        }
    }
}
