//! The messages that panels, listeners and scripts send to the [`App`](super::App).

use std::rc::Rc;

use kvs_draw::Selection;
use kvs_lesson::playthrough::{Pane, Success};
use kvs_player::statements::Highlight;
use kvs_player::{Changes, Command};
use kvs_process::process::NodeId;
use kvs_process::store::Figure;
use yew::AttrValue;

use super::Drawer;
use crate::model::anomaly::Evidence;
use crate::model::compare::{ComparisonEvent, Side};
use crate::model::glossary::Term;
use crate::model::guide::GuideEvent;
use crate::model::keymap::KeyAction;
use crate::model::work::Verdicts;
use crate::ui::gesture::Gesture;

/// A message to the app.
pub enum Msg {
    /// Apply a command.
    Command(Command),
    /// Pass a user's action or a worker's report on to the [`GuidedPlayer`](crate::model::guide::GuidedPlayer).
    Guide(GuideEvent),
    /// An animation frame has arrived, with this timestamp in milliseconds.
    Frame(f64),
    /// Select a node, link or message.
    Select(Selection),
    /// Open the menu of a node, link or message. [`Selection::Nothing`] closes it.
    OpenMenu(Selection),
    /// Show a node or a message in a drawer.
    Inspect(Selection, Drawer),
    /// A pointer or the keyboard has done something on the stage of a side.
    Gesture(Side, Gesture),
    /// Turn to a side of a comparison. The following commands, keys and drawers are about its store.
    TurnTo(Side),
    /// Start or end a comparison.
    Compare(ComparisonEvent),
    /// Add the shard that this spare server belongs to.
    AddShard(NodeId),
    /// Bring a pane of the scene to the front.
    ShowPane(Pane),
    /// Draw the pictures again.
    Redraw,
    /// Gives up a long seek.
    StopSeek,
    /// JavaScript on the embedding page has changed the player.
    ChangedByScript(Changes),
    /// Highlight the node, link or messages that the text of the embedding page refers to.
    Highlight(Highlight),
    /// The app has been scrolled into the viewport (`true`) or out of it (`false`).
    InSight(bool),
    /// The embedding page has put the app into the document (`true`), or has taken it out (`false`).
    InDocument(bool),
    /// Highlight operations in the timeline, by their positions in the history.
    ShowOperations(Vec<usize>),
    /// Highlight the operations and faults that a step of an explanation refers to.
    ShowEvidence(Evidence),
    /// A key was pressed.
    Key(KeyAction),
    /// Open a drawer, or close it if it is open.
    ToggleDrawer(Drawer),
    /// Show this figure beside the stage. `None` hides the figure.
    ShowFigure(Option<Figure>),
    /// Hold the run, and explain a term of the caption. `None` ends the explanation.
    Explain(Option<Term>),
    /// Scroll to the stage if it is out of sight.
    ShowStage,
    /// Move the focus to the first element that matches this selector.
    Focus(&'static str),
    /// The guarantees have been judged.
    Judged(Rc<Verdicts>),
    /// The workbench reports whether its coding exercise is solved, and if so, by the reader's code or by the author's.
    Solved(Option<Success>),
    /// A run has refuted the code with which the reader had solved the coding exercise.
    Refuted,
    /// The window was resized, or the user's preference for reduced motion changed.
    DisplayChanged,
    /// The tab was hidden or shown again.
    VisibilityChanged,
    /// Show a notice. `None` dismisses the current notice.
    Notice(Option<AttrValue>),
}
