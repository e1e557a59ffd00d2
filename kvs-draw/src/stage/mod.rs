//! The stage: the main picture of a run, with its servers, its clients (drawn as people), and their messages.
//!
//! Three types share the work. A `Layout` knows where the nodes stand. [`Gestures`] turns what a pointer does there
//! into inputs for the run. A `Frame` holds what one picture is drawn from, and each layer of the picture has a module
//! that draws it: `servers`, `people`, `links`, `walls`, `messages`, `request`, `quorums` and `anomaly`.
//!
//! No text covers another. A text is either inside the area that the layout has reserved for its node, or it gets its
//! place from `Labels`. Lines pass beneath both.
//!
//! The stage works for any protocol. It draws what it finds in each server's
//! [`ServerStatus`](kvs_process::status::ServerStatus), waits and values, and in the labels of messages.
//!
//! Public methods take and return CSS pixels. All other lengths are in *units*: a unit is a pixel on a small stage,
//! and more on a large one, so that type grows with the screen.

mod anomaly;
mod frame;
mod gestures;
mod labels;
mod layout;
mod links;
mod messages;
mod options;
mod part;
mod people;
mod quorums;
mod request;
mod servers;
mod shapes;
mod speech;
mod style;
mod token;
mod view;
mod walls;

pub use self::anomaly::AnomalyHighlight;
use self::frame::Frame;
pub use self::gestures::{Gestures, Intent, takes_requests};
use self::layout::Layout;
pub use self::options::{RequestButton, StageOptions};
pub use self::part::StagePart;
pub use self::request::step_labels;
pub use self::speech::has_siblings;
use self::view::ClusterView;
pub use self::walls::Cuts;
use crate::Selection;
use crate::geometry::Area;
pub use crate::geometry::Point;
use crate::markup::Element;
use kvs_player::Player;
use kvs_player::statements::Highlight;
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_sim::Input;

/// The style sheets for exported pictures, without CSS variables. `tests/scripts/styles.test.mjs` generates them.
pub const STYLES: [&str; 2] = [
    include_str!("../../styles/plain/stage.css"),
    include_str!("../../styles/plain/figures.css"),
];

/// The style sheets for pictures in a web page, which follow its light or dark theme.
pub const THEMED_STYLES: [&str; 2] = [
    include_str!("../../styles/stage.css"),
    include_str!("../../styles/figures.css"),
];

/// The room that a menu leaves free around the middle of a link, for a message.
const MESSAGE_WIDTH: f64 = 120.0;

/// The reader's selection and gestures, and the parts that the page highlights.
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
    /// The gesture in progress, and the walls that the reader has drawn.
    pub gestures: Gestures,
    /// In a comparison: the inputs that this run would get from the gesture in progress on the other stage.
    pub mirrored: Option<Vec<Input>>,
    /// The messages to highlight because they explain an anomaly. While this is set, everything else is dimmed.
    pub anomaly: Option<AnomalyHighlight>,
}

/// The current moment of a run, laid out in a rectangle.
pub struct Stage<'a> {
    view: ClusterView<'a>,
    layout: Layout,
}

impl<'a> Stage<'a> {
    /// Lays out the player's current moment in an area of `width` by `height` pixels.
    pub fn new(player: &'a Player, options: &'a StageOptions, width: f64, height: f64) -> Self {
        let view = ClusterView::new(player, options);
        let layout = Layout::new(&view, width, height);
        Self { view, layout }
    }

    /// Returns the height of the stage in pixels.
    pub fn height(&self) -> f64 {
        self.layout.whole.height() * self.layout.zoom
    }

    /// Draws the stage as an `svg` element. Each clickable element names its [`StagePart`] in an attribute.
    pub fn draw(&self, interaction: &Interaction) -> Element {
        let frame = Frame::new(self, interaction);
        frame.draw(&messages::flights(&frame))
    }

    /// Returns the center of the selected part and half its width, or `None` if it isn't on the stage.
    pub fn place_of(&self, selection: Selection) -> Option<(Point, f64)> {
        let between = |from, to| Some(Area::around(self.layout.link(from, to)?.at(0.5), MESSAGE_WIDTH, 0.0));
        let area = match selection {
            Selection::Nothing => return None,
            Selection::Node(node) => self.layout.area_of(node)?,
            Selection::Link(one, other) => between(one, other)?,
            Selection::Message(id) => {
                let (from, to, _) = self.view.player.message(id)?;
                between(from, to)?
            }
        };
        Some((area.middle() * self.layout.zoom, area.width() / 2.0 * self.layout.zoom))
    }
}

/// Whether a store has so many servers that a narrow stage needs extra height to show their data.
pub fn is_crowded(config: &ClusterConfig) -> bool {
    config.servers > 6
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
    let stage = Stage::new(player, options, width, height).draw(&Interaction::default());
    stage.into_svg_file(&STYLES.concat())
}
