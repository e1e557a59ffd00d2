//! The part of the stage that a wall encloses.

use std::f64::consts::TAU;

use crate::geometry::{Area, Point, Segment, convex_hull, point};
use crate::markup::Element;
use crate::stage::shapes::{path, polyline};
use crate::stage::style::Class;

/// A distance that is far outside of any stage.
const FAR: f64 = 20_000.0;
/// The number of corners in a full circle.
const DIRECTIONS: u32 = 24;
/// A region ends this far outside the stage, so that the edges that close it aren't seen.
const OVERHANG: f64 = 8.0;
/// An invisible shift, after which no edge of a region lies exactly on an edge of another.
const NUDGE: Point = point(0.013, 0.007);

/// A polygon.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Region {
    pub(crate) corners: Vec<Point>,
}

impl Region {
    /// Returns the rounded outline that keeps a `distance` from all of these areas.
    pub(crate) fn around(areas: &[Area], distance: f64) -> Self {
        let mut points = Vec::new();
        for corner in convex_hull(Area::corners_of(areas)) {
            points.extend(directions().map(|direction| corner + direction * distance));
        }
        Self {
            corners: convex_hull(points),
        }
    }

    /// Returns all of `bounds` that is to the right of a line, whose first and last segments go on forever.
    pub(super) fn right_of(line: &[Point], bounds: Area) -> Self {
        let last = line.len() - 1;
        let backward = line[1].direction_to(line[0]);
        let forward = line[last - 1].direction_to(line[last]);

        // Go back from the end to the start in a wide, clockwise arc.
        let mut corners = line.to_vec();
        let sweep = (backward.angle() - forward.angle()).rem_euclid(TAU);
        for quarter in [0.0, 0.25, 0.5, 0.75] {
            corners.push(line[last] + Point::at_angle(forward.angle() + sweep * quarter) * FAR);
        }
        corners.push(line[0] + backward * FAR);
        Self { corners }.clipped_to(bounds.shrunk(-OVERHANG))
    }

    /// Returns the outer outline of two regions that wind the same way, or `None` if their outlines don't cross.
    ///
    /// As in the algorithm of Weiler and Atherton, this follows one outline, and changes to the other at each crossing.
    pub(super) fn union(&self, other: &Self) -> Option<Self> {
        let nudged = Self {
            corners: other.corners.iter().map(|corner| *corner + NUDGE).collect(),
        };
        let outlines: [Vec<Segment>; 2] = [self.edges().collect(), nudged.edges().collect()];
        let edges = (0..2).flat_map(|side| (0..outlines[side].len()).map(move |index| (side, index)));
        let left_end = |(side, index): &(usize, usize)| outlines[*side][*index].from.x;
        // No region has the leftmost corner inside it.
        let start = edges.min_by(|one, other| left_end(one).total_cmp(&left_end(other)))?;

        let (mut side, mut index) = start;
        let mut at = outlines[side][index].from;
        let mut corners = Vec::new();
        let mut has_crossed = false;
        while corners.len() < 2 * (outlines[0].len() + outlines[1].len()) {
            corners.push(at);
            let rest = Segment {
                from: at,
                to: outlines[side][index].to,
            };
            if let Some((crossed, fraction)) = first_crossing(rest, &outlines[1 - side]) {
                (side, index, at) = (1 - side, crossed, rest.at(fraction));
                has_crossed = true;
                continue;
            }
            (index, at) = ((index + 1) % outlines[side].len(), rest.to);
            if (side, index) == start {
                return has_crossed.then_some(Self { corners });
            }
        }
        None
    }

    /// Moves the corners that are outside an area onto its border.
    pub(super) fn squeezed_into(mut self, area: Area) -> Self {
        for corner in &mut self.corners {
            *corner = area.keep_inside(*corner, 0.0, 0.0);
        }
        self
    }

    /// Whether the region has any part of an area.
    pub(in crate::stage) fn touches(&self, area: Area) -> bool {
        self.contains(area.middle()) || self.edges().any(|edge| edge.crosses(area))
    }

    /// Whether the outline winds around a point. A loop that goes around twice still encloses what is inside.
    pub(crate) fn contains(&self, at: Point) -> bool {
        let mut windings = 0;
        for edge in self.edges() {
            let goes_down = edge.to.y > at.y;
            if (edge.from.y > at.y) != goes_down && (edge.side_of(at) > 0.0) == goes_down {
                windings += if goes_down { 1 } else { -1 };
            }
        }
        windings != 0
    }

    pub(super) fn edges(&self) -> impl Iterator<Item = Segment> {
        (0..self.corners.len()).map(|index| Segment {
            from: self.corners[index],
            to: self.corners[(index + 1) % self.corners.len()],
        })
    }

    pub(in crate::stage) fn draw(&self, class: Class) -> Element {
        path(class, &(polyline(&self.corners) + "Z"))
    }

    /// Cuts off what is outside `area`, by the algorithm of Sutherland and Hodgman.
    fn clipped_to(mut self, area: Area) -> Self {
        for outward in [point(-1.0, 0.0), point(1.0, 0.0), point(0.0, -1.0), point(0.0, 1.0)] {
            let mut corners = Vec::new();
            for edge in self
                .edges()
                .filter_map(|edge| edge.clipped_at(area.at(outward), outward))
            {
                corners.extend([edge.from, edge.to]);
            }
            corners.dedup();
            self.corners = corners;
        }
        self
    }
}

/// Returns the index of the first of these edges that a segment crosses after its start, and the fraction of the
/// segment up to there.
fn first_crossing(segment: Segment, edges: &[Segment]) -> Option<(usize, f64)> {
    /// Rounding may put the crossing at which the segment starts this far ahead.
    const ROUNDING_MAX: f64 = 1e-6;
    let crossings = edges
        .iter()
        .enumerate()
        .filter_map(|(index, edge)| Some((index, segment.crossed_by(*edge)?)));
    crossings
        .filter(|(_, fraction)| fraction * segment.length() > ROUNDING_MAX)
        .min_by(|(_, one), (_, other)| one.total_cmp(other))
}

fn directions() -> impl Iterator<Item = Point> {
    (0..DIRECTIONS).map(|index| Point::at_angle(TAU * f64::from(index) / f64::from(DIRECTIONS)))
}
