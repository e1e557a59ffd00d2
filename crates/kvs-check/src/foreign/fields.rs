//! Turns the fields of an operation into an event.
//!
//! The parsers of maps and of log lines only cut their input into [`OperationFields`]. What the fields mean is decided
//! here, so the same history gets the same verdict in every file format.

use alloc::string::String;
use alloc::vec::Vec;

use strum::VariantArray;

use super::error::{datum_excerpt, excerpt, unsupported_workload};
use super::event::{EventType, Function, RawEvent};
use super::history::ForeignHistory;
use super::requests;
use super::scanner::Scanner;
use super::syntax::{ScanError, Syntax, keyword_name};
use super::timeline::parse_time;
use super::unread_fields::list_fields;
use crate::Datum;
use crate::transactions::MicroOp;

/// The source text of each field that the checker uses.
#[derive(Default)]
pub(super) struct OperationFields<'a> {
    pub(super) process: Option<&'a str>,
    /// The field `type`.
    pub(super) kind: Option<&'a str>,
    /// The field `f`.
    pub(super) function: Option<&'a str>,
    pub(super) key: Option<&'a str>,
    pub(super) value: Option<&'a str>,
    /// The parsed `value`, if it has the form of a transaction.
    pub(super) requests: Option<Vec<MicroOp>>,
    pub(super) error: Option<&'a str>,
    pub(super) time: Option<&'a str>,
    /// Stands in for a missing `time`.
    pub(super) timestamp: Option<&'a str>,
    /// The names of all other fields.
    pub(super) unknown: Vec<&'a str>,
    /// The name of the first field that was given twice.
    pub(super) duplicate: Option<&'a str>,
}

impl<'a> OperationFields<'a> {
    /// Interprets the fields. Returns None for an operation of the nemesis, the process that injects Jepsen's faults.
    pub(super) fn into_event(
        mut self,
        syntax: Syntax,
        history: &mut ForeignHistory,
    ) -> Result<Option<RawEvent>, FieldError> {
        let Some(process) = self.parse_client(syntax, history)? else {
            return Ok(None);
        };
        if let Some(name) = self.duplicate {
            return Err(FieldError::Duplicate(name.into()));
        }

        let kind = self.required_word(syntax, "type", self.kind)?;
        let kind = kind.parse().map_err(|_| FieldError::UnknownType(excerpt(kind)))?;
        let function = self.parse_function(syntax, kind, history)?;
        let error = self.parse_error_field(syntax);

        let mut value = Datum::Nil;
        let mut requests = None;
        if function != Function::Txn {
            value = self.parse_value(syntax, kind, function)?;
        } else if self.requests.is_some() || kind.is_fail_or_info() {
            requests = self.requests.take();
        } else {
            // The event is a transaction, but its value wasn't recognized as a list of requests. Parse it again: an
            // empty list is valid, and anything else gives an error that says what is wrong.
            let text = self.value.ok_or_else(|| self.missing("value"))?;
            requests = Some(requests::parse(&mut Scanner::new(syntax, text), history)?);
        }

        let key = self
            .key
            .map(|key| syntax.parse_first(key))
            .transpose()?
            .filter(|key| *key != Datum::Nil);

        let time = self.take_time(syntax);
        for name in &self.unknown {
            history.unread_fields.add(name);
        }
        Ok(Some(RawEvent {
            process,
            kind,
            function,
            key,
            value,
            requests,
            error,
            time,
        }))
    }

    /// Returns the number or name of the process, or None for the nemesis.
    fn parse_client(&self, syntax: Syntax, history: &ForeignHistory) -> Result<Option<Datum>, FieldError> {
        let process = match self.process {
            Some(text) => syntax.parse_first(text)?,
            // The examples of Elle, Jepsen's transaction checker, don't name their processes.
            None if self.requests.is_some() || history.has_transactions() => Datum::Int(0),
            None => Datum::Nil,
        };

        let name = match &process {
            Datum::Int(_) => return Ok(Some(process)),
            Datum::Text(name) => keyword_name(name),
            Datum::Other(name) if !is_fraction(name) => keyword_name(name),
            Datum::Nil => return Err(self.missing("process")),
            other => return Err(FieldError::InvalidProcess(datum_excerpt(other))),
        };
        if name.eq_ignore_ascii_case("nemesis") {
            return Ok(None);
        }
        Ok(Some(Datum::Other(name.into())))
    }

    fn parse_function(
        &self,
        syntax: Syntax,
        kind: EventType,
        history: &ForeignHistory,
    ) -> Result<Function, FieldError> {
        if self.is_transaction_by_value(syntax, kind, history) {
            return Ok(Function::Txn);
        }
        let name = self.required_word(syntax, "f", self.function)?;
        name.parse().map_err(|_| FieldError::UnknownFunction(excerpt(name)))
    }

    /// Whether to treat the event as a transaction based on its value and the history so far, even if its field `f` is
    /// missing or is not `txn`.
    fn is_transaction_by_value(&self, syntax: Syntax, kind: EventType, history: &ForeignHistory) -> bool {
        if let Some(function) = self.function {
            // The value of a batch can look just like that of a transaction.
            return self.requests.is_some() && syntax.first_word(function) != Some("batch");
        }
        if self.requests.is_some() {
            return true;
        }
        // A transaction that didn't succeed doesn't have to repeat its requests when it returns.
        if kind.is_fail_or_info() && history.has_transactions() {
            return true;
        }
        // An empty list is a transaction without requests.
        self.value
            .is_some_and(|value| syntax.parse_first(value) == Ok(Datum::List(Vec::new())))
    }

    fn parse_value(&self, syntax: Syntax, kind: EventType, function: Function) -> Result<Datum, FieldError> {
        let Some(text) = self.value else {
            if self.needs_value(kind, function) {
                return Err(self.missing("value"));
            }
            return Ok(Datum::Nil);
        };
        let value = syntax.parse_first(text);
        // An operation that didn't succeed may have a free-form explanation in place of its value.
        if value.is_err() && kind.is_fail_or_info() {
            return Ok(Datum::Nil);
        }
        Ok(value?)
    }

    /// Whether the event would be misread if a missing `value` counted as nil.
    fn needs_value(&self, kind: EventType, function: Function) -> bool {
        match kind {
            EventType::Invoke => function.writes_argument(),
            // Many encoders leave out a field that is null. But an unknown field may hold the result.
            EventType::Ok => function.is_query() && function != Function::Delete && !self.unknown.is_empty(),
            EventType::Fail | EventType::Info => false,
        }
    }

    /// Parses the field `error`. It may hold any text, so whatever can't be parsed is kept as it is.
    fn parse_error_field(&self, syntax: Syntax) -> Option<Datum> {
        let text = self.error?;
        match syntax.parse_single(text) {
            Some(Datum::Nil) => None,
            Some(error) => Some(error),
            None => Some(Datum::Other(text.into())),
        }
    }

    /// Parses `time`, or else `timestamp`. Whichever of them isn't used counts as an unknown field.
    fn take_time(&mut self, syntax: Syntax) -> Option<f64> {
        let mut time = None;
        for (name, text) in [("time", self.time), ("timestamp", self.timestamp)] {
            let Some(text) = text else { continue };
            match syntax.first_word(text).and_then(parse_time) {
                Some(parsed) if time.is_none() => time = Some(parsed),
                _ => self.unknown.push(name),
            }
        }
        time
    }

    fn required_word(&self, syntax: Syntax, field: &'static str, text: Option<&'a str>) -> Result<&'a str, FieldError> {
        let text = text.ok_or_else(|| self.missing(field))?;
        syntax.first_word(text).ok_or_else(|| FieldError::NotAWord {
            field,
            found: excerpt(text.trim()),
        })
    }

    /// Creates the error for a missing field. It names the unknown fields, since one of them may be meant.
    fn missing(&self, field: &'static str) -> FieldError {
        if self.unknown.is_empty() {
            return FieldError::Missing(field);
        }
        let unknown = list_fields(&self.unknown);
        FieldError::Misnamed { field, unknown }
    }
}

fn is_fraction(word: &str) -> bool {
    word.contains('.') && word.parse::<f64>().is_ok()
}

/// Why the fields of a map or a log line don't make an event.
#[derive(Debug, thiserror::Error)]
pub(super) enum FieldError {
    #[error(transparent)]
    Syntax(#[from] ScanError),
    #[error("`{0}` is missing")]
    Missing(&'static str),
    #[error("`{field}` is missing, and the checker doesn't read {unknown}: rename the field, or add `{field}`")]
    Misnamed { field: &'static str, unknown: String },
    #[error("the line ends before the value")]
    TruncatedLine,
    #[error("`{0}` is given twice")]
    Duplicate(String),
    #[error("`{field}` must be a word, not {found}")]
    NotAWord { field: &'static str, found: String },
    #[error("`process` must be a whole number or a name, not {0}")]
    InvalidProcess(String),
    #[error("unknown type `{0}`: expected invoke, ok, fail or info")]
    UnknownType(String),
    #[error("{}", unknown_function_message(.0))]
    UnknownFunction(String),
}

fn unknown_function_message(name: &str) -> String {
    let known: Vec<&str> = Function::VARIANTS.iter().map(|function| function.name()).collect();
    unsupported_workload(&format!("`{name}` is none of the operations {}", known.join(", ")))
}
