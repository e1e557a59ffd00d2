//! Puts the layers of the stage together.

use std::cell::OnceCell;

use kvs_layout::{Item, Line, LineKind, Panel, PanelKind, Sheet};
use kvs_player::statements::Highlight;
use kvs_process::process::NodeId;
use kvs_sim::Input;

use super::anomaly::AnomalyHighlight;
use super::cluster::Stage;
use super::frame::Frame;
use super::gestures::{Gestures, Preview};
use super::labels::Labels;
use super::messages::{MessageLayers, Pills};
use super::shapes::layer;
use super::style::{Class, Styled};
use super::walls::Walls;
use super::{cards, dots, links, messages, quorums, timeouts};
use crate::Selection;
use crate::markup::{Element, element, number};
use crate::sheet::paint_item;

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

/// The walls and the pills, which the frames of an animation share. Each whole picture needs a new one.
#[derive(Default)]
pub struct Scenery {
    walls: OnceCell<Walls>,
    pills: Pills,
}

impl Stage<'_> {
    /// Draws the stage as an `svg` element. Each clickable element names its [`StagePart`](super::StagePart) in an
    /// attribute.
    pub fn draw(&self, interaction: &Interaction) -> Element {
        let preview = match &interaction.mirrored {
            Some(inputs) => Preview::mirroring(self, inputs),
            None => interaction.gestures.preview(self),
        };
        let walls = Walls::new(self, interaction.gestures.sketches());
        let frame = self.frame(interaction, &walls, preview.nodes());
        let sheet = self.layout.places.draw(&self.moment, &frame.walls.marks);
        let is_tall = self.height() > self.room_height + 1.0;
        draw_layers(&frame, sheet, &preview).class_if(is_tall && !self.view.options.is_still, Class::Tall)
    }

    /// Draws only those children of the `svg` element that have the moving messages. Between two steps, little else
    /// moves, so an animation can keep the rest of its last picture.
    pub fn draw_messages(&self, interaction: &Interaction, scenery: &Scenery) -> [Element; 2] {
        let sketches = interaction.gestures.sketches();
        let walls = scenery.walls.get_or_init(|| Walls::new(self, sketches));
        message_layers(messages::draw(
            &self.frame(interaction, walls, &[]),
            &scenery.pills,
            None,
        ))
    }

    /// Returns the cards, the links, the straight walls and the traces as plain data, which can list its flaws.
    pub fn sheet(&self) -> Sheet {
        self.layout.places.draw(&self.moment, &Walls::new(self, &[]).marks)
    }

    fn frame<'a>(&'a self, interaction: &'a Interaction, walls: &'a Walls, previewed: &'a [NodeId]) -> Frame<'a> {
        Frame {
            view: &self.view,
            layout: &self.layout,
            moment: &self.moment,
            walls,
            selection: interaction.selection,
            highlight: &interaction.highlight,
            anomaly: interaction.anomaly.as_ref(),
            node_tab_stop: interaction.node_tab_stop,
            link_tab_stop: interaction.link_tab_stop,
            previewed,
        }
    }
}

/// The items of a sheet, by their layers.
#[derive(Default)]
struct SortedSheet {
    /// The bands and the remarks.
    ground: Vec<Element>,
    wires: Vec<Line>,
    link_buttons: Vec<Panel>,
    walls: Vec<Element>,
    /// The arrows and crosses of earlier messages.
    traces: Vec<Element>,
    /// Their pills.
    pills: Vec<Element>,
    cards: Vec<Panel>,
    notes: Vec<Element>,
}

impl SortedSheet {
    fn new(sheet: Sheet) -> Self {
        let mut sorted = Self::default();
        for item in sheet.items {
            match item {
                Item::Line(line) => sorted.add_line(line),
                Item::Panel(panel) => sorted.add_panel(panel),
                Item::Text(_) => sorted.ground.push(paint_item(&item)),
                Item::Sign(_) => sorted.traces.push(paint_item(&item)),
            }
        }
        sorted
    }

    fn add_line(&mut self, line: Line) {
        let key = format!("way {:?}", line.nodes);
        match line.kind {
            LineKind::Wire | LineKind::CutWire => self.wires.push(line),
            LineKind::Wall => self.walls.push(paint_item(&Item::Line(line))),
            _ => self.traces.push(paint_item(&Item::Line(line)).key(key)),
        }
    }

    fn add_panel(&mut self, panel: Panel) {
        let key = format!("pill {:?}", panel.nodes);
        match panel.kind {
            PanelKind::Card | PanelKind::DownCard => self.cards.push(panel),
            PanelKind::Handle => self.link_buttons.push(panel),
            PanelKind::Band => self.ground.push(paint_item(&Item::Panel(panel))),
            PanelKind::Note => self.notes.push(paint_item(&Item::Panel(panel))),
            _ => self.pills.push(paint_item(&Item::Panel(panel)).key(key)),
        }
    }
}

/// Returns the layer below the cards, and the one above them.
fn message_layers(messages: MessageLayers) -> [Element; 2] {
    [
        layer(Class::Trails, messages.below_cards),
        layer(Class::Messages, messages.above_cards),
    ]
}

fn draw_layers(frame: &Frame<'_>, sheet: Sheet, preview: &Preview) -> Element {
    let Frame {
        view, layout, walls, ..
    } = frame;
    let view_box = format!("0 0 {} {}", number(sheet.size.width), number(sheet.size.height));
    // A label avoids the earlier ones, so those that stay for long go first, and don't jump.
    let mut labels = Labels::new(layout, &sheet);
    let sheet = SortedSheet::new(sheet);
    let mut nodes = if layout.has_cards() {
        Vec::new()
    } else {
        dots::draw(frame, &mut labels)
    };
    let cards = cards::draw(frame, sheet.cards, &mut labels);
    nodes.extend(cards.nodes);
    let mut actions = cards.requests;
    actions.extend(timeouts::draw(frame, &mut labels));
    actions.extend(walls.draw_buttons(view, &links::lanes(frame), &mut labels));
    let [trails, messages] = message_layers(if view.options.is_still {
        MessageLayers::default()
    } else if view.player.sim().is_by_hand() {
        messages::waiting::draw(frame, &mut labels)
    } else {
        messages::draw(frame, &Pills::default(), (!view.player.is_playing()).then_some(&labels))
    });
    let legs = frame.anomaly.map(|anomaly| anomaly.draw(layout, walls, &mut labels));
    let legs = legs.unwrap_or_default();

    element("svg")
        .class(Class::Cluster)
        .class_if(!legs.is_empty(), Class::Spotlit)
        .class_if(view.is_in_round() && view.player.is_playing(), Class::Playing)
        .class_if(view.options.is_locked, Class::Locked)
        .class_if(!layout.has_wires, Class::Crowded)
        .with("viewBox", view_box)
        .with("role", "group")
        .with("aria-label", "The cluster")
        .child(layer(Class::Ground, sheet.ground))
        .child(layer(Class::Quorums, quorums::draw(frame)))
        .child(layer(Class::Walls, walls.draw()).children(sheet.walls))
        .child(with_arrow_keys(
            layer(Class::Links, links::draw(frame, &sheet.wires)),
            "Links",
        ))
        .child(layer(Class::Traces, sheet.traces))
        .child(trails)
        .child(layer(Class::Pills, sheet.pills))
        .child(layer(Class::Legs, legs))
        .child(layer(Class::Handles, links::draw_buttons(frame, &sheet.link_buttons)))
        .child(with_arrow_keys(layer(Class::Nodes, nodes), "Servers and clients"))
        .child(layer(Class::Labels, sheet.notes).children(labels.into_elements()))
        .child(layer(Class::Actions, actions))
        .child(messages)
        .child(layer(Class::Preview, preview.draw(layout)))
}

/// Adds a label that tells screen reader users to use the arrow keys within a layer, because Tab stops at only one of
/// its elements.
fn with_arrow_keys(layer: Element, parts: &str) -> Element {
    layer.with("role", "group").with(
        "aria-label",
        format!("{parts}. Use the up and down arrow keys to choose one."),
    )
}
