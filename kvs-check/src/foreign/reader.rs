use alloc::vec::Vec;

use super::error::{Error, LENGTH_MAX, too_long};
use super::forms::Forms;
use super::history::ForeignHistory;
use super::log::LogFormat;
use super::syntax::{Syntax, is_blank, lines_in};

/// The number of bytes that are parsed at once.
const PIECE: usize = 1 << 16;

/// Reads a history: pass the text in pieces of any size, then call [`finish`](Reader::finish).
#[derive(Default)]
pub struct Reader {
    format: Option<Format>,
    /// Text that was passed and not yet parsed.
    pending: Vec<u8>,
    /// The number of lines before `pending`.
    lines: u64,
    history: ForeignHistory,
}

#[derive(Clone, Copy)]
enum Format {
    Maps(Forms),
    Lines(LogFormat),
}

impl Reader {
    /// Parses the next piece of the text.
    pub fn read(&mut self, text: &[u8]) -> Result<(), Error> {
        for piece in text.chunks(PIECE) {
            self.pending.extend_from_slice(piece);
            self.parse_pending(false)?;
        }
        Ok(())
    }

    /// Ends the text and returns the history.
    pub fn finish(mut self) -> Result<ForeignHistory, Error> {
        self.parse_pending(true)?;
        // The history may be empty if the text is an empty list, or an export of a run in which no client did anything.
        let mut may_be_empty = self.history.model.is_some();
        if let Some(Format::Maps(forms)) = &self.format {
            forms.end(self.lines + 1)?;
            may_be_empty |= forms.has_list();
        }
        if self.history.operations().is_empty() && !may_be_empty {
            return Err(Error::new(
                self.lines.max(1),
                "no operation found: expected maps in EDN or JSON, or lines of Jepsen's log or `history.txt`",
            ));
        }
        Ok(self.history)
    }

    /// Parses the pending text as far as it is complete.
    fn parse_pending(&mut self, is_last: bool) -> Result<(), Error> {
        let mut pending = core::mem::take(&mut self.pending);
        let whole = match core::str::from_utf8(&pending) {
            Ok(text) => text.len(),
            // The piece may end within a character.
            Err(error) if !is_last && error.error_len().is_none() => error.valid_up_to(),
            Err(error) => {
                // Parse the text before the invalid byte first, so that the same error is reported wherever the text
                // was split.
                let text = core::str::from_utf8(&pending[..error.valid_up_to()]).unwrap_or_default();
                self.parse(text, false)?;
                let before = pending[..error.valid_up_to()].iter().filter(|byte| **byte == b'\n').count();
                return Err(Error::new(self.lines + before as u64 + 1, "this is not valid UTF-8"));
            }
        };
        let text = core::str::from_utf8(&pending[..whole]).unwrap_or_default();
        let parsed = whole - self.parse(text, is_last)?;
        self.lines += lines_in(&text[..parsed]);
        self.pending = pending.split_off(parsed);
        if self.pending.len() > LENGTH_MAX {
            return Err(too_long(self.lines + 1));
        }
        Ok(())
    }

    /// Parses the text. Returns the number of bytes at its end that must wait for more.
    fn parse(&mut self, text: &str, is_last: bool) -> Result<usize, Error> {
        let Some(mut format) = self.format.or_else(|| detect(text, is_last)) else { return Ok(text.len()) };
        let (history, lines) = (&mut self.history, self.lines);
        let left = match &mut format {
            Format::Maps(forms) => forms.read(text, is_last, lines, history),
            Format::Lines(kind) => by_lines(text, is_last, lines, |line, number| kind.read(line, number, history)),
        }?;
        self.format = Some(format);
        Ok(left)
    }
}

/// Detects the format. Returns None if the text is still too short for that.
fn detect(text: &str, is_last: bool) -> Option<Format> {
    let maps = |syntax| Some(Format::Maps(Forms::new(syntax)));
    let mut rest = text.trim_start_matches(is_blank);
    let is_list = rest.starts_with('[');
    if is_list {
        rest = rest[1..].trim_start();
    }
    let mut next = rest.chars();
    match next.next() {
        None if !is_last => None,
        None if !is_list => None,
        Some('{') => match next.as_str().trim_start().chars().next() {
            None if !is_last => None,
            Some('"') => maps(Syntax::Json),
            _ => maps(Syntax::Edn),
        },
        // A log line that begins with the time, the level or the thread in brackets.
        Some(first) if is_list && first.is_ascii_alphanumeric() => Some(Format::Lines(LogFormat::Unknown(None))),
        Some('(' | ';' | '#' | ',') => maps(Syntax::Edn),
        _ if is_list => maps(Syntax::Edn),
        _ => Some(Format::Lines(LogFormat::Unknown(None))),
    }
}

/// Passes each complete line to `read`. Returns the number of bytes that are left.
fn by_lines(
    text: &str,
    is_last: bool,
    before: u64,
    mut read: impl FnMut(&str, u64) -> Result<(), Error>,
) -> Result<usize, Error> {
    let mut left = text;
    let mut number = before;
    while let Some((line, rest)) = left.split_once('\n') {
        number += 1;
        read(line.trim_matches(is_blank), number)?;
        left = rest;
    }
    if is_last && !left.trim().is_empty() {
        read(left.trim_matches(is_blank), number + 1)?;
        left = "";
    }
    Ok(left.len())
}
