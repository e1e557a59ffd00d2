//! Parses one operation map: `{:process 0, :type :invoke, :f :write, :value 3}` in EDN, or the same in JSON.
//!
//! A map may also be a record of a log in JSON format. The operation is then a line of text in its field `message`.

use super::error::excerpt;
use super::event::RawEvent;
use super::fields::{FieldError, OperationFields};
use super::history::ForeignHistory;
use super::scanner::{Bracket, DataToken, Scanner};
use super::syntax::{ScanError, Syntax};
use super::{log, requests};

/// A map that has been cut into its fields.
#[derive(Default)]
pub(super) struct OperationMap<'a> {
    fields: OperationFields<'a>,
    /// The field `logger_name` of a log record.
    logger: Option<&'a str>,
    /// The field `message` of a log record.
    message: Option<&'a str>,
}

impl<'a> OperationMap<'a> {
    /// Reads the next map. The keys and values of a transaction are interned in `history` along the way.
    pub(super) fn read(scanner: &mut Scanner<'a>, history: &mut ForeignHistory) -> Result<Self, ScanError> {
        open_map(scanner)?;

        let mut map = Self::default();
        while let Some(name) = scanner.field_name()? {
            let start = scanner.position();
            if name == "value" {
                map.fields.requests = requests::try_parse(scanner, history);
            }
            // `try_parse` moves the scanner only if the value is a transaction. Any other value is still ahead.
            let is_consumed = scanner.position() > start;
            if !is_consumed {
                skip_field_value(scanner, name)?;
            }
            map.set_field(name, scanner.text_since(start));
        }
        Ok(map)
    }

    fn set_field(&mut self, name: &'a str, text: &'a str) {
        let field = match name {
            "process" => &mut self.fields.process,
            "type" => &mut self.fields.kind,
            "f" => &mut self.fields.function,
            "key" => &mut self.fields.key,
            "value" => &mut self.fields.value,
            "error" => &mut self.fields.error,
            "time" => &mut self.fields.time,
            "timestamp" => &mut self.fields.timestamp,
            "logger_name" => &mut self.logger,
            "message" => &mut self.message,
            // Jepsen numbers its lines, which adds nothing to their order.
            "index" => return,
            _ => return self.fields.unknown.push(name),
        };
        // Remember a duplicate field, but don't fail yet. The map is ignored anyway if it turns out not to be a
        // client's operation.
        if field.is_some() {
            self.fields.duplicate.get_or_insert(name);
        }
        *field = Some(text);
    }

    /// Interprets the map. Returns None if it is not a client's operation.
    pub(super) fn into_event(
        mut self,
        syntax: Syntax,
        history: &mut ForeignHistory,
    ) -> Result<Option<RawEvent>, FieldError> {
        if self.fields.process.is_none()
            && let Some(logger) = self.logger
            && let Some(message) = self.message
        {
            let message = syntax.parse_first(message)?;
            let logs_operations = syntax
                .first_word(logger)
                .is_some_and(|logger| log::LOGGERS.contains(&logger));
            return match message.as_word() {
                Some(line) if logs_operations => Ok(log::parse_line(line, history)?.into_event()),
                _ => Ok(None),
            };
        }

        // Outside of a log record, `message` is a field like any other.
        if self.message.is_some() {
            self.fields.unknown.push("message");
        }
        self.fields.into_event(syntax, history)
    }
}

/// Consumes the opening brace of a map. Fails if the next value is something else.
fn open_map(scanner: &mut Scanner<'_>) -> Result<(), ScanError> {
    let mut start = scanner.clone();
    if scanner.begin_value(None)? == Some(DataToken::Open(Bracket::Map)) {
        return Ok(());
    }
    Err(ScanError::ExpectedMap {
        syntax: scanner.syntax,
        found: excerpt(start.skip_value()?.trim()),
    })
}

fn skip_field_value(scanner: &mut Scanner<'_>, name: &str) -> Result<(), ScanError> {
    let mut start = scanner.clone();
    let Err(error) = scanner.skip_value() else {
        return Ok(());
    };

    // If the map ends here, naming the field is more helpful than reporting an unmatched brace.
    match start.begin_value(Some(Bracket::Map)) {
        Ok(None) => Err(ScanError::KeyWithoutValue(excerpt(name))),
        _ => Err(error),
    }
}
