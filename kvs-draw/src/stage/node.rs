//! What servers and people (the clients) have in common on the [`Stage`]: the SVG group that represents a node, and a
//! builder for its contents.

use kvs_process::process::NodeId;

use super::shapes::{button, group, text, text_area};
use super::{Interaction, Stage};
use crate::Selection;
use crate::geometry::{Area, Point};
use crate::markup::Element;
use crate::player::statements::Highlight;

/// The font size of the texts above and below a node, in pixels.
pub(super) const NOTE_SIZE: f64 = 12.5;
/// The distance from the edge of a person or a dot-sized server to the middle of its note, in pixels.
pub(super) const NOTE_OFFSET: f64 = 10.0;

/// Collects the elements of a server or a person.
pub(super) struct NodeDrawing<'a> {
    /// The node's center on the stage. The coordinates of `elements` are relative to it.
    pub(super) origin: Point,
    /// The areas that messages should not cover, in stage coordinates.
    pub(super) taken: &'a mut Vec<Area>,
    pub(super) elements: Vec<Element>,
}

impl NodeDrawing<'_> {
    /// Adds a text centered on `at`, and marks its area as taken. Does nothing if `words` is empty.
    pub(super) fn add_text(&mut self, class: &str, at: Point, size: f64, words: &str) {
        if !words.is_empty() {
            self.taken.push(text_area(self.origin + at, size, words));
            self.elements
                .push(text(class, at, size, words).key(format!("text{}", self.elements.len())));
        }
    }
}

impl Stage<'_> {
    /// Returns an empty, clickable group for a server or a person. Screen readers announce it with `label`.
    pub(super) fn node_button(
        &self,
        node: NodeId,
        at: Point,
        class: &str,
        label: String,
        interaction: &Interaction,
    ) -> Element {
        let is_in_anomaly = interaction
            .anomaly
            .as_ref()
            .is_some_and(|anomaly| anomaly.involves_node(node));
        let picked = if interaction.selection == Selection::Node(node) {
            " picked"
        } else {
            ""
        };
        let lit = if interaction.highlight == Highlight::Node(node) {
            " lit"
        } else {
            ""
        };
        let bright = if is_in_anomaly { " bright" } else { "" };

        let element = group(format!("node {class}{picked}{lit}{bright}"), at)
            .key(self.name(node))
            .with("data-node", self.name(node))
            .with("data-id", node.0.to_string());
        let is_tab_stop = self.node_tab_stop(interaction) == Some(node);
        button(element, is_tab_stop.into(), label)
    }

    /// Returns the only node that the Tab key stops at. Falls back to the first server if no visible node is chosen.
    fn node_tab_stop(&self, interaction: &Interaction) -> Option<NodeId> {
        interaction
            .node_tab_stop
            .filter(|node| self.layout.position_of(*node).is_some())
            .or(self.servers.first().copied())
    }
}
