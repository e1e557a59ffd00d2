//! The parts of a scene that are no inputs: its header with the reader's controls, tasks, and answers.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

use kvs_process::data::quotes::in_quotes;
use kvs_process::process::NodeId;
use kvs_process::store::Guarantee;

use super::{Figure, LatticeScene, Statement};
use crate::ManualNetwork;

/// The header of a scene.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SceneHeader {
    /// The title, for screen readers and tests.
    pub title: Option<String>,
    /// The conclusion, in one sentence. Readers see it at the end.
    pub rule: Option<String>,
    /// The figure below the stage.
    pub figure: Option<Figure>,
    /// The names of the nodes and of the kinds of messages that the stage and the figure leave out.
    pub hidden: Vec<String>,
    /// Whether the stage draws an outline around each quorum.
    pub shows_quorums: bool,
    /// Whether the stage draws the servers' clocks.
    pub shows_clocks: bool,
    /// Whether the stage follows each request along its critical path, step by step.
    pub shows_path: bool,
    /// The fixed speed of the reader's turn: one of [`SceneHeader::SPEEDS`].
    pub speed: Option<&'static str>,
    /// The reader's buttons.
    pub buttons: Vec<SceneButton>,
    /// The reader's settings and dials: at most [`SceneHeader::CONTROLS_MAX`].
    pub controls: Vec<Control>,
    /// The code beside the stage, which the reader can change and search.
    pub listing: Option<ShownCode>,
    /// The scene's place in a chapter whose rules add up to one program.
    pub carry: Option<ChapterRole>,
    /// The replicas and the checks, if the listing is a value that merges.
    pub lattice: Option<LatticeScene>,
    /// The puzzles about the history of the run, which the reader solves before the stage appears.
    pub orders: Vec<OrderTask>,
    /// The fields on the servers' cards, such as `term` and `voted-for`. If there are none, a card has all.
    pub card: Vec<String>,
    /// Whether people have lines of their own in a puzzle, although their messages arrive by themselves.
    pub shows_people: bool,
    /// The messages that arrive by themselves in a puzzle.
    pub network: ManualNetwork,
    /// The moves of a puzzle, besides deliveries and buttons.
    pub allowed: Vec<AllowedMove>,
    /// The request that a puzzle sends by itself as soon as that wins, as a button without a label.
    pub finish: Option<SceneButton>,
}

/// A kind of move that a puzzle offers at some nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AllowedMove {
    /// The timer that fires, with the label of its button. None for a reboot.
    pub timer: Option<(Arc<str>, String)>,
    /// The nodes; all servers if there are none.
    pub nodes: Vec<NodeId>,
}

/// A puzzle: find an order of the run's operations that shows a guarantee, or say that there is none.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OrderTask {
    /// One of [`OrderTask::GUARANTEES`].
    pub guarantee: Guarantee,
    /// The instruction.
    pub text: String,
    /// The text that is shown when the puzzle is solved.
    pub done: String,
}

impl OrderTask {
    /// The guarantees that orders of single operations define.
    pub const GUARANTEES: [Guarantee; 3] =
        [Guarantee::Linearizability, Guarantee::SequentialConsistency, Guarantee::CausalMemory];
}

/// Functions of the store, with a switch on each of their rules.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShownCode {
    /// The path of their file, or its end.
    pub file: String,
    /// Their names.
    pub functions: Vec<String>,
    /// The part of them that the reader writes.
    pub hole: Option<Hole>,
}

/// Some lines of a function.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Excerpt {
    /// The name of the function, or of an `// ANCHOR` around several items.
    pub function: String,
    /// The beginning of the first line. None for the first line of the function's body.
    pub from: Option<String>,
    /// The beginning of the line after the last one. None for the end of the function.
    pub until: Option<String>,
}

/// Lines of a function that the reader replaces. They have the rules that are off in the scene's store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hole {
    /// The lines.
    pub lines: Excerpt,
    /// Other lines that are folded away, each with the label that stands for them.
    pub folds: Vec<(Excerpt, String)>,
    /// The instruction.
    pub text: String,
    /// The lines with which the reader begins. They do what the scene's store does.
    pub code: Vec<String>,
    /// The answers that the reader can try without typing.
    pub suggestions: Vec<Suggestion>,
    /// The files of other scenes, whose runs an answer must survive, too.
    pub attacks: Vec<String>,
    /// The other numbers of servers with which an answer must be right, too.
    pub sizes: Vec<u32>,
}

impl Hole {
    /// The most servers with which an answer is tried.
    pub const SERVERS_MAX: u32 = 7;
}

/// The place of a scene in a chapter whose rules add up to one program.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ChapterRole {
    /// The answer to its hole stays in the file of each hole with a higher number.
    Rule {
        /// The number of the rule in its chapter.
        number: u32,
        /// A few words that don't give the rule away.
        topic: String,
    },
    /// It tests the program that all answers make.
    All,
}

/// An answer for a [`Hole`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Suggestion {
    /// The suggestion in a few plain words, and the remark after its search.
    pub answer: QuizAnswer,
    /// The lines for the hole.
    pub code: Vec<String>,
    /// Its changes elsewhere in the file: a text, and what replaces it.
    pub changes: Vec<(String, String)>,
}

impl SceneHeader {
    /// The speeds, in simulated seconds per real second.
    pub const SPEEDS: [&str; 11] = ["1/50", "1/20", "1/10", "1/5", "1/2", "1", "2", "5", "10", "20", "50"];
    /// With this word among the hidden names, figures don't say that an entry or a proposal is a no-op.
    pub const NO_OP: &str = "no-op";
    /// The fields that any card can have, besides those that its store offers. `disk` says whether all is synced.
    pub const CARD: [&str; 4] = ["term", "log", "values", "disk"];
    /// The most settings and dials of a scene.
    pub const CONTROLS_MAX: usize = 2;

    /// Returns the part of the listing that the reader writes.
    pub fn hole(&self) -> Option<&Hole> {
        self.listing.as_ref()?.hole.as_ref()
    }

    /// Whether the reader edits code in this scene.
    pub fn has_workbench(&self) -> bool {
        self.hole().is_some() || self.carry.is_some()
    }
}

/// A button that executes statements.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SceneButton {
    /// The label. A button that sends one request needs none.
    pub label: Option<String>,
    /// The statements. None of them has an expectation.
    pub statements: Vec<Statement>,
}

/// A control with a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Control {
    /// An option of the store.
    Setting(OptionControl),
    /// A number in a statement.
    Dial(Slider),
}

/// An option that the reader can change. That repeats the run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OptionControl {
    /// The option's name.
    pub option: &'static str,
    /// The label.
    pub label: String,
    /// The values to choose from, as the option prints them.
    pub values: Vec<String>,
    /// Whether the values are consecutive numbers, for a slider.
    pub is_range: bool,
}

/// A slider that executes a statement with its number.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Slider {
    /// The label.
    pub label: String,
    /// The positions in rising order, each with its number and its statement. There are at least two.
    pub positions: Vec<(i32, Statement)>,
    /// The index of the position that it shows until a statement of the run says otherwise.
    pub start: usize,
    /// The statement as it was written, with `{}` for the number.
    pub template: String,
}

/// Something for the reader to achieve.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Task {
    /// The instruction.
    pub text: String,
    /// The expectations that must hold at one moment.
    pub goals: Vec<Statement>,
    /// The text that is shown when they do.
    pub done: Option<String>,
    /// Whether it is a puzzle: time stands still in the whole schedule, and each statement is a move.
    pub is_puzzle: bool,
}

/// An answer that readers can choose, with its explanation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuizAnswer {
    /// The answer.
    pub text: String,
    /// Why it is right or wrong.
    pub why: String,
    /// Whether it is the right one.
    pub is_right: bool,
}

impl fmt::Display for QuizAnswer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { text, why, is_right } = self;
        write!(f, "{} {}: {}", if *is_right { "right" } else { "wrong" }, in_quotes(text), in_quotes(why))
    }
}
