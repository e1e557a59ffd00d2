//! Draws a network partition as a wall between its sides, instead of a mark on every cut link.
//!
//! The simulator only knows which links are cut, so [`Wall::new`] first groups the nodes into sides. Two sides get a
//! straight wall if one fits between them. Otherwise, a curved wall goes around each of the smaller sides. A person (a
//! client) who can't reach any server gets a short wall of their own. [`Stage::draw_wall`] draws the result. All
//! lengths are in pixels.

use std::f64::consts::TAU;

use kvs_process::process::NodeId;
use kvs_sim::world::World;

use super::layout::{BUBBLE_HEIGHT, Seat, StageLayout};
use super::shapes::{TabStop, button, circle, group, hit_circle, line, path, path_command};
use super::{Interaction, Stage};
use crate::geometry::{Area, Point, Segment, centroid, point};
use crate::markup::Element;

/// How many directions are tried for a straight wall.
const DIRECTIONS: u32 = 120;
/// The least distance between a straight wall and a server.
const STRAIGHT_CLEARANCE: f64 = 4.0;
/// How far a straight wall extends beyond the servers that it separates.
const OVERHANG: f64 = 26.0;

/// The number of straight pieces in a curved wall.
const CURVE_PIECES: u32 = 20;
/// The distance between a curved wall and the servers that it goes around.
const CURVE_CLEARANCE: f64 = 13.0;
/// The angle that a curved wall spans, unless it is a closed loop.
const OPEN_CURVE_ANGLE: f64 = TAU * 0.6;

/// How far above a client's center the wall that isolates the client is drawn. The height of the speech bubble is added
/// to this.
const ABOVE_PERSON_OFFSET: f64 = 22.0;
/// The length of the wall above an isolated client, as a fraction of the width reserved for that client.
const ABOVE_PERSON_SHARE: f64 = 0.8;
const BESIDE_PERSON_GAP: f64 = 2.0;
const BESIDE_PERSON_LENGTH: f64 = 160.0;

/// The margin between a wall and the edge of the servers' area. It leaves room for the heal button at the end of the
/// wall.
const EDGE_MARGIN: f64 = 7.0;
const BUTTON_RADIUS: f64 = 11.0;
const BUTTON_HIT_RADIUS: f64 = 20.0;
const CROSS_PATH: &str = "M-4-4L4 4M4-4L-4 4";

/// The sides of a partition, and the wall between them.
#[derive(Default)]
pub(super) struct Wall {
    /// The nodes on each side. A person who can reach several sides belongs to none.
    sides: Vec<Vec<NodeId>>,
    /// The lines that make up the wall. Empty if there is no partition.
    pieces: Vec<Segment>,
}

impl Wall {
    pub(super) fn new(world: &World, layout: &StageLayout, servers: &[NodeId]) -> Self {
        if world.cuts().next().is_none() {
            return Self::default();
        }

        let mut sides = connected_components(world, servers);
        let centers: Vec<Vec<Point>> = sides
            .iter()
            .map(|side| side.iter().filter_map(|server| layout.position_of(*server)).collect())
            .collect();
        let mut pieces = match straight_wall(&centers, layout) {
            Some(piece) => vec![piece],
            None => curved_walls(&centers, layout),
        };

        let mut isolated_people = Vec::new();
        for seat in &layout.seats {
            let is_reachable_server = |node: &NodeId| servers.contains(node) && !are_cut(world, seat.client, *node);
            let mut reachable: Vec<_> = sides
                .iter_mut()
                .filter(|side| side.iter().any(is_reachable_server))
                .collect();
            match reachable.as_mut_slice() {
                [] => {
                    isolated_people.push(vec![seat.client]);
                    pieces.push(wall_in_front_of(seat, layout));
                }
                [side] => side.push(seat.client),
                _ => {}
            }
        }
        sides.extend(isolated_people);
        Self { sides, pieces }
    }

    /// Whether two nodes are on different sides.
    pub(super) fn is_between(&self, one: NodeId, other: NodeId) -> bool {
        let side_of = |node: NodeId| self.sides.iter().position(|side| side.contains(&node));
        matches!((side_of(one), side_of(other)), (Some(one), Some(other)) if one != other)
    }

    /// Returns where a segment first crosses the wall, as a fraction of the segment's length.
    pub(super) fn first_crossing(&self, segment: Segment) -> Option<f64> {
        self.pieces
            .iter()
            .filter_map(|piece| segment.crossed_by(*piece))
            .min_by(f64::total_cmp)
    }

    fn topmost_point(&self) -> Option<Point> {
        self.pieces
            .iter()
            .flat_map(|piece| [piece.from, piece.to])
            .min_by(|one, other| one.y.total_cmp(&other.y))
    }

    fn to_path_data(&self) -> String {
        let mut data = String::new();
        let mut pen = None;
        for piece in &self.pieces {
            // SVG restarts the dash pattern at each `M`, so only move the pen across gaps.
            if pen != Some(piece.from) {
                data += &path_command("M", piece.from);
            }
            data += &path_command("L", piece.to);
            pen = Some(piece.to);
        }
        data
    }
}

impl Stage<'_> {
    /// Draws the wall with the button that heals the partition, and a preview of the wall that the reader is dragging.
    pub(super) fn draw_wall(&self, interaction: &Interaction) -> Vec<Element> {
        let mut elements = Vec::new();
        if let Some(top) = self.wall.topmost_point() {
            let data = self.wall.to_path_data();
            elements.push(path("wall glow", data.as_str()).key("glow"));
            elements.push(path("wall", data).key("wall"));
            if !self.options.is_locked {
                elements.push(self.draw_heal_button(top));
            }
        }
        if let Some(stroke) = interaction.stroke {
            elements.push(line("wall stroke", stroke).key("stroke"));
        }
        elements
    }

    fn draw_heal_button(&self, at: Point) -> Element {
        let mut sides = Vec::new();
        for side in &self.wall.sides {
            let names: Vec<&str> = side.iter().map(|node| self.name(*node)).collect();
            sides.push(names.join(", "));
        }
        let label = format!("Partition: {}. Press Enter to heal it.", sides.join(" apart from "));

        let heal = group("heal", at)
            .key("heal")
            .with("data-wall", "")
            .child(hit_circle(BUTTON_HIT_RADIUS))
            .child(circle("body", BUTTON_RADIUS))
            .child(path("sign", CROSS_PATH));
        button(heal, TabStop::Yes, label)
    }
}

/// Whether the link between two nodes is cut in both directions.
fn are_cut(world: &World, one: NodeId, other: NodeId) -> bool {
    world.is_cut(one, other) && world.is_cut(other, one)
}

/// Divides servers into groups between which all links are cut, by breadth-first search.
fn connected_components(world: &World, servers: &[NodeId]) -> Vec<Vec<NodeId>> {
    let mut sides = Vec::new();
    let mut unassigned = servers.to_vec();
    while let Some(first) = unassigned.pop() {
        let mut side = vec![first];
        let mut visited = 0;
        while let Some(&next) = side.get(visited) {
            side.extend(unassigned.extract_if(.., |other| !are_cut(world, next, *other)));
            visited += 1;
        }
        side.sort_unstable();
        sides.push(side);
    }
    sides
}

/// Returns the straight wall that keeps the greatest distance from both sides. Returns None if no straight wall fits,
/// or if there aren't exactly two sides.
fn straight_wall(sides: &[Vec<Point>], layout: &StageLayout) -> Option<Segment> {
    let [first, second] = sides else { return None };
    // Project the servers onto an axis, and measure the gap from the end of the first side to the start of the second.
    // The wall will stand at a right angle to the axis with the widest gap.
    let gap_along = |axis: Point| -extent(second, -axis) - extent(first, axis);
    let across = (0..DIRECTIONS)
        .map(|index| Point::at_angle(TAU * f64::from(index) / f64::from(DIRECTIONS)))
        .max_by(|one, other| gap_along(*one).total_cmp(&gap_along(*other)))?;
    let gap = gap_along(across);

    // A crowded layout has no room for a curved wall, so there the straight wall may touch servers.
    let is_crowded = layout.servers_are_dots() || layout.has_shard_rows();
    let gap_min = if is_crowded {
        0.0
    } else {
        2.0 * (layout.server_radius + STRAIGHT_CLEARANCE)
    };
    if gap < gap_min {
        return None;
    }

    // The wall must be long enough to cross all links between the sides. The outermost link joins the outermost server
    // of each side. The wall is about halfway between those two, so it meets that link at their average extent.
    let reach = |axis: Point| (extent(first, axis) + extent(second, axis)) / 2.0 + layout.server_radius + OVERHANG;
    let base = across * (extent(first, across) + gap / 2.0);
    let along = across.perpendicular();
    let wall = Segment {
        from: base - along * reach(-along),
        to: base + along * reach(along),
    };
    wall.clipped_to(bounds(layout))
}

/// Returns how far the points reach in the direction of the unit vector `axis`.
fn extent(points: &[Point], axis: Point) -> f64 {
    points.iter().map(|at| at.dot(axis)).fold(f64::MIN, f64::max)
}

/// Returns the pieces of a wall around each side but the largest.
fn curved_walls(sides: &[Vec<Point>], layout: &StageLayout) -> Vec<Segment> {
    let largest = (0..sides.len()).max_by_key(|index| sides[*index].len());
    let middle = centroid(&sides.concat());
    let mut pieces = Vec::new();
    for (side_index, side) in sides.iter().enumerate() {
        if Some(side_index) == largest {
            continue;
        }
        let curve = curve_around(side, middle, layout.server_radius);
        pieces.extend(curve.filter_map(|piece| piece.clipped_to(bounds(layout))));
    }
    pieces
}

/// Returns the straight segments that form a curved wall around the servers on one side of a partition. `middle` is the
/// middle of the whole cluster.
fn curve_around(side: &[Point], middle: Point, server_radius: f64) -> impl Iterator<Item = Segment> {
    // The wall is open toward the outside of the cluster, where the people are. A side in the middle of the cluster
    // has no outside, so it gets a closed loop.
    let inward = middle - centroid(side);
    let angle = if inward.distance(Point::ORIGIN) < server_radius {
        TAU
    } else {
        OPEN_CURVE_ANGLE
    };

    // Compute the corners of the wall by sweeping through `angle`. Each corner lies just beyond the server that sticks
    // out the farthest in that direction.
    let corner = move |index: u32| {
        let from_middle = f64::from(index) / f64::from(CURVE_PIECES) - 0.5;
        let direction = Point::at_angle(inward.angle() + angle * from_middle);
        let farthest = side
            .iter()
            .max_by(|one, other| one.dot(direction).total_cmp(&other.dot(direction)));
        farthest.copied().unwrap_or(middle) + direction * (server_radius + CURVE_CLEARANCE)
    };
    (0..CURVE_PIECES).map(move |index| Segment {
        from: corner(index),
        to: corner(index + 1),
    })
}

/// Returns the wall between a person and the servers.
fn wall_in_front_of(seat: &Seat, layout: &StageLayout) -> Segment {
    let centered = |middle: Point, span: Point| Segment {
        from: middle - span * 0.5,
        to: middle + span * 0.5,
    };
    if seat.is_below_servers {
        let middle = point(seat.at.x, seat.at.y - BUBBLE_HEIGHT - ABOVE_PERSON_OFFSET);
        centered(middle, point(seat.width * ABOVE_PERSON_SHARE, 0.0))
    } else {
        let inward = (layout.cluster.middle().x - seat.at.x).signum();
        let middle = seat.at + point(inward * (seat.width / 2.0 + BESIDE_PERSON_GAP), 0.0);
        centered(middle, point(0.0, BESIDE_PERSON_LENGTH))
    }
}

fn bounds(layout: &StageLayout) -> Area {
    layout.cluster.shrunk(EDGE_MARGIN)
}
