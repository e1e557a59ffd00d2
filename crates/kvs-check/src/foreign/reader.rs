//! Reads a history incrementally, so that the text of a large file never has to be in memory as a whole.
//!
//! [`Reader`] detects the file format from the first characters, and passes the text to the parser for that format.
//! The parser stops at an incomplete line or operation, which stays in a buffer until more text arrives.

use alloc::vec::Vec;
use core::{mem, str};

use super::error::{Error, LENGTH_MAX};
use super::history::ForeignHistory;
use super::log::LineParser;
use super::maps::MapParser;
use super::scanner::{TextEnd, count_newlines};
use super::syntax::{Syntax, is_blank};

/// The number of bytes that are added to the buffer at a time.
const CHUNK_SIZE: usize = 1 << 16;

/// Reads a history: pass the text in pieces of any size, then call [`finish`](Reader::finish).
#[derive(Default)]
pub struct Reader {
    /// None until there is enough text to detect the format.
    parser: Option<FormatParser>,
    /// Text that has been received but not yet parsed.
    pending: Vec<u8>,
    /// The number of lines before `pending`.
    parsed_lines: u64,
    history: ForeignHistory,
}

impl Reader {
    /// Parses the next piece of the text. The piece may end anywhere, even within a UTF-8 character.
    ///
    /// # Errors
    ///
    /// Fails if the text is malformed, or if its calls and returns don't match up.
    pub fn read(&mut self, text: &[u8]) -> Result<(), Error> {
        for chunk in text.chunks(CHUNK_SIZE) {
            self.pending.extend_from_slice(chunk);
            self.parse_pending(TextEnd::MayContinue)?;
        }
        Ok(())
    }

    /// Parses the remaining text and returns the history.
    ///
    /// # Errors
    ///
    /// Fails in the same cases as [`read`](Self::read), and also if the text is cut off or doesn't look like a history
    /// at all.
    pub fn finish(mut self) -> Result<ForeignHistory, Error> {
        self.parse_pending(TextEnd::Final)?;

        // The history may be empty if the text is an empty list, or an export of a run in which no client did anything.
        let mut may_be_empty = self.history.declared_model.is_some();
        match self.parser {
            Some(FormatParser::Maps(parser)) => {
                parser.check_closed(self.current_line())?;
                may_be_empty |= parser.has_list();
            }
            Some(FormatParser::Lines(parser)) => parser.check_no_maps()?,
            None => {}
        }
        if self.history.operations().is_empty() && !may_be_empty {
            return Err(Error::new(
                self.parsed_lines.max(1),
                "no operation found: expected maps in EDN or JSON, or lines of Jepsen's log or `history.txt`",
            ));
        }
        Ok(self.history)
    }

    /// Parses as much of the pending text as possible, and keeps the rest.
    fn parse_pending(&mut self, end: TextEnd) -> Result<(), Error> {
        let mut pending = mem::take(&mut self.pending);
        let text = match str::from_utf8(&pending) {
            Ok(text) => text,
            Err(error) => {
                let valid = str::from_utf8(&pending[..error.valid_up_to()]).unwrap_or_default();
                let is_split_character = end == TextEnd::MayContinue && error.error_len().is_none();
                if !is_split_character {
                    // Parse the text before the invalid byte first, so that the reported error doesn't depend on how
                    // the input was split into pieces.
                    self.parse(valid, TextEnd::MayContinue)?;
                    return Err(Error::new(
                        self.current_line() + count_newlines(valid),
                        "this is not valid UTF-8: save the file as UTF-8",
                    ));
                }
                valid
            }
        };

        let unparsed = self.parse(text, end)?;
        let parsed = text.len() - unparsed;
        self.parsed_lines += count_newlines(&text[..parsed]);
        self.pending = pending.split_off(parsed);
        if self.pending.len() > LENGTH_MAX {
            return Err(Error::too_long(self.current_line()));
        }
        Ok(())
    }

    /// Parses all complete lines or operations. Returns the number of unparsed bytes at the end of `text`.
    fn parse(&mut self, text: &str, end: TextEnd) -> Result<usize, Error> {
        let Some(mut parser) = self.parser.or_else(|| FormatParser::detect(text, end)) else {
            return Ok(text.len());
        };
        let unparsed = match &mut parser {
            FormatParser::Maps(parser) => parser.read(text, end, self.current_line(), &mut self.history)?,
            FormatParser::Lines(parser) => self.parse_lines(parser, text, end)?,
        };
        self.parser = Some(parser);
        Ok(unparsed)
    }

    fn parse_lines(&mut self, parser: &mut LineParser, text: &str, end: TextEnd) -> Result<usize, Error> {
        let mut rest = text;
        let mut number = self.current_line();
        while let Some((line, after)) = rest.split_once('\n') {
            parser.read(line.trim_matches(is_blank), number, &mut self.history)?;
            number += 1;
            rest = after;
        }

        // The last line of a file doesn't need a newline.
        if end == TextEnd::Final && !rest.trim().is_empty() {
            parser.read(rest.trim_matches(is_blank), number, &mut self.history)?;
            return Ok(0);
        }
        Ok(rest.len())
    }

    /// Returns the number of the line in which the pending text begins.
    fn current_line(&self) -> u64 {
        self.parsed_lines + 1
    }
}

#[derive(Clone, Copy)]
enum FormatParser {
    Maps(MapParser),
    Lines(LineParser),
}

impl FormatParser {
    /// Chooses a parser by the beginning of a file. Returns None if the text is still too short to decide.
    fn detect(text: &str, end: TextEnd) -> Option<Self> {
        let text = text.trim_start_matches(is_blank);
        match text.chars().next()? {
            '[' => Self::detect_after_bracket(text[1..].trim_start(), end),
            '{' => Self::detect_after_brace(&text[1..], end),
            '(' | ';' | '#' | ',' => Some(Self::maps(Syntax::Edn)),
            _ => Some(Self::Lines(LineParser::new())),
        }
    }

    fn detect_after_bracket(text: &str, end: TextEnd) -> Option<Self> {
        match text.chars().next() {
            None if end == TextEnd::MayContinue => None,
            Some('{') => Self::detect_after_brace(&text[1..], end),
            // This is not a list, but a log line that begins with the time, the level or the thread in brackets.
            Some(first) if first.is_ascii_alphanumeric() => Some(Self::Lines(LineParser::new())),
            _ => Some(Self::maps(Syntax::Edn)),
        }
    }

    fn detect_after_brace(text: &str, end: TextEnd) -> Option<Self> {
        match text.trim_start().chars().next() {
            None if end == TextEnd::MayContinue => None,
            Some('"') => Some(Self::maps(Syntax::Json)),
            _ => Some(Self::maps(Syntax::Edn)),
        }
    }

    fn maps(syntax: Syntax) -> Self {
        Self::Maps(MapParser::new(syntax))
    }
}
