//! Points, lines and rectangles in the plane, in CSS pixels. As in SVG, the y axis points down.

use std::ops::{Add, Mul, Neg, Sub};

/// A length that is too small to divide by.
pub(crate) const EPSILON: f64 = 1e-6;

/// A position or a direction.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Point {
    /// The distance from the left edge.
    pub x: f64,
    /// The distance from the top edge.
    pub y: f64,
}

pub(crate) const fn point(x: f64, y: f64) -> Point {
    Point { x, y }
}

impl Point {
    pub(crate) const ORIGIN: Self = point(0.0, 0.0);

    /// Returns the unit vector at an angle in radians, clockwise from the right.
    pub(crate) fn at_angle(angle: f64) -> Self {
        point(angle.cos(), angle.sin())
    }

    /// Returns the angle of this direction in radians, clockwise from the right.
    pub(crate) fn angle(self) -> f64 {
        self.y.atan2(self.x)
    }

    /// Returns the point at a fraction of the way from here to `there`.
    pub(crate) fn towards(self, there: Self, fraction: f64) -> Self {
        self + (there - self) * fraction
    }

    /// Returns the distance to another point.
    pub fn distance(self, there: Self) -> f64 {
        (there - self).dot(there - self).sqrt()
    }

    /// Returns the unit vector from here to `there`.
    pub(crate) fn direction_to(self, there: Self) -> Self {
        (there - self) * (1.0 / self.distance(there).max(EPSILON))
    }

    /// Returns this direction, turned clockwise by a right angle.
    pub(crate) fn perpendicular(self) -> Self {
        point(-self.y, self.x)
    }

    pub(crate) fn dot(self, other: Self) -> f64 {
        self.x * other.x + self.y * other.y
    }
}

impl Add for Point {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        point(self.x + other.x, self.y + other.y)
    }
}

impl Sub for Point {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        point(self.x - other.x, self.y - other.y)
    }
}

impl Neg for Point {
    type Output = Self;

    fn neg(self) -> Self {
        point(-self.x, -self.y)
    }
}

impl Mul<f64> for Point {
    type Output = Self;

    fn mul(self, factor: f64) -> Self {
        point(self.x * factor, self.y * factor)
    }
}

/// A straight line between two points.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Segment {
    pub(crate) from: Point,
    pub(crate) to: Point,
}

impl Segment {
    /// Returns the point at a fraction of the way from start to end.
    pub(crate) fn at(self, fraction: f64) -> Point {
        self.from.towards(self.to, fraction)
    }

    /// Returns the distance between the two ends.
    pub(crate) fn length(self) -> f64 {
        self.from.distance(self.to)
    }

    pub(crate) fn direction(self) -> Point {
        self.from.direction_to(self.to)
    }

    /// Returns the signed distance from `point` to the line through this segment. It is positive if the point is on the
    /// right when looking from `from` to `to`.
    pub(crate) fn side_of(self, point: Point) -> f64 {
        (point - self.from).dot(self.direction().perpendicular())
    }

    /// Whether any part of this segment lies in a rectangle.
    pub(crate) fn crosses(self, area: Area) -> bool {
        let Self { from, to } = self;
        if from.y.min(to.y) > area.bottom || from.y.max(to.y) < area.top {
            return false;
        }

        // Find the horizontal extent of the part that lies between the rectangle's top and bottom.
        let x_at = |y: f64| self.at(((y - from.y) / (to.y - from.y)).clamp(0.0, 1.0)).x;
        let is_horizontal = from.y == to.y;
        let one = if is_horizontal { from.x } else { x_at(area.top) };
        let other = if is_horizontal { to.x } else { x_at(area.bottom) };
        one.min(other) < area.right && one.max(other) > area.left
    }

    /// Returns where `other` crosses this segment, as a fraction of this segment's length, or None if they don't cross.
    pub(crate) fn crossed_by(self, other: Self) -> Option<f64> {
        // Two segments cross if the ends of each lie on opposite sides of the other.
        let start_side = other.side_of(self.from);
        let end_side = other.side_of(self.to);
        let straddles_other = start_side * end_side < 0.0;
        let is_straddled = self.side_of(other.from) * self.side_of(other.to) <= 0.0;
        (straddles_other && is_straddled).then(|| start_side / (start_side - end_side))
    }

    /// Returns the part of this segment that lies in a rectangle, if any.
    pub(crate) fn clipped_to(mut self, area: Area) -> Option<Self> {
        for outward in [point(-1.0, 0.0), point(1.0, 0.0), point(0.0, -1.0), point(0.0, 1.0)] {
            self = self.clipped_at(area.at(outward), outward)?;
        }
        Some(self)
    }

    /// Cuts off the part that lies beyond `limit` in the direction `outward`. Returns None if nothing is left.
    pub(crate) fn clipped_at(self, limit: Point, outward: Point) -> Option<Self> {
        let start_excess = (self.from - limit).dot(outward);
        let end_excess = (self.to - limit).dot(outward);
        let crossing = || self.at(start_excess / (start_excess - end_excess));
        match (start_excess > 0.0, end_excess > 0.0) {
            (true, true) => None,
            (true, false) => Some(Self {
                from: crossing(),
                ..self
            }),
            (false, true) => Some(Self { to: crossing(), ..self }),
            (false, false) => Some(self),
        }
    }
}

/// A range of positions along one axis.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Extent {
    pub(crate) start: f64,
    pub(crate) end: f64,
}

impl Extent {
    pub(crate) fn length(self) -> f64 {
        self.end - self.start
    }
}

/// A rectangle.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Area {
    pub(crate) left: f64,
    pub(crate) top: f64,
    pub(crate) right: f64,
    pub(crate) bottom: f64,
}

impl Area {
    pub(crate) fn around(middle: Point, width: f64, height: f64) -> Self {
        let half_width = width / 2.0;
        let half_height = height / 2.0;
        Self {
            left: middle.x - half_width,
            top: middle.y - half_height,
            right: middle.x + half_width,
            bottom: middle.y + half_height,
        }
    }

    pub(crate) fn from_corner(corner: Point, width: f64, height: f64) -> Self {
        Self {
            left: corner.x,
            top: corner.y,
            right: corner.x + width,
            bottom: corner.y + height,
        }
    }

    pub(crate) fn between(top_left: Point, bottom_right: Point) -> Self {
        Self {
            left: top_left.x,
            top: top_left.y,
            right: bottom_right.x,
            bottom: bottom_right.y,
        }
    }

    /// Returns the smallest rectangle that has all of these points.
    pub(crate) fn enclosing(points: &[Point]) -> Self {
        let mut area = Self::around(points.first().copied().unwrap_or_default(), 0.0, 0.0);
        for at in points {
            area.left = area.left.min(at.x);
            area.top = area.top.min(at.y);
            area.right = area.right.max(at.x);
            area.bottom = area.bottom.max(at.y);
        }
        area
    }

    pub(crate) fn corners_of(areas: &[Self]) -> Vec<Point> {
        let mut corners = Vec::new();
        for &Self {
            left,
            top,
            right,
            bottom,
        } in areas
        {
            corners.extend([
                point(left, top),
                point(right, top),
                point(right, bottom),
                point(left, bottom),
            ]);
        }
        corners
    }

    pub(crate) fn contains(self, at: Point) -> bool {
        self.overlaps(Self::between(at, at))
    }

    /// Returns where a ray from the middle through `target` leaves the rectangle.
    pub(crate) fn edge_toward(self, target: Point) -> Point {
        let ray = target - self.middle();
        let excess = 2.0 * (ray.x.abs() / self.width()).max(ray.y.abs() / self.height());
        self.middle() + ray * excess.max(EPSILON).recip()
    }

    pub(crate) fn width(self) -> f64 {
        self.right - self.left
    }

    pub(crate) fn height(self) -> f64 {
        self.bottom - self.top
    }

    pub(crate) fn middle(self) -> Point {
        self.at(point(0.0, 0.0))
    }

    /// Converts relative coordinates to a point: (-1, -1) is the top left corner, and (1, 1) the bottom right.
    pub(crate) fn at(self, place: Point) -> Point {
        point(
            self.left + self.width() * (place.x + 1.0) / 2.0,
            self.top + self.height() * (place.y + 1.0) / 2.0,
        )
    }

    /// Moves all four edges inward by `margin`, or outward if it is negative.
    pub(crate) fn shrunk(self, margin: f64) -> Self {
        Self::around(self.middle(), self.width() - 2.0 * margin, self.height() - 2.0 * margin)
    }

    pub(crate) fn widened(self, left: f64, right: f64) -> Self {
        Self {
            left: self.left - left,
            right: self.right + right,
            ..self
        }
    }

    /// Moves the rectangle up, or down if the distance is negative.
    pub(crate) fn lifted(self, distance: f64) -> Self {
        Self {
            top: self.top - distance,
            bottom: self.bottom - distance,
            ..self
        }
    }

    /// Whether two rectangles overlap. Sharing only a border doesn't count.
    pub(crate) fn overlaps(self, other: Self) -> bool {
        self.left < other.right && other.left < self.right && self.top < other.bottom && other.top < self.bottom
    }

    /// Returns `middle`, moved as little as necessary for a rectangle of this size centered on it to stay inside this
    /// area.
    pub(crate) fn keep_inside(self, middle: Point, width: f64, height: f64) -> Point {
        let x = middle.x.min(self.right - width / 2.0).max(self.left + width / 2.0);
        let y = middle.y.min(self.bottom - height / 2.0).max(self.top + height / 2.0);
        point(x, y)
    }
}

/// Returns the corners of the convex hull, clockwise, by Andrew's monotone chain.
pub(crate) fn convex_hull(mut points: Vec<Point>) -> Vec<Point> {
    points.sort_by(|one, other| one.x.total_cmp(&other.x).then(one.y.total_cmp(&other.y)));
    if points.len() < 3 {
        return points;
    }
    let mut hull = half_hull(&points);
    points.reverse();
    hull.extend(half_hull(&points));
    hull
}

/// Returns the upper or lower half of the hull of sorted points. It omits the last corner, where the other half starts.
fn half_hull(points: &[Point]) -> Vec<Point> {
    let mut corners: Vec<Point> = Vec::new();
    for &next in points {
        while let [.., from, to] = corners[..]
            && (Segment { from, to }).side_of(next) <= 0.0
        {
            corners.pop();
        }
        corners.push(next);
    }
    corners.pop();
    corners
}

/// Rounds down to an integer. Negative numbers and NaN become 0.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the cast saturates"
)]
pub fn floor_to_usize(number: f64) -> usize {
    number as usize
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn segments_cross_only_within_their_ends() {
        let across = Segment {
            from: point(0.0, 0.0),
            to: point(8.0, 0.0),
        };
        let down = |x, bottom| Segment {
            from: point(x, -2.0),
            to: point(x, bottom),
        };
        assert_eq!(across.crossed_by(down(2.0, 1.0)), Some(0.25));
        assert_eq!(across.crossed_by(down(2.0, -1.0)), None);
        assert_eq!(across.crossed_by(down(9.0, 1.0)), None);
    }

    #[test]
    fn a_hull_leaves_out_inner_points() {
        let corners = [point(0.0, 0.0), point(4.0, 0.0), point(4.0, 4.0), point(0.0, 4.0)];
        assert_eq!(
            convex_hull([&[point(1.0, 2.0), point(2.0, 0.0)], &corners[..]].concat()),
            corners
        );
    }
}
