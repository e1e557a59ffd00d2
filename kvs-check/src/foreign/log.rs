//! Reads operations from lines of text: the log of Jepsen (on the console and in `jepsen.log`) and its `history.txt`.
//!
//! ```text
//! INFO  jepsen.util - 0    :invoke  :write  7
//! INFO [2021-02-08 11:17:57,842] jepsen worker 0 - jepsen.util 0    :invoke  :write  7
//! 2025-03-02 11:20:02,100{GMT}    INFO    [jepsen worker 0] jepsen.util: 0    :invoke  :write  7
//! 2026-05-04 09:00:01,000{GMT}    INFO    [jepsen worker 0] jepsen.print: 0    :invoke  :write  7
//! 0    :invoke  :write  7
//! ```
//!
//! A remark may follow the value, such as the reason for a failure.

use alloc::borrow::Cow;
use alloc::string::String;

use super::error::Error;
use super::event::{EventType, RawEvent};
use super::history::ForeignHistory;
use super::operation_map::{OperationFields, event};
use super::syntax::{Scanner, Syntax};

/// The loggers that write operations: before Jepsen 0.3.12, and since.
pub(super) const LOGGERS: [&str; 2] = ["jepsen.util", "jepsen.print"];

#[derive(Clone, Copy)]
pub(super) enum LogFormat {
    /// Unknown so far. Contains the number of the first line that was no operation, if there was one.
    Unknown(Option<u64>),
    /// A log. Lines of other loggers are ignored.
    Log,
    /// Only operations. `has_remark` is whether the last one had a remark, which may continue in the next line.
    Operations { has_remark: bool },
}

impl LogFormat {
    pub(super) fn read(&mut self, line: &str, number: u64, history: &mut ForeignHistory) -> Result<(), Error> {
        let line = without_colors(line);
        let wrong = |cause| Error::new(number, cause);
        if !matches!(self, Self::Operations { .. })
            && let Some(message) = logged(&line)
        {
            *self = Self::Log;
            return match operation(message, history).map_err(wrong)?.flatten() {
                Some(record) => history.add(record, number),
                None => Ok(()),
            };
        }
        if matches!(self, Self::Log) || line.trim().is_empty() {
            return Ok(());
        }
        let expected = "expected an operation such as `0 :invoke :write 3`";
        match (operation(&line, history).map_err(wrong)?, &mut *self) {
            (Some(_), Self::Unknown(Some(before))) => return Err(Error::new(*before, expected)),
            (Some(record), _) => {
                let has_remark = record.as_ref().is_none_or(|record| record.error.is_some());
                *self = Self::Operations { has_remark };
                if let Some(record) = record {
                    history.add(record, number)?;
                }
            }
            (None, Self::Unknown(before)) => *before = before.or(Some(number)),
            (None, Self::Operations { has_remark: false }) => return Err(wrong(expected.into())),
            (None, Self::Operations { .. } | Self::Log) => {}
        }
        Ok(())
    }
}

/// Returns the message of a log line that the operation logger wrote.
fn logged(line: &str) -> Option<&str> {
    let splits = LOGGERS.iter().filter_map(|logger| line.split_once(logger));
    let (_, after) = splits.min_by_key(|(before, _)| before.len())?;
    let message = after.strip_prefix(':').unwrap_or(after);
    let message = message.strip_prefix(char::is_whitespace)?.trim_start();
    Some(message.strip_prefix("- ").unwrap_or(message))
}

/// Reads `0 :invoke :write 3`. Returns None if the text is no operation, and Some(None) if its process is the nemesis.
pub(super) fn operation(text: &str, history: &mut ForeignHistory) -> Result<Option<Option<RawEvent>>, String> {
    let (process, rest) = word(text.trim_start());
    let (kind, rest) = word(rest);
    let (function, rest) = word(rest);
    let Some(parsed) = kind.strip_prefix(':').map(EventType::parse) else { return Ok(None) };
    if parsed.is_err() && process.parse::<i64>().is_err() {
        return Ok(None);
    }
    let mut scanner = Scanner::new(Syntax::Edn, rest, true);
    let requests = history.requests_if_next(&mut scanner);
    // If no value can be found, all the rest stands for it, and `event` says whether that is an error.
    let is_value = requests.is_some() || scanner.skip().is_ok();
    let (value, remark) = rest.split_at(if is_value { scanner.at() } else { rest.len() });
    let fields = OperationFields {
        process: Some(process),
        kind: Some(kind),
        function: Some(function),
        value: Some(value),
        requests,
        error: Some(if is_value { remark.trim() } else { rest }).filter(|remark| !remark.is_empty()),
        ..OperationFields::default()
    };
    let event = event(Syntax::Edn, fields, history);
    if rest.is_empty() && !matches!(event, Ok(None)) {
        return Err("the line ends before the value".into());
    }
    event.map(Some)
}

fn word(text: &str) -> (&str, &str) {
    let (word, rest) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
    (word, rest.trim_start())
}

/// Removes color codes such as `ESC [ 34 m`, which some consoles add.
fn without_colors(line: &str) -> Cow<'_, str> {
    if !line.contains('\u{1b}') {
        return Cow::Borrowed(line);
    }
    let mut parts = line.split("\u{1b}[");
    let mut plain = String::from(parts.next().unwrap_or_default());
    for part in parts {
        let end = part.find(|c: char| c.is_ascii_alphabetic()).map_or(part.len(), |end| end + 1);
        plain += &part[end..];
    }
    Cow::Owned(plain)
}
