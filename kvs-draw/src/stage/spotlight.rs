//! Draws the few messages that explain an anomaly. Everything else in the picture is dimmed.

use kvs_process::process::NodeId;
use kvs_sim::check::explain::{Hop, HopRole};
use serde::{Deserialize, Serialize};

use super::shapes::{circle, group, line, path, text};
use super::{Interaction, Stage};
use crate::geometry::{Point, Segment};
use crate::markup::{Element, element, number};

/// The messages that explain an anomaly.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnomalyHighlight {
    /// The messages, sent or missing, in order.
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

    /// Whether a node is highlighted.
    pub(super) fn shows(&self, node: NodeId) -> bool {
        self.legs.iter().any(|leg| leg.from == node || leg.to == node)
    }

    /// Whether a link is highlighted.
    pub(super) fn shows_link(&self, a: NodeId, b: NodeId) -> bool {
        self.legs.iter().any(|leg| (leg.from, leg.to) == (a, b) || (leg.from, leg.to) == (b, a))
    }
}

/// The distance of the arrows from the link's center line.
const ASIDE: f64 = 13.0;
/// The distance of the arrows' ends from the nodes' edges.
const INSET: f64 = 5.0;
/// The radius of an arrow's number.
const BADGE: f64 = 11.0;
/// Where an arrow's number can be, as parts of the arrow's length.
const BADGE_PLACES: [f64; 4] = [0.3, 0.45, 0.6, 0.1];
/// The head of an arrow that points right.
const HEAD: &str = "M0 0L-13-7.5V7.5Z";
const CROSS: &str = "M-8-8L8 8M8-8L-8 8";

impl Stage<'_> {
    /// Returns a numbered arrow for each message of the spotlight.
    pub(super) fn legs(&self, interaction: &Interaction) -> Vec<Element> {
        let legs = interaction.spotlight.iter().flat_map(|spotlight| &spotlight.legs);
        let mut badges = Vec::new();
        legs.enumerate().filter_map(|(index, leg)| self.leg(index, leg, &mut badges)).collect()
    }

    /// Returns an arrow whose number doesn't cover those of the arrows before it.
    fn leg(&self, index: usize, leg: &Hop, badges: &mut Vec<Point>) -> Option<Element> {
        let lane = self.lane(leg.from, leg.to, ASIDE)?;
        let direction = lane.direction();
        let lane = Segment { from: lane.from + direction * INSET, to: lane.to - direction * INSET };
        let is_free = |badge: &Point| badges.iter().all(|other| badge.distance(*other) > 2.0 * BADGE);
        let at = BADGE_PLACES.map(|part| lane.at(part)).into_iter().find(is_free).unwrap_or(lane.from);
        badges.push(at);
        let end = match leg.role {
            // A cut link already has its wall.
            HopRole::Missing if self.world.is_cut(leg.from, leg.to) => None,
            HopRole::Missing => Some(group("", lane.at(0.62)).child(path("sign", CROSS))),
            HopRole::Fine | HopRole::Wrong => {
                let turn = format!("rotate({})", number(direction.y.atan2(direction.x).to_degrees()));
                Some(group("", lane.to).child(path("head", HEAD).with("transform", turn)))
            }
        };
        let numeral = text("", Point::default(), 13.0, &(index + 1).to_string());
        let arrow = element("g")
            .key(index.to_string())
            .with("class", format!("leg {}", AnomalyHighlight::class(leg.role)))
            .child(line("way", lane).with("pathLength", "1"))
            .children(end)
            .child(group("badge", at).child(circle("", BADGE)).child(numeral));
        Some(arrow)
    }
}
