//! Mistakes in a text, and the ways in which a step can end early.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

/// A mistake in a text, or a part of it that the interpreter doesn't cover.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("line {line}: {message}")]
pub struct Error {
    /// The line, from 1.
    pub line: u32,
    /// The character in that line, from 1.
    pub column: u32,
    /// One sentence, without a capital and a full stop.
    pub message: String,
    /// Some further mistakes of the same text, in its order. They have no further ones themselves.
    pub further: Box<[Self]>,
}

/// The most mistakes that are shown at once.
const ERRORS_MAX: usize = 5;
const ANNOTATIONS_NEEDED: &str = "type annotations needed; write the type out, as in `let x: u32`";

pub(crate) type Result<T> = core::result::Result<T, Error>;

impl Error {
    /// Returns a mistake at the beginning of a line.
    pub fn in_line(line: u32, message: impl Into<String>) -> Self {
        Position { line, column: 1 }.error(message)
    }

    /// Returns this mistake, and then the [`further`](Self::further) ones.
    pub fn all(&self) -> impl Iterator<Item = &Self> {
        [self].into_iter().chain(&self.further)
    }

    /// Returns the first of these mistakes in the text, with some of the others. A line gets only one.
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
        Some(Self { further: sorted.collect(), ..first })
    }

    /// Whether it would still be reported after the reader fixes an earlier mistake in the same function.
    pub(crate) fn is_independent(&self) -> bool {
        self.message != ANNOTATIONS_NEEDED
    }

    pub(crate) fn position(&self) -> Position {
        Position { line: self.line, column: self.column }
    }

    /// Moves an error in code that the reader can't see to the place where the reader's code calls it.
    pub(crate) fn or_at(self, caller: Position) -> Self {
        if self.line == Position::HIDDEN.line {
            Self { line: caller.line, column: caller.column, ..self }
        } else {
            self
        }
    }
}

/// A place in the reader's text.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Position {
    pub(crate) line: u32,
    pub(crate) column: u32,
}

impl Position {
    /// Any place in the library, or in another file of the store.
    pub(crate) const HIDDEN: Self = Self { line: 0, column: 0 };
    pub(crate) const START: Self = Self { line: 1, column: 1 };

    pub(crate) fn error(self, message: impl Into<String>) -> Error {
        Error { line: self.line, column: self.column, message: message.into(), further: Box::default() }
    }

    pub(crate) fn annotations_needed(self) -> Error {
        self.error(ANNOTATIONS_NEEDED)
    }

    /// Refuses something that may well be Rust.
    pub(crate) fn not_covered(self, what: &str) -> Error {
        self.error(format!("the interpreter doesn't cover {what}"))
    }
}

/// Returns words such as "1 field" or "2 fields".
pub(crate) fn counted(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

/// A part of the reader's text, up to just before `end`.
#[derive(Clone, Copy)]
pub(crate) struct Span {
    pub(crate) start: Position,
    pub(crate) end: Position,
}

impl Span {
    pub(crate) fn contains(self, at: Position) -> bool {
        self.start <= at && at < self.end
    }
}

/// The reason why a step has ended early.
#[derive(Clone, Debug)]
pub(crate) struct Trap {
    /// Whether the compiled program would have panicked or hung here. If not, this is a mistake in the text.
    pub(crate) is_panic: bool,
    /// Whether the text has used too much of something. The place at which that shows is then a matter of chance.
    pub(crate) is_limit: bool,
    pub(crate) error: Box<Error>,
}

pub(crate) type Trapping<T> = core::result::Result<T, Trap>;

impl Trap {
    pub(crate) fn panic(message: impl Into<String>) -> Self {
        Self { is_panic: true, is_limit: false, error: Position::HIDDEN.error(message).into() }
    }

    pub(crate) fn not_covered(what: &str) -> Self {
        Position::HIDDEN.not_covered(what).into()
    }

    pub(crate) fn large_u128() -> Self {
        Self::not_covered("a `u128` of 2¹²⁷ or more")
    }

    /// Refuses to use that much time or memory.
    pub(crate) fn too_much(what: &str) -> Self {
        Self::not_covered(what).at_limit()
    }

    pub(crate) fn at_limit(self) -> Self {
        Self { is_limit: true, ..self }
    }

    pub(crate) fn moved_to(mut self, at: Position) -> Self {
        (self.error.line, self.error.column) = (at.line, at.column);
        self
    }

    /// A value doesn't have the shape of its type. Only a program that the borrow checker rejects gets that far.
    pub(crate) fn invalid() -> Self {
        Position::HIDDEN.error("this uses a value that doesn't exist yet, or no longer; rustc would reject it").into()
    }

    pub(crate) fn or_at(self, caller: Position) -> Self {
        Self { error: self.error.or_at(caller).into(), ..self }
    }
}

impl From<Error> for Trap {
    fn from(error: Error) -> Self {
        Self { is_panic: false, is_limit: false, error: error.into() }
    }
}
