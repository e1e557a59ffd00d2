//! The dynamically typed values that appear in recorded histories, and how they are printed.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt::{self, Write as _};

/// A value of a history, displayed as in Jepsen's EDN format.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Datum {
    /// `nil` or `null`, or no value at all.
    Nil,
    /// `true` or `false`.
    Bool(bool),
    /// A whole number that fits into 64 bits.
    Int(i64),
    /// A string.
    Text(String),
    /// An ordered list of values.
    List(Vec<Datum>),
    /// A set of values.
    Set(Vec<Datum>),
    /// Keys with their values, in order of the keys.
    Map(Vec<(Datum, Datum)>),
    /// Anything else, kept as it was written: a keyword such as `timed-out`, or a number that doesn't fit `Int`.
    Other(String),
}

impl Datum {
    /// Returns the content of a string or of a bare word, so that `"ok"` and `ok` can be treated alike.
    pub(crate) fn as_word(&self) -> Option<&str> {
        match self {
            Self::Text(word) | Self::Other(word) => Some(word),
            _ => None,
        }
    }

    /// Returns both items if this is a list of exactly two.
    pub fn as_pair(&self) -> Option<[&Self; 2]> {
        let Self::List(items) = self else { return None };
        if let [first, second] = &items[..] {
            Some([first, second])
        } else {
            None
        }
    }
}

impl fmt::Display for Datum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nil => f.write_str("nil"),
            Self::Bool(value) => write!(f, "{value}"),
            Self::Int(value) => write!(f, "{value}"),
            Self::Text(text) => write_string(f, text),
            Self::List(items) => write_list(f, "[", items, "]"),
            Self::Set(items) => write_list(f, "#{", items, "}"),
            Self::Map(entries) => write_map(f, entries),
            Self::Other(text) => f.write_str(text),
        }
    }
}

fn write_list(f: &mut fmt::Formatter<'_>, open: &str, items: &[Datum], close: &str) -> fmt::Result {
    f.write_str(open)?;
    for (index, item) in items.iter().enumerate() {
        if index > 0 {
            f.write_str(" ")?;
        }
        write!(f, "{item}")?;
    }
    f.write_str(close)
}

fn write_map(f: &mut fmt::Formatter<'_>, entries: &[(Datum, Datum)]) -> fmt::Result {
    f.write_str("{")?;
    for (index, (key, value)) in entries.iter().enumerate() {
        if index > 0 {
            f.write_str(", ")?;
        }
        write!(f, "{key} {value}")?;
    }
    f.write_str("}")
}

/// Writes `text` in quotes, escaped so that it stays on one line.
fn write_string(f: &mut fmt::Formatter<'_>, text: &str) -> fmt::Result {
    f.write_str("\"")?;
    for c in text.chars() {
        match c {
            '"' => f.write_str("\\\""),
            '\\' => f.write_str("\\\\"),
            '\n' => f.write_str("\\n"),
            '\r' => f.write_str("\\r"),
            '\t' => f.write_str("\\t"),
            // Some parsers treat the Unicode line and paragraph separators as line ends, so escape them as well.
            c if c.is_control() || matches!(c, '\u{2028}' | '\u{2029}') => write!(f, "\\u{:04x}", u32::from(c)),
            c => f.write_char(c),
        }?;
    }
    f.write_str("\"")
}
