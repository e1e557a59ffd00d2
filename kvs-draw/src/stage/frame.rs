//! Puts the layers of the stage together.

use kvs_player::statements::Highlight;
use kvs_process::process::NodeId;

use super::gestures::Preview;
use super::labels::Labels;
use super::layout::Layout;
use super::messages::Flight;
use super::shapes::{button, group, layer};
use super::style::{Class, Styled};
use super::view::ClusterView;
use super::walls::Walls;
use super::{Interaction, Stage, anomaly, links, messages, people, quorums, request, servers};
use crate::Selection;
use crate::geometry::Point;
use crate::markup::{Element, element, number};

/// Everything that one picture is drawn from.
pub(super) struct Frame<'a> {
    pub(super) view: &'a ClusterView<'a>,
    pub(super) layout: &'a Layout,
    pub(super) interaction: &'a Interaction,
    pub(super) walls: Walls,
    preview: Preview,
}

impl<'a> Frame<'a> {
    pub(super) fn new(stage: &'a Stage<'a>, interaction: &'a Interaction) -> Self {
        Self {
            view: &stage.view,
            layout: &stage.layout,
            interaction,
            walls: Walls::new(stage, interaction.gestures.sketches()),
            preview: match &interaction.mirrored {
                Some(inputs) => Preview::mirroring(stage, inputs),
                None => interaction.gestures.preview(stage),
            },
        }
    }

    pub(super) fn draw(&self, flights: &[Flight<'_>]) -> Element {
        // A label avoids the earlier ones, so those that stay for long go first, and don't jump.
        let mut labels = Labels::new(self.layout.whole, self.layout.reserved_areas());
        let mut nodes = servers::draw(self, &mut labels);
        nodes.extend(people::draw(self));
        let shards = servers::draw_shards(self, &mut labels);
        let heal_buttons = self.walls.draw_buttons(self.view, &mut labels);
        let links = links::draw(self, &mut labels);
        let quorums = quorums::draw(self, &mut labels);
        self.add_notes(&mut labels);
        let preview = self.preview.draw(&mut labels);
        let anomaly = anomaly::draw(self, &mut labels);
        let arrows = request::draw(self, flights, &mut labels);
        let messages = messages::draw(self, flights, &mut labels);

        let whole = self.layout.whole;
        element("svg")
            .class(Class::Cluster)
            .class_if(!anomaly.is_empty(), Class::Spotlit)
            .class_if(self.view.options.is_locked, Class::Locked)
            .with(
                "viewBox",
                format!("0 0 {} {}", number(whole.width()), number(whole.height())),
            )
            .with("role", "group")
            .with("aria-label", "The cluster")
            .child(layer(Class::Shards, shards))
            .child(layer(Class::Quorums, quorums))
            .child(with_arrow_keys(layer(Class::Links, links), "Links"))
            .child(layer(Class::Walls, self.walls.draw()))
            .child(layer(Class::Request, arrows))
            .child(layer(Class::Legs, anomaly))
            .child(layer(Class::Messages, messages))
            .child(layer(Class::Labels, labels.into_elements()))
            .child(with_arrow_keys(layer(Class::Nodes, nodes), "Servers and clients"))
            .child(layer(Class::Actions, people::draw_buttons(self)).children(heal_buttons))
            .child(layer(Class::Preview, preview))
    }

    /// Returns an empty, clickable group for a server or a person. Screen readers announce it with `label`.
    pub(super) fn node(&self, node: NodeId, at: Point, label: String) -> Element {
        let Interaction {
            selection,
            highlight,
            node_tab_stop,
            anomaly,
            ..
        } = self.interaction;
        let name = self.view.name(node);
        let element = group(Class::Node, at)
            .class_if(*selection == Selection::Node(node), Class::Picked)
            .class_if(
                *highlight == Highlight::Node(node) || self.preview.affects(node),
                Class::Lit,
            )
            .class_if(
                anomaly.as_ref().is_some_and(|anomaly| anomaly.involves_node(node)),
                Class::Bright,
            )
            .class_if(self.walls.encloses(at), Class::Walled)
            .key(name)
            .with("data-node", name)
            .with("data-id", node.0.to_string());

        let tab_stop = node_tab_stop
            .filter(|node| self.layout.area_of(*node).is_some())
            .or(self.view.servers.first().copied());
        button(element, (tab_stop == Some(node)).into(), label)
    }

    /// Puts each of the author's notes next to its node.
    fn add_notes(&self, labels: &mut Labels) {
        for (node, note) in &self.view.options.notes {
            if let Some(area) = self.layout.area_of(*node) {
                labels.add_note(note, area);
            }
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
