//! Finds the way of any link. One that the plan has foreseen has its wire, and all others go around the cards.

use kurbo::{Line, Point, Rect, Vec2};

use super::content::{Moment, is_same_link};
use super::layout::{ClusterLayout, Routing};
use super::router::{Door, Router};
use super::seating::SeatedCard;
use super::wiring::Wire;
use crate::geometry::{parts, span_in};

/// The least distance between a straight link and a card that it passes.
const CLEARANCE: f64 = 5.0;
/// The least distance between the end of such a link and the corner of its card.
const CORNER_ROOM: f64 = 12.0;
/// The doors of a card's side, as shares of its length from its middle, each with its cost.
const DOORS: [(f64, f64); 3] = [(0.0, 0.0), (-0.36, 12.0), (0.36, 12.0)];
/// The cost of a door that doesn't face the next or the previous rank.
const CROSSWISE_COST: f64 = 60.0;

/// A link that a picture shows.
pub(super) struct Link<'a> {
    pub(super) nodes: [usize; 2],
    /// From the first node to the second.
    pub(super) points: Vec<Point>,
    /// The planned wire, which has rests for its messages.
    pub(super) wire: Option<&'a Wire>,
}

impl Link<'_> {
    pub(super) fn points_from(&self, node: usize) -> Vec<Point> {
        let mut points = self.points.clone();
        if self.nodes[0] != node {
            points.reverse();
        }
        points
    }
}

impl ClusterLayout {
    /// Returns the corners of the way between two different nodes, from the edge of one card to that of the other.
    pub fn route(&self, from: usize, to: usize) -> Vec<Point> {
        self.link([from, to]).points_from(from)
    }

    /// Whether links share their lanes, so that the copies of a broadcast travel together for a while.
    pub fn shares_lanes(&self) -> bool {
        matches!(self.routing, Routing::InLanes { .. })
    }

    /// Returns the links of a moment, and those of its messages.
    pub(super) fn links_of(&self, moment: &Moment) -> Vec<Link<'_>> {
        let of_messages = moment.messages.iter().map(|message| [message.from, message.to]);
        let mut links: Vec<Link<'_>> = Vec::new();
        for nodes in moment.links.iter().copied().chain(of_messages) {
            if !links.iter().any(|link| is_same_link(link.nodes, nodes)) {
                links.push(self.link(nodes));
            }
        }
        links
    }

    fn link(&self, [one, other]: [usize; 2]) -> Link<'_> {
        if let Some(wire) = self.wiring.between([one, other]) {
            return Link {
                nodes: wire.nodes,
                points: wire.points.clone(),
                wire: Some(wire),
            };
        }
        let nodes = [one.min(other), one.max(other)];
        Link {
            nodes,
            points: self.straight_way(nodes).unwrap_or_else(|| self.remembered_way(nodes)),
            wire: None,
        }
    }

    fn remembered_way(&self, nodes: [usize; 2]) -> Vec<Point> {
        if let Some(points) = self.found_ways.borrow().get(&nodes) {
            return points.clone();
        }
        let points = self.square_way(nodes);
        self.found_ways.borrow_mut().insert(nodes, points.clone());
        points
    }

    /// Returns the parts of the lines that a new link shouldn't follow. If it shared a lane with a link between two
    /// other nodes, nobody could tell which ends belong together.
    fn taken_lanes(&self, nodes: [usize; 2]) -> Vec<Rect> {
        let mut lanes: Vec<Rect> = self.wiring.wires.iter().flat_map(Wire::parts).collect();
        if !self.shares_lanes() {
            for (ends, points) in self.found_ways.borrow().iter() {
                if !ends.iter().any(|end| nodes.contains(end)) {
                    lanes.extend(parts(points).map(|part| Rect::from_points(part.p0, part.p1)));
                }
            }
        }
        lanes
    }

    /// Tries the line between the middles of two cards, and then one that is nearer to the middle of the cluster.
    fn straight_way(&self, nodes: [usize; 2]) -> Option<Vec<Point>> {
        if self.routing != Routing::Straight {
            return None;
        }
        let cards = nodes.map(|node| &self.seating.cards[node]);
        let ends = cards.map(|card| card.area);
        let is_clear = |line: &Line| {
            let mut others = self
                .seating
                .solid_cards()
                .filter(|card| !nodes.contains(&card.seat.node));
            others.all(|card| span_in(*line, card.footprint().inflate(CLEARANCE, CLEARANCE)).is_none())
        };
        let direct = Line::new(ends[0].center(), ends[1].center());
        if cards.iter().all(|card| card.is_dot) || is_clear(&direct) {
            return Some(between_edges(direct, ends));
        }

        let servers = self.seating.cards.iter().filter(|card| !card.is_person());
        let middle = servers
            .map(|card| card.area)
            .reduce(|all, area| all.union(area))?
            .center();
        let [start, end] = ends.map(|area| {
            let room = CORNER_ROOM.min(area.width() / 2.0).min(area.height() / 2.0);
            let inner = area.inflate(-room, -room).abs();
            Point::new(middle.x.clamp(inner.x0, inner.x1), middle.y.clamp(inner.y0, inner.y1))
        });
        let inner = Some(Line::new(start, end)).filter(is_clear)?;
        Some(between_edges(inner, ends))
    }

    /// Goes around the rests if it can, and else only around the cards.
    fn square_way(&self, nodes: [usize; 2]) -> Vec<Point> {
        let cards: Vec<Rect> = self.seating.solid_cards().map(SeatedCard::footprint).collect();
        let wires = self.taken_lanes(nodes);
        let ends = nodes.map(|node| self.seating.cards[node].area);
        let [starts, goals] = [0, 1].map(|end| self.doors_of(&self.seating.cards[nodes[end]], ends[1 - end]));
        let find = |obstacles: &[Rect]| {
            let router = Router {
                bounds: self.stage(),
                obstacles,
                wires: &wires,
            };
            router.find(&starts, &goals)
        };

        find(&[cards.clone(), self.rests_and_gates()].concat())
            .or_else(|| find(&cards))
            .unwrap_or_else(|| between_edges(Line::new(ends[0].center(), ends[1].center()), ends))
    }

    /// Where a card faces the `other` one, it has another door for a straight way.
    fn doors_of(&self, card: &SeatedCard, other: Rect) -> Vec<Door> {
        let [own, other] = [card.area, other].map(|area| area.inflate(-CORNER_ROOM, -CORNER_ROOM));
        let mut doors = Vec::new();
        for outward in [(0.0, -1.0), (0.0, 1.0), (-1.0, 0.0), (1.0, 0.0)].map(Vec2::from) {
            let (places, extra) = match self.routing {
                Routing::InLanes { flows_right } if flows_right == (outward.x == 0.0) => (&DOORS[..1], CROSSWISE_COST),
                Routing::InLanes { .. } => (&DOORS[..1], 0.0),
                Routing::BetweenWires | Routing::Straight => (&DOORS[..], 0.0),
            };
            // The way has to get past the room for a note before it can turn.
            let depth = if outward.y > 0.0 { card.shape.below } else { 0.0 };
            for &(share, cost) in places {
                let offset = outward / 2.0 + share * outward.turn_90();
                doors.push(Door {
                    at: card.area.center() + (offset.x * card.area.width(), offset.y * card.area.height()),
                    outward,
                    depth,
                    cost: cost + extra + 2.0 * depth,
                });
            }
            let (top, bottom) = (own.y0.max(other.y0), own.y1.min(other.y1));
            if outward.y == 0.0 && top <= bottom && !self.shares_lanes() {
                let side = card.area.center().x + outward.x * card.area.width() / 2.0;
                doors.push(Door {
                    at: Point::new(side, f64::midpoint(top, bottom)),
                    outward,
                    depth,
                    cost: 0.0,
                });
            }
        }
        doors
    }
}

/// Cuts off the parts of a line that are inside the cards at its ends.
fn between_edges(line: Line, [start, end]: [Rect; 2]) -> Vec<Point> {
    let leaves = span_in(line, start).map_or(0.0, |span| span.end);
    let enters = span_in(line, end).map_or(1.0, |span| span.start);
    vec![line.p0.lerp(line.p1, leaves), line.p0.lerp(line.p1, enters)]
}
