//! Draws the few messages that explain an anomaly, such as a stale read, as numbered arrows.
//!
//! A message that should have arrived but didn't gets a cross instead of an arrowhead. The style sheet dims the nodes
//! and links that are not involved.

use kvs_explain::anomaly::{Hop, HopRole};
use kvs_layout::PanelKind;
use kvs_process::process::NodeId;
use serde::{Deserialize, Serialize};

use super::labels::{Labels, Reach};
use super::layout::Layout;
use super::shapes::{arrow, crossed_arrow};
use super::style::{Class, Styled};
use super::walls::Walls;
use crate::markup::Element;

/// The messages that explain an anomaly.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnomalyHighlight {
    /// The messages in order, including those that should have arrived but didn't.
    pub legs: Vec<Hop>,
}

impl AnomalyHighlight {
    /// Returns the CSS class of a message with this role.
    pub fn class(role: HopRole) -> &'static str {
        match role {
            HopRole::Fine => "fine",
            HopRole::Missing => "missing",
            HopRole::Wrong => "wrong",
        }
    }

    /// Whether a node sends or receives one of the messages.
    pub(super) fn involves_node(&self, node: NodeId) -> bool {
        self.legs.iter().any(|hop| hop.from == node || hop.to == node)
    }

    /// Whether one of the messages uses a link, in either direction.
    pub(super) fn involves_link(&self, a: NodeId, b: NodeId) -> bool {
        self.legs
            .iter()
            .any(|hop| (hop.from, hop.to) == (a, b) || (hop.from, hop.to) == (b, a))
    }

    pub(super) fn draw(&self, layout: &Layout, walls: &Walls, labels: &mut Labels<'_>) -> Vec<Element> {
        let mut arrows = Vec::new();
        for (index, hop) in self.legs.iter().enumerate() {
            let Some(route) = layout.route(hop.from, hop.to) else {
                continue;
            };
            let end = match hop.role {
                HopRole::Fine | HopRole::Wrong => route.length(),
                HopRole::Missing => walls.stop(hop.from, hop.to, &route),
            };
            let points = route.between(0.0, end);
            let arrow = match hop.role {
                HopRole::Fine => arrow(&points, route.direction_at(end)),
                HopRole::Wrong => arrow(&points, route.direction_at(end)).class(Class::Wrong),
                HopRole::Missing => crossed_arrow(&points).class(Class::Missing),
            };
            arrows.push(arrow.class(Class::Leg));
            labels.add(
                &(index + 1).to_string(),
                PanelKind::FlyingPill,
                route.at(0.35 * end),
                Reach::Far,
            );
        }
        arrows
    }
}
