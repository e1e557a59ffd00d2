//! Finds the walls of a moment.
//!
//! A wall is a piece of a *fence*, which is a straight line through a gutter or a gate. Cards, rests and working wires
//! break a fence into pieces, so no wall can cross them. The fewest pieces that cross all cut wires become walls.

use std::ops::Range;

use kurbo::{Point, Rect, Size};

use super::content::{Moment, is_same_link};
use super::seating::Seating;
use super::wiring::{Course, Side, Wire, Wiring};
use crate::{Hue, Line, LineKind, longest, shortest};

/// The least distance between a wall and what runs or stands beside it.
const CLEARANCE: f64 = 4.0;
/// The distances at which a wall ends in front of a card, of a working wire, and of the edge of the picture.
const CARD_DISTANCE: f64 = 8.0;
const WIRE_DISTANCE: f64 = 14.0;
const EDGE_DISTANCE: f64 = 5.0;
/// The least and the usual length by which a wall reaches beyond a wire that it crosses.
const OVERSHOOT_MIN: f64 = 6.0;
const OVERSHOOT: f64 = 24.0;
/// The distance between a card and a cross at its door.
const DOOR_CROSS_DISTANCE: f64 = 8.0;

/// The marks of all links that are cut in both directions.
#[derive(Default)]
pub(super) struct Walls {
    pub(super) lines: Vec<Line>,
    /// The places at which cut wires end.
    pub(super) crossings: Vec<Crossing>,
}

/// A place at which a cut wire ends.
#[derive(Clone, Copy)]
pub(super) struct Crossing {
    pub(super) link: [usize; 2],
    pub(super) at: Point,
    /// Whether a wall stands there, and not only a cross at a door.
    pub(super) has_wall: bool,
}

/// A straight line through the whole picture.
#[derive(Clone, Copy)]
struct Fence {
    is_upright: bool,
    /// The distance from the left edge if the fence is upright, and else from the top.
    at: f64,
}

/// A free piece of a fence that crosses cut wires.
struct Stretch {
    fence: Fence,
    along: Range<f64>,
    /// Whether each end lies at the edge of the picture.
    is_open: [bool; 2],
    crossings: Vec<Crossing>,
}

impl Walls {
    /// `levels` are the heights of the level fences, and `gate` is the size of a button on a link.
    pub(super) fn new(
        moment: &Moment,
        seating: &Seating,
        wiring: &Wiring,
        levels: &[f64],
        gate: Size,
        size: Size,
    ) -> Self {
        let mut open: Vec<&Wire> = wiring.wires.iter().filter(|wire| moment.is_cut(wire.nodes)).collect();
        if open.is_empty() {
            return Self::default();
        }

        let obstacles = obstacles(moment, seating, wiring, gate);
        let fences = fences(seating, wiring, levels).into_iter();
        let mut candidates: Vec<Stretch> = fences
            .flat_map(|fence| fence.stretches(&open, &obstacles, size))
            .collect();
        let mut chosen = Vec::new();
        loop {
            let gain = |index: &usize| open.iter().filter(|wire| candidates[*index].crosses(wire)).count();
            let Some(best) = (0..candidates.len())
                .rev()
                .max_by_key(gain)
                .filter(|best| gain(best) > 0)
            else {
                break;
            };
            let stretch = candidates.remove(best);
            open.retain(|wire| !stretch.crosses(wire));
            chosen.push(stretch);
        }

        let mut walls = Self {
            lines: chosen.iter().map(|wall| wall.line(&chosen, moment, wiring)).collect(),
            crossings: chosen.iter().flat_map(|wall| wall.crossings.clone()).collect(),
        };
        walls.crossings.extend(open.into_iter().map(|wire| Crossing {
            link: wire.nodes,
            at: cross_at_door(wire, seating, wiring),
            has_wall: false,
        }));
        walls
    }
}

impl Fence {
    /// Returns a point's or an area's extent along the fence, and across it.
    fn extents(self, area: Rect) -> [Range<f64>; 2] {
        if self.is_upright {
            [area.y0..area.y1, area.x0..area.x1]
        } else {
            [area.x0..area.x1, area.y0..area.y1]
        }
    }

    fn along(self, point: Point) -> f64 {
        if self.is_upright { point.y } else { point.x }
    }

    fn point(self, along: f64) -> Point {
        if self.is_upright {
            Point::new(self.at, along)
        } else {
            Point::new(along, self.at)
        }
    }

    /// Returns the free pieces of the fence that cross one of the `cut` wires.
    fn stretches(self, cut: &[&Wire], obstacles: &[(Rect, f64)], size: Size) -> Vec<Stretch> {
        let mut crossings = Vec::new();
        let mut blocked = Vec::new();
        let mut block = |area: Rect, distance: f64| {
            let [along, across] = self.extents(area);
            if across.start - CLEARANCE < self.at && self.at < across.end + CLEARANCE {
                blocked.push(along.start - distance..along.end + distance);
            }
        };
        for &(area, distance) in obstacles {
            block(area, distance);
        }
        for wire in cut {
            for part in wire.parts() {
                let [along, across] = self.extents(part);
                if across.start + CLEARANCE / 2.0 < self.at && self.at < across.end - CLEARANCE / 2.0 {
                    crossings.push(Crossing {
                        link: wire.nodes,
                        at: self.point(along.start),
                        has_wall: true,
                    });
                } else {
                    block(part, WIRE_DISTANCE);
                }
            }
        }

        let edge = self.along(size.to_vec2().to_point()) - EDGE_DISTANCE;
        blocked.retain(|range| range.start < edge);
        blocked.sort_by(|one, other| one.start.total_cmp(&other.start));
        blocked.push(edge..edge);
        let mut stretches = Vec::new();
        let mut start = EDGE_DISTANCE;
        for range in blocked {
            let inner = start + OVERSHOOT_MIN..=range.start - OVERSHOOT_MIN;
            let inside = crossings
                .iter()
                .filter(|crossing| inner.contains(&self.along(crossing.at)));
            stretches.push(Stretch {
                fence: self,
                along: start..range.start,
                is_open: [start == EDGE_DISTANCE, range.start == edge],
                crossings: inside.copied().collect(),
            });
            start = start.max(range.end);
        }
        stretches.retain(|stretch| !stretch.crossings.is_empty());
        stretches
    }
}

impl Stretch {
    fn crosses(&self, wire: &Wire) -> bool {
        self.crossings.iter().any(|crossing| crossing.link == wire.nodes)
    }

    /// A wall runs on to the edge only if it really parts the cluster. Otherwise it ends at another wall, or is a bar.
    fn line(&self, walls: &[Self], moment: &Moment, wiring: &Wiring) -> Line {
        let Self { fence, along, .. } = self;
        let spots = || self.crossings.iter().map(|crossing| fence.along(crossing.at));
        let first = shortest(spots());
        let last = longest(spots());
        let parts_cluster = self
            .crossings
            .iter()
            .all(|crossing| !is_connected(crossing.link, moment, wiring));
        let meets = |other: &&Self| {
            other.fence.is_upright != fence.is_upright
                && along.contains(&other.fence.at)
                && other.along.contains(&fence.at)
        };
        let joints = || walls.iter().filter(meets).map(|other| other.fence.at);

        let start = match joints().find(|joint| *joint < first) {
            Some(joint) => joint,
            None if parts_cluster && (self.is_open[0] || fence.is_upright) => along.start,
            None => along.start.max(first - OVERSHOOT),
        };
        let end = match joints().find(|joint| *joint > last) {
            Some(joint) => joint,
            None if parts_cluster && self.is_open[1] => along.end,
            None => along.end.min(last + OVERSHOOT),
        };
        Line {
            kind: LineKind::Wall,
            points: vec![fence.point(start), fence.point(end)],
            hue: Hue::Bad,
            nodes: self.crossings.iter().flat_map(|crossing| crossing.link).collect(),
            has_head: false,
        }
    }
}

fn fences(seating: &Seating, wiring: &Wiring, levels: &[f64]) -> Vec<Fence> {
    let straight = wiring.wires.iter().filter(|wire| wire.course != Course::Elbow);
    let mut uprights: Vec<f64> = straight.filter_map(|wire| Some(wire.gate?.x)).collect();
    if let Some([tip, _]) = seating.plan.elbows.first()
        && seating.plan.is_wide_triangle()
    {
        let area = seating.cards[*tip].area;
        uprights.extend([area.x0 - WIRE_DISTANCE, area.x1 + WIRE_DISTANCE]);
    } else {
        let neighbors = seating.plan.rows.iter().flat_map(|row| row.windows(2));
        uprights.extend(neighbors.map(|pair| f64::midpoint(pair[0].right(), pair[1].left)));
    }
    let uprights = uprights.into_iter().map(|at| Fence { is_upright: true, at });
    let levels = levels.iter().map(|at| Fence {
        is_upright: false,
        at: *at,
    });
    uprights.chain(levels).collect()
}

/// Returns the areas that no wall may cross, each with the distance at which a wall has to end.
fn obstacles(moment: &Moment, seating: &Seating, wiring: &Wiring, gate: Size) -> Vec<(Rect, f64)> {
    let mut obstacles = Vec::new();
    for card in &seating.cards {
        let with_note = card.area.with_size(card.area.size() + Size::new(0.0, card.shape.below));
        obstacles.push((with_note, CARD_DISTANCE));
    }
    let rests = wiring.ports.iter().filter(|port| port.rest.height() > 0.0);
    obstacles.extend(rests.map(|port| (port.rest, CLEARANCE / 2.0)));
    for wire in wiring.wires.iter().filter(|wire| !moment.is_cut(wire.nodes)) {
        obstacles.extend(wire.parts().map(|part| (part, WIRE_DISTANCE)));
        if let Some(middle) = wire.gate
            && moment
                .link_buttons
                .iter()
                .any(|button| is_same_link(button.link, wire.nodes))
        {
            obstacles.push((Rect::from_center_size(middle, gate), CLEARANCE));
        }
    }
    obstacles
}

/// Returns the place for a cross at the lower door of a wire, which it shares with no other.
fn cross_at_door(wire: &Wire, seating: &Seating, wiring: &Wiring) -> Point {
    let port = &wiring.ports[wire.ports[1]];
    let outward = match port.side {
        Side::Top => (0.0, -DOOR_CROSS_DISTANCE),
        Side::Bottom => (0.0, DOOR_CROSS_DISTANCE + seating.cards[port.node].shape.below),
        Side::Flank { outward, .. } => (outward * DOOR_CROSS_DISTANCE, 0.0),
    };
    port.at + outward
}

/// Whether some chain of working wires joins two nodes.
fn is_connected([start, goal]: [usize; 2], moment: &Moment, wiring: &Wiring) -> bool {
    let mut reached = vec![start];
    let mut next = 0;
    while let Some(&node) = reached.get(next) {
        let own = wiring.wires.iter().filter(|wire| wire.nodes.contains(&node));
        for other in own
            .filter(|wire| !moment.is_cut(wire.nodes))
            .flat_map(|wire| wire.nodes)
        {
            if !reached.contains(&other) {
                reached.push(other);
            }
        }
        next += 1;
    }
    reached.contains(&goal)
}
