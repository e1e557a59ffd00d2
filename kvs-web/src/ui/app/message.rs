//! Messages to [`App`](super::App).

use std::rc::Rc;

use kvs_draw::Selection;
use kvs_draw::command::Command;
use kvs_draw::player::Changes;
use kvs_draw::player::statements::Highlight;
use kvs_lesson::playthrough::{Pane, Success};
use kvs_process::process::NodeId;
use kvs_process::store::Figure;
use yew::AttrValue;

use super::{Drawer, Gesture, Tab};
use crate::model::anomaly::Evidence;
use crate::model::guide::GuideStep;
use crate::model::keymap::KeyAction;
use crate::model::work::Verdicts;

/// A message to [`App`](super::App).
pub enum Msg {
    /// Apply a command.
    Command(Command),
    /// Another action of the user, or what a worker has found out.
    Step(GuideStep),
    /// A frame of the animation, at the page's time in milliseconds.
    Frame(f64),
    /// Select a node, link or message.
    Select(Selection),
    /// A pointer or the keyboard has done something on the stage.
    Gesture(Gesture),
    /// The shard of this spare server joins.
    Join(NodeId),
    /// Bring a pane of the scene to the front.
    Pane(Pane),
    /// Draw the pictures again.
    Redraw,
    /// A script changed the player.
    Changed(Changes),
    /// Highlight something in the picture that the text refers to.
    Light(Highlight),
    /// Whether the run is scrolled into view.
    InSight(bool),
    /// Highlight operations in the timeline, by their positions in the history.
    Point(Vec<usize>),
    /// Mark the evidence of a step in the figures.
    Mark(Evidence),
    /// A key was pressed.
    Key(KeyAction),
    /// Open a drawer, or close it if it is open.
    Toggle(Drawer),
    /// Show this figure beside the network, or else the guarantees.
    Figure(Option<Figure>),
    /// Show this tab beside the stage.
    Tab(Tab),
    /// The guarantees have been judged.
    Judged(Rc<Verdicts>),
    /// The workbench reports whether the reader has solved its hole, or has asked for the answer.
    Solved(Option<Success>),
    /// The window was resized, or the user's preference for reduced motion changed.
    Resized,
    /// The tab was hidden or shown again.
    Hidden,
    /// Show a sentence, or none.
    Notice(Option<AttrValue>),
}
