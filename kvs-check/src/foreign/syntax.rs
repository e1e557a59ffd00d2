//! Reads values in EDN and JSON.
//!
//! Accepts everything that Clojure prints, even what EDN readers reject (`#<Timeout …>`). Keeps numbers of any length
//! exactly.

use alloc::borrow::Cow;
use alloc::string::{String, ToString};
use alloc::vec::Vec;

use super::error::short;
use super::event::Datum;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Syntax {
    Edn,
    Json,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DataToken<'a> {
    Open(Nest),
    Close(char),
    /// The text between quotes, with escapes.
    Text(&'a str),
    /// A number or a word.
    Atom(&'a str),
    /// A tag, which says what type the next value has.
    Tag,
    /// The next value must be ignored.
    Discard,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Nest {
    Vector,
    List,
    Map,
    Set,
}

impl Nest {
    pub(super) fn close(self) -> char {
        match self {
            Self::Vector => ']',
            Self::List => ')',
            Self::Map | Self::Set => '}',
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ReadStop {
    /// The text ends within the value, or may continue.
    End,
    /// The text is invalid, for this reason.
    Wrong(String),
}

impl ReadStop {
    /// Returns the error message for a text that is complete.
    pub(super) fn message(self) -> String {
        match self {
            Self::End => "a value is missing".into(),
            Self::Wrong(cause) => cause,
        }
    }
}

/// The maximum depth of nested values, except in values that are skipped.
const DEPTH_MAX: u32 = 8;

#[derive(Clone)]
pub(super) struct Scanner<'a> {
    pub(super) syntax: Syntax,
    text: &'a str,
    at: usize,
    /// Whether the text is complete.
    is_last: bool,
}

impl<'a> Scanner<'a> {
    pub(super) fn new(syntax: Syntax, text: &'a str, is_last: bool) -> Self {
        Self { syntax, text, at: 0, is_last }
    }

    /// Returns the number of bytes that were read.
    pub(super) fn at(&self) -> usize {
        self.at
    }

    pub(super) fn rest(&self) -> &'a str {
        &self.text[self.at..]
    }

    /// Skips the next value, however deeply nested, and returns its text.
    pub(super) fn skip(&mut self) -> Result<&'a str, ReadStop> {
        let before = self.at;
        let mut open: Vec<char> = Vec::new();
        let mut values = 1_usize;
        while values > 0 {
            match self.token()? {
                DataToken::Open(nest) => {
                    open.push(nest.close());
                    continue;
                }
                DataToken::Close(found) if open.pop() != Some(found) => return Err(unmatched(found)),
                DataToken::Discard if open.is_empty() => {
                    values += 1;
                    continue;
                }
                DataToken::Tag | DataToken::Discard => continue,
                DataToken::Close(_) | DataToken::Text(_) | DataToken::Atom(_) => {}
            }
            values -= usize::from(open.is_empty());
        }
        Ok(&self.text[before..self.at])
    }

    /// Reads the first token of the next value. None if the surrounding value ends here.
    #[inline]
    pub(super) fn begin(&mut self, within: Option<Nest>) -> Result<Option<DataToken<'a>>, ReadStop> {
        loop {
            match self.token()? {
                DataToken::Tag => {}
                DataToken::Discard => {
                    self.skip()?;
                }
                DataToken::Close(found) if within.is_some_and(|nest| nest.close() == found) => return Ok(None),
                DataToken::Close(found) => return Err(unmatched(found)),
                token => return Ok(Some(token)),
            }
        }
    }

    pub(super) fn datum(&mut self) -> Result<Datum, ReadStop> {
        self.datum_within(None, DEPTH_MAX)?.ok_or(ReadStop::End)
    }

    /// Returns the value that a text consists of. None if the text is invalid, or has more than that.
    pub(super) fn only_datum(syntax: Syntax, text: &'a str) -> Option<Datum> {
        let mut scanner = Self::new(syntax, text, true);
        let datum = scanner.datum().ok()?;
        scanner.rest().trim().is_empty().then_some(datum)
    }

    fn datum_within(&mut self, within: Option<Nest>, depth: u32) -> Result<Option<Datum>, ReadStop> {
        self.begin(within)?.map(|token| self.datum_at(token, depth)).transpose()
    }

    /// Reads the rest of the value whose first token [`begin`](Self::begin) has returned.
    pub(super) fn datum_from(&mut self, token: DataToken<'_>) -> Result<Datum, ReadStop> {
        self.datum_at(token, DEPTH_MAX)
    }

    #[inline]
    fn datum_at(&mut self, token: DataToken<'_>, depth: u32) -> Result<Datum, ReadStop> {
        match token {
            DataToken::Text(raw) => Ok(Datum::Text(unescaped(raw)?.into_owned())),
            DataToken::Atom(word) => word.parse().map(Datum::Int).or_else(|_| atom(self.syntax, word)),
            DataToken::Open(nest) => self.collection(nest, depth),
            DataToken::Close(_) | DataToken::Tag | DataToken::Discard => Err(ReadStop::End),
        }
    }

    fn collection(&mut self, nest: Nest, depth: u32) -> Result<Datum, ReadStop> {
        let too_deep = || ReadStop::Wrong(format!("a value is nested deeper than {DEPTH_MAX} levels"));
        let depth = depth.checked_sub(1).ok_or_else(too_deep)?;
        let mut items = Vec::new();
        while let Some(item) = self.datum_within(Some(nest), depth)? {
            items.push(item);
        }
        Ok(match nest {
            Nest::Vector | Nest::List => Datum::List(items),
            Nest::Set => {
                items.sort_unstable();
                Datum::Set(items)
            }
            Nest::Map => {
                let mut entries = Vec::new();
                let mut items = items.into_iter();
                while let Some(key) = items.next() {
                    let missing = || ReadStop::Wrong(format!("`{}` has no value", short(&key.to_string())));
                    let value = items.next().ok_or_else(missing)?;
                    entries.push((key, value));
                }
                entries.sort_unstable();
                Datum::Map(entries)
            }
        })
    }

    /// Reads the next token. Skips blanks and comments.
    ///
    /// Most of the time of a check is spent here, so this handles brackets and plain words byte by byte.
    #[inline]
    fn token(&mut self) -> Result<DataToken<'a>, ReadStop> {
        let bytes = self.text.as_bytes();
        let separator = if self.syntax == Syntax::Json { b':' } else { b' ' };
        let is_separator = |byte: u8| byte == b' ' || byte == b',' || byte == separator;
        let mut start = self.at;
        while bytes.get(start).is_some_and(|byte| is_separator(*byte)) {
            start += 1;
        }
        let (token, end) = match bytes.get(start) {
            Some(b'[') => (DataToken::Open(Nest::Vector), start + 1),
            Some(b']') => (DataToken::Close(']'), start + 1),
            Some(b'"') => {
                self.at = start;
                self.text(1).map(|(token, length)| (token, start + length))?
            }
            Some(b'0'..=b'9' | b'a'..=b'z' | b':') => {
                let mut end = start + 1;
                while bytes.get(end).is_some_and(|byte| byte.is_ascii_digit() || byte.is_ascii_lowercase()) {
                    end += 1;
                }
                if !bytes.get(end).is_some_and(|byte| is_separator(*byte) || matches!(byte, b']' | b'}')) {
                    return self.any_token();
                }
                (DataToken::Atom(&self.text[start..end]), end)
            }
            _ => return self.any_token(),
        };
        self.at = end;
        Ok(token)
    }

    fn any_token(&mut self) -> Result<DataToken<'a>, ReadStop> {
        self.skip_blanks();
        let rest = self.rest();
        let first = rest.chars().next().ok_or(ReadStop::End)?;
        let (token, length) = match (first, self.syntax) {
            ('[', _) => (DataToken::Open(Nest::Vector), 1),
            ('{', _) => (DataToken::Open(Nest::Map), 1),
            ('(', Syntax::Edn) => (DataToken::Open(Nest::List), 1),
            (']' | '}', _) | (')', Syntax::Edn) => (DataToken::Close(first), 1),
            ('"', _) => self.text(1)?,
            ('#', Syntax::Edn) => self.dispatch()?,
            ('^', Syntax::Edn) => (DataToken::Discard, 1),
            // A character literal. The character may be one that otherwise ends a word.
            ('\\', Syntax::Edn) => {
                let own = 1 + rest.chars().nth(1).ok_or(ReadStop::End)?.len_utf8();
                let length = own + self.word_length(own)?;
                (DataToken::Atom(&rest[..length]), length)
            }
            _ => {
                let length = self.word_length(0)?;
                if length == 0 {
                    return Err(ReadStop::Wrong(format!("expected a value, not `{first}`")));
                }
                (DataToken::Atom(&rest[..length]), length)
            }
        };
        self.at += length;
        Ok(token)
    }

    /// Skips blanks and comments, including an incomplete comment at the end of the text.
    fn skip_blanks(&mut self) {
        loop {
            let rest = self.rest();
            let is_json = self.syntax == Syntax::Json;
            let after = rest.trim_start_matches(|c| is_blank(c) || c == ',' || (is_json && c == ':'));
            self.at = self.text.len() - after.len();
            if is_json || !after.starts_with(';') {
                return;
            }
            self.at = after.find('\n').map_or(self.text.len(), |end| self.at + end);
        }
    }

    /// Reads a token that begins with `#`.
    fn dispatch(&self) -> Result<(DataToken<'a>, usize), ReadStop> {
        let rest = self.rest();
        Ok(match rest[1..].chars().next().ok_or(ReadStop::End)? {
            '{' => (DataToken::Open(Nest::Set), 2),
            '(' => (DataToken::Open(Nest::List), 2),
            '_' | '^' => (DataToken::Discard, 2),
            '\'' => (DataToken::Tag, 2),
            // A regular expression.
            '"' => {
                let (_, length) = self.text(2)?;
                (DataToken::Atom(&rest[..length]), length)
            }
            // An object that can't be read back, such as `#<Timeout java.net.SocketTimeoutException: Read timed out>`.
            '<' => {
                let mut open = 0_u32;
                let end = rest.char_indices().find(|(_, c)| {
                    open = open + u32::from(*c == '<') - u32::from(*c == '>' && open > 0);
                    *c == '>' && open == 0
                });
                let length = end.ok_or(ReadStop::End)?.0 + 1;
                (DataToken::Atom(&rest[..length]), length)
            }
            '#' => {
                let length = 2 + self.word_length(2)?;
                (DataToken::Atom(&rest[..length]), length)
            }
            _ => match self.word_length(1)? {
                0 => return Err(ReadStop::Wrong("`#` needs a tag".into())),
                length => (DataToken::Tag, 1 + length),
            },
        })
    }

    /// Reads a text in quotes. `before` is the number of bytes up to and including the opening quote.
    fn text(&self, before: usize) -> Result<(DataToken<'a>, usize), ReadStop> {
        let rest = &self.rest()[before..];
        let mut is_escaped = false;
        let end = rest.bytes().position(|byte| {
            let is_end = byte == b'"' && !is_escaped;
            is_escaped = byte == b'\\' && !is_escaped;
            is_end
        });
        let end = end.ok_or(ReadStop::End)?;
        Ok((DataToken::Text(&rest[..end]), before + end + 1))
    }

    fn word_length(&self, from: usize) -> Result<usize, ReadStop> {
        let rest = &self.rest()[from..];
        let is_json = self.syntax == Syntax::Json;
        let ends = |c: char| {
            c.is_whitespace()
                || matches!(c, ',' | '"' | '[' | ']' | '{' | '}')
                || if is_json { c == ':' } else { matches!(c, ';' | '(' | ')') }
        };
        match rest.find(ends) {
            Some(length) => Ok(length),
            None if self.is_last => Ok(rest.len()),
            None => Err(ReadStop::End),
        }
    }
}

fn unmatched(close: char) -> ReadStop {
    ReadStop::Wrong(format!("unmatched `{close}`"))
}

/// Converts a number or a word. The value of a keyword is its name.
fn atom(syntax: Syntax, word: &str) -> Result<Datum, ReadStop> {
    if let Some(number) = whole_number(syntax, word) {
        return Ok(number);
    }
    match (word, syntax) {
        ("nil", Syntax::Edn) | ("null", Syntax::Json) => Ok(Datum::Nil),
        ("true", _) => Ok(Datum::Bool(true)),
        ("false", _) => Ok(Datum::Bool(false)),
        (_, Syntax::Edn) => Ok(Datum::Other(word.strip_prefix(':').unwrap_or(word).into())),
        (_, Syntax::Json) => {
            let is_number = word.starts_with(|c: char| c == '-' || c.is_ascii_digit());
            // Python writes NaN and Infinity.
            if is_number || matches!(word, "NaN" | "Infinity") {
                return Ok(Datum::Other(word.into()));
            }
            Err(ReadStop::Wrong(format!("`{}` is not valid JSON", short(word))))
        }
    }
}

/// Parses a whole number, so that equal numbers become equal data however they are written. Keeps numbers of any
/// length.
fn whole_number(syntax: Syntax, word: &str) -> Option<Datum> {
    let word = if syntax == Syntax::Edn { word.strip_suffix('N').unwrap_or(word) } else { word };
    // JSON has only one type of number, so 1.0 equals 1 in every form.
    let word = match word.split_once('.') {
        Some((whole, decimals)) if !decimals.is_empty() && decimals.bytes().all(|digit| digit == b'0') => whole,
        _ => word,
    };
    let digits = word.strip_prefix(['+', '-']).unwrap_or(word);
    if digits.is_empty() || !digits.bytes().all(|digit| digit.is_ascii_digit()) {
        return None;
    }
    let sign = if word.starts_with('-') { "-" } else { "" };
    let long = || Datum::Other(format!("{sign}{}", digits.trim_start_matches('0')));
    Some(word.parse().map_or_else(|_| long(), Datum::Int))
}

fn unescaped(raw: &str) -> Result<Cow<'_, str>, ReadStop> {
    if !raw.contains('\\') {
        return Ok(Cow::Borrowed(raw));
    }
    let mut units: Vec<u16> = Vec::with_capacity(raw.len());
    let mut rest = raw.chars();
    while let Some(c) = rest.next() {
        let plain = if c == '\\' {
            match rest.next() {
                Some('n') => '\n',
                Some('r') => '\r',
                Some('t') => '\t',
                Some('b') => '\u{8}',
                Some('f') => '\u{c}',
                Some(plain @ ('"' | '\\' | '/')) => plain,
                Some('u') => {
                    let digits = rest.as_str().get(..4);
                    let unit = digits.and_then(|digits| u16::from_str_radix(digits, 16).ok());
                    units.push(
                        unit.ok_or_else(|| ReadStop::Wrong("`\\u` needs four hex digits, as in `\\u00e9`".into()))?,
                    );
                    rest = rest.as_str()[4..].chars();
                    continue;
                }
                other => {
                    let what = other.map_or(String::new(), String::from);
                    return Err(ReadStop::Wrong(format!("unknown escape `\\{what}`")));
                }
            }
        } else {
            c
        };
        units.extend(plain.encode_utf16(&mut [0; 2]).iter());
    }
    // Replace unpaired surrogates.
    Ok(Cow::Owned(String::from_utf16_lossy(&units)))
}

/// Whether a character is blank. Some editors begin a text with an invisible byte order mark.
pub(super) fn is_blank(c: char) -> bool {
    c.is_whitespace() || c == '\u{feff}'
}

pub(super) fn lines_in(text: &str) -> u64 {
    text.bytes().filter(|byte| *byte == b'\n').count() as u64
}
