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
    /// A text.
    Text(String),
    /// An ordered list of values.
    List(Vec<Datum>),
    /// A set of values.
    Set(Vec<Datum>),
    /// Keys with their values, in order of the keys.
    Map(Vec<(Datum, Datum)>),
    /// A word (`timed-out`), a longer number, or anything else as it is written.
    Other(String),
}

impl Datum {
    pub(crate) fn word(&self) -> Option<&str> {
        match self {
            Self::Text(word) | Self::Other(word) => Some(word),
            _ => None,
        }
    }

    /// Returns the two items of a list of two.
    pub fn pair(&self) -> Option<[&Self; 2]> {
        let Self::List(items) = self else { return None };
        if let [first, second] = &items[..] { Some([first, second]) } else { None }
    }
}

impl fmt::Display for Datum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let list = |f: &mut fmt::Formatter<'_>, open: &str, items: &[Self], close: &str| {
            f.write_str(open)?;
            for (index, item) in items.iter().enumerate() {
                write!(f, "{}{item}", if index == 0 { "" } else { " " })?;
            }
            f.write_str(close)
        };
        match self {
            Self::Nil => f.write_str("nil"),
            Self::Bool(value) => write!(f, "{value}"),
            Self::Int(value) => write!(f, "{value}"),
            Self::Text(text) => write_string(f, text),
            Self::List(items) => list(f, "[", items, "]"),
            Self::Set(items) => list(f, "#{", items, "}"),
            Self::Map(entries) => {
                f.write_str("{")?;
                for (index, (key, value)) in entries.iter().enumerate() {
                    write!(f, "{}{key} {value}", if index == 0 { "" } else { ", " })?;
                }
                f.write_str("}")
            }
            Self::Other(text) => f.write_str(text),
        }
    }
}

fn write_string(f: &mut fmt::Formatter<'_>, text: &str) -> fmt::Result {
    f.write_str("\"")?;
    for c in text.chars() {
        match c {
            '"' => f.write_str("\\\""),
            '\\' => f.write_str("\\\\"),
            '\n' => f.write_str("\\n"),
            '\r' => f.write_str("\\r"),
            '\t' => f.write_str("\\t"),
            // Some readers treat these as line ends.
            c if c.is_control() || matches!(c, '\u{2028}' | '\u{2029}') => write!(f, "\\u{:04x}", u32::from(c)),
            c => f.write_char(c),
        }?;
    }
    f.write_str("\"")
}
