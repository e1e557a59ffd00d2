//! Reads one operation as a map: `{:process 0, :type :invoke, :f :write, :value 3}` in EDN, or the same in JSON.
//!
//! Lines of text have the same fields. Only [`event`] gives fields a meaning, so the form can't change a verdict.

use alloc::string::String;
use alloc::vec::Vec;

use super::error::short;
use super::event::{Datum, EventType, Function, RawEvent, client};
use super::history::ForeignHistory;
use super::log;
use super::syntax::{DataToken, Nest, ReadStop, Scanner, Syntax};
use crate::transactions::MicroOp;

/// The fields that matter, as they are written.
#[derive(Default)]
pub(super) struct OperationFields<'a> {
    pub(super) process: Option<&'a str>,
    pub(super) kind: Option<&'a str>,
    pub(super) function: Option<&'a str>,
    pub(super) key: Option<&'a str>,
    pub(super) value: Option<&'a str>,
    /// The value, if it is the requests of a transaction.
    pub(super) requests: Option<Vec<MicroOp>>,
    pub(super) error: Option<&'a str>,
    /// For a log line that is written as JSON: the logger and the message.
    pub(super) logger: Option<&'a str>,
    pub(super) message: Option<&'a str>,
    /// The first of these fields that appears twice.
    pub(super) twice: Option<&'a str>,
}

/// Reads the next map. Returns None if it isn't an operation of a client.
pub(super) fn read(scanner: &mut Scanner<'_>, history: &mut ForeignHistory) -> Result<Option<RawEvent>, ReadStop> {
    let fields = OperationFields::read(scanner, history)?;
    event(scanner.syntax, fields, history).map_err(ReadStop::Wrong)
}

/// Interprets the fields of a map or a line. Returns None if they aren't an operation of a client.
pub(super) fn event(
    syntax: Syntax,
    fields: OperationFields<'_>,
    history: &mut ForeignHistory,
) -> Result<Option<RawEvent>, String> {
    let datum = |text: &str| Scanner::new(syntax, text, true).datum().map_err(ReadStop::message);
    if let (Some(logger), Some(message), None) = (fields.logger, fields.message, fields.process) {
        let message = datum(message)?;
        let has_operations = word(syntax, logger).is_some_and(|logger| log::LOGGERS.contains(&logger));
        return match message.word() {
            Some(message) if has_operations => Ok(log::operation(message, history)?.flatten()),
            _ => Ok(None),
        };
    }
    // Elle's own examples have neither processes nor functions.
    let process = match fields.process {
        None if fields.requests.is_some() || !history.transactions.all.is_empty() => Datum::Int(0),
        process => datum(process.ok_or("`process` is missing")?)?,
    };
    let Some(process) = client(process)? else { return Ok(None) };
    if let Some(name) = fields.twice {
        return Err(format!("`{name}` is given twice"));
    }
    let kind = EventType::parse(needed(syntax, "type", fields.kind)?)?;
    let is_over = matches!(kind, EventType::Fail | EventType::Info);
    let is_empty = || fields.value.is_some_and(|value| datum(value) == Ok(Datum::List(Vec::new())));
    let function = match fields.function {
        Some(name) if fields.requests.is_none() || word(syntax, name) == Some("batch") => {
            Function::parse(needed(syntax, "f", fields.function)?)?
        }
        None if fields.requests.is_none() && (history.transactions.all.is_empty() || !is_over) && !is_empty() => {
            return Err("`f` is missing".into());
        }
        _ => Function::Txn,
    };
    let (value, requests) = match (function, fields.requests) {
        (Function::Txn, None) if !is_over => {
            let mut scanner = Scanner::new(syntax, fields.value.ok_or("`value` is missing")?, true);
            (Datum::Nil, Some(history.requests(&mut scanner).map_err(ReadStop::message)?))
        }
        (Function::Txn, requests) => (Datum::Nil, requests),
        // An operation that didn't succeed may have a reason, in any words, in place of the value.
        _ if is_over => (fields.value.and_then(|value| datum(value).ok()).unwrap_or(Datum::Nil), None),
        _ => (fields.value.map(datum).transpose()?.unwrap_or(Datum::Nil), None),
    };
    Ok(Some(RawEvent {
        process,
        kind,
        function,
        key: fields.key.map(datum).transpose()?.filter(|key| *key != Datum::Nil),
        value,
        requests,
        // An error can be anything. Only a few words matter, so one that can't be parsed is kept as text.
        error: fields
            .error
            .map(|error| Scanner::only_datum(syntax, error).unwrap_or_else(|| Datum::Other(error.into())))
            .filter(|error| *error != Datum::Nil),
    }))
}

fn needed<'a>(syntax: Syntax, name: &str, text: Option<&'a str>) -> Result<&'a str, String> {
    let text = text.ok_or_else(|| format!("`{name}` is missing"))?;
    word(syntax, text).ok_or_else(|| format!("`{name}` must be a word, not {}", short(text.trim())))
}

/// Returns a keyword, a symbol or a text without its punctuation.
fn word(syntax: Syntax, text: &str) -> Option<&str> {
    match Scanner::new(syntax, text, true).begin(None) {
        Ok(Some(DataToken::Atom(word) | DataToken::Text(word))) => Some(word.strip_prefix(':').unwrap_or(word)),
        _ => None,
    }
}

impl<'a> OperationFields<'a> {
    fn read(scanner: &mut Scanner<'a>, history: &mut ForeignHistory) -> Result<Self, ReadStop> {
        let mut start = scanner.clone();
        if scanner.begin(None)? != Some(DataToken::Open(Nest::Map)) {
            let example = match scanner.syntax {
                Syntax::Edn => "{:process 0, :type :invoke, …}",
                Syntax::Json => "{\"process\": 0, \"type\": \"invoke\", …}",
            };
            let found = short(start.skip()?.trim());
            return Err(ReadStop::Wrong(format!("expected a map such as {example}, not `{found}`")));
        }
        let mut fields = Self::default();
        while let Some(name) = field(scanner)? {
            let before = scanner.clone();
            if name == "value" {
                fields.requests = history.requests_if_next(scanner);
            }
            if scanner.at() == before.at() {
                scanner.skip().map_err(|stop| match before.clone().begin(Some(Nest::Map)) {
                    Ok(None) => ReadStop::Wrong(format!("`{}` has no value", short(name))),
                    _ => stop,
                })?;
            }
            let value = &before.rest()[..scanner.at() - before.at()];
            let index = match name {
                "process" => &mut fields.process,
                "type" => &mut fields.kind,
                "f" => &mut fields.function,
                "key" => &mut fields.key,
                "value" => &mut fields.value,
                "error" => &mut fields.error,
                "logger_name" => &mut fields.logger,
                "message" => &mut fields.message,
                _ => continue,
            };
            if index.replace(value).is_some() {
                fields.twice = fields.twice.or(Some(name));
            }
        }
        Ok(fields)
    }
}

/// Reads the name of the next field of a map. Returns None at the end of the map, and "" if the name is no word.
pub(super) fn field<'a>(scanner: &mut Scanner<'a>) -> Result<Option<&'a str>, ReadStop> {
    let before = scanner.clone();
    Ok(match scanner.begin(Some(Nest::Map))? {
        None => None,
        Some(DataToken::Atom(name) | DataToken::Text(name)) => Some(name.strip_prefix(':').unwrap_or(name)),
        Some(_) => {
            *scanner = before;
            scanner.skip()?;
            Some("")
        }
    })
}
