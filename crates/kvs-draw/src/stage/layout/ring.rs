//! Places peers on an ellipse that opens toward the people, with the first two servers next to the first two people.
//!
//! A link is straight, unless it would be too short for a pill, or a card is in its way. All coordinates are [those of
//! the flow](super::flow).

use std::f64::consts::PI;

use kvs_process::process::NodeId;

use crate::geometry::{Area, EPSILON, Point, Segment, point};

/// The most servers in a ring.
pub(super) const SERVERS_MAX: usize = 11;
/// The room between the people and the ring grows to at most this many times the room that a pill needs.
const AISLE_GROWTH_MAX: f64 = 1.7;
/// The widest gap between the two sides of a small ring.
const OPENING_MAX: f64 = 190.0;
/// The depth of a ring is at most this much for each of its servers, so that they still look like a group.
const DEPTH_PER_SERVER_MAX: f64 = 135.0;
/// Below 1, this makes the ellipse fuller, which uses the corners of the stage.
const FULLNESS: f64 = 0.6;
/// The least room between two cards.
const GAP_MIN: f64 = 6.0;
/// How far a route should stay from the cards that it passes, in order of preference.
const CLEARANCES: [f64; 3] = [18.0, 8.0, 2.5];
/// A route would rather be this much longer than turn another corner.
const CORNER_COST: f64 = 20.0;

/// Spreads the servers over `room`, whose left edge is next to the people. `lane` is the room that a pill needs in each
/// direction. Returns `None` if they don't fit.
pub(super) fn place(
    servers: &[NodeId],
    room: Area,
    lane: Point,
    size_of: &dyn Fn(NodeId) -> Point,
) -> Option<Vec<(NodeId, Area)>> {
    let sizes = || servers.iter().map(|server| size_of(*server));
    let size = point(
        sizes().map(|size| size.x).fold(0.0, f64::max),
        sizes().map(|size| size.y).fold(0.0, f64::max),
    );
    let count = servers.len() as f64;
    let free = room.width() - size.x;
    let depth_max = if servers.len() > 2 {
        count * DEPTH_PER_SERVER_MAX
    } else {
        0.0
    };
    let depth_needed = (count / 2.0 - 0.5) * (size.x + 1.3 * lane.x);
    let aisle = (free - depth_needed.min(depth_max)).clamp(lane.x, AISLE_GROWTH_MAX * lane.x);
    let depth = (free - aisle).min(depth_max);

    let mut reach = (room.height() - size.y) / 2.0;
    if servers.len() <= 4 {
        reach = reach.min((size.y + OPENING_MAX) / 2.0);
    }
    if depth < 0.0 || reach < 0.0 {
        return None;
    }

    let angles: Vec<f64> = (0..servers.len())
        .map(|index| (2.0 * index as f64 - 1.0) * PI / count)
        .collect();
    let depth_of = |angle: f64| angles[0].cos() - angle.cos();
    let deepest = angles.iter().map(|angle| depth_of(*angle)).fold(EPSILON, f64::max);
    let widest = angles.iter().map(|angle| angle.sin()).fold(EPSILON, f64::max);

    let mut areas = Vec::new();
    for (&server, &angle) in servers.iter().zip(&angles) {
        let side = angle.sin() / widest;
        let middle = point(
            room.left + aisle + size.x / 2.0 + depth * depth_of(angle) / deepest,
            room.middle().y + reach * side.signum() * side.abs().powf(FULLNESS),
        );
        let size = size_of(server);
        areas.push((server, Area::around(middle, size.x, size.y)));
    }

    let has_room = |one: Area, other: Area| {
        !one.shrunk(-GAP_MIN).overlaps(other) && (!is_cramped(one, other, lane) || has_room_for_elbow(one, other))
    };
    let mut pairs = (0..areas.len()).flat_map(|one| (0..one).map(move |other| (one, other)));
    pairs
        .all(|(one, other)| has_room(areas[one].1, areas[other].1))
        .then_some(areas)
}

/// Whether the straight line between two cards is too short for a pill.
fn is_cramped(one: Area, other: Area, lane: Point) -> bool {
    let direction = one.middle().direction_to(other.middle());
    let needed = point(direction.x * lane.x, direction.y * lane.y).distance(Point::ORIGIN);
    one.edge_toward(other.middle())
        .distance(other.edge_toward(one.middle()))
        < needed - 0.5
}

/// Whether a line with one right angle can lead from the middle of one card's side to that of the other.
fn has_room_for_elbow(one: Area, other: Area) -> bool {
    elbows(one, other)
        .iter()
        .all(|elbow| !one.shrunk(-2.0 * GAP_MIN).contains(*elbow) && !other.shrunk(-2.0 * GAP_MIN).contains(*elbow))
}

fn elbows(one: Area, other: Area) -> [Point; 2] {
    [
        point(one.middle().x, other.middle().y),
        point(other.middle().x, one.middle().y),
    ]
}

/// Finds ways between the cards of a ring.
pub(super) struct Pathfinder<'a> {
    /// All cards, including the two ends.
    pub(super) cards: &'a [Area],
    pub(super) bounds: Area,
    pub(super) lane: Point,
    pub(super) start: Area,
    pub(super) end: Area,
}

impl Pathfinder<'_> {
    /// Returns the points of the way, including both doors. A straight way is moved sideways by `offset`, if it can be.
    pub(super) fn way(&self, offset: f64) -> Vec<Point> {
        let from = self.start.middle();
        let to = self.end.middle();
        if is_cramped(self.start, self.end, self.lane)
            && has_room_for_elbow(self.start, self.end)
            && let Some(elbow) = self.outer_elbow()
        {
            return self.between_doors(from, &[elbow], to);
        }

        let shift = from.direction_to(to).perpendicular() * offset;
        let can_shift = self.start.contains(from + shift) && self.end.contains(to + shift);
        if can_shift && self.is_clear(from + shift, to + shift, CLEARANCES[1]) {
            return self.between_doors(from + shift, &[], to + shift);
        }
        let corners = CLEARANCES.into_iter().find_map(|clearance| self.detour(clearance));
        self.between_doors(from, &corners.unwrap_or_default(), to)
    }

    fn outer_elbow(&self) -> Option<Point> {
        let is_open = |elbow: &Point| {
            self.is_clear(self.start.middle(), *elbow, GAP_MIN) && self.is_clear(*elbow, self.end.middle(), GAP_MIN)
        };
        let distance = |elbow: &Point| (elbow.y - self.bounds.middle().y).abs();
        let open = elbows(self.start, self.end).into_iter().filter(is_open);
        open.max_by(|one, other| distance(one).total_cmp(&distance(other)))
    }

    /// Returns the corners of the shortest way with at most two of them.
    fn detour(&self, clearance: f64) -> Option<Vec<Point>> {
        let from = self.start.middle();
        let to = self.end.middle();
        // A corner is rounded, so the line may come closer than the corner itself.
        let margin = clearance / 2.0;
        if self.is_clear(from, to, margin) {
            return Some(Vec::new());
        }

        let padded: Vec<Area> = self.obstacles().map(|card| card.shrunk(-clearance)).collect();
        let mut corners = Area::corners_of(&padded);
        corners.retain(|at| {
            self.bounds.contains(*at) && !self.cards.iter().any(|card| card.shrunk(-margin).contains(*at))
        });
        let visible_from = |place: Point| -> Vec<Point> {
            let is_visible = |corner: &Point| self.is_clear(place, *corner, margin);
            corners.iter().copied().filter(is_visible).collect()
        };
        let last_corners = visible_from(to);

        let mut best = None;
        let mut lowest_cost = f64::MAX;
        for first in visible_from(from) {
            for &last in &last_corners {
                let extra = if first == last { 0.0 } else { CORNER_COST };
                let cost = from.distance(first) + first.distance(last) + last.distance(to) + extra;
                let between = Segment { from: first, to: last };
                if cost < lowest_cost && !self.cards.iter().any(|card| between.crosses(card.shrunk(-margin))) {
                    lowest_cost = cost;
                    best = Some(vec![first, last]);
                }
            }
        }
        best
    }

    fn obstacles(&self) -> impl Iterator<Item = Area> {
        let cards = self.cards.iter().copied();
        cards.filter(|card| *card != self.start && *card != self.end)
    }

    fn is_clear(&self, from: Point, to: Point, margin: f64) -> bool {
        !self
            .obstacles()
            .any(|card| Segment { from, to }.crosses(card.shrunk(-margin)))
    }

    /// Cuts off the parts of a way that are inside its two cards.
    fn between_doors(&self, from: Point, corners: &[Point], to: Point) -> Vec<Point> {
        let door =
            |card: Area, from: Point, to: Point| Segment { from, to }.clipped_to(card).map_or(from, |inside| inside.to);
        let mut way = vec![door(self.start, from, corners.first().copied().unwrap_or(to))];
        way.extend(corners);
        way.push(door(self.end, to, corners.last().copied().unwrap_or(from)));
        way
    }
}
