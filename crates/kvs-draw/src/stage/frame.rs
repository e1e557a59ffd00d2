//! The source from which the layers of one picture are drawn.

use kvs_player::statements::Highlight;
use kvs_process::process::NodeId;

use super::anomaly::AnomalyHighlight;
use super::layout::Layout;
use super::shapes::{button, group};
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
    pub(super) walls: Walls,
    pub(super) selection: Selection,
    pub(super) highlight: &'a Highlight,
    pub(super) anomaly: Option<&'a AnomalyHighlight>,
    pub(super) node_tab_stop: Option<NodeId>,
    pub(super) link_tab_stop: Option<(NodeId, NodeId)>,
    /// The nodes that the gesture in progress would affect.
    pub(super) previewed: &'a [NodeId],
}

impl Frame<'_> {
    /// Returns an empty, clickable group for a server or a person. Screen readers announce it with `label`.
    pub(super) fn node(&self, node: NodeId, at: Point, label: String) -> Element {
        let name = self.view.name(node);
        let is_lit = *self.highlight == Highlight::Node(node) || self.previewed.contains(&node);
        let element = group(Class::Node, at)
            .class_if(self.selection == Selection::Node(node), Class::Picked)
            .class_if(is_lit, Class::Lit)
            .class_if(
                self.anomaly.is_some_and(|anomaly| anomaly.involves_node(node)),
                Class::Bright,
            )
            .class_if(self.walls.encloses(at), Class::Walled)
            .class_if(self.view.active.contains(&node), Class::Active)
            .key(name)
            .with("data-node", name)
            .with("data-id", node.0.to_string());

        let tab_stop = self
            .node_tab_stop
            .filter(|node| self.layout.area_of(*node).is_some())
            .or(self.view.servers.first().copied());
        button(element, (tab_stop == Some(node)).into(), label)
    }
}
