//! Draws the few messages that explain an anomaly. Everything else in the picture is dimmed.

use kvs_core::process::NodeId;
use kvs_sim::check::explain::{Hop, HopRole};
use serde::{Deserialize, Serialize};

use super::{Artist, line, shape, translate};
use crate::picture::layout::Point;
use crate::picture::markup::{Element, element, number};

/// The messages that explain an anomaly.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Spotlight {
    /// The messages, sent or missing, in order.
    pub legs: Vec<Hop>,
}

impl Spotlight {
    /// Returns the CSS class of a message with this role.
    pub fn class(role: HopRole) -> &'static str {
        match role {
            HopRole::Fine => "fine",
            HopRole::Missing => "missing",
            HopRole::Wrong => "wrong",
        }
    }

    /// Whether a node is highlighted.
    pub fn shows(&self, node: NodeId) -> bool {
        self.legs.iter().any(|leg| leg.from == node || leg.to == node)
    }

    /// Whether a link is highlighted.
    pub fn shows_link(&self, a: NodeId, b: NodeId) -> bool {
        self.legs.iter().any(|leg| (leg.from, leg.to) == (a, b) || (leg.from, leg.to) == (b, a))
    }
}

/// The distance of the arrows from the link's center line.
const ASIDE: f64 = 13.0;
/// The distance of the arrows' ends from the nodes' edges.
const INSET: f64 = 10.0;
/// The radius of an arrow's number.
const BADGE: f64 = 11.0;
/// Where an arrow's number can be, as parts of the arrow's length.
const BADGE_PLACES: [f64; 4] = [0.3, 0.45, 0.6, 0.1];
/// The head of an arrow that points right.
const HEAD: &str = "M0 0L-13-7.5V7.5Z";
const CROSS: &str = "M-8-8L8 8M8-8L-8 8";

impl Artist<'_> {
    /// The CSS class for highlighted elements.
    pub(super) fn spot(&self, is_shown: impl FnOnce(&Spotlight) -> bool) -> &'static str {
        if self.view.spotlight.as_ref().is_some_and(is_shown) { " bright" } else { "" }
    }

    /// A numbered arrow for each message.
    pub(super) fn legs(&self) -> Vec<Element> {
        let legs = self.view.spotlight.iter().flat_map(|spotlight| &spotlight.legs);
        let mut badges = Vec::new();
        legs.enumerate().map(|(index, leg)| self.leg(index, leg, &mut badges)).collect()
    }

    /// An arrow whose number doesn't cover those of the arrows before it.
    fn leg(&self, index: usize, leg: &Hop, badges: &mut Vec<Point>) -> Element {
        let lane = self.lane(leg.from, leg.to, ASIDE, INSET);
        let is_free = |badge: &Point| badges.iter().all(|other| badge.distance(*other) > 2.0 * BADGE);
        let mut badge_positions = BADGE_PLACES.iter().map(|part| lane.start.towards(lane.end, *part));
        let badge_position = badge_positions.find(is_free).unwrap_or(lane.start);
        badges.push(badge_position);
        let angle = number(lane.direction.1.atan2(lane.direction.0).to_degrees());
        let at = |part: f64| translate(lane.start.towards(lane.end, part));
        let way = line("way", lane.start, lane.end).with("pathLength", "1");
        let end = match leg.role {
            // A cut link already has a cross.
            HopRole::Missing if self.world().is_cut(leg.from, leg.to) => None,
            HopRole::Missing => Some(shape("sign", CROSS).with("transform", at(0.62))),
            HopRole::Fine | HopRole::Wrong => {
                Some(shape("head", HEAD).with("transform", format!("{} rotate({angle})", at(1.0))))
            }
        };
        let badge = element("g")
            .with("class", "badge")
            .with("transform", translate(badge_position))
            .child(element("circle").at("r", BADGE))
            .child(element("text").with("dy", "4.5").text((index + 1).to_string()));
        element("g")
            .key(index.to_string())
            .with("class", format!("leg {}", Spotlight::class(leg.role)))
            .child(way)
            .children(end)
            .child(badge)
    }
}
