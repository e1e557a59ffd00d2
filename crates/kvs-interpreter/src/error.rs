//! Errors and source positions.
//!
//! An [`Error`] is a message about a position in the file that the reader edits. A [`Trap`] wraps an error that stops a
//! running program. The reader can't see the code of other files, such as the interpreter's standard library, so an
//! error there starts out at [`SourcePosition::HIDDEN`], and is moved to a visible call site as it propagates.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

/// The maximum number of errors that are reported at once.
const ERRORS_MAX: usize = 5;
/// The message for a type that can't be inferred. [`Error::is_independent`] recognizes such errors by this message.
const ANNOTATIONS_NEEDED: &str = "type annotations needed; write the type out, as in `let x: u32`";

pub(crate) type Result<T> = core::result::Result<T, Error>;

/// A mistake in the source code, or a use of Rust that the interpreter doesn't cover.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("line {line}: {message}")]
pub struct Error {
    /// The line number, starting at 1.
    pub line: u32,
    /// The column in characters, starting at 1.
    pub column: u32,
    /// One sentence that starts in lowercase and has no final period.
    pub message: String,
    /// More errors in the same file, in source order. Their own `further` lists are empty.
    pub further: Box<[Self]>,
}

impl Error {
    /// Creates an error at the beginning of a line.
    pub fn in_line(line: u32, message: impl Into<String>) -> Self {
        SourcePosition { line, column: 1 }.error(message)
    }

    /// Iterates over this error and then the [`further`](Self::further) errors.
    pub fn all(&self) -> impl Iterator<Item = &Self> {
        [self].into_iter().chain(&self.further)
    }

    /// Combines up to [`ERRORS_MAX`] errors, at most one per line. Returns the topmost error, with the rest in
    /// `further`.
    pub(crate) fn first_of(errors: Vec<Self>) -> Option<Self> {
        let mut sorted: Vec<Self> = Vec::new();
        for error in errors {
            if sorted.len() < ERRORS_MAX
                && let Err(index) = sorted.binary_search_by_key(&error.line, |known| known.line)
            {
                sorted.insert(index, error);
            }
        }

        let mut sorted = sorted.into_iter();
        let first = sorted.next()?;
        Some(Self {
            further: sorted.collect(),
            ..first
        })
    }

    /// Whether this error is worth reporting after an earlier error in the same function. A failure to infer a type
    /// isn't, because the earlier error may have caused it.
    pub(crate) fn is_independent(&self) -> bool {
        self.message != ANNOTATIONS_NEEDED
    }

    pub(crate) fn position(&self) -> SourcePosition {
        SourcePosition {
            line: self.line,
            column: self.column,
        }
    }

    /// Moves the error to `caller` if its own position is [hidden](SourcePosition::HIDDEN).
    pub(crate) fn or_at(self, caller: SourcePosition) -> Self {
        if self.line == SourcePosition::HIDDEN.line {
            Self {
                line: caller.line,
                column: caller.column,
                ..self
            }
        } else {
            self
        }
    }
}

/// A position in the file that the reader edits. Lines and columns start at 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct SourcePosition {
    pub(crate) line: u32,
    pub(crate) column: u32,
}

impl SourcePosition {
    /// Stands for any position that the reader can't see: in the library, or in another file of the store.
    pub(crate) const HIDDEN: Self = Self { line: 0, column: 0 };
    pub(crate) const START: Self = Self { line: 1, column: 1 };

    pub(crate) fn error(self, message: impl Into<String>) -> Error {
        Error {
            line: self.line,
            column: self.column,
            message: message.into(),
            further: Box::default(),
        }
    }

    pub(crate) fn annotations_needed(self) -> Error {
        self.error(ANNOTATIONS_NEEDED)
    }

    /// Returns the error for code that may be valid Rust, but that the interpreter doesn't support.
    pub(crate) fn not_covered(self, what: &str) -> Error {
        self.error(format!("the interpreter doesn't cover {what}"))
    }
}

/// Returns words such as "1 field" or "2 fields".
pub(crate) fn counted(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

/// A range of source code. `end` is exclusive.
#[derive(Clone, Copy)]
pub(crate) struct SourceSpan {
    pub(crate) start: SourcePosition,
    pub(crate) end: SourcePosition,
}

impl SourceSpan {
    pub(crate) fn contains(self, at: SourcePosition) -> bool {
        self.start <= at && at < self.end
    }
}

/// A run-time error that stops the interpreted program.
#[derive(Clone, Debug)]
pub(crate) struct Trap {
    /// Whether the compiled program would have panicked or hung here. If not, the code is invalid or unsupported.
    pub(crate) is_panic: bool,
    /// Whether the program exceeded a resource limit. If so, it may have stopped far from the code that is to blame.
    ///
    /// An endless loop sets both `is_limit` and `is_panic`, whereas an oversized message sets only `is_limit`.
    pub(crate) is_limit: bool,
    pub(crate) error: Box<Error>,
}

pub(crate) type TrapResult<T> = core::result::Result<T, Trap>;

impl Trap {
    pub(crate) fn panic(message: impl Into<String>) -> Self {
        Self {
            is_panic: true,
            is_limit: false,
            error: SourcePosition::HIDDEN.error(message).into(),
        }
    }

    pub(crate) fn not_covered(what: &str) -> Self {
        SourcePosition::HIDDEN.not_covered(what).into()
    }

    /// Returns the trap for a `u128` that doesn't fit into an `i128`, in which the interpreter keeps all integers.
    pub(crate) fn large_u128() -> Self {
        Self::not_covered("a `u128` of 2¹²⁷ or more")
    }

    /// Returns the trap for using too much time or memory. `what` completes "the interpreter doesn't cover …".
    pub(crate) fn limit_exceeded(what: &str) -> Self {
        Self::not_covered(what).at_limit()
    }

    /// Marks this trap as caused by a resource limit.
    pub(crate) fn at_limit(self) -> Self {
        Self { is_limit: true, ..self }
    }

    pub(crate) fn moved_to(mut self, at: SourcePosition) -> Self {
        self.error.line = at.line;
        self.error.column = at.column;
        self
    }

    /// Returns the trap for a value that doesn't have the shape of its type, such as the target of a dangling
    /// reference. This only happens in programs that rustc's borrow checker would reject.
    pub(crate) fn invalid() -> Self {
        SourcePosition::HIDDEN
            .error("this uses a value that doesn't exist yet, or no longer; rustc would reject it")
            .into()
    }

    pub(crate) fn or_at(self, caller: SourcePosition) -> Self {
        Self {
            error: self.error.or_at(caller).into(),
            ..self
        }
    }
}

impl From<Error> for Trap {
    fn from(error: Error) -> Self {
        Self {
            is_panic: false,
            is_limit: false,
            error: error.into(),
        }
    }
}
