//! Draws the world at one instant. Each file draws one kind of element.

mod links;
mod messages;
mod nodes;
mod spotlight;
mod status;
mod text;

use kvs_core::process::NodeId;
use kvs_core::time::Span;
use kvs_sim::world::{Sequence, World};
use messages::Flight;
pub use messages::messages_max;
pub use spotlight::Spotlight;

use super::layout::{Detail, Layout, Point};
use super::markup::{Element, element, number};
use crate::Selection;
use crate::player::Player;
use crate::player::script::Lit;

/// How long the traces of recent events stay visible, in milliseconds of real time.
const AFTERGLOW_MS: f64 = 350.0;

/// The state of the page that the picture depends on.
#[derive(Clone, Debug, Default)]
pub struct SceneState {
    /// The current selection.
    pub selection: Selection,
    /// The part that a caption highlights.
    pub lit: Lit,
    /// Whether motion is off. Then messages stand still, and dots show how far they have come.
    pub still: bool,
    /// The node that Tab moves to; the first one if there is none.
    pub node_stop: Option<NodeId>,
    /// The link that Tab moves to; the first one if there is none.
    pub link_stop: Option<(NodeId, NodeId)>,
    /// The explanation of an anomaly. Everything else is dimmed.
    pub spotlight: Option<Spotlight>,
    /// The kinds of messages that are not drawn.
    pub hidden: Vec<String>,
}

/// Draws the present of a player.
pub fn scene(player: &Player, layout: &Layout, view: SceneState) -> Element {
    let artist = Artist::new(player, layout, view);
    let flights = artist.flights();
    let labels = artist.labels(&flights);
    let is_spotlit = artist.view.spotlight.as_ref().is_some_and(|spotlight| !spotlight.legs.is_empty());
    let layer = |name: &'static str, things: Vec<Element>| element("g").key(name).with("class", name).children(things);
    element("svg")
        .with("class", if is_spotlit { "cluster spotlit" } else { "cluster" })
        .with("viewBox", format!("0 0 {} {}", number(layout.width), number(layout.height)))
        .with("role", "group")
        .with("aria-label", "The cluster")
        .child(layer("groups", artist.groups()))
        .child(layer(if layout.has_tiers() { "links tiered" } else { "links" }, artist.links(&flights)))
        .child(layer("trails", artist.trails(&flights)))
        .child(layer("nodes", player.world().node_ids().map(|node| artist.node(node)).collect()))
        .child(layer("flashes", artist.flashes()))
        .child(layer("messages", artist.messages(&flights)))
        .child(layer("labels", labels))
        .children(is_spotlit.then(|| layer("legs", artist.legs())))
}

/// Returns the position of a message; None if it is not drawn.
pub fn message_position(player: &Player, layout: &Layout, view: SceneState, id: Sequence) -> Option<Point> {
    let artist = Artist::new(player, layout, view);
    let flights = artist.flights();
    flights.iter().find(|flight| flight.id == id).map(|flight| flight.position)
}

/// Draws one picture.
struct Artist<'a> {
    player: &'a Player,
    layout: &'a Layout,
    view: SceneState,
    /// The entries that most servers hold, if servers are drawn as dots.
    usual: Vec<String>,
}

#[derive(Clone, Copy, Debug)]
struct MessagePath {
    start: Point,
    end: Point,
    /// Its direction, of length 1.
    direction: (f64, f64),
}

impl<'a> Artist<'a> {
    fn new(player: &'a Player, layout: &'a Layout, view: SceneState) -> Self {
        let usual = if layout.detail == Detail::Dot { nodes::usual_contents(player) } else { Vec::new() };
        Self { player, layout, view, usual }
    }

    /// A box around the servers of each shard. It is dashed if the servers are spares.
    fn groups(&self) -> Vec<Element> {
        let view = self.player.sim().newest_view();
        let boxes = self.layout.groups.iter().map(|group| {
            let shard = view.and_then(|view| view.shards.iter().find(|shard| shard.name.as_str() == group.name));
            let (class, label) = match shard {
                Some(_) => ("group", format!("Shard {}", group.name)),
                None => ("group spare", format!("Shard {}: spare", group.name)),
            };
            let (half, middle) = (group.area.half, group.area.middle);
            element("g")
                .key(group.name.clone())
                .with("class", class)
                .with("transform", translate(middle))
                .child(rect("box", (half.0 * 2.0, half.1 * 2.0), 14.0))
                .child(element("text").text(&label).at("x", -half.0 + 12.0).at("y", -half.1 + 19.0))
        });
        boxes.collect()
    }

    fn world(&self) -> &'a World {
        self.player.world()
    }

    fn name(&self, node: NodeId) -> &'a str {
        self.player.names().name(node)
    }

    /// Returns the lane from one node to another. It begins and ends `inset` pixels from the nodes' edges, so that no
    /// message is behind a node. It is `aside` pixels to the right of the center line, so that the two directions don't
    /// overlap.
    fn lane(&self, from: NodeId, to: NodeId, aside: f64, inset: f64) -> MessagePath {
        let (a, b) = (self.layout.position_of(from), self.layout.position_of(to));
        let length = a.distance(b).max(1.0);
        let direction = ((b.x - a.x) / length, (b.y - a.y) / length);
        let (ux, uy) = direction;
        let on_lane = |position: Point, along: f64| Point {
            x: position.x - uy * aside + ux * along,
            y: position.y + ux * aside + uy * along,
        };
        let (leaves, arrives) = (self.layout.rim(from, direction), self.layout.rim(to, direction));
        let inset = inset.min((length - leaves - arrives) / 2.0 - 6.0).max(0.0);
        let most = length / 2.0 - 4.0;
        let (leaves, arrives) = ((leaves + inset).min(most).max(0.0), (arrives + inset).min(most).max(0.0));
        MessagePath { start: on_lane(a, leaves), end: on_lane(b, -arrives), direction }
    }

    /// The simulated time that passes in [`AFTERGLOW_MS`] at the current speed.
    fn afterglow(&self) -> Span {
        #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "at most half a minute")]
        Span::from_us((AFTERGLOW_MS * 1_000.0 * self.player.speed().factor()) as u64)
    }

    /// The opacity of a trace of this age: 1 at first, 0 or less when it is over.
    fn freshness(&self, age: Span) -> f64 {
        1.0 - age.as_us() as f64 / self.afterglow().as_us().max(1) as f64
    }
}

fn translate(position: Point) -> String {
    format!("translate({} {})", number(position.x), number(position.y))
}

fn line(class: &str, from: Point, to: Point) -> Element {
    element("line").with("class", class).at("x1", from.x).at("y1", from.y).at("x2", to.x).at("y2", to.y)
}

fn rect(class: &str, (width, height): (f64, f64), round: f64) -> Element {
    element("rect")
        .with("class", class)
        .at("x", -width / 2.0)
        .at("y", -height / 2.0)
        .at("width", width)
        .at("height", height)
        .at("rx", round)
}

fn shape(class: &str, path: &str) -> Element {
    element("path").with("class", class).with("d", path)
}
