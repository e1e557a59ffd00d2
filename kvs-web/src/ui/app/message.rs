//! Messages to [`App`](super::App).

use kvs_sim::check::explain::Evidence;
use std::rc::Rc;

use kvs_core::process::NodeId;
use kvs_sim::world::Sequence;
use web_sys::KeyboardEvent;
use yew::AttrValue;

use super::Drawer;
use crate::model::guide::GuideStep;
use crate::model::open_lesson::Lesson;
use crate::model::work::Verdicts;
use crate::ui::focus::InputDevice;
use kvs_draw::Selection;
use kvs_draw::command::Command;
use kvs_draw::figure::Figure;
use kvs_draw::player::Changes;
use kvs_draw::player::script::Lit;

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
    /// Something in the picture was clicked, or Enter was pressed on it.
    Touched(Touched, InputDevice),
    /// Something in the picture got the keyboard focus.
    Focused(Touched),
    /// A script changed the player.
    Changed(Changes),
    /// Highlight something in the picture that the text refers to.
    Light(Lit),
    /// Whether the run is scrolled into view.
    InSight(bool),
    /// Highlight operations in the timeline, by their positions in the history.
    Point(Vec<usize>),
    /// Mark the evidence of a fact in the figures.
    Mark(Evidence),
    /// A key was pressed.
    Key(KeyboardEvent),
    /// Open a drawer, or close it if it is open.
    Toggle(Drawer),
    /// Show this figure beside the network.
    Figure(Figure),
    /// The guarantees have been judged.
    Judged(Rc<Verdicts>),
    /// Send a request from a client in the picture, and watch it.
    Request(Command),
    /// Start a lesson.
    Lesson(Lesson),
    /// The window was resized, or the user's preference for reduced motion changed.
    Resized,
    /// The tab was hidden or shown again.
    Hidden,
    /// Show a sentence, or none.
    Notice(Option<AttrValue>),
}

/// A part of the picture.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Touched {
    /// A node.
    Node(NodeId),
    /// A link.
    Link(NodeId, NodeId),
    /// A message.
    Message(Sequence),
    /// The background.
    Ground,
}
