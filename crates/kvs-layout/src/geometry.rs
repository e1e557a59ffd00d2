//! The little geometry of polylines that `kurbo` lacks.

use std::ops::Range;

use kurbo::{Line, ParamCurveNearest, Point, Rect, Vec2};

use crate::shortest;

/// Iterates over the straight parts of a polyline.
pub(crate) fn parts(points: &[Point]) -> impl Iterator<Item = Line> {
    points.windows(2).map(|ends| Line::new(ends[0], ends[1]))
}

pub(crate) fn length(points: &[Point]) -> f64 {
    parts(points).map(Line::length).sum()
}

/// Returns the point at a distance from the start of a polyline, and the direction in which it runs there.
pub(crate) fn walk(points: &[Point], distance: f64) -> (Point, Vec2) {
    let mut left = distance.max(0.0);
    let mut reached = (points[0], Vec2::ZERO);
    for part in parts(points).filter(|part| part.length() > 0.0) {
        let direction = (part.p1 - part.p0).normalize();
        reached = (part.p0 + left.min(part.length()) * direction, direction);
        left -= part.length();
        if left <= 0.0 {
            break;
        }
    }
    reached
}

/// Returns the shares of a line's length between which it is inside an area, by the algorithm of Liang and Barsky.
pub(crate) fn span_in(line: Line, area: Rect) -> Option<Range<f64>> {
    let step = line.p1 - line.p0;
    let mut span = 0.0_f64..1.0_f64;
    for (start, step, sides) in [
        (line.p0.x, step.x, area.x0..=area.x1),
        (line.p0.y, step.y, area.y0..=area.y1),
    ] {
        if step == 0.0 && !sides.contains(&start) {
            return None;
        }
        if step != 0.0 {
            let [one, other] = [sides.start(), sides.end()].map(|side| (side - start) / step);
            span = span.start.max(one.min(other))..span.end.min(one.max(other));
        }
    }
    (span.start <= span.end).then_some(span)
}

/// Whether any part of a polyline is inside an area.
pub(crate) fn touches(points: &[Point], area: Rect) -> bool {
    parts(points).any(|part| span_in(part, area).is_some())
}

/// Returns the points at which a polyline crosses another.
pub(crate) fn crossings(points: &[Point], other: &[Point]) -> Vec<Point> {
    let side = |line: Line, point: Point| (line.p1 - line.p0).cross(point - line.p0);
    let straddles = |line: Line, other: Line| side(line, other.p0) * side(line, other.p1) <= 0.0;
    let mut found = Vec::new();
    for part in parts(points) {
        let crossed = parts(other).filter(|edge| straddles(part, *edge) && straddles(*edge, part));
        found.extend(crossed.filter_map(|edge| part.crossing_point(edge)));
    }
    found
}

/// Returns how far a place is from the nearest point of a line with these corners.
pub(crate) fn distance_to(points: &[Point], place: Point) -> f64 {
    shortest(parts(points).map(|part| part.nearest(place, 0.0).distance_sq)).sqrt()
}
