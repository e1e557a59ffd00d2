//! Parses values in JSON and in EDN.
//!
//! The two are similar enough to share one [`Scanner`]. Its caller can skip a value, parse it into a [`Datum`], or walk
//! through it token by token. The scanner accepts everything that Clojure prints, even what EDN parsers reject
//! (`#<Timeout …>`), and it keeps numbers of any length exactly.

use alloc::vec::Vec;

use super::error::{datum_excerpt, excerpt};
use super::literal::{check_quotes, parse_atom, parse_string};
use super::syntax::{DEPTH_MAX, ScanError, Syntax, keyword_name};
use crate::Datum;

impl Syntax {
    /// Parses the first value of `text`, and ignores the rest.
    pub(super) fn parse_first(self, text: &str) -> Result<Datum, ScanError> {
        Scanner::new(self, text).read_value()
    }

    /// Parses `text` as exactly one value. Returns None if it is invalid, or if anything follows the value.
    pub(super) fn parse_single(self, text: &str) -> Option<Datum> {
        let mut scanner = Scanner::new(self, text);
        let datum = scanner.read_value().ok()?;
        scanner.rest().trim().is_empty().then_some(datum)
    }

    /// Returns the [word](DataToken::word) that `text` begins with.
    pub(super) fn first_word(self, text: &str) -> Option<&str> {
        let token = Scanner::new(self, text).begin_value(None).ok()?;
        token.and_then(DataToken::word)
    }
}

/// Whether more input may follow a piece of text. If so, a word at its very end may be incomplete.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TextEnd {
    MayContinue,
    Final,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DataToken<'a> {
    Open(Bracket),
    Close(char),
    /// The content of a string, with its escape sequences still in place.
    Text(&'a str),
    /// A number or a word.
    Atom(&'a str),
    /// A tag such as `#inst`, which names the type of the next value.
    Tag,
    /// A prefix such as `#_`, which means that the next value must be ignored.
    Discard,
}

impl<'a> DataToken<'a> {
    /// Returns an atom or a string without its punctuation: `read` for both `:read` and `"read"`.
    pub(super) fn word(self) -> Option<&'a str> {
        match self {
            Self::Atom(word) | Self::Text(word) => Some(keyword_name(word)),
            _ => None,
        }
    }

    /// Returns the bracket if this token opens a vector or a list.
    pub(super) fn list_bracket(self) -> Option<Bracket> {
        match self {
            Self::Open(bracket @ (Bracket::Vector | Bracket::List)) => Some(bracket),
            _ => None,
        }
    }
}

/// The kind of collection that an opening bracket begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Bracket {
    Vector,
    List,
    Map,
    Set,
}

impl Bracket {
    pub(super) fn close(self) -> char {
        match self {
            Self::Vector => ']',
            Self::List => ')',
            Self::Map | Self::Set => '}',
        }
    }
}

/// A cursor in a piece of text. Clone it to look ahead.
#[derive(Clone)]
pub(super) struct Scanner<'a> {
    pub(super) syntax: Syntax,
    text: &'a str,
    position: usize,
    end: TextEnd,
}

impl<'a> Scanner<'a> {
    /// Creates a scanner for text that is complete.
    pub(super) fn new(syntax: Syntax, text: &'a str) -> Self {
        Self::with_end(syntax, text, TextEnd::Final)
    }

    pub(super) fn with_end(syntax: Syntax, text: &'a str, end: TextEnd) -> Self {
        Self {
            syntax,
            text,
            position: 0,
            end,
        }
    }

    /// Returns the number of bytes that have been read.
    pub(super) fn position(&self) -> usize {
        self.position
    }

    pub(super) fn text_since(&self, start: usize) -> &'a str {
        &self.text[start..self.position]
    }

    pub(super) fn rest(&self) -> &'a str {
        &self.text[self.position..]
    }

    pub(super) fn peek(&self) -> Result<char, ScanError> {
        self.rest().chars().next().ok_or(ScanError::Incomplete)
    }

    pub(super) fn advance(&mut self, bytes: usize) {
        self.position += bytes;
    }

    /// Skips the next value, however deeply nested, and returns its text.
    pub(super) fn skip_value(&mut self) -> Result<&'a str, ScanError> {
        let start = self.position;
        let mut closing_brackets = Vec::new();
        let mut values_left = 1_usize;
        while values_left > 0 {
            match self.token()? {
                DataToken::Open(bracket) => closing_brackets.push(bracket.close()),
                DataToken::Close(found) => {
                    let expected = closing_brackets.pop();
                    if expected != Some(found) {
                        return Err(ScanError::UnmatchedBracket(found));
                    }
                    if closing_brackets.is_empty() {
                        values_left -= 1;
                    }
                }
                DataToken::Text(_) | DataToken::Atom(_) if closing_brackets.is_empty() => values_left -= 1,
                // A prefix such as `#_` comments out one value, so there is now one more value to skip.
                DataToken::Discard if closing_brackets.is_empty() => values_left += 1,
                DataToken::Text(_) | DataToken::Atom(_) | DataToken::Tag | DataToken::Discard => {}
            }
        }
        Ok(self.text_since(start))
    }

    /// Reads the next key of a map, or returns None at the end of the map. A key that is itself a collection has no
    /// name, so it is returned as `""`, which callers skip like any unknown field.
    pub(super) fn field_name(&mut self) -> Result<Option<&'a str>, ScanError> {
        let start = self.position;
        let Some(token) = self.begin_value(Some(Bracket::Map))? else {
            return Ok(None);
        };
        if let DataToken::Atom(word) = token {
            check_quotes(word)?;
            // A comma is a blank, so `1,000,000` would otherwise be the value 1, followed by a field `000`.
            if word.starts_with(|first: char| first.is_ascii_digit()) {
                return Err(ScanError::NumberAsField(excerpt(word)));
            }
        }
        if let Some(name) = token.word() {
            return Ok(Some(name));
        }

        self.position = start;
        self.skip_value()?;
        Ok(Some(""))
    }

    /// Reads the first token of the next value. Returns None if the enclosing collection, `within`, ends instead.
    #[inline]
    pub(super) fn begin_value(&mut self, within: Option<Bracket>) -> Result<Option<DataToken<'a>>, ScanError> {
        loop {
            match self.token()? {
                DataToken::Tag => {}
                DataToken::Discard => {
                    self.skip_value()?;
                }
                DataToken::Close(found) if within.is_some_and(|bracket| bracket.close() == found) => return Ok(None),
                DataToken::Close(found) => return Err(ScanError::UnmatchedBracket(found)),
                token => return Ok(Some(token)),
            }
        }
    }

    /// Reads the rest of the value whose first token [`begin_value`](Self::begin_value) has returned.
    pub(super) fn finish_value(&mut self, token: DataToken<'_>) -> Result<Datum, ScanError> {
        self.finish_nested(token, DEPTH_MAX)
    }

    fn read_value(&mut self) -> Result<Datum, ScanError> {
        let token = self.begin_value(None)?.ok_or(ScanError::Incomplete)?;
        self.finish_value(token)
    }

    #[inline]
    fn finish_nested(&mut self, token: DataToken<'_>, depth_left: u32) -> Result<Datum, ScanError> {
        match token {
            DataToken::Text(raw) => parse_string(raw),
            DataToken::Atom(word) => word.parse().map(Datum::Int).or_else(|_| parse_atom(self.syntax, word)),
            DataToken::Open(bracket) => self.finish_collection(bracket, depth_left),
            DataToken::Close(_) | DataToken::Tag | DataToken::Discard => Err(ScanError::Incomplete),
        }
    }

    fn finish_collection(&mut self, bracket: Bracket, depth_left: u32) -> Result<Datum, ScanError> {
        let depth_left = depth_left.checked_sub(1).ok_or(ScanError::TooDeep)?;
        let mut items = Vec::new();
        while let Some(token) = self.begin_value(Some(bracket))? {
            items.push(self.finish_nested(token, depth_left)?);
        }

        // Sets and maps are sorted, so that they compare equal in whatever order they were written.
        Ok(match bracket {
            Bracket::Vector | Bracket::List => Datum::List(items),
            Bracket::Set => {
                items.sort_unstable();
                Datum::Set(items)
            }
            Bracket::Map => {
                let mut entries = Vec::new();
                let mut items = items.into_iter();
                while let Some(key) = items.next() {
                    let value = items
                        .next()
                        .ok_or_else(|| ScanError::KeyWithoutValue(datum_excerpt(&key)))?;
                    entries.push((key, value));
                }
                entries.sort_unstable();
                Datum::Map(entries)
            }
        })
    }

    /// Reads the next token. Skips blanks and comments.
    ///
    /// A check spends most of its time here, so the most common tokens take a fast path that works on bytes. All others
    /// are left to [`any_token`](Self::any_token).
    #[inline]
    fn token(&mut self) -> Result<DataToken<'a>, ScanError> {
        let bytes = self.text.as_bytes();
        // Spaces and commas are separators in both syntaxes, and JSON adds the colon. For EDN, we use a second space in
        // place of the colon, so that the loops below don't have to check the syntax.
        let separator = if self.syntax == Syntax::Json { b':' } else { b' ' };
        let is_separator = |byte: u8| byte == b' ' || byte == b',' || byte == separator;
        let mut start = self.position;
        while bytes.get(start).is_some_and(|byte| is_separator(*byte)) {
            start += 1;
        }

        let (token, end) = match bytes.get(start) {
            Some(b'[') => (DataToken::Open(Bracket::Vector), start + 1),
            Some(b']') => (DataToken::Close(']'), start + 1),
            Some(b'"') => {
                self.position = start;
                self.string_token(b"\"".len())
                    .map(|(token, length)| (token, start + length))?
            }
            Some(b'0'..=b'9' | b'a'..=b'z' | b':') => {
                let mut end = start + 1;
                while bytes
                    .get(end)
                    .is_some_and(|byte| byte.is_ascii_digit() || byte.is_ascii_lowercase())
                {
                    end += 1;
                }
                let is_whole_word = bytes
                    .get(end)
                    .is_some_and(|byte| is_separator(*byte) || matches!(byte, b']' | b'}'));
                if !is_whole_word {
                    return self.any_token();
                }
                (DataToken::Atom(&self.text[start..end]), end)
            }
            _ => return self.any_token(),
        };
        self.position = end;
        Ok(token)
    }

    fn any_token(&mut self) -> Result<DataToken<'a>, ScanError> {
        self.skip_blanks();
        let rest = self.rest();
        let first = self.peek()?;
        let (token, length) = match (first, self.syntax) {
            ('[', _) => (DataToken::Open(Bracket::Vector), 1),
            ('{', _) => (DataToken::Open(Bracket::Map), 1),
            ('(', Syntax::Edn) => (DataToken::Open(Bracket::List), 1),
            (']' | '}', _) | (')', Syntax::Edn) => (DataToken::Close(first), 1),
            ('"', _) => self.string_token(b"\"".len())?,
            ('#', Syntax::Edn) => self.hash_token()?,
            // Clojure's metadata, which annotates the value after it.
            ('^', Syntax::Edn) => (DataToken::Discard, 1),
            // A character literal such as `\newline`. Its first character may be a delimiter, as in `\]`.
            ('\\', Syntax::Edn) => {
                let prefix = 1 + rest.chars().nth(1).ok_or(ScanError::Incomplete)?.len_utf8();
                let length = prefix + self.word_length(prefix)?;
                (DataToken::Atom(&rest[..length]), length)
            }
            _ => {
                let length = self.word_length(0)?;
                if length == 0 {
                    return Err(ScanError::ExpectedValue(first));
                }
                (DataToken::Atom(&rest[..length]), length)
            }
        };
        self.position += length;
        Ok(token)
    }

    /// Skips blanks and comments, including an incomplete comment at the end of the text.
    fn skip_blanks(&mut self) {
        loop {
            let after = self.syntax.trim_separators(self.rest());
            self.position = self.text.len() - after.len();
            if self.syntax == Syntax::Json || !after.starts_with(';') {
                return;
            }
            self.position = after.find('\n').map_or(self.text.len(), |end| self.position + end);
        }
    }

    /// Returns the next token, which begins with `#`, and its length in bytes.
    fn hash_token(&self) -> Result<(DataToken<'a>, usize), ScanError> {
        let rest = self.rest();
        Ok(match rest[1..].chars().next().ok_or(ScanError::Incomplete)? {
            '{' => (DataToken::Open(Bracket::Set), 2),
            '(' => (DataToken::Open(Bracket::List), 2),
            '_' | '^' => (DataToken::Discard, 2),
            '\'' => (DataToken::Tag, 2),
            // A regular expression.
            '"' => {
                let (_, length) = self.string_token(b"#\"".len())?;
                (DataToken::Atom(&rest[..length]), length)
            }
            // An object that can't be read back, such as `#<Timeout java.net.SocketTimeoutException: Read timed out>`.
            '<' => {
                let length = angle_brackets_length(rest).ok_or(ScanError::Incomplete)?;
                (DataToken::Atom(&rest[..length]), length)
            }
            // A symbolic value such as `##Inf`.
            '#' => {
                let length = 2 + self.word_length(2)?;
                (DataToken::Atom(&rest[..length]), length)
            }
            _ => match self.word_length(1)? {
                0 => return Err(ScanError::MissingTag),
                length => (DataToken::Tag, 1 + length),
            },
        })
    }

    /// Returns the next token, a string, and its length in bytes. `prefix` is the number of bytes up to and including
    /// the opening quote.
    fn string_token(&self, prefix: usize) -> Result<(DataToken<'a>, usize), ScanError> {
        let rest = &self.rest()[prefix..];
        let mut is_escaped = false;
        for (index, byte) in rest.bytes().enumerate() {
            if byte == b'"' && !is_escaped {
                return Ok((DataToken::Text(&rest[..index]), prefix + index + 1));
            }
            is_escaped = byte == b'\\' && !is_escaped;
        }
        Err(ScanError::Incomplete)
    }

    /// Returns the length of the word that begins `offset` bytes after the current position.
    fn word_length(&self, offset: usize) -> Result<usize, ScanError> {
        let rest = &self.rest()[offset..];
        match rest.find(|c| self.syntax.ends_word(c)) {
            Some(length) => Ok(length),
            None if self.end == TextEnd::Final => Ok(rest.len()),
            None => Err(ScanError::Incomplete),
        }
    }
}

/// Returns the length of `text` up to and including the `>` that matches its first `<`.
fn angle_brackets_length(text: &str) -> Option<usize> {
    let mut depth = 0_u32;
    for (index, c) in text.char_indices() {
        match c {
            '<' => depth += 1,
            // An arrow, as in `#<Socket a -> b>`, closes nothing.
            '>' if text[..index].ends_with(" -") => {}
            '>' if depth > 1 => depth -= 1,
            '>' => return Some(index + 1),
            _ => {}
        }
    }
    None
}

pub(super) fn count_newlines(text: &str) -> u64 {
    text.bytes().filter(|byte| *byte == b'\n').count() as u64
}
