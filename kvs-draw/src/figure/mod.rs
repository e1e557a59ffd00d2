//! The figures: each idea has its own. A figure is a function of a run, a moment and a size, so the same one serves a
//! store's page, a scene, an embedded element and an SVG file.
//!
//! Red is a fault or a wrong answer, and green a confirmation. A person, a term or a shard has its [`hue`] everywhere.

mod canvas;
mod culprit;
mod diagram;
mod disk;
mod faults;
mod labels;
mod lanes;
pub mod lattice;
mod lineage;
mod load;
mod logs;
mod offer;
pub mod order;
mod ring;
mod versions;
mod votes;

use canvas::Canvas;
pub use diagram::{Axis, Circle, Controls, MoveOptions, StepCursor, Stop, Tone, draw_margins, is_plain};
use kvs_process::model::Outcome;
use kvs_process::process::NodeId;
use kvs_process::status::LogEntry;
use kvs_process::store::{ClusterConfig, Figure};
use kvs_process::time::Time;
use kvs_sim::Operation;
use kvs_sim::schedule::SceneHeader;
use kvs_sim::world::World;

pub use self::offer::{Offer, WaitingMessage};
use crate::colors::{hue, hue_of_client};
use crate::markup::Element;
use crate::player::{Player, Stamp};

/// The styles of exported figures, with plain colors. `tests/scripts/styles.test.mjs` generates them.
pub const STYLES: &str = include_str!("../../styles/plain/figures.css");
/// Figures are never drawn narrower than this, in pixels.
const WIDTH_MIN: f64 = 300.0;
/// How many of the latest operations are searched for the one that wrote a value.
const RECENT: usize = 200;

/// The room for a figure, and what it leaves out.
#[derive(Clone, Copy)]
pub struct FigureOptions<'a> {
    /// The width in pixels.
    pub width: f64,
    /// The available height in pixels. A figure with many rows exceeds it.
    pub height: f64,
    /// The names of the nodes and of the kinds of messages to leave out.
    pub hidden: &'a [String],
    /// The author's notes, each with its moment and its node. Only the space-time diagram shows them.
    pub notes: &'a [(Time, NodeId, &'a str)],
    /// If the reader may add a spare server to the ring: how far it has been dragged, to the right and down.
    pub spare: Option<(f64, f64)>,
    /// Whether the figure is for a file. It needn't fit a screen then, and nothing in it moves.
    pub is_file: bool,
    /// The fields on the cards of the space-time diagram, as a schedule names them. If there are none, it shows all.
    pub card: &'a [String],
    /// The step that the space-time diagram circles.
    pub circle: Option<&'a Circle>,
    /// If the run is made of moves: how the space-time diagram shows them. Its time is logical then.
    pub moves: Option<&'a MoveOptions>,
    /// In a debugger: the step that the space-time diagram points at.
    pub cursor: Option<&'a StepCursor<'a>>,
}

impl FigureOptions<'_> {
    /// A view of this size that hides nothing.
    pub fn new(width: f64, height: f64) -> Self {
        Self {
            width,
            height,
            hidden: &[],
            notes: &[],
            spare: None,
            is_file: false,
            card: &[],
            circle: None,
            moves: None,
            cursor: None,
        }
    }
}

/// A figure at one moment.
#[derive(Clone, Debug, PartialEq)]
pub struct Drawing {
    /// The `svg` element.
    pub root: Element,
    /// Its height in pixels.
    pub height: f64,
    /// What it shows, in sentences for screen readers.
    pub description: String,
    /// The time axis of [`Figure::Time`], or the slider of a puzzle on [`Figure::Disk`].
    pub axis: Option<Axis>,
}

/// Draws the present of a player.
pub fn draw(figure: Figure, player: &Player, view: &FigureOptions<'_>) -> Drawing {
    let run = Run { player, view, config: player.config(), world: player.world() };
    let anomaly = culprit::sentence(run);
    let note = anomaly.clone().filter(|_| culprit::is_noted(run, figure));
    let view = &FigureOptions { height: view.height - if note.is_some() { canvas::NOTE } else { 0.0 }, ..*view };
    let run = Run { view, ..run };
    let mut canvas = Canvas::new(view.width.max(WIDTH_MIN));
    let mut axis = None;
    let mut height = match figure {
        Figure::Time => axis.insert(diagram::draw(run, &mut canvas)).height,
        Figure::Logs => logs::draw(run, &mut canvas),
        Figure::Votes => votes::draw(run, &mut canvas),
        Figure::Versions => versions::draw(run, &mut canvas),
        Figure::Lineage => lineage::draw(run, &mut canvas),
        Figure::Ring => ring::draw(run, &mut canvas),
        Figure::Lanes => lanes::draw(run, &mut canvas),
        Figure::Load => load::draw(run, &mut canvas),
        Figure::Disk => {
            let (height, slider) = disk::draw(run, &mut canvas);
            axis = slider;
            height
        }
    };
    match (note, anomaly) {
        (Some(note), _) => height = canvas.note("bad strong", height, &note),
        (None, Some(anomaly)) => canvas.say(&anomaly),
        (None, None) => {}
    }
    let (root, description) = canvas.finish(figure, height);
    Drawing { root, height, description, axis }
}

/// Draws a text in a width, in as many lines as it needs.
pub fn draw_caption(text: &str, width: f64) -> Drawing {
    let mut canvas = Canvas::new(width);
    let height = canvas.note("strong", canvas::MARGIN, text);
    let (mut root, _) = canvas.finish(Figure::Time, height);
    root.attributes.retain(|(name, _)| !matches!(&**name, "data-figure" | "role" | "aria-label"));
    Drawing { root, height, description: text.into(), axis: None }
}

/// Returns a figure as an SVG file with its styles.
pub fn to_svg(figure: Figure, player: &Player, view: &FigureOptions<'_>) -> String {
    draw(figure, player, view).into_svg()
}

impl Drawing {
    /// Returns it as an SVG file with its styles.
    pub fn into_svg(self) -> String {
        let mut text = String::new();
        self.root.with("xmlns", "http://www.w3.org/2000/svg").print(&mut text);
        text.replacen("><", &format!("><style><![CDATA[{STYLES}]]></style><"), 1)
    }
}

/// What all figures are drawn from.
#[derive(Clone, Copy)]
struct Run<'a> {
    player: &'a Player,
    view: &'a FigureOptions<'a>,
    config: &'a ClusterConfig,
    world: &'a World,
}

impl<'a> Run<'a> {
    fn name(self, node: NodeId) -> &'a str {
        self.player.names().name(node)
    }

    fn now(self) -> Stamp {
        Stamp { time: self.world.now(), inputs: self.player.inputs_done() }
    }

    /// Returns the run at the moment that the cards show. None if there are no cards.
    fn for_cards(self) -> Option<Self> {
        self.view.cursor.map_or(Some(self), |cursor| Some(Self { world: cursor.world?, ..self }))
    }

    fn hides(self, node: NodeId) -> bool {
        self.view.hidden.iter().any(|name| self.player.names().node(name) == Some(node))
    }

    fn hides_no_ops(self) -> bool {
        self.view.hidden.iter().any(|name| name == SceneHeader::NO_OP)
    }

    /// Returns the color of a client. Servers have none.
    fn hue_of(self, node: NodeId) -> &'static str {
        hue_of_client(self.config, node)
    }

    /// Returns the color of the person whose request an entry is.
    fn hue_of_entry(self, entry: &LogEntry) -> &'static str {
        let hue = entry.requests().next().map_or("", |request| self.hue_of(request.client.node));
        if hue.is_empty() { "muted" } else { hue }
    }

    /// Returns the outcome of an operation if its client knows it by now.
    fn outcome(self, operation: &'a Operation) -> Option<&'a Outcome> {
        operation.ended.as_ref().filter(|ended| ended.at <= self.world.now()).map(|ended| &ended.outcome)
    }

    /// Returns the color of the client that last wrote this value. A write that was refused doesn't count.
    fn hue_of_value(self, key: &str, value: &str) -> &'static str {
        let value = match value.rsplit_once(" v") {
            Some((plain, version)) if version.starts_with(char::is_numeric) && !version.ends_with('"') => plain,
            _ => value,
        };
        let writes = |operation: &&Operation| {
            operation.op().puts().iter().any(|put| put.0.to_string() == key && put.1.to_string() == value)
        };
        let recent = self.player.history().latest(self.world.now()).take(RECENT);
        let mut accepted = recent.filter(|operation| !self.outcome(operation).is_some_and(Outcome::is_refused));
        accepted.find(writes).map_or("muted", |operation| self.hue_of(operation.client()))
    }

    /// Returns what keeps a server from its work now: `crashed`, `paused`, or `cut off` from half of `peers` or more.
    fn trouble(self, node: NodeId, peers: &[NodeId]) -> Option<&'static str> {
        let cut = peers.iter().filter(|peer| self.world.is_cut(node, **peer)).count();
        match (self.world.is_up(node), self.world.is_paused(node)) {
            (false, _) => Some("crashed"),
            (true, true) => Some("paused"),
            (true, false) => (cut > 0 && cut * 2 >= peers.len()).then_some("cut off"),
        }
    }
}

/// Returns the color and the words for the outcome of an operation. Only a confirmed write is green.
fn outcome_words(operation: &Operation, outcome: Option<&Outcome>) -> (&'static str, String) {
    let (tone, words) = match outcome {
        None => ("muted", "waits…"),
        Some(outcome) if outcome.is_refused() => ("muted", "refused"),
        Some(Outcome::Ok(response)) if response.is_confirmation() => ("good", "ok ✓"),
        Some(Outcome::Ok(response)) if response.values().is_some_and(<[_]>::is_empty) => ("", "nothing"),
        Some(Outcome::Ok(response)) => return ("", response.to_string()),
        Some(_) if operation.op().is_write() => ("muted", "not confirmed"),
        Some(_) => ("muted", "no reply"),
    };
    (tone, words.into())
}

/// Returns the world after a server has crashed and read its disk again.
fn restarted(world: &World, node: NodeId) -> World {
    let mut later = world.clone();
    later.crash(node, &mut ());
    later.restart(node, &mut ());
    later
}

/// Rounds down to a count.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it saturates")]
pub fn count(number: f64) -> usize {
    number as usize
}

/// Formats microseconds for a label: `35 ms`, `2.45 s`.
pub fn duration(us: u64) -> String {
    match us / 1_000 {
        ms @ ..1_000 => format!("{ms} ms"),
        ms => format!("{} s", (ms / 10) as f64 / 100.0),
    }
}
