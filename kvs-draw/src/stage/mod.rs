//! The stage: people with their buttons, servers with their values, messages on their way, and the wall of a partition.
//!
//! If the player follows a request, the stage also has its `path` and its `latency`.
//!
//! It knows no protocol. It draws what [`ServerStatus`](kvs_process::status::ServerStatus), the values of servers and
//! the labels of messages say. Parts that take clicks have one of the attributes `data-node`, `data-menu`,
//! `data-clock`, `data-link`, `data-wall`, `data-button` and `data-message`.

mod card;
mod direction;
mod labels;
mod latency;
mod layout;
mod links;
mod messages;
mod part;
mod path;
mod people;
mod quorums;
mod servers;
mod shapes;
mod spotlight;
mod tokens;
mod wall;
mod words;

pub use direction::{RequestButton, StageOptions};
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_sim::path::PathStep;
use kvs_sim::world::World;
use layout::Layout;
pub use messages::MESSAGES_MAX;
pub use part::StagePart;
pub use people::has_siblings;
pub use spotlight::AnomalyHighlight;
use wall::Wall;

use crate::Selection;
use crate::geometry::{Area, Curve};
pub use crate::geometry::{Point, Segment};
use crate::markup::{Element, element, number};
use crate::player::statements::Highlight;
use crate::player::{Followed, News, Player};

/// The styles of exported pictures, with plain colors. `tests/scripts/styles.test.mjs` generates them.
pub const STYLES: [&str; 2] =
    [include_str!("../../styles/plain/stage.css"), include_str!("../../styles/plain/figures.css")];
/// The stage is never drawn smaller than this in either direction, in pixels.
const SIZE_MIN: f64 = 240.0;

/// What the reader is doing with the stage.
#[derive(Clone, Debug, Default)]
pub struct Interaction {
    /// The part that the reader has selected.
    pub selection: Selection,
    /// The part that a text highlights.
    pub lit: Highlight,
    /// The node that Tab moves to; the first one if there is none.
    pub node_stop: Option<NodeId>,
    /// The link that Tab moves to; the first one if there is none.
    pub link_stop: Option<(NodeId, NodeId)>,
    /// Whether a click on a server selects it, and doesn't crash it.
    pub inspects: bool,
    /// The partition that the reader is drawing.
    pub stroke: Option<Segment>,
    /// The explanation of an anomaly. Everything else is dimmed.
    pub spotlight: Option<AnomalyHighlight>,
}

/// The present of a run, laid out in a rectangle.
pub struct Stage<'a> {
    player: &'a Player,
    world: &'a World,
    config: &'a ClusterConfig,
    direction: &'a StageOptions,
    news: News<'a>,
    layout: Layout,
    /// The servers that are shown.
    servers: Vec<NodeId>,
    wall: Wall,
    followed: Option<Followed<'a>>,
    /// The arrow of each step of that request.
    arrows: Vec<Option<Curve>>,
}

impl<'a> Stage<'a> {
    /// Lays out the present of a player in a width and height, in pixels.
    pub fn new(player: &'a Player, direction: &'a StageOptions, width: f64, height: f64) -> Self {
        let (config, world) = (player.config(), player.world());
        let hidden: Vec<NodeId> = direction.hidden.iter().filter_map(|name| player.names().node(name)).collect();
        let servers: Vec<NodeId> = config.server_ids().filter(|server| !hidden.contains(server)).collect();
        let clients = config.client_ids().filter(|client| !hidden.contains(client));
        let people: Vec<_> = clients.map(|client| (client, direction.buttons_of(client).count())).collect();
        let bottom = height.max(SIZE_MIN) - if direction.shows_quorums { quorums::LABELS } else { 0.0 };
        let top = card::headroom(world, direction, &servers);
        let mut layout = Layout::new(
            config,
            direction,
            &servers,
            &people,
            Area { left: 0.0, top, right: width.max(SIZE_MIN), bottom },
        );
        layout.whole = Area { top: 0.0, bottom: height.max(SIZE_MIN), ..layout.whole };
        let wall = Wall::new(world, &layout, &servers);
        let followed = player.followed();
        let arrows = followed.map(|followed| path::lay_out(followed.path, &layout, &servers)).unwrap_or_default();
        Self { player, world, config, direction, news: News::new(player), layout, servers, wall, followed, arrows }
    }

    /// Returns its height in pixels.
    pub fn height(&self) -> f64 {
        self.layout.whole.height()
    }

    /// Returns the `svg` element.
    pub fn draw(&self, interaction: &Interaction) -> Element {
        // Servers and people note the room of their texts, which messages then keep clear of.
        let mut taken = Vec::new();
        let (quorums, wall) = (self.quorums(&mut taken), self.wall(interaction));
        let mut nodes = self.servers(interaction, &mut taken);
        nodes.extend(self.people(interaction, &mut taken));
        let boxes = self.boxes(&mut taken);
        if self.followed.is_some() {
            taken.extend(self.layout.seats.iter().flat_map(|seat| &seat.buttons));
        }
        let bar = self.latency_bar(&mut taken);
        let path_labels = self.path_labels(&mut taken);
        let flights = self.flights(interaction);
        let legs = self.legs(interaction);
        let mut class = String::from("cluster");
        if !legs.is_empty() {
            class.push_str(" spotlit");
        }
        if self.direction.is_locked {
            class.push_str(" locked");
        }
        let layer =
            |name: &'static str, parts: Vec<Element>| element("g").key(name).with("class", name).children(parts);
        let request_layer = |name: &'static str, parts: Vec<Element>| {
            let hue = self.hue_of(self.followed?.path.client);
            Some(element("g").key(name).with("class", format!("request {name} f-{hue}")).children(parts))
        };
        let whole = self.layout.whole;
        element("svg")
            .with("class", class)
            .with("viewBox", format!("0 0 {} {}", number(whole.width()), number(whole.height())))
            .with("role", "group")
            .with("aria-label", "The cluster")
            .child(layer("shards", boxes))
            .child(layer("quorums", quorums))
            .child(with_arrow_keys(layer("links", self.links(interaction)), "Links"))
            .child(layer("walls", wall))
            .child(layer("trails", self.trails(&flights)))
            .children(request_layer("aside", self.side_arrows()))
            .child(with_arrow_keys(layer("nodes", nodes), "Servers and clients"))
            .child(layer("clocks", self.clocks()))
            .child(layer("actions", self.buttons()))
            .children(request_layer("arrows", self.path_arrows()))
            .child(layer("messages", self.messages(&flights, interaction, &mut taken)))
            .children(request_layer("labels", path_labels))
            .children(request_layer("latency", bar))
            .child(layer("legs", legs))
    }

    /// Draws the stage with the path of its request, and without the messages that happen to be on their way.
    pub fn draw_path(&self) -> Element {
        let mut picture = self.draw(&Interaction::default());
        picture.children.retain(|layer| !["messages", "trails"].contains(&layer.key.as_str()));
        picture
    }

    /// Returns the few words that the message of each step has, if a request is followed.
    pub fn words_of_steps(&self) -> Vec<String> {
        let words_of = |step: &PathStep| {
            let tokens = self.tokens_of_message(&step.message, step.to);
            tokens.into_iter().next().map(|token| token.words).unwrap_or_default()
        };
        self.followed.iter().flat_map(|followed| &followed.path.steps).map(words_of).collect()
    }

    /// Returns the center of a selected node or message, and how far it extends from there. None if it isn't drawn.
    pub fn place_of(&self, selection: Selection) -> Option<(Point, f64)> {
        match selection {
            Selection::Node(node) => Some((self.layout.position_of(node)?, self.layout.rim(node))),
            Selection::Message(id) => {
                let flights = self.flights(&Interaction { selection, ..Interaction::default() });
                Some((flights.iter().find(|flight| flight.id == id)?.position(), 12.0))
            }
            Selection::Link(..) | Selection::Nothing => None,
        }
    }

    fn name(&self, node: NodeId) -> &'a str {
        self.player.names().name(node)
    }

    /// Returns the way from one node to another, from rim to rim and `aside` pixels to the right of their link. None if
    /// one of them is hidden.
    fn lane(&self, from: NodeId, to: NodeId, aside: f64) -> Option<Segment> {
        let (start, end) = (self.layout.position_of(from)?, self.layout.position_of(to)?);
        let direction = start.direction_to(end);
        let (shift, most) = (direction.turned() * aside, start.distance(end) / 2.0);
        Some(Segment {
            from: start + shift + direction * self.layout.rim(from).min(most),
            to: end + shift - direction * self.layout.rim(to).min(most),
        })
    }
}

/// Tells screen readers how to reach all parts of a layer, because Tab stops at only one of them.
fn with_arrow_keys(layer: Element, parts: &str) -> Element {
    layer.with("role", "group").with("aria-label", format!("{parts}. Use the up and down arrow keys to choose one."))
}

/// Returns the stage as SVG text without styles.
pub fn to_bare_svg(player: &Player, direction: &StageOptions, width: f64, height: f64) -> String {
    let mut text = String::new();
    let stage = Stage::new(player, direction, width, height).draw(&Interaction::default());
    stage.with("xmlns", "http://www.w3.org/2000/svg").print(&mut text);
    text
}

/// Returns the stage as an SVG file with its styles.
pub fn to_svg(player: &Player, direction: &StageOptions, width: f64, height: f64) -> String {
    let styles = format!("><style><![CDATA[{}]]></style>", STYLES.concat());
    to_bare_svg(player, direction, width, height).replacen('>', &styles, 1)
}
