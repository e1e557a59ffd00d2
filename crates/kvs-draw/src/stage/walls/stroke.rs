//! Reads a freehand line as a wall.
//!
//! A line that turns back, such as a loop or a U, encloses what is inside it. Any other line goes on in both directions
//! until it leaves the stage.

use super::region::Region;
use crate::geometry::{Area, Point, Segment};
use crate::stage::route::Route;

/// Points that are closer together than this only record the trembling of the hand.
const SPACING_MIN: f64 = 5.0;
/// The direction at each end of a stroke is taken from this share of its length, which ignores a small hook.
const END_SHARE: f64 = 0.2;
/// A stroke is a loop if the distance between its ends is less than this share of its length.
const LOOP_GAP_SHARE: f64 = 0.35;
/// A stroke is a U if the cosine of the angle by which it turns is less than this. That is 120°, so an L isn't one.
const U_TURN_COSINE: f64 = -0.5;
/// The arms of a U are made this much longer, because a hand tends to stop level with what it has gone around.
const ARM_EXTENSION: f64 = 20.0;

/// The path of a pointer. It has at least one point.
#[derive(Clone, Debug)]
pub(crate) struct Stroke {
    points: Vec<Point>,
}

impl Stroke {
    pub(crate) fn new(start: Point) -> Self {
        Self { points: vec![start] }
    }

    pub(crate) fn extend_to(&mut self, at: Point) {
        if self.end().distance(at) >= SPACING_MIN {
            self.points.push(at);
        }
    }

    pub(crate) fn points(&self) -> &[Point] {
        &self.points
    }

    pub(crate) fn end(&self) -> Point {
        self.points[self.points.len() - 1]
    }

    pub(crate) fn length(&self) -> f64 {
        self.segments().map(Segment::length).sum()
    }

    pub(crate) fn crosses(&self, route: &Route) -> bool {
        route
            .segments()
            .any(|piece| self.segments().any(|segment| piece.crossed_by(segment).is_some()))
    }

    /// Returns what the stroke cuts off. Of the two sides of an open line, that is the one with fewer `nodes`.
    pub(crate) fn region(&self, bounds: Area, nodes: &[Area]) -> Region {
        let start = self.points[0];
        if start.distance(self.end()) <= LOOP_GAP_SHARE * self.length() {
            return Region {
                corners: self.points.clone(),
            };
        }

        let setting_out = start.direction_to(self.at(END_SHARE));
        let arriving = self.at(1.0 - END_SHARE).direction_to(self.end());
        let mut line = self.points.clone();
        line.insert(0, start - setting_out * ARM_EXTENSION);
        line.push(self.end() + arriving * ARM_EXTENSION);
        if setting_out.dot(arriving) < U_TURN_COSINE {
            return Region { corners: line };
        }

        let right = Region::right_of(&line, bounds);
        if 2 * nodes.iter().filter(|node| right.contains(node.middle())).count() <= nodes.len() {
            return right;
        }
        line.reverse();
        Region::right_of(&line, bounds)
    }

    /// Returns the point at a fraction of the stroke's length.
    fn at(&self, fraction: f64) -> Point {
        let mut left = fraction * self.length();
        for segment in self.segments() {
            if left <= segment.length() {
                return segment.at(left / segment.length());
            }
            left -= segment.length();
        }
        self.end()
    }

    fn segments(&self) -> impl Iterator<Item = Segment> {
        self.points.windows(2).map(|ends| Segment {
            from: ends[0],
            to: ends[1],
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::geometry::point;

    /// Returns the keys that a stroke cuts off from a phone's keypad, which has 1 at (100, 100) and 9 at (300, 300).
    fn cut_off(corners: &[(u32, u32)]) -> Vec<u32> {
        let at = |(x, y): (u32, u32)| point(x.into(), y.into());
        let key = |number: u32| at(((number - 1) % 3 * 100 + 100, (number - 1) / 3 * 100 + 100));
        let keys: Vec<Area> = (1..=9).map(|number| Area::around(key(number), 40.0, 40.0)).collect();

        let stroke = Stroke {
            points: corners.iter().copied().map(at).collect(),
        };
        let region = stroke.region(Area::from_corner(Point::ORIGIN, 400.0, 400.0), &keys);
        (1..=9).filter(|number| region.contains(key(*number))).collect()
    }

    #[test]
    fn a_line_cuts_off_its_smaller_side_in_either_direction() {
        assert_eq!(cut_off(&[(250, 150), (250, 250)]), [3, 6, 9]);
        assert_eq!(cut_off(&[(250, 250), (250, 150)]), [3, 6, 9]);
    }

    #[test]
    fn a_loop_encloses_its_inside_even_if_it_goes_around_twice() {
        let once = [(150, 150), (250, 150), (250, 250), (150, 250), (150, 160)];

        assert_eq!(cut_off(&once), [5]);
        assert_eq!(cut_off(&once.repeat(2)), [5]);
    }

    #[test]
    fn a_u_leaves_out_what_is_beyond_its_opening() {
        assert_eq!(cut_off(&[(200, 150), (250, 150), (250, 250), (200, 250)]), [5]);
    }

    #[test]
    fn an_l_cuts_off_a_corner() {
        assert_eq!(cut_off(&[(150, 90), (150, 250), (70, 250)]), [1, 4]);
    }

    #[test]
    fn a_winding_line_is_followed() {
        assert_eq!(cut_off(&[(150, 20), (150, 250), (250, 250), (250, 380)]), [1, 4, 7, 8]);
    }
}
