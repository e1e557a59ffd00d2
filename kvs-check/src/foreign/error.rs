use alloc::string::String;
use core::fmt;

/// Why a text can't be read as a history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    /// The line number, from 1.
    pub line: u64,
    /// The reason, in a sentence.
    pub cause: String,
}

impl Error {
    pub(super) fn new(line: u64, cause: impl Into<String>) -> Self {
        Self { line, cause: cause.into() }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.cause)
    }
}

impl core::error::Error for Error {}

/// The maximum length of a line or an operation, in bytes.
pub(super) const LENGTH_MAX: usize = 1 << 20;

pub(super) fn too_long(line: u64) -> Error {
    Error::new(line, format!("this operation is longer than {LENGTH_MAX} bytes"))
}

/// Says that no model fits a history, and how that shows.
pub(super) fn unknown_workload(sign: &str) -> String {
    format!(
        "this workload is not supported: {sign}. The checker knows registers, key-value stores, counters and \
         transactions"
    )
}

pub(super) fn short(text: &str) -> String {
    const CHARACTERS: usize = 60;
    match text.char_indices().nth(CHARACTERS) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.into(),
    }
}
