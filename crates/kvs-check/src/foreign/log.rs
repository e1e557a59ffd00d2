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
use super::event::{EventType, Function, RawEvent};
use super::fields::{FieldError, OperationFields};
use super::history::ForeignHistory;
use super::requests;
use super::scanner::Scanner;
use super::syntax::Syntax;

/// The loggers that write operations: `jepsen.util` before Jepsen 0.3.12, and `jepsen.print` since then.
pub(super) const LOGGERS: [&str; 2] = ["jepsen.util", "jepsen.print"];

const EXPECTED_OPERATION: &str = "expected an operation such as `0 :invoke :write 3`";
const WRAPPED_LINE: &str = "this operation has no logger before it: if a line was wrapped here, join its parts";

/// A line-by-line parser for Jepsen's logs and `history.txt` files. The variant says which of the two the file has
/// turned out to be.
#[derive(Clone, Copy)]
pub(super) enum LineParser {
    /// It isn't known yet whether the file is a log or a `history.txt`.
    Undecided {
        /// The first line that was not an operation. It is an error if the file turns out to be a `history.txt`.
        first_stray_line: Option<u64>,
        /// The first line with an operation map, which only a file that begins with a map can have.
        first_map_line: Option<u64>,
    },
    /// A log, in which all lines other than the operations of the [`LOGGERS`] are ignored.
    Log,
    /// A `history.txt`, which consists only of operations.
    Operations {
        /// Whether the last operation may spill over into the next lines, as a remark with a stack trace does.
        may_continue: bool,
    },
}

impl LineParser {
    pub(super) fn new() -> Self {
        Self::Undecided {
            first_stray_line: None,
            first_map_line: None,
        }
    }

    /// Fails if the file has operation maps, which went unread because it begins with other text.
    pub(super) fn check_no_maps(self) -> Result<(), Error> {
        let Self::Undecided {
            first_stray_line: Some(stray_line),
            first_map_line: Some(map_line),
        } = self
        else {
            return Ok(());
        };
        let cause = format!("this text comes before the operation in line {map_line}: keep only the operations");
        Err(Error::new(stray_line, cause))
    }

    /// Parses the line with the given number. If it is a client's call or return, adds it to `history`.
    pub(super) fn read(&mut self, line: &str, number: u64, history: &mut ForeignHistory) -> Result<(), Error> {
        // Some programs end their lines with a carriage return alone.
        line.split('\r')
            .try_for_each(|part| self.read_part(part, number, history))
    }

    fn read_part(&mut self, line: &str, number: u64, history: &mut ForeignHistory) -> Result<(), Error> {
        let line = without_colors(line);
        let mut text = &*line;
        if !matches!(self, Self::Operations { .. })
            && let Some(message) = log_message(text)
        {
            *self = Self::Log;
            text = message;
        } else if matches!(self, Self::Log) && is_end_of_operation(text) {
            return Err(Error::new(number, WRAPPED_LINE));
        } else if matches!(self, Self::Log) || text.trim().is_empty() {
            return Ok(());
        }

        let parsed = parse_line(text, history).map_err(|error| Error::new(number, error))?;
        *self = self.next_state(text, &parsed, number)?;
        if let Some(event) = parsed.into_event() {
            history.add(event, number)?;
        }
        Ok(())
    }

    /// Returns what is known about the file after `line`. Fails if a `history.txt` has a line that is neither an
    /// operation nor the continuation of one.
    fn next_state(self, text: &str, line: &ParsedLine, number: u64) -> Result<Self, Error> {
        match (self, line) {
            (Self::Log | Self::Operations { .. }, ParsedLine::Other) if lacks_colon(text) => {
                Err(Error::new(number, EXPECTED_OPERATION))
            }
            (Self::Log, _) | (Self::Operations { may_continue: true }, ParsedLine::Other) => Ok(self),
            (Self::Operations { may_continue: false }, ParsedLine::Other) => {
                Err(Error::new(number, EXPECTED_OPERATION))
            }
            (
                Self::Undecided {
                    first_stray_line,
                    first_map_line,
                },
                ParsedLine::Other,
            ) => {
                let has_map = text.contains('{') && text.contains("type");
                Ok(Self::Undecided {
                    first_stray_line: first_stray_line.or(Some(number)),
                    first_map_line: first_map_line.or(has_map.then_some(number)),
                })
            }
            (
                Self::Undecided {
                    first_stray_line: Some(stray),
                    ..
                },
                _,
            ) => Err(Error::new(stray, EXPECTED_OPERATION)),
            (_, ParsedLine::Client(event)) => Ok(Self::Operations {
                may_continue: event.error.is_some(),
            }),
            (_, ParsedLine::Nemesis) => Ok(Self::Operations { may_continue: true }),
        }
    }
}

/// The content of a line.
pub(super) enum ParsedLine {
    /// A client's call or return.
    Client(RawEvent),
    /// An operation of the process that injects faults.
    Nemesis,
    /// Text that is not an operation.
    Other,
}

impl ParsedLine {
    pub(super) fn into_event(self) -> Option<RawEvent> {
        match self {
            Self::Client(event) => Some(event),
            Self::Nemesis | Self::Other => None,
        }
    }
}

/// Parses a line without a log prefix, such as `0 :invoke :write 3`.
pub(super) fn parse_line(text: &str, history: &mut ForeignHistory) -> Result<ParsedLine, FieldError> {
    let (process, rest) = split_word(text.trim_start());
    let (kind, rest) = split_word(rest);
    let (function, rest) = split_word(rest);
    if !looks_like_operation(process, kind) {
        return Ok(ParsedLine::Other);
    }

    let mut scanner = Scanner::new(Syntax::Edn, rest);
    let requests = requests::try_parse(&mut scanner, history);
    let value = if requests.is_some() {
        Ok(scanner.text_since(0))
    } else {
        scanner.skip_value()
    };
    // Without a well-formed value, the rest of the line serves as both value and remark. `into_event` then decides
    // whether that is an error.
    let remark = if value.is_ok() { scanner.rest().trim() } else { rest };
    let fields = OperationFields {
        process: Some(process),
        kind: Some(kind),
        function: Some(function),
        value: Some(value.unwrap_or(rest)),
        requests,
        error: (!remark.is_empty()).then_some(remark),
        ..OperationFields::default()
    };

    match fields.into_event(Syntax::Edn, history) {
        Ok(None) => Ok(ParsedLine::Nemesis),
        // If a client's line was cut off, report that instead of whichever field is invalid as a result.
        Ok(Some(_)) | Err(_) if rest.is_empty() => Err(FieldError::TruncatedLine),
        Ok(Some(event)) => Ok(ParsedLine::Client(event)),
        Err(error) => Err(error),
    }
}

/// Whether a line that begins with these two words is meant as an operation. After a process number, any keyword
/// counts, so that a misspelled type is reported and not skipped.
fn looks_like_operation(process: &str, kind: &str) -> bool {
    kind.strip_prefix(':')
        .is_some_and(|kind| kind.parse::<EventType>().is_ok() || process.parse::<i64>().is_ok())
}

/// Whether a line is an operation, except that its type has no colon: `0 ok :read 3`.
fn lacks_colon(text: &str) -> bool {
    let (process, rest) = split_word(text.trim_start());
    let (kind, _) = split_word(rest);
    process.parse::<i64>().is_ok() && kind.parse::<EventType>().is_ok()
}

/// Whether a line is a client's operation, with or without its process: `0 :ok :read 3`, or `:ok :read 3`.
fn is_end_of_operation(text: &str) -> bool {
    let (kind, rest) = split_word(text.trim_start_matches(|c: char| c.is_ascii_digit() || c.is_whitespace()));
    let (function, _) = split_word(rest);
    let is_type = kind
        .strip_prefix(':')
        .is_some_and(|kind| kind.parse::<EventType>().is_ok());
    is_type
        && function
            .strip_prefix(':')
            .is_some_and(|name| name.parse::<Function>().is_ok())
}

/// Returns the message of a log line, if one of the [`LOGGERS`] wrote it.
fn log_message(line: &str) -> Option<&str> {
    // Use the leftmost logger name in the line, because the message itself may also mention a logger.
    let (_, after) = LOGGERS
        .iter()
        .filter_map(|logger| line.split_once(logger))
        .min_by_key(|(before, _)| before.len())?;
    let message = after.strip_prefix(':').unwrap_or(after);
    let message = message.strip_prefix(char::is_whitespace)?.trim_start();
    Some(message.strip_prefix("- ").unwrap_or(message))
}

/// Splits a string into its first word and the rest.
fn split_word(text: &str) -> (&str, &str) {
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
        let end = part
            .find(|c: char| c.is_ascii_alphabetic())
            .map_or(part.len(), |end| end + 1);
        plain += &part[end..];
    }
    Cow::Owned(plain)
}
