//! The stage: the main picture of a run, with its servers, its clients (drawn as people), and their messages.
//!
//! [`Stage::new`] lays out the current moment of a [`Player`], and [`Stage::draw`] turns it into SVG layers:
//!
//! - `layout` decides where the nodes stand, and `boxes` frames the shards.
//! - `servers` and `people` draw the nodes.
//! - `links` connects the nodes, and `wall` separates the sides of a partition.
//! - `flights` places the messages, `labels` chooses their texts, and `messages` draws them.
//! - `path` and `latency` explain a request that the reader follows step by step.
//! - `quorums` and `anomaly` add optional overlays.
//!
//! The stage works for any protocol. It draws what it finds in each server's
//! [`ServerStatus`](kvs_process::status::ServerStatus) and values, and in the labels of messages.
//!
//! The caller handles events. Each clickable [`StagePart`] is marked with one of the attributes `data-node`,
//! `data-menu`, `data-clock`, `data-link`, `data-wall`, `data-button` and `data-message`.

mod annotations;
mod anomaly;
mod boxes;
mod card;
mod description;
mod flights;
mod handles;
mod labels;
mod latency;
mod layout;
mod link_geometry;
mod links;
mod messages;
mod node;
mod options;
mod part;
mod path;
mod path_labels;
mod path_layout;
mod people;
mod quorums;
mod servers;
mod shapes;
mod speech;
mod stroke;
mod tokens;
mod values;
mod wall;

pub use anomaly::AnomalyHighlight;
pub use flights::MESSAGES_MAX;
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_sim::world::World;
use layout::{SeatRequest, StageLayout};
pub use options::{RequestButton, StageOptions};
pub use part::StagePart;
pub use speech::has_siblings;
use wall::Wall;

use crate::Selection;
use crate::geometry::{Area, Curve};
pub use crate::geometry::{Point, Segment};
use crate::markup::{Element, element, number};
use crate::player::statements::Highlight;
use crate::player::{FollowedRequest, Player, RecentWrites};

/// The style sheets for exported pictures, without CSS variables. `tests/scripts/styles.test.mjs` generates them.
pub const STYLES: [&str; 2] = [
    include_str!("../../styles/plain/stage.css"),
    include_str!("../../styles/plain/figures.css"),
];
/// The stage is never drawn smaller than this in either direction, in pixels.
const SIZE_MIN: f64 = 240.0;
/// The nominal radius of a message, in pixels.
const MESSAGE_RADIUS: f64 = 12.0;

/// The interactive state of the stage: selection, highlights, tab stops and any drag in progress.
#[derive(Clone, Debug, Default)]
pub struct Interaction {
    /// The part that the reader has selected.
    pub selection: Selection,
    /// The part to highlight because the accompanying text refers to it.
    pub highlight: Highlight,
    /// The node that the Tab key stops at. Defaults to the first server.
    pub node_tab_stop: Option<NodeId>,
    /// The link that the Tab key stops at. Defaults to the first link.
    pub link_tab_stop: Option<(NodeId, NodeId)>,
    /// Whether a click on a server selects it instead of crashing it.
    pub inspects: bool,
    /// The line that the reader is dragging to create a partition.
    pub stroke: Option<Segment>,
    /// The messages to highlight because they explain an anomaly. While this is set, everything else is dimmed.
    pub anomaly: Option<AnomalyHighlight>,
}

/// The current moment of a run, laid out in a rectangle.
pub struct Stage<'a> {
    player: &'a Player,
    world: &'a World,
    config: &'a ClusterConfig,
    options: &'a StageOptions,
    recent_writes: RecentWrites<'a>,
    layout: StageLayout,
    /// The servers that are shown.
    servers: Vec<NodeId>,
    wall: Wall,
    /// The request that the reader follows step by step, if any.
    followed: Option<FollowedRequest<'a>>,
    /// The arrow for each step of the followed request. None for a step that has no arrow.
    arrows: Vec<Option<Curve>>,
}

impl<'a> Stage<'a> {
    /// Lays out the player's current moment in an area of `width` by `height` pixels.
    pub fn new(player: &'a Player, options: &'a StageOptions, width: f64, height: f64) -> Self {
        let config = player.config();
        let world = player.world();
        let hidden: Vec<NodeId> = options
            .hidden
            .iter()
            .filter_map(|name| player.names().node(name))
            .collect();
        let servers: Vec<NodeId> = config.server_ids().filter(|server| !hidden.contains(server)).collect();
        let people: Vec<SeatRequest> = config
            .client_ids()
            .filter(|client| !hidden.contains(client))
            .map(|client| SeatRequest {
                client,
                button_count: options.buttons_of(client).count(),
            })
            .collect();

        let whole = Area::from_corner(Point::ORIGIN, width.max(SIZE_MIN), height.max(SIZE_MIN));
        let node_area = node_area(whole, world, options, &servers);
        let layout = StageLayout::new(config, options, &servers, &people, whole, node_area);

        let wall = Wall::new(world, &layout, &servers);
        let followed = player.followed();
        let arrows = followed
            .map(|followed| path_layout::lay_out(followed.path, &layout, &servers))
            .unwrap_or_default();
        let recent_writes = RecentWrites::new(player);
        Self {
            player,
            world,
            config,
            options,
            recent_writes,
            layout,
            servers,
            wall,
            followed,
            arrows,
        }
    }

    /// Returns the height of the stage in pixels.
    pub fn height(&self) -> f64 {
        self.layout.whole.height()
    }

    /// Draws the stage as an `svg` element.
    pub fn draw(&self, interaction: &Interaction) -> Element {
        // Texts shouldn't cover each other, so each part adds the areas of its texts to `taken`. That makes the order
        // of these calls matter: the parts with a fixed position must go first.
        let mut taken = Vec::new();
        let quorums = self.draw_quorums(&mut taken);
        let mut nodes = self.draw_servers(interaction, &mut taken);
        nodes.extend(self.draw_people(interaction, &mut taken));
        let boxes = self.draw_boxes(&mut taken);
        if self.followed.is_some() {
            taken.extend(self.layout.seats.iter().flat_map(|seat| &seat.buttons));
        }
        let latency_bar = self.draw_latency_bar(&mut taken);

        // Now place the movable labels and messages, which avoid the areas in `taken`.
        let path_labels = self.draw_path_labels(&mut taken);
        let flights = self.flights(interaction.selection);
        let messages = self.draw_messages(&flights, interaction, &mut taken);

        let anomaly_arrows = self.draw_anomaly(interaction);
        let mut class = String::from("cluster");
        if !anomaly_arrows.is_empty() {
            class.push_str(" spotlit");
        }
        if self.options.is_locked {
            class.push_str(" locked");
        }

        // Later layers are painted over earlier ones. Their names are the classes that the style sheet uses.
        let whole = self.layout.whole;
        element("svg")
            .with("class", class)
            .with(
                "viewBox",
                format!("0 0 {} {}", number(whole.width()), number(whole.height())),
            )
            .with("role", "group")
            .with("aria-label", "The cluster")
            .child(layer("shards", boxes))
            .child(layer("quorums", quorums))
            .child(with_arrow_keys(layer("links", self.draw_links(interaction)), "Links"))
            .child(layer("walls", self.draw_wall(interaction)))
            .child(layer("trails", self.draw_trails(&flights)))
            .children(self.request_layer("aside", self.draw_side_arrows()))
            .child(with_arrow_keys(layer("nodes", nodes), "Servers and clients"))
            .child(layer("clocks", self.draw_clocks()))
            .child(layer("actions", self.draw_buttons()))
            .children(self.request_layer("arrows", self.draw_path_arrows()))
            .child(layer("messages", messages))
            .children(self.request_layer("labels", path_labels))
            .children(self.request_layer("latency", latency_bar))
            .child(layer("legs", anomaly_arrows))
    }

    /// Draws the stage with the numbered arrows of the request that is being played step by step, but without the
    /// messages that happen to be in flight.
    pub fn draw_path(&self) -> Element {
        let mut picture = self.draw(&Interaction::default());
        picture
            .children
            .retain(|layer| !["messages", "trails"].contains(&layer.key.as_str()));
        picture
    }

    /// Returns a short label for each step of the followed request, such as `put x=1`. Empty if no request is followed.
    pub fn step_labels(&self) -> Vec<String> {
        let Some(followed) = self.followed else {
            return Vec::new();
        };
        followed
            .path
            .steps
            .iter()
            .map(|step| self.step_token(step).map(|token| token.words).unwrap_or_default())
            .collect()
    }

    /// Returns the center and the radius of the selected node or message, or None if it isn't drawn.
    pub fn place_of(&self, selection: Selection) -> Option<(Point, f64)> {
        match selection {
            Selection::Node(node) => Some((self.layout.position_of(node)?, self.layout.radius_of(node))),
            Selection::Message(id) => {
                let flight = self.flights(selection).into_iter().find(|flight| flight.id == id)?;
                Some((flight.position(), MESSAGE_RADIUS))
            }
            Selection::Link(..) | Selection::Nothing => None,
        }
    }

    fn name(&self, node: NodeId) -> &'a str {
        self.player.names().name(node)
    }

    /// Returns an SVG layer for the request that is being played step by step, in the color of its client. Returns
    /// `None` if there is no such request.
    fn request_layer(&self, name: &'static str, children: Vec<Element>) -> Option<Element> {
        let hue = self.hue_of(self.followed?.path.client);
        Some(
            element("g")
                .key(name)
                .with("class", format!("request {name} f-{hue}"))
                .children(children),
        )
    }
}

/// Returns the part of the stage in which nodes can stand. It leaves room for the cards that show the servers' state at
/// the top, and for the labels of quorums at the bottom.
fn node_area(whole: Area, world: &World, options: &StageOptions, servers: &[NodeId]) -> Area {
    let labels_height = if options.shows_quorums {
        quorums::LABELS_HEIGHT
    } else {
        0.0
    };
    Area {
        top: card::headroom(world, options, servers),
        bottom: whole.bottom - labels_height,
        ..whole
    }
}

fn layer(name: &'static str, children: Vec<Element>) -> Element {
    element("g").key(name).with("class", name).children(children)
}

/// Adds a label that tells screen reader users to use the arrow keys within a layer, because Tab stops at only one of
/// its elements.
fn with_arrow_keys(layer: Element, parts: &str) -> Element {
    layer.with("role", "group").with(
        "aria-label",
        format!("{parts}. Use the up and down arrow keys to choose one."),
    )
}

/// Returns the stage as SVG text without styles.
pub fn to_bare_svg(player: &Player, options: &StageOptions, width: f64, height: f64) -> String {
    let mut text = String::new();
    let stage = Stage::new(player, options, width, height).draw(&Interaction::default());
    stage.with("xmlns", "http://www.w3.org/2000/svg").print(&mut text);
    text
}

/// Returns the stage as an SVG file with its styles.
pub fn to_svg(player: &Player, options: &StageOptions, width: f64, height: f64) -> String {
    // The first `>` ends the opening `svg` tag, so the styles become its first child.
    let styles = format!("><style><![CDATA[{}]]></style>", STYLES.concat());
    to_bare_svg(player, options, width, height).replacen('>', &styles, 1)
}
