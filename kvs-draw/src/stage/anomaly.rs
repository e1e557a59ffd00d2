//! The methods of [`Stage`] that draw the few messages that explain an anomaly, such as a stale read, as numbered
//! arrows.
//!
//! A message that should have arrived but didn't gets a cross instead of an arrowhead. The style sheet dims the nodes
//! and links that are not involved. All lengths are in pixels.

use kvs_process::process::NodeId;
use kvs_sim::check::explain::{Hop, HopRole};
use serde::{Deserialize, Serialize};

use super::shapes::{circle, group, line, path, rotated, text};
use super::{Interaction, Stage};
use crate::geometry::{Point, Segment};
use crate::markup::{Element, element};

/// The distance of the arrows from the link's center line.
const LANE_OFFSET: f64 = 13.0;
/// The distance of the arrows' ends from the nodes' edges.
const INSET: f64 = 5.0;
/// The radius of the badge that shows an arrow's number.
const BADGE_RADIUS: f64 = 11.0;
const BADGE_FONT_SIZE: f64 = 13.0;
/// The positions to try for a badge, as fractions of the arrow's length.
const BADGE_POSITIONS: [f64; 4] = [0.3, 0.45, 0.6, 0.1];
/// The position of a missing message's cross, as a fraction of the arrow's length.
const CROSS_POSITION: f64 = 0.62;
/// The head of an arrow that points right.
const HEAD_PATH: &str = "M0 0L-13-7.5V7.5Z";
const CROSS_PATH: &str = "M-8-8L8 8M8-8L-8 8";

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
}

impl Stage<'_> {
    /// Draws a numbered arrow for each message of the highlighted anomaly, if there is one.
    pub(super) fn draw_anomaly(&self, interaction: &Interaction) -> Vec<Element> {
        let Some(anomaly) = &interaction.anomaly else {
            return Vec::new();
        };
        let mut badges = Vec::new();
        anomaly
            .legs
            .iter()
            .enumerate()
            .filter_map(|(index, hop)| self.draw_hop(index, hop, &mut badges))
            .collect()
    }

    /// Draws the numbered arrow for one message. `badges` holds the positions of the numbers drawn so far. The new
    /// number avoids them, and its position is added to the list.
    fn draw_hop(&self, index: usize, hop: &Hop, badges: &mut Vec<Point>) -> Option<Element> {
        let lane = self.lane(hop.from, hop.to, LANE_OFFSET)?;
        let direction = lane.direction();
        let lane = Segment {
            from: lane.from + direction * INSET,
            to: lane.to - direction * INSET,
        };

        let is_free = |badge: &Point| badges.iter().all(|other| badge.distance(*other) > 2.0 * BADGE_RADIUS);
        let badge_at = BADGE_POSITIONS
            .into_iter()
            .map(|fraction| lane.at(fraction))
            .find(is_free)
            .unwrap_or(lane.from);
        badges.push(badge_at);

        let end = match hop.role {
            // A cut link needs no cross, because the cut itself is drawn.
            HopRole::Missing if self.world.is_cut(hop.from, hop.to) => None,
            HopRole::Missing => Some(group("", lane.at(CROSS_POSITION)).child(path("sign", CROSS_PATH))),
            HopRole::Fine | HopRole::Wrong => {
                let head = rotated(path("head", HEAD_PATH), direction.angle().to_degrees());
                Some(group("", lane.to).child(head))
            }
        };
        let numeral = text("", Point::ORIGIN, BADGE_FONT_SIZE, &(index + 1).to_string());
        let arrow = element("g")
            .key(index.to_string())
            .with("class", format!("leg {}", AnomalyHighlight::class(hop.role)))
            .child(line("way", lane).with("pathLength", "1"))
            .children(end)
            .child(group("badge", badge_at).child(circle("", BADGE_RADIUS)).child(numeral));
        Some(arrow)
    }
}
