//! The source from which the layers of one picture are drawn.

use kvs_layout::cluster::Moment;
use kvs_player::statements::Highlight;
use kvs_process::process::NodeId;

use super::anomaly::AnomalyHighlight;
use super::layout::Layout;
use super::servers::contents::Contents;
use super::servers::description::describe_server;
use super::shapes::{button, group};
use super::story::Speech;
use super::style::{Class, Styled};
use super::view::ClusterView;
use super::walls::Walls;
use crate::Selection;
use crate::geometry::Point;
use crate::markup::Element;

/// A stage with its walls, and the parts of it that stand out.
pub(super) struct Frame<'a> {
    pub(super) view: &'a ClusterView<'a>,
    pub(super) layout: &'a Layout,
    pub(super) moment: &'a Moment,
    pub(super) walls: &'a Walls,
    pub(super) selection: Selection,
    pub(super) highlight: &'a Highlight,
    pub(super) anomaly: Option<&'a AnomalyHighlight>,
    pub(super) node_tab_stop: Option<NodeId>,
    pub(super) link_tab_stop: Option<(NodeId, NodeId)>,
    /// The nodes that the gesture in progress would affect.
    pub(super) previewed: &'a [NodeId],
}

impl Frame<'_> {
    /// Returns an empty, clickable group for a server or a person.
    pub(super) fn node(&self, node: NodeId, at: Point) -> Element {
        let name = self.view.name(node);
        let is_lit = *self.highlight == Highlight::Node(node) || self.previewed.contains(&node);
        let element = group(Class::Node, at)
            .class_if(self.selection == Selection::Node(node), Class::Picked)
            .class_if(is_lit, Class::Lit)
            .class_if(
                self.anomaly.is_some_and(|anomaly| anomaly.involves_node(node)),
                Class::Bright,
            )
            .class_if(self.view.active.contains(&node), Class::Active)
            .key(name)
            .with("data-node", name)
            .with("data-id", node.0.to_string());

        let tab_stop = self
            .node_tab_stop
            .filter(|node| self.layout.area_of(*node).is_some())
            .or(self.view.servers.first().copied());
        let tab_stop = (tab_stop == Some(node)).into();
        if self.view.config.is_server(node) {
            let label = describe_server(self.view, node) + " Press Enter for its menu.";
            return button(with_state(element, self.view, node), tab_stop, label);
        }
        let speech = Speech::of(self.view, node);
        let words = if speech.is_empty() {
            "No request yet".into()
        } else {
            speech.to_string()
        };
        let label = format!("{name}, client. {words}. Press Enter for other requests.");
        button(element.class(Class::Person), tab_stop, label)
    }
}

/// Adds the classes that say what state a server is in.
pub(super) fn with_state(node: Element, view: &ClusterView<'_>, server: NodeId) -> Element {
    let contents = Contents::new(view, server);
    node.class(Class::Server)
        .class(if view.world.is_up(server) {
            Class::Up
        } else {
            Class::Down
        })
        .class_if(view.world.is_paused(server), Class::Paused)
        .class_if(contents.leads(), Class::Leads)
        .class_if(
            contents.status.is_some_and(|status| !status.is_member()),
            Class::Outside,
        )
}
