//! The errors from reading and judging a history file, and helpers that keep their messages short and uniform.

use alloc::string::{String, ToString};
use core::fmt;

use crate::Datum;

/// The maximum length of a line or an operation, in bytes. It bounds how much text is buffered while parsing.
pub(super) const LENGTH_MAX: usize = 1 << 20;

/// The maximum number of characters that an error message quotes from the input.
const EXCERPT_MAX: usize = 60;

/// Why a history can't be read or judged.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {cause}")]
pub struct Error {
    /// The line number, counting from 1.
    pub line: u64,
    /// The reason, in a sentence.
    pub cause: String,
}

impl Error {
    pub(super) fn new(line: u64, cause: impl fmt::Display) -> Self {
        Self {
            line,
            cause: cause.to_string(),
        }
    }

    /// Creates an error about the history as a whole. It is reported at the first line.
    pub(super) fn general(cause: impl fmt::Display) -> Self {
        Self::new(1, cause)
    }

    pub(super) fn too_long(line: u64) -> Self {
        Self::new(line, format!("this operation is longer than {LENGTH_MAX} bytes"))
    }
}

/// Why a string is not a valid value for a field of [`CheckOptions`](super::CheckOptions).
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CheckOptionError {
    /// The string is not the name of a model.
    #[error("unknown model `{found}`: expected one of {expected}")]
    Model {
        /// The invalid string, shortened if it is long.
        found: String,
        /// The valid names.
        expected: String,
    },
    /// The string is not the name of a [`KeySource`](super::KeySource), which says where a history writes its keys.
    #[error("expected {expected}, not `{found}`")]
    Keys {
        /// The invalid string, shortened if it is long.
        found: String,
        /// The valid names.
        expected: String,
    },
    /// The string is not a single EDN value.
    #[error("`{found}` is not a value such as nil, true, 3, \"text\" or [1 2]")]
    Initial {
        /// The invalid string, shortened if it is long.
        found: String,
    },
}

/// Returns the message for a history that no model fits. `evidence` says what doesn't fit.
pub(super) fn unsupported_workload(evidence: &str) -> String {
    format!(
        "this workload is not supported: {evidence}. The checker knows registers, key-value stores, counters and \
         transactions"
    )
}

/// Returns the message for a return that has `returned` where its call has `called`.
pub(super) fn contradicts_call(call_line: u64, called: &str, returned: &str) -> String {
    format!("a return must match its call, but this one has {returned} where line {call_line} has {called}")
}

/// Shortens a piece of the input so that an error message can quote it.
pub(super) fn excerpt(text: &str) -> String {
    match text.char_indices().nth(EXCERPT_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.into(),
    }
}

/// Writes a value in EDN, shortened like an [`excerpt`].
pub(super) fn datum_excerpt(datum: &Datum) -> String {
    excerpt(&datum.to_string())
}
