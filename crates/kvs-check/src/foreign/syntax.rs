//! The two notations of histories, JSON and Clojure's EDN, and the ways in which a text can break them.

use alloc::string::String;

/// The maximum nesting depth of a parsed value, which bounds the recursion. Skipped values may be nested deeper.
pub(super) const DEPTH_MAX: u32 = 8;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Syntax {
    Edn,
    Json,
}

impl Syntax {
    /// Removes leading blanks. Commas count as blanks, and so do the colons of JSON.
    pub(super) fn trim_separators(self, text: &str) -> &str {
        text.trim_start_matches(|c| is_blank(c) || c == ',' || (self == Self::Json && c == ':'))
    }

    pub(super) fn ends_word(self, c: char) -> bool {
        match c {
            ',' | '"' | '[' | ']' | '{' | '}' => true,
            ':' => self == Self::Json,
            ';' | '(' | ')' => self == Self::Edn,
            _ => c.is_whitespace(),
        }
    }

    fn example_operation(self) -> &'static str {
        match self {
            Self::Edn => "{:process 0, :type :invoke, …}",
            Self::Json => "{\"process\": 0, \"type\": \"invoke\", …}",
        }
    }
}

/// Why the text at a scanner's position is not the value that was expected.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum ScanError {
    /// The text ends before the value does. If more input follows, the caller can try again with it.
    #[error("a value is missing")]
    Incomplete,
    #[error("expected a value, not `{0}`")]
    ExpectedValue(char),
    #[error("unmatched `{0}`")]
    UnmatchedBracket(char),
    #[error("a value is nested deeper than {DEPTH_MAX} levels")]
    TooDeep,
    #[error("`{0}` has no value")]
    KeyWithoutValue(String),
    #[error("`#` needs a tag")]
    MissingTag,
    #[error("`{0}` is not valid JSON")]
    InvalidJson(String),
    #[error("a string needs straight double quotes (\"), not those of {0}")]
    WrongQuotes(String),
    #[error("expected the name of a field, not `{0}`: write a number without separators, and a text in quotes")]
    NumberAsField(String),
    #[error("`\\u` needs four hex digits, as in `\\u00e9`")]
    InvalidUnicodeEscape,
    #[error("unknown escape `\\{0}`")]
    UnknownEscape(String),
    #[error("expected a map such as {}, not `{found}`", .syntax.example_operation())]
    ExpectedMap { syntax: Syntax, found: String },
    #[error("a transaction must be a list of [r key value], [w key value] and [append key value]")]
    MalformedTransaction,
    #[error("a transaction has r, w and append, but no `{0}`")]
    UnknownRequest(String),
    #[error("unexpected `{0}` after the end of the history")]
    TrailingText(char),
}

/// Removes the leading colon from a keyword such as `:read`. Other words are returned unchanged.
pub(super) fn keyword_name(word: &str) -> &str {
    word.strip_prefix(':').unwrap_or(word)
}

/// Whether a character is whitespace, or the byte order mark that some editors put at the start of a file.
pub(super) fn is_blank(c: char) -> bool {
    c.is_whitespace() || c == '\u{feff}'
}
