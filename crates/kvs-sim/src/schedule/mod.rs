//! Schedules: a small line-based language that drives a simulation. Tests, scenes and shared runs use it.
//!
//! ```
//! use kvs_sim::schedule::Schedule;
//!
//! let schedule = Schedule::parse("
//!     zoo replicated replicas=3
//!     put k=x -> R1
//!     settle
//!     expect R3 k = x
//! ", &kvs_core::catalog::built_in()).expect("it makes sense");
//! assert_eq!(schedule.run(&mut ()).failure, None);
//! ```
//!
//! [`Schedule::parse`] turns text into a list of [`Statement`]s, and `Display` turns them back into text. The
//! [`Interpreter`] executes the statements one by one, and produces a [`Recording`]; [`Schedule::from_recording`] goes
//! the other way. The interpreter doesn't check expectations about guarantees, such as `expect linearizable holds`. For
//! those, run the schedule with [`check::play`](crate::check::play).
//!
//! [`Catalog::options`] lists the options of all stores.
#![doc = include_str!("language.md")]

pub(crate) mod arrivals;
mod cards;
mod error;
mod from_recording;
mod lattice;
mod parse;
mod print;
mod run;
mod scene;
mod statement;
pub mod storyboard;
mod tokens;
mod vocabulary;
mod words;

use alloc::boxed::Box;
use alloc::vec::Vec;

use kvs_process::store::{Catalog, ClusterConfig, Names};

pub use self::cards::CardChoices;
pub use self::error::{ParseError, ParseProblem};
pub use self::from_recording::puzzle_statement;
pub use self::lattice::{LatticeCheck, LatticeGoal, LatticeScene};
pub use self::parse::PROSE_CHARS_MAX;
use self::parse::StoreSource;
use self::run::QUESTION_DURATION;
pub(crate) use self::run::actual_outcome;
pub use self::run::convergence::has_converged;
pub use self::run::{
    ExpectedVerdict, Interpreter, LineError, LineProblem, MetExpectation, Narration, Observations, RunLimits, RunState,
    ScheduleOutcome,
};
pub use self::scene::{
    AllowedMove, ChapterRole, CodeChoice, Control, Excerpt, FigurePlace, FoldedLines, Hole, OptionControl, OrderTask,
    SceneButton, SceneHeader, ShownCode, Slider, Suggestion, TimerButton,
};
pub use self::statement::{ExpectedOutcome, MessageChoice, QuizAnswer, ServerFault, Statement, Task};
pub use self::vocabulary::{message_kinds, timer_names};
pub use self::words::AuthorsWords;
use crate::Recording;
use crate::world::Observer;

/// The latest version of the language. A schedule without a `version` line is in version 1.
///
/// Raise it, and have the printer write that line, if a text changes its meaning or the printer writes something new.
pub const LANGUAGE_VERSION: u32 = 3;

/// A parsed schedule: a store, and what happens in its simulation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Schedule {
    /// What the schedule shows and which controls it offers when it is played as a scene.
    pub header: SceneHeader,
    /// The store and its environment.
    pub config: ClusterConfig,
    /// The seed of all randomness.
    pub seed: u64,
    /// The statements, in order.
    pub lines: Vec<Line>,
    /// The rest of the schedule after a `fix` or `instead` line, if there is one. After `fix`, it is a new run with
    /// changed options. After `instead`, it is an alternative ending, and begins with a copy of the lines that both
    /// endings share.
    pub second_part: Option<Box<Self>>,
}

/// A statement with its line number.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line {
    /// The line number in the text, from 1.
    pub number: u32,
    /// The statement.
    pub statement: Statement,
}

impl Schedule {
    /// Parses a schedule whose store is in `catalog`. Resolves all names, so that misspellings are found before the
    /// run.
    pub fn parse(text: &str, catalog: &Catalog) -> Result<Self, ParseError> {
        parse::parse(text, StoreSource::Catalog(catalog))
    }

    /// Parses a schedule for the store in `config`, ignoring the `zoo` line. Fails if the schedule uses a node that
    /// this store doesn't have.
    pub fn parse_for(text: &str, config: &ClusterConfig) -> Result<Self, ParseError> {
        parse::parse(text, StoreSource::Given(config))
    }

    /// Creates a schedule without statements.
    pub fn new(config: ClusterConfig, seed: u64) -> Self {
        Self {
            header: SceneHeader::default(),
            config,
            seed,
            lines: Vec::new(),
            second_part: None,
        }
    }

    /// Iterates over the parts of a scene: this schedule, followed by the second part if there is one.
    pub fn parts(&self) -> impl Iterator<Item = &Self> {
        core::iter::successors(Some(self), |part| part.second_part.as_deref())
    }

    /// Returns the task among [`lines`](Self::lines) if it is a puzzle, in which the reader delivers messages by hand.
    pub fn puzzle(&self) -> Option<&Task> {
        self.lines.iter().find_map(|line| match &line.statement {
            Statement::Task(task) if task.is_puzzle => Some(task),
            _ => None,
        })
    }

    /// Returns the lines that are replayed before the alternative ending that an `instead` line starts. These are all
    /// lines before the last caption, question or task, without the earlier captions and questions.
    fn setup_for_alternative_ending(&self) -> Vec<Line> {
        let is_narration = |line: &Line| {
            matches!(
                line.statement,
                Statement::Say(_) | Statement::Ask { .. } | Statement::Task(_)
            )
        };
        let branch_point = self.lines.iter().rposition(is_narration).unwrap_or(0);

        let mut setup = Vec::new();
        for line in &self.lines[..branch_point] {
            if let Statement::Ask { .. } = line.statement {
                // A question lets simulated time pass. Keep that delay, so that later events aren't shifted.
                setup.push(Line {
                    number: line.number,
                    statement: Statement::Run(QUESTION_DURATION),
                });
            } else if !is_narration(line) {
                setup.push(line.clone());
            }
        }
        setup
    }

    /// Runs the schedule to its end, or to the first line that fails.
    pub fn run(&self, observer: &mut dyn Observer) -> ScheduleOutcome {
        self.run_within(RunLimits::TOOL, observer)
    }

    /// Like [`run`](Self::run), but fails as soon as the run exceeds `limits`.
    pub fn run_within(&self, limits: RunLimits, observer: &mut dyn Observer) -> ScheduleOutcome {
        let mut interpreter = Interpreter::new(self, observer).with_limits(limits);
        while interpreter.execute_next_line(observer) {}
        interpreter.finish()
    }

    /// Converts a recording to a schedule that repeats it exactly.
    pub fn from_recording(recording: &Recording) -> Self {
        from_recording::from_recording(recording)
    }

    /// Returns the names of the nodes.
    pub fn names(&self) -> Names {
        Names::new(&self.config)
    }
}
