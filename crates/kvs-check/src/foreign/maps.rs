//! Reads a file of operation maps in EDN or JSON.
//!
//! The maps may follow one another, or be in a list, or in a list that is a field of an outer map. The file arrives in
//! chunks, so [`MapParser`] takes one element at a time, and remembers where it is in the surrounding structure. An
//! element that a chunk cuts off is parsed again from its start when more text has arrived.

use super::error::{Error, LENGTH_MAX};
use super::history::ForeignHistory;
use super::model::ModelName;
use super::operation_map::OperationMap;
use super::scanner::{Bracket, DataToken, Scanner, TextEnd, count_newlines};
use super::syntax::{ScanError, Syntax};

/// The beginning of the comment that names the model of a history.
pub const MODEL_COMMENT: &str = "; kvs-zoo model: ";

/// The names that the field with the list of operations may have.
const LIST_NAMES: [&str; 4] = ["history", "operations", "ops", "events"];

/// In EDN, this prefix comments out the next value.
const DISCARD: &str = "#_";

/// Parses operation maps from consecutive chunks of a file.
#[derive(Clone, Copy)]
pub(super) struct MapParser {
    syntax: Syntax,
    nesting: Nesting,
}

/// Where the parser is in the structure around the operations. `line` is the line in which that structure began.
#[derive(Clone, Copy)]
enum Nesting {
    /// Nothing has been read yet.
    Start,
    /// Among operations that follow one another without a list around them.
    TopLevel,
    /// In the list of operations, which is a field of an outer map if `is_field` is set.
    List {
        bracket: Bracket,
        line: u64,
        is_field: bool,
    },
    /// Among the fields of the outer map that come after the list.
    TrailingFields { line: u64 },
    /// After the end of the list, or of the map that contains it.
    Closed,
}

impl MapParser {
    pub(super) fn new(syntax: Syntax) -> Self {
        Self {
            syntax,
            nesting: Nesting::Start,
        }
    }

    /// Whether the parser has found a list around the operations. An empty list counts.
    pub(super) fn has_list(&self) -> bool {
        matches!(
            self.nesting,
            Nesting::List { .. } | Nesting::TrailingFields { .. } | Nesting::Closed
        )
    }

    /// Fails if a bracket is still open at the end of the file.
    pub(super) fn check_closed(&self, last_line: u64) -> Result<(), Error> {
        let (close, line) = match self.nesting {
            Nesting::List { bracket, line, .. } => (bracket.close(), line),
            Nesting::TrailingFields { line } => ('}', line),
            Nesting::Start | Nesting::TopLevel | Nesting::Closed => return Ok(()),
        };
        Err(Error::new(
            last_line,
            format!("the bracket in line {line} is not closed by `{close}`"),
        ))
    }

    /// Adds all complete operations to `history`. Returns the number of unparsed bytes at the end of `text`.
    pub(super) fn read(
        &mut self,
        text: &str,
        end: TextEnd,
        first_line: u64,
        history: &mut ForeignHistory,
    ) -> Result<usize, Error> {
        let mut rest = text;
        let mut line = first_line;
        loop {
            let after_blanks = self.skip_blanks(rest, end, line, history)?;
            line += count_newlines(&rest[..rest.len() - after_blanks.len()]);
            rest = after_blanks;
            // `skip_blanks` stops at a comment whose line isn't complete yet. Wait for the next chunk in that case.
            let is_in_comment = self.syntax == Syntax::Edn && rest.starts_with(';');
            if rest.is_empty() || is_in_comment {
                return Ok(rest.len());
            }

            let mut scanner = Scanner::with_end(self.syntax, rest, end);
            match self.read_element(&mut scanner, line, history) {
                Ok(Some(map)) => {
                    let event = map
                        .into_event(self.syntax, history)
                        .map_err(|error| Error::new(line, error))?;
                    if let Some(event) = event {
                        history.add(event, line)?;
                    }
                }
                Ok(None) => {}
                Err(ScanError::Incomplete) if end == TextEnd::Final => {
                    return Err(Error::new(line, "the text ends in the middle of an operation"));
                }
                Err(ScanError::Incomplete) if rest.len() > LENGTH_MAX => return Err(Error::too_long(line)),
                Err(ScanError::Incomplete) => return Ok(rest.len()),
                Err(error) => return Err(Error::new(line, error)),
            }
            line += count_newlines(scanner.text_since(0));
            rest = scanner.rest();
        }
    }

    /// Reads the next operation map. Returns None if it consumed something else instead, such as a bracket of the list
    /// around the operations.
    fn read_element<'a>(
        &mut self,
        scanner: &mut Scanner<'a>,
        line: u64,
        history: &mut ForeignHistory,
    ) -> Result<Option<OperationMap<'a>>, ScanError> {
        if self.syntax == Syntax::Edn && scanner.rest().starts_with(DISCARD) {
            scanner.advance(DISCARD.len());
            scanner.skip_value()?;
            return Ok(None);
        }

        let first = scanner.peek()?;
        match self.nesting {
            Nesting::Start => {
                let Some(bracket) = enter_list(scanner)? else {
                    let map = OperationMap::read(scanner, history)?;
                    self.nesting = Nesting::TopLevel;
                    return Ok(Some(map));
                };
                self.nesting = Nesting::List {
                    bracket,
                    line,
                    is_field: first == '{',
                };
            }
            Nesting::List {
                bracket,
                line,
                is_field,
            } if first == bracket.close() => {
                scanner.advance(1);
                self.nesting = if is_field {
                    Nesting::TrailingFields { line }
                } else {
                    Nesting::Closed
                };
            }
            Nesting::List { .. } | Nesting::TopLevel => return OperationMap::read(scanner, history).map(Some),
            Nesting::TrailingFields { .. } if first == '}' => {
                scanner.advance(1);
                self.nesting = Nesting::Closed;
            }
            Nesting::TrailingFields { .. } => {
                scanner.skip_value()?;
            }
            Nesting::Closed => return Err(ScanError::TrailingText(first)),
        }
        Ok(None)
    }

    /// Returns the text after all leading blanks and complete comments. If a comment names the model, records that in
    /// `history`.
    fn skip_blanks<'a>(
        &self,
        text: &'a str,
        end: TextEnd,
        first_line: u64,
        history: &mut ForeignHistory,
    ) -> Result<&'a str, Error> {
        let mut rest = self.syntax.trim_separators(text);
        while self.syntax == Syntax::Edn && rest.starts_with(';') {
            let (comment, after) = match rest.split_once('\n') {
                Some(split) => split,
                None if end == TextEnd::Final => (rest, ""),
                None => break,
            };
            if let Some(name) = comment.strip_prefix(MODEL_COMMENT) {
                let line = first_line + count_newlines(&text[..text.len() - rest.len()]);
                let model = name
                    .trim()
                    .parse::<ModelName>()
                    .map_err(|error| Error::new(line, error))?;
                history.declared_model = Some(model);
            }
            rest = self.syntax.trim_separators(after);
        }
        Ok(rest)
    }
}

/// Moves the scanner past the opening bracket of the list of operations, and returns that bracket. If the file has no
/// such list, the scanner stays where it is.
fn enter_list(scanner: &mut Scanner<'_>) -> Result<Option<Bracket>, ScanError> {
    let bracket = match scanner.peek()? {
        '[' => Bracket::Vector,
        '(' => Bracket::List,
        '{' => return enter_list_in_map(scanner),
        _ => return Ok(None),
    };
    scanner.advance(1);
    Ok(Some(bracket))
}

/// Like [`enter_list`], for a file that begins with a map.
fn enter_list_in_map(scanner: &mut Scanner<'_>) -> Result<Option<Bracket>, ScanError> {
    let mut fields = scanner.clone();
    fields.begin_value(None)?;
    while let Some(name) = fields.field_name()? {
        if name == "process" {
            // The map is itself an operation.
            return Ok(None);
        }
        if LIST_NAMES.contains(&name) {
            // Look ahead on a copy: the field only holds the operations if its list is empty or begins with a map.
            let mut list = fields.clone();
            if let Some(bracket) = list.begin_value(None)?.and_then(DataToken::list_bracket) {
                let first_item = list.clone().begin_value(Some(bracket))?;
                if matches!(first_item, None | Some(DataToken::Open(Bracket::Map))) {
                    *scanner = list;
                    return Ok(Some(bracket));
                }
            }
        }
        fields.skip_value()?;
    }
    Ok(None)
}
