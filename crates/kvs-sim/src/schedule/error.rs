//! The errors of the schedule parser. Their messages are written for the schedule's author.

use alloc::string::String;

use kvs_process::model::TooLong;
use kvs_process::store::{OptionError, UnknownStore};

use super::LANGUAGE_VERSION;

/// Why a text is not a valid schedule.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}, column {column}: {problem}")]
pub struct ParseError {
    /// The line number, counting from 1.
    pub line: u32,
    /// The column, counting characters from 1.
    pub column: u32,
    /// What is wrong at that position.
    pub problem: ParseProblem,
}

impl ParseError {
    /// Creates an error about a line as a whole, rather than one of its tokens.
    pub(super) fn at_line_start(line: u32, problem: ParseProblem) -> Self {
        Self {
            line,
            column: 1,
            problem,
        }
    }
}

/// A problem in the text of a schedule.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ParseProblem {
    /// A token is not what the grammar expects.
    #[error("expected {expected}, not {found}")]
    Expected {
        /// What was expected.
        expected: String,
        /// What was found.
        found: String,
    },
    /// A key or value is too long.
    #[error(transparent)]
    TooLong(#[from] TooLong),
    /// The `version` line names a later version of the language.
    #[error(
        "this schedule is in version {0} of the language, and this release reads only up to version \
         {LANGUAGE_VERSION}: use a later release"
    )]
    LaterVersion(u32),
    /// The `zoo` line names an unknown store.
    #[error(transparent)]
    UnknownStore(#[from] UnknownStore),
    /// The store has no option with this name.
    #[error("the store `{store}` has no option `{name}`; {hint}")]
    UnknownOption {
        /// The store's name.
        store: &'static str,
        /// The given name.
        name: String,
        /// Where to find the right name.
        hint: String,
    },
    /// An option has an invalid value, or no effect.
    #[error(transparent)]
    Option(#[from] OptionError),
    /// The line ended before the closing quotation mark of a text.
    #[error("this text has no closing quotation mark")]
    OpenQuote,
    /// A text begins with a straight quotation mark and ends with a curly one, or the other way around.
    #[error("this text has a straight quotation mark at one end, and a curly one at the other: use \" for both")]
    MixedQuotes,
    /// A keyword or a unit has capital letters. The field is the word in lowercase.
    #[error("keywords are lowercase: write `{0}`")]
    UpperCase(String),
    /// Something like `–>` stands in place of `->`, and would become part of a key or value.
    #[error("write an arrow as `->`, with one plain hyphen; if it is part of a key or value, put that in quotes")]
    NotAnArrow,
    /// An unquoted key or value ends with a semicolon.
    #[error("a statement ends without `;`; if it is part of a key or value, put that in quotes")]
    Semicolon,
    /// A `#` before a number begins a comment that hides a server or an expectation.
    #[error("this `#` makes the rest of the line a comment: put the value in quotes, or a space after the `#`")]
    NumberSign,
    /// An unquoted word has an invisible character.
    #[error("there is an invisible character here (U+{:04X}): delete it", u32::from(*.0))]
    Invisible(char),
    /// The text has been decoded with the wrong encoding.
    #[error("this is not text in UTF-8: save the file as UTF-8")]
    NotUtf8,
    /// A line has a line break other than LF or CRLF, which would hide the statement after it.
    #[error("this is not an ordinary line break (U+{:04X}): end each line with LF or CRLF", u32::from(*.0))]
    LineBreak(char),
    /// A backslash in a quoted text was not followed by a valid escape sequence.
    #[error("`\\` may be followed by \", \\, n, t or u{{…}} only")]
    BadEscape,
    /// A header line, such as `seed`, was found after the first statement. The field is its keyword.
    #[error("`{0}` belongs to the header, which must come before the first statement")]
    LateHeader(String),
    /// A line or parameter that may appear only once is repeated.
    #[error("`{0}` is given twice")]
    Duplicate(String),
    /// More than one `fix` or `instead` line was found. Such a line splits the schedule into two parts, and a third is
    /// not supported.
    #[error("a schedule has at most two parts: only one `fix` or `instead`")]
    ThirdPart,
    /// A `right` or `wrong` answer was found without an `ask` directly above it.
    #[error("an answer must follow its `ask`")]
    StrayAnswer,
    /// A `goal` or `done` line was found without a `task` directly above it.
    #[error("`goal` and `done` must follow their `task`, before its solution")]
    StrayGoal,
    /// The `goal` lines below a `task` are missing, so nothing says when the task is solved.
    #[error("this task needs at least one `goal` below it, such as `goal Bob none`")]
    NoGoal,
    /// A caption, another task or a second question was found after a `task`, where only its solution and one question
    /// are allowed.
    #[error("a task ends its part: it can be followed only by its solution, one `ask`, and then `fix`")]
    AfterTask,
    /// A `set` line was found outside the solution of a task, or with a value that no `setting` offers to the reader.
    #[error("`set` must be in the solution of a task, and choose a value that a `setting` offers")]
    StraySet,
    /// The scene has too many settings and sliders.
    #[error("a scene can have at most two `setting` or `dial` lines in total")]
    TooManyControls,
    /// The answers below an `ask` are invalid: exactly one must be `right`, and at least one `wrong`.
    #[error("this line needs one `right` answer and at least one `wrong` one below it")]
    InvalidAnswers,
    /// A line was found that is not allowed in a puzzle: either a statement that the reader couldn't play as a move,
    /// such as `run 1s`, or a `fix` or `instead` line.
    #[error(
        "time stands still in a puzzle, and it has only one part: use a request without `expect`, deliver, exchange, \
         duplicate, drop, fire, reboot, crash, restart, wipe, clock, say or expect"
    )]
    NotAMove,
    /// The header has lines that apply only to puzzles, but the schedule is not a puzzle.
    #[error("`allow`, `auto` and `finish` need a `puzzle` below them")]
    NoPuzzle,
    /// The figure takes the place of the stage, although the scene needs that.
    #[error("`code`, a person's button and a task without buttons need the stage: remove `alone` from `figure`")]
    NeedsStage,
    /// The `zoo` line, which chooses the store, came too late: an earlier line already refers to the store's nodes,
    /// messages, fields or options.
    #[error("`zoo` must come before `hide`, `card`, `button`, `setting`, `dial`, `allow`, `auto` and `finish`")]
    LateZoo,
}
