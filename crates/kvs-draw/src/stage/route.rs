//! The line along which messages travel from one node to another.

use crate::geometry::{EPSILON, Point, Segment};

/// The number of straight pieces that round a corner.
const PIECES_PER_CORNER: u32 = 5;
const CORNER_RADIUS: f64 = 11.0;

/// A line from the border of one card to the border of another. Places on it are distances from its start.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Route {
    /// There are at least two.
    points: Vec<Point>,
    length: f64,
}

impl Route {
    /// Returns the route through these points, with round corners. It needs at least two.
    pub(super) fn new(points: &[Point]) -> Option<Self> {
        let &[start, ref corners @ .., end] = points else {
            return None;
        };
        let mut turns = vec![start];
        for &corner in corners {
            if corner.distance(turns[turns.len() - 1]) > 0.5 && corner.distance(end) > 0.5 {
                turns.push(corner);
            }
        }
        turns.push(end);

        let mut points = vec![start];
        for turn in turns.windows(3) {
            points.extend(rounded_corner(turn[0], turn[1], turn[2]));
        }
        points.push(end);
        let length = segments(&points).map(Segment::length).sum();
        Some(Self { points, length })
    }

    pub(crate) fn points(&self) -> &[Point] {
        &self.points
    }

    pub(crate) fn length(&self) -> f64 {
        self.length
    }

    pub(crate) fn segments(&self) -> impl Iterator<Item = Segment> {
        segments(&self.points)
    }

    pub(crate) fn reversed(mut self) -> Self {
        self.points.reverse();
        self
    }

    pub(crate) fn at(&self, distance: f64) -> Point {
        let (segment, fraction) = self.locate(distance);
        segment.at(fraction)
    }

    /// Returns the direction in which the route runs at a place.
    pub(crate) fn direction_at(&self, distance: f64) -> Point {
        self.locate(distance).0.direction()
    }

    /// Returns the points of the stretch between two places.
    pub(crate) fn between(&self, start: f64, end: f64) -> Vec<Point> {
        let mut points = vec![self.at(start)];
        let mut distance = 0.0;
        for segment in self.segments() {
            distance += segment.length();
            if start < distance && distance < end {
                points.push(segment.to);
            }
        }
        points.push(self.at(end));
        points
    }

    /// Returns the place on the route that is nearest to a point.
    pub(crate) fn nearest_to(&self, point: Point) -> f64 {
        let mut nearest = (0.0, f64::INFINITY);
        let mut start = 0.0;
        for segment in self.segments() {
            let along = (point - segment.from)
                .dot(segment.direction())
                .clamp(0.0, segment.length());
            let distance = (segment.from + segment.direction() * along).distance(point);
            if distance < nearest.1 {
                nearest = (start + along, distance);
            }
            start += segment.length();
        }
        nearest.0
    }

    /// Returns the place where the route first crosses one of these lines.
    pub(crate) fn first_crossing(&self, lines: &[Segment]) -> Option<f64> {
        let mut distance = 0.0;
        for segment in self.segments() {
            let crossings = lines.iter().filter_map(|line| segment.crossed_by(*line));
            if let Some(fraction) = crossings.min_by(f64::total_cmp) {
                return Some(distance + fraction * segment.length());
            }
            distance += segment.length();
        }
        None
    }

    /// Returns the segment that has a place, and the fraction of that segment up to there.
    fn locate(&self, distance: f64) -> (Segment, f64) {
        let mut left = distance.max(0.0);
        let mut found = Segment {
            from: self.points[0],
            to: self.points[1],
        };
        for segment in self.segments().filter(|segment| segment.length() > EPSILON) {
            found = segment;
            if left <= segment.length() {
                return (segment, left / segment.length());
            }
            left -= segment.length();
        }
        (found, 1.0)
    }
}

fn segments(points: &[Point]) -> impl Iterator<Item = Segment> {
    points.windows(2).map(|ends| Segment {
        from: ends[0],
        to: ends[1],
    })
}

/// Returns the points of a quadratic Bézier curve that replaces a corner. A straight line needs none.
fn rounded_corner(before: Point, corner: Point, after: Point) -> Vec<Point> {
    let backward = corner.direction_to(before);
    let forward = corner.direction_to(after);
    if backward.dot(forward) < -0.9999 {
        return Vec::new();
    }
    let radius = CORNER_RADIUS
        .min(corner.distance(before) / 2.0)
        .min(corner.distance(after) / 2.0);
    let start = corner + backward * radius;
    let end = corner + forward * radius;
    (0..=PIECES_PER_CORNER)
        .map(|piece| f64::from(piece) / f64::from(PIECES_PER_CORNER))
        .map(|fraction| {
            start
                .towards(corner, fraction)
                .towards(corner.towards(end, fraction), fraction)
        })
        .collect()
}
