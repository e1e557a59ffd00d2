//! The errors that are reported to the author of a scene.
//!
//! Only [`Mistake`] is public. The other types say what is wrong but not where, and become the message of a `Mistake`
//! once they reach a caller that knows which line to blame.

use std::fmt::{self, Display};

use kvs_player::CommandError;
use kvs_sim::schedule::{LineError, ParseError};

use crate::workbench::TaskError;

/// An error in a scene or in one of its files, with its location.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct Mistake {
    /// The path of the file, as it is written in the scene. `None` if the mistake is in the scene itself.
    pub file: Option<String>,
    /// The line number, counting from 1.
    pub line: u32,
    /// The column in characters, counting from 1.
    pub column: u32,
    /// What is wrong. Like a compiler's message, it begins in lowercase and has no final period.
    pub message: String,
}

impl Mistake {
    /// Creates a mistake at the start of a line of the scene.
    pub fn new(line: u32, message: impl Display) -> Self {
        Self {
            file: None,
            line,
            column: 1,
            message: message.to_string(),
        }
    }

    /// Converts an error that the interpreter has found in the file at `path`. If it has found several errors, the
    /// others are appended to the message, one per line.
    pub fn in_file(path: &str, error: kvs_interpreter::Error) -> Self {
        let mut message = error.message;
        for further in error.further {
            message = format!("{message}\n{}", Self::in_file(path, further));
        }
        Self {
            file: Some(path.into()),
            line: error.line,
            column: error.column,
            message,
        }
    }
}

impl Display for Mistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            file,
            line,
            column,
            message,
        } = self;
        match file {
            Some(file) => write!(f, "{file}:{line}:{column}: {message}"),
            None => write!(f, "line {line} of the schedule: {message}"),
        }
    }
}

impl From<ParseError> for Mistake {
    fn from(ParseError { line, column, problem }: ParseError) -> Self {
        Self {
            column,
            ..Self::new(line, problem)
        }
    }
}

impl From<LineError> for Mistake {
    fn from(LineError { line, problem }: LineError) -> Self {
        Self::new(line, problem)
    }
}

/// Why a reader can't play a scene or win its task as the author intended.
#[derive(Debug, thiserror::Error)]
pub(super) enum PlayError {
    #[error(transparent)]
    Command(#[from] CommandError),
    #[error("the figure `{figure}` only says “{placeholder}” Choose another figure, or remove this line")]
    EmptyFigure {
        figure: &'static str,
        placeholder: &'static str,
    },
    #[error("`fill` takes no time, so the next text would stand above empty servers: add `settle` after this line")]
    UnfinishedFill,
    #[error("this verdict comes before the request in line {0} has an answer: add `settle` or `run 1s` between them")]
    PrematureVerdict(u32),
    #[error("a passage plays for more than a minute of real time")]
    PassageTooLong,
    #[error("no outcome follows the question “{question}”")]
    QuestionWithoutOutcome { question: String },
    #[error("doing nothing solves this puzzle: {task}")]
    GameAlreadySolved { task: String },
    #[error("doing nothing wins this task: {last_requests}")]
    WonByWaiting { last_requests: String },
    #[error("the solution never meets all goals at once. {unmet_goal}")]
    GoalsNeverMet { unmet_goal: String },
    #[error("the solution is a race: with two seconds between the clicks, {unmet_goal}")]
    SolutionIsRace { unmet_goal: String },
    #[error("time stands still until the reader acts, so the solution can't begin with `run`")]
    WaitWhilePaused,
    #[error("this takes more than a minute of real time: shorten it, or add `speed 1` to the header")]
    WaitTooLong,
    #[error("a reader can't click this: no `button` sends this request now, with this value and to this server")]
    NoButtonForRequest,
    #[error("a reader can't click this: add a `button` for it, or move it before the `task`")]
    NotClickable,
    #[error("the click is refused: {0}")]
    ClickRefused(CommandError),
}

/// What is wrong with a scene's puzzle. Moves are numbered from 1.
#[derive(Debug, thiserror::Error)]
pub(super) enum PuzzleError {
    #[error(transparent)]
    Command(#[from] CommandError),
    #[error("this scene has no puzzle")]
    NoPuzzle,
    #[error("the setup already wins this puzzle")]
    WonBySetup,
    #[error("move {0} of the solution comes after the win")]
    MoveAfterWin(usize),
    #[error("a reader can't make move {0} of the solution: add a `button` or an `allow`")]
    MoveNotOffered(usize),
    #[error("the solution doesn't meet all goals")]
    SolutionLoses,
    #[error("the solution must have {expected} moves, including those that `finish` makes")]
    WrongMoveCount { expected: usize },
    #[error("the hints don't win this puzzle")]
    HintsLose,
    #[error("the solution also wins after this setting is changed")]
    IneffectiveFix,
}

/// What is wrong with the starting code of an exercise, or with a suggested answer.
#[derive(Debug, thiserror::Error)]
pub(super) enum HoleError {
    #[error(transparent)]
    Task(#[from] TaskError),
    #[error("{reason}")]
    SearchRefused { reason: String },
    #[error("its test ends without a verdict")]
    NoVerdict,
    #[error("this code can't run: {}", .0.message)]
    InvalidCode(kvs_interpreter::Error),
    #[error("no run reaches the hole")]
    NeverReached,
    #[error("there are too many runs: lower the number after `search`")]
    TooManyRuns,
    #[error("this suggestion is marked `right`, but it fails: {failure}")]
    RightSuggestionFails { failure: String },
    #[error("this suggestion is marked `wrong`, but no failure was found: change it, or add an `attack` or a check")]
    WrongSuggestionPasses,
    #[error("no failure was found in the starting code, so there is nothing to fix")]
    StartingCodePasses,
    #[error("{}", .0.message)]
    InvalidLattice(kvs_interpreter::Error),
    #[error("this lattice has no figure")]
    NoFigure,
    #[error("the search finds no run of the starting code that wins")]
    NoWinningRun,
}
