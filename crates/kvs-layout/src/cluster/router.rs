//! Finds a level and upright way between two cards, for a link that no plan has foreseen.
//!
//! The search is Dijkstra's, on the lines that run through the doors and through the middle of each gap.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use kurbo::{Line, Point, Rect, Vec2};

use crate::geometry::span_in;

/// The least distance between a way and an obstacle. An arrow in its lane needs that much.
const CLEARANCE: f64 = 4.0;
/// A way that comes closer than this to an obstacle or a wire pays for each pixel there.
const COMFORT: f64 = 9.0;
const NEAR_OBSTACLE_COST: f64 = 1.0;
const NEAR_WIRE_COST: f64 = 4.0;
/// A way would rather be this much longer than turn another corner.
const CORNER_COST: f64 = 40.0;

/// A place at which a way can leave a card.
#[derive(Clone, Copy)]
pub(super) struct Door {
    pub(super) at: Point,
    /// A level or upright unit vector.
    pub(super) outward: Vec2,
    /// How far the way must go in that direction before it may turn.
    pub(super) depth: f64,
    /// The detour that it is worth to use a better door.
    pub(super) cost: f64,
}

impl Door {
    fn doorstep(self) -> Point {
        self.at + (self.depth + CLEARANCE + 1.0) * self.outward
    }
}

/// The things that a way has to get around.
pub(super) struct Router<'a> {
    pub(super) bounds: Rect,
    pub(super) obstacles: &'a [Rect],
    /// The parts of the wires that a way should neither follow nor cross.
    pub(super) wires: &'a [Rect],
}

/// A crossing of two lines of the search, and whether the way is upright there.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Spot {
    column: usize,
    row: usize,
    is_upright: bool,
}

/// The lines of the search.
struct Lattice {
    xs: Vec<f64>,
    ys: Vec<f64>,
}

impl Router<'_> {
    /// Returns the points of the best way from one of the `starts` to one of the `goals`.
    pub(super) fn find(&self, starts: &[Door], goals: &[Door]) -> Option<Vec<Point>> {
        let lattice = self.lattice(&[starts, goals].concat());
        let goals: Vec<(Spot, Door)> = goals.iter().map(|goal| (lattice.spot_of(*goal), *goal)).collect();
        // Costs aren't negative, so their bits have the same order.
        let mut open = BinaryHeap::new();
        for door in starts {
            open.push(Reverse((
                door.cost.to_bits(),
                lattice.spot_of(*door),
                lattice.spot_of(*door),
            )));
        }
        // For each spot that has been reached, the one before it. A start is its own.
        let mut previous: Vec<Option<Spot>> = vec![None; 2 * lattice.xs.len() * lattice.ys.len()];
        let mut best: Option<(f64, Door)> = None;
        while let Some(Reverse((cost, spot, before))) = open.pop() {
            let cost = f64::from_bits(cost);
            if best.is_some_and(|(lowest, _)| lowest <= cost) {
                break;
            }
            if previous[lattice.index_of(spot)].is_some() {
                continue;
            }
            previous[lattice.index_of(spot)] = Some(before);
            if let Some((_, goal)) = goals.iter().find(|(own, _)| *own == spot)
                && best.is_none_or(|(lowest, _)| cost + goal.cost < lowest)
            {
                best = Some((cost + goal.cost, *goal));
            }
            for next in lattice.neighbors(spot) {
                if previous[lattice.index_of(next)].is_none()
                    && let Some(step) = self.cost_of(Line::new(lattice.point_of(spot), lattice.point_of(next)))
                {
                    open.push(Reverse(((cost + step).to_bits(), next, spot)));
                }
            }
        }

        let (_, goal) = best?;
        let mut points = vec![goal.at];
        let mut spot = lattice.spot_of(goal);
        while let Some(before) = previous[lattice.index_of(spot)].filter(|before| *before != spot) {
            if before.is_upright != spot.is_upright {
                points.push(lattice.point_of(spot));
            }
            spot = before;
        }
        points.push(starts.iter().find(|door| lattice.spot_of(**door) == spot)?.at);
        points.reverse();
        Some(points)
    }

    fn lattice(&self, doors: &[Door]) -> Lattice {
        let lines = |edges_of: fn(&Rect) -> [f64; 2], of_point: fn(Point) -> f64| {
            let areas = self.obstacles.iter().chain(self.wires).chain([&self.bounds]);
            let edges = sorted(areas.flat_map(edges_of).collect());
            let gaps = edges.windows(2).filter(|gap| gap[1] - gap[0] > 2.0 * CLEARANCE);
            let middles = gaps.map(|gap| f64::midpoint(gap[0], gap[1]));
            sorted(
                middles
                    .chain(doors.iter().map(|door| of_point(door.doorstep())))
                    .collect(),
            )
        };
        Lattice {
            xs: lines(|area| [area.x0, area.x1], |point| point.x),
            ys: lines(|area| [area.y0, area.y1], |point| point.y),
        }
    }

    /// Returns `None` if the step is blocked. A step that stays in its place turns a corner.
    fn cost_of(&self, step: Line) -> Option<f64> {
        let length = step.length();
        if length == 0.0 {
            return Some(CORNER_COST);
        }
        let near = |area: &Rect| span_in(step, area.inflate(COMFORT, COMFORT)).map(|span| span.end - span.start);
        let mut factor = 1.0 + NEAR_WIRE_COST * self.wires.iter().filter_map(near).sum::<f64>();
        for obstacle in self.obstacles {
            let Some(share) = near(obstacle) else { continue };
            if span_in(step, obstacle.inflate(CLEARANCE, CLEARANCE)).is_some() {
                return None;
            }
            factor += NEAR_OBSTACLE_COST * share;
        }
        Some(factor * length)
    }
}

impl Lattice {
    fn spot_of(&self, door: Door) -> Spot {
        let at = door.doorstep();
        Spot {
            column: self.xs.partition_point(|x| *x < at.x),
            row: self.ys.partition_point(|y| *y < at.y),
            is_upright: door.outward.x == 0.0,
        }
    }

    fn point_of(&self, spot: Spot) -> Point {
        Point::new(self.xs[spot.column], self.ys[spot.row])
    }

    fn index_of(&self, spot: Spot) -> usize {
        2 * (spot.row * self.xs.len() + spot.column) + usize::from(spot.is_upright)
    }

    /// Iterates over the next spots on the same line, and the same one on the other line.
    fn neighbors(&self, spot: Spot) -> impl Iterator<Item = Spot> {
        let along = [-1, 1].map(|step| {
            let mut next = spot;
            let index = if spot.is_upright {
                &mut next.row
            } else {
                &mut next.column
            };
            *index = index.wrapping_add_signed(step);
            next
        });
        let turned = Spot {
            is_upright: !spot.is_upright,
            ..spot
        };
        let spots = along.into_iter().chain([turned]);
        spots.filter(|next| next.column < self.xs.len() && next.row < self.ys.len())
    }
}

fn sorted(mut numbers: Vec<f64>) -> Vec<f64> {
    numbers.sort_by(f64::total_cmp);
    numbers.dedup();
    numbers
}
