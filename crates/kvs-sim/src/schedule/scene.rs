//! The header of a scene: what the scene shows, and what the reader can do in it.
//!
//! A scene is a schedule that is embedded in a web page. It plays on the *stage*, an animated picture of the cluster.
//! The header can add controls such as buttons and sliders, a *listing* of the store's code, and a *hole* in that
//! listing for the reader to fill. In a *puzzle*, time stands still and the reader delivers each message by hand.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::store::{Figure, Guarantee};

use super::{AuthorsWords, CardChoices, LatticeScene, QuizAnswer, Statement};
use crate::ManualNetwork;

/// The parsed header lines of a scene. A plain schedule has the default header.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SceneHeader {
    /// The title, for screen readers and tests.
    pub title: Option<String>,
    /// The lesson that the scene teaches, in one sentence. Readers see it at the end.
    pub rule: Option<String>,
    /// A figure to show in addition to the stage.
    pub figure: Option<Figure>,
    /// Where the figure goes.
    pub figure_place: FigurePlace,
    /// The function of the protocol that is shown with the stage.
    pub code: Option<CodeChoice>,
    /// The nodes and message kinds that the stage and the figure leave out, by name.
    pub hidden: Vec<String>,
    /// Whether the stage draws an outline around each quorum.
    pub shows_quorums: bool,
    /// Whether the stage draws the servers' clocks.
    pub shows_clocks: bool,
    /// Whether the stage follows each request along its critical path, step by step.
    pub shows_path: bool,
    /// A fixed playback speed that applies while the reader is in control of the scene. One of [`SceneHeader::SPEEDS`].
    pub speed: Option<&'static str>,
    /// The reader's buttons.
    pub buttons: Vec<SceneButton>,
    /// The reader's settings and sliders, of which there are at most [`SceneHeader::CONTROLS_MAX`].
    pub controls: Vec<Control>,
    /// The store's code that is shown beside the stage.
    pub listing: Option<ShownCode>,
    /// The scene's role in a chapter in which the reader builds one program over several exercises.
    pub chapter_role: Option<ChapterRole>,
    /// The settings of a scene about a mergeable value, such as a CRDT. `None` in all other scenes.
    pub lattice: Option<LatticeScene>,
    /// Exercises in ordering the run's operations, which the reader solves before the stage appears.
    pub orders: Vec<OrderTask>,
    /// The order and the contents of the servers' cards.
    pub cards: CardChoices,
    /// The author's words for people and requests.
    pub words: AuthorsWords,
    /// Whether clients get their own lines in a puzzle's diagram, even if their messages are delivered automatically.
    pub shows_people: bool,
    /// Which messages a puzzle delivers automatically, and which are left to the reader.
    pub network: ManualNetwork,
    /// The timers that the reader may fire and the servers that the reader may reboot in a puzzle.
    pub allowed_moves: Vec<AllowedMove>,
    /// The request that finishes a puzzle, such as a read that exposes a lost write. It is sent automatically as soon
    /// as it would solve the puzzle. It is stored as a button without a label.
    pub finish: Option<SceneButton>,
}

/// Where a scene's figure goes. A frame shows one picture at a time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum FigurePlace {
    /// In front of the stage or behind it, whichever suits the moment.
    #[default]
    Automatic,
    /// In front of the stage, until the reader switches.
    First,
    /// Behind the stage, until the reader switches.
    Second,
    /// In place of the stage.
    Alone,
}

impl FigurePlace {
    /// The words with which a `figure` line may end.
    pub(super) const KEYWORDS: [(&str, Self); 3] =
        [("first", Self::First), ("second", Self::Second), ("alone", Self::Alone)];
}

/// Chooses the function that a scene shows with the stage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CodeChoice {
    /// The one that has just run.
    CurrentStep,
    /// The one that handles this kind of message.
    Handler(String),
}

impl SceneHeader {
    /// The playback speeds that a scene can choose from, in simulated seconds per real second.
    pub const SPEEDS: [&str; 11] = ["1/50", "1/20", "1/10", "1/5", "1/2", "1", "2", "5", "10", "20", "50"];
    /// A special name for `hide`, which stops figures from labeling log entries and proposals as no-ops.
    pub const NO_OP: &str = "no-op";
    /// The maximum number of settings and sliders in a scene, taken together.
    pub const CONTROLS_MAX: usize = 2;

    /// Whether the figure takes the place of the stage.
    pub fn hides_stage(&self) -> bool {
        self.figure_place == FigurePlace::Alone
    }

    /// Returns the control with which the reader changes an option.
    pub(super) fn setting(&self, option: &str) -> Option<&OptionControl> {
        self.controls.iter().find_map(|control| match control {
            Control::Setting(setting) if setting.option == option => Some(setting),
            _ => None,
        })
    }

    /// Returns the part of the listing that the reader writes.
    pub fn hole(&self) -> Option<&Hole> {
        self.listing.as_ref()?.hole.as_ref()
    }

    pub(super) fn hole_mut(&mut self) -> Option<&mut Hole> {
        self.listing.as_mut()?.hole.as_mut()
    }

    /// Whether the reader edits code in this scene.
    pub fn has_workbench(&self) -> bool {
        self.hole().is_some() || self.chapter_role.is_some()
    }

    /// Whether the header has an `allow`, `auto` or `finish` line. These are valid only in a puzzle.
    pub(super) fn has_puzzle_lines(&self) -> bool {
        !self.allowed_moves.is_empty() || self.network != ManualNetwork::default() || self.finish.is_some()
    }

    /// Whether the header refers to the store's nodes, messages, fields or options.
    pub(super) fn depends_on_store(&self) -> bool {
        !self.hidden.is_empty()
            || !self.buttons.is_empty()
            || !self.controls.is_empty()
            || self.cards != *CardChoices::NONE
            || self.words != AuthorsWords::default()
            || self.has_puzzle_lines()
    }
}

/// Permission for the reader of a puzzle to fire a timer at certain nodes, or to reboot them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AllowedMove {
    /// The timer that the reader may fire, or `None` if the move is a reboot.
    pub timer: Option<TimerButton>,
    /// The nodes at which the move is offered. Empty means all servers.
    pub nodes: Vec<NodeId>,
}

/// A button that fires a timer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TimerButton {
    /// The name of the timer, such as `Election`.
    pub name: Arc<str>,
    /// The text on the button, such as "time out".
    pub label: String,
}

/// An exercise in which the reader orders the run's operations so that they satisfy a guarantee, or says that no such
/// order exists.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OrderTask {
    /// The guarantee that the reader's order must satisfy. One of [`OrderTask::GUARANTEES`].
    pub guarantee: Guarantee,
    /// The instruction for the reader.
    pub text: String,
    /// The message that is shown once the exercise is solved.
    pub done: String,
}

impl OrderTask {
    /// The guarantees that can be demonstrated by putting individual operations in order.
    pub const GUARANTEES: [Guarantee; 3] = [
        Guarantee::Linearizability,
        Guarantee::SequentialConsistency,
        Guarantee::CausalMemory,
    ];
}

/// A listing: functions from the store's source code, shown with a switch for each safety rule in them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShownCode {
    /// The path of the source file, or a suffix of that path.
    pub file: String,
    /// The names of the functions to show.
    pub functions: Vec<String>,
    /// The lines that the reader must write, if any.
    pub hole: Option<Hole>,
}

/// A range of lines in a function. Its bounds are given by the text of the lines instead of line numbers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Excerpt {
    /// The name of the function, or of an `// ANCHOR` around several items.
    pub function: String,
    /// The range starts at the line that begins with this text. If `None`, it starts at the top of the function's body.
    pub from: Option<String>,
    /// The range ends just before the line that begins with this text. If `None`, it extends to the end of the
    /// function.
    pub until: Option<String>,
}

/// An exercise in which the reader rewrites some lines of a function. In the original code, these lines contain the
/// safety rules that the scene has switched off.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hole {
    /// The lines that the reader's code replaces.
    pub lines: Excerpt,
    /// Other parts of the listing, which start out collapsed.
    pub folds: Vec<FoldedLines>,
    /// The instruction for the reader.
    pub text: String,
    /// The code that the reader starts with, line by line. Like the store that the scene runs, it lacks the safety
    /// rules that the reader has to write.
    pub code: Vec<String>,
    /// Ready-made solutions, right or wrong, that the reader can try without typing.
    pub suggestions: Vec<Suggestion>,
    /// The paths of other scenes whose runs the reader's code must also survive.
    pub attacks: Vec<String>,
    /// Additional cluster sizes with which the reader's code must work.
    pub cluster_sizes: Vec<u32>,
}

impl Hole {
    /// The largest cluster size that a `servers` line may ask for.
    pub const SERVERS_MAX: u32 = 7;
}

/// Lines of a listing that are hidden until the reader expands them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FoldedLines {
    /// The hidden lines.
    pub lines: Excerpt,
    /// The text that is shown in place of the lines.
    pub label: String,
}

/// The role of a scene in a chapter in which the reader builds one program, rule by rule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ChapterRole {
    /// The reader writes one rule of the program. That code is reused in the chapter's scenes that have a higher
    /// `number`.
    Rule {
        /// The number of the rule in its chapter.
        number: u32,
        /// What the rule is about, in a few words that don't give away the answer.
        topic: String,
    },
    /// The scene tests the program that is assembled from all of the reader's answers.
    All,
}

/// A ready-made answer for a [`Hole`], which may be right or wrong.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Suggestion {
    /// A short description of the suggestion, and the explanation that is shown once it has been tested.
    pub answer: QuizAnswer,
    /// The suggested code, line by line, which is inserted where the reader would type.
    pub code: Vec<String>,
}

/// A button that executes statements.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SceneButton {
    /// The label. It is optional for a button that sends a single request.
    pub label: Option<String>,
    /// The statements to execute on a click. They contain no expectations.
    pub statements: Vec<Statement>,
}

impl SceneButton {
    /// Whether the button sends one request and does nothing else. Such a button is drawn beside its client.
    pub fn is_single_request(&self) -> bool {
        matches!(self.statements[..], [Statement::Call { .. }])
    }
}

/// A control with which the reader chooses a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Control {
    /// Chooses the value of one of the store's options.
    Setting(OptionControl),
    /// Chooses a number to insert into a statement.
    Slider(Slider),
}

/// A store option that the reader can change. Each change repeats the run with the new value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OptionControl {
    /// The option's name.
    pub option: &'static str,
    /// The text next to the control.
    pub label: String,
    /// The values to choose from, in their canonical spelling.
    pub values: Vec<String>,
    /// The values that the author has labeled, each with its label.
    pub labels: Vec<(String, String)>,
    /// Whether the values are evenly spaced numbers, in which case the control is drawn as a slider.
    pub is_range: bool,
}

impl OptionControl {
    /// Returns the author's label for a value.
    pub fn label_of(&self, value: &str) -> Option<&str> {
        let (_, label) = self.labels.iter().find(|(labeled, _)| labeled == value)?;
        Some(label)
    }
}

/// A slider that executes a statement whenever the reader picks a number.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Slider {
    /// The text next to the control.
    pub label: String,
    /// The selectable numbers in ascending order, each with the statement that it executes. There are at least two.
    pub positions: Vec<(i32, Statement)>,
    /// The slider's initial position, as an index into `positions`. The statement for this position is not executed
    /// when the scene starts.
    pub start: usize,
    /// The statement as it was written, with `{}` for the number.
    pub template: String,
}
