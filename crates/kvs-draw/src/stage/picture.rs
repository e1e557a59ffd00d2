//! Puts the layers of the stage together.

use kvs_player::statements::Highlight;
use kvs_process::process::NodeId;
use kvs_sim::Input;

use super::anomaly::AnomalyHighlight;
use super::cluster::Stage;
use super::frame::Frame;
use super::gestures::{Gestures, Preview};
use super::labels::Labels;
use super::messages::MessageLayers;
use super::shapes::layer;
use super::style::{Class, Styled};
use super::walls::Walls;
use super::{ground, links, messages, people, quorums, servers, timeouts};
use crate::Selection;
use crate::geometry::Area;
use crate::markup::{Element, element, number};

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

impl Stage<'_> {
    /// Draws the stage as an `svg` element. Each clickable element names its [`StagePart`](super::StagePart) in an
    /// attribute.
    pub fn draw(&self, interaction: &Interaction) -> Element {
        let preview = match &interaction.mirrored {
            Some(inputs) => Preview::mirroring(self, inputs),
            None => interaction.gestures.preview(self),
        };
        draw_layers(&self.frame(interaction, preview.nodes()), &preview)
    }

    /// Draws only those children of the `svg` element that have the messages. Between two steps, little else
    /// moves, so an animation can keep the rest of its last picture.
    pub fn draw_messages(&self, interaction: &Interaction) -> [Element; 2] {
        message_layers(messages::draw(&self.frame(interaction, &[])))
    }

    fn frame<'a>(&'a self, interaction: &'a Interaction, previewed: &'a [NodeId]) -> Frame<'a> {
        Frame {
            view: &self.view,
            layout: &self.layout,
            walls: Walls::new(self, interaction.gestures.sketches()),
            selection: interaction.selection,
            highlight: &interaction.highlight,
            anomaly: interaction.anomaly.as_ref(),
            node_tab_stop: interaction.node_tab_stop,
            link_tab_stop: interaction.link_tab_stop,
            previewed,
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

fn draw_layers(frame: &Frame<'_>, preview: &Preview) -> Element {
    let Frame {
        view, layout, walls, ..
    } = frame;
    // A label avoids the earlier ones, so those that stay for long go first, and don't jump.
    let mut labels = Labels::new(layout.whole, layout.reserved_areas());
    let mut ground = ground::draw(view, layout, &mut labels);
    ground.extend(servers::draw_legend(frame, &mut labels));
    let mut nodes = servers::draw(frame, &mut labels);
    nodes.extend(people::draw(frame));
    let timeouts = timeouts::draw(frame, &mut labels);
    let heal_buttons = walls.draw_buttons(view, &links::lanes_across_walls(frame), &mut labels);
    let links = links::draw(frame, &mut labels);
    let quorums = quorums::draw(frame, &mut labels);
    let messages = if view.player.sim().is_by_hand() {
        messages::waiting::draw(frame, &mut labels)
    } else {
        messages::draw(frame)
    };
    add_notes(frame, &messages.held, &mut labels);
    let preview = preview.draw(&mut labels);
    let legs = frame.anomaly.map(|anomaly| anomaly.draw(layout, walls, &mut labels));
    let legs = legs.unwrap_or_default();
    let [trails, messages] = message_layers(messages);

    let view_box = format!("0 0 {} {}", number(layout.whole.width()), number(layout.whole.height()));
    element("svg")
        .class(Class::Cluster)
        .class(Class::Pieces)
        .class_if(!legs.is_empty(), Class::Spotlit)
        .class_if(view.is_in_round() && view.player.is_playing(), Class::Playing)
        .class_if(view.options.is_locked, Class::Locked)
        .with("viewBox", view_box)
        .with("role", "group")
        .with("aria-label", "The cluster")
        .child(layer(Class::Ground, ground))
        .child(layer(Class::Quorums, quorums))
        .child(layer(Class::Walls, walls.draw()))
        .child(with_arrow_keys(layer(Class::Links, links), "Links"))
        .child(trails)
        .child(layer(Class::Legs, legs))
        .child(layer(Class::Labels, labels.into_elements()))
        .child(with_arrow_keys(layer(Class::Nodes, nodes), "Servers and clients"))
        .child(
            layer(Class::Actions, people::draw_buttons(frame))
                .children(timeouts)
                .children(heal_buttons),
        )
        .child(messages)
        .child(layer(Class::Preview, preview))
}

/// Adds the author's notes, clear of the pills that are `held` back.
fn add_notes(frame: &Frame<'_>, held: &[Area], labels: &mut Labels) {
    for pill in held {
        labels.reserve(*pill);
    }
    let notes = &frame.view.options.notes;
    if notes.is_empty() {
        return;
    }

    let lanes = links::lanes(frame);
    for (node, note) in notes {
        if let Some(area) = frame.layout.area_of(*node) {
            labels.add_note(note, area, &lanes);
        }
    }
}

/// Adds a label that tells screen reader users to use the arrow keys within a layer, because Tab stops at only one of
/// its elements.
fn with_arrow_keys(layer: Element, parts: &str) -> Element {
    layer.with("role", "group").with(
        "aria-label",
        format!("{parts}. Use the up and down arrow keys to choose one."),
    )
}
