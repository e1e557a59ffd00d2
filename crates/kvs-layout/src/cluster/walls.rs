//! Finds the walls of a moment.
//!
//! A wall is a piece of a *fence*, which is a straight line through a gutter or a gate. Cards, rests and working wires
//! break a fence into pieces, so no wall can cross them. The fewest pieces that cross all cut wires become walls.
//! A wall that the caller has drawn comes first, and a cut wire that no wall crosses gets only a cross.

use std::ops::Range;

use kurbo::{Point, Rect, Size};

use super::content::{Moment, is_same_link};
use super::layout::ClusterLayout;
use super::links::Link;
use super::seating::SeatedCard;
use super::wiring::Course;
use crate::geometry::{crossings, distance_to, length, parts, walk};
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
/// Where a link without a wire has its cross, as a share of its length. Links often cross each other in the middle.
const CROSS_POSITION: f64 = 0.41;

/// A wall of any shape, which the caller paints.
#[derive(Clone, Debug, PartialEq)]
pub struct DrawnWall {
    /// The corners of the wall. A loop ends with its first.
    pub outline: Vec<Point>,
    /// The groups of nodes that it parts.
    pub sides: Vec<Vec<usize>>,
}

/// The marks of all links that are cut in both directions.
#[derive(Clone, Debug, Default)]
pub struct Walls {
    /// The straight walls.
    pub lines: Vec<Line>,
    /// The places at which cut wires end.
    pub crossings: Vec<Crossing>,
    /// The outlines of the drawn walls.
    pub(super) outlines: Vec<Vec<Point>>,
}

/// A place at which a cut wire ends.
#[derive(Clone, Copy, Debug)]
pub struct Crossing {
    /// The nodes of the wire.
    pub link: [usize; 2],
    /// The point on the wire.
    pub at: Point,
    /// Whether a wall stands there.
    pub(super) has_wall: bool,
    /// Whether the place is marked. Where many links cross a wall, or share a lane, crosses would only confuse.
    pub(super) has_cross: bool,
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

impl DrawnWall {
    fn parts(&self, link: [usize; 2]) -> bool {
        let [one, other] = link.map(|node| self.sides.iter().position(|side| side.contains(&node)));
        one.is_some() && other.is_some() && one != other
    }
}

impl ClusterLayout {
    /// Finds the walls of a moment, in addition to those that are `drawn`.
    pub fn walls(&self, moment: &Moment, drawn: &[DrawnWall]) -> Walls {
        let mut walls = Walls {
            outlines: drawn.iter().map(|wall| wall.outline.clone()).collect(),
            ..Walls::default()
        };
        if moment.cuts.is_empty() {
            return walls;
        }
        let links = self.links_of(moment);
        let mut open: Vec<&Link<'_>> = Vec::new();
        for link in links.iter().filter(|link| moment.is_cut(link.nodes)) {
            let parting = drawn.iter().filter(|wall| wall.parts(link.nodes));
            let places: Vec<Point> = parting
                .flat_map(|wall| crossings(&link.points, &wall.outline))
                .collect();
            if places.is_empty() {
                open.push(link);
            }
            walls.crossings.extend(places.into_iter().map(|at| Crossing {
                link: link.nodes,
                at,
                has_wall: true,
                has_cross: link.wire.is_some(),
            }));
        }

        let chosen = self.choose_stretches(&mut open, moment, &links);
        walls.lines = chosen.iter().map(|wall| wall.line(&chosen, moment, &links)).collect();
        walls
            .crossings
            .extend(chosen.into_iter().flat_map(|wall| wall.crossings));
        walls.crossings.extend(open.into_iter().map(|link| Crossing {
            link: link.nodes,
            at: self.place_of_cross(link, &walls.lines),
            has_wall: false,
            has_cross: true,
        }));
        walls
    }

    /// Returns the fewest stretches that cross the `open` links, and leaves only those that none can cross.
    fn choose_stretches(&self, open: &mut Vec<&Link<'_>>, moment: &Moment, links: &[Link<'_>]) -> Vec<Stretch> {
        let obstacles = self.obstacles(moment, links);
        let fences = self.fences().into_iter();
        let mut candidates: Vec<Stretch> = fences
            .flat_map(|fence| fence.stretches(open, &obstacles, self.stage().size()))
            .collect();
        let mut chosen: Vec<Stretch> = Vec::new();
        loop {
            // A link without a wire may pass many cards. A wall of its own would seem to part two of those.
            let counts = |link: &&&Link<'_>| link.wire.is_some() || chosen.is_empty();
            let gain = |index: &usize| {
                open.iter()
                    .filter(counts)
                    .filter(|link| candidates[*index].crosses(link))
                    .count()
            };
            let Some(best) = (0..candidates.len())
                .rev()
                .max_by_key(gain)
                .filter(|best| gain(best) > 0)
            else {
                return chosen;
            };
            let stretch = candidates.remove(best);
            open.retain(|link| !stretch.crosses(link));
            chosen.push(stretch);
        }
    }

    fn fences(&self) -> Vec<Fence> {
        let Self { seating, wiring, .. } = self;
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
        let levels = self.levels.iter().map(|at| Fence {
            is_upright: false,
            at: *at,
        });
        uprights.chain(levels).collect()
    }

    /// Returns the areas that no wall may cross, each with the distance at which a wall has to end.
    fn obstacles(&self, moment: &Moment, links: &[Link<'_>]) -> Vec<(Rect, f64)> {
        let cards = self.seating.solid_cards().map(SeatedCard::footprint);
        let mut obstacles: Vec<(Rect, f64)> = cards.map(|card| (card, CARD_DISTANCE)).collect();
        let rests = self.wiring.ports.iter().filter(|port| port.rest.height() > 0.0);
        obstacles.extend(rests.map(|port| (port.rest, CLEARANCE / 2.0)));
        for link in links.iter().filter(|link| !moment.is_cut(link.nodes)) {
            obstacles.extend(boxes_of(link).map(|part| (part, WIRE_DISTANCE)));
            let mut buttons = moment.link_buttons.iter();
            if let Some(middle) = link.wire.and_then(|wire| wire.gate)
                && buttons.any(|button| is_same_link(button.link, link.nodes))
            {
                obstacles.push((Rect::from_center_size(middle, self.gate), CLEARANCE));
            }
        }
        obstacles
    }

    /// A wire has its cross at its lower door, which it shares with no other. So has a link in a shared lane.
    /// Any other has it where it comes nearest to one of the `walls`.
    fn place_of_cross(&self, link: &Link<'_>, walls: &[Line]) -> Point {
        if link.wire.is_none() && !self.shares_lanes() {
            let length = length(&link.points);
            let steps = (1..).map(|step| f64::from(step) * DOOR_CROSS_DISTANCE);
            let distances = steps.take_while(|distance| *distance < length - DOOR_CROSS_DISTANCE);
            let usual = walk(&link.points, CROSS_POSITION * length).0;
            let places = distances.map(|distance| walk(&link.points, distance).0);
            let gap = |place: &Point| shortest(walls.iter().map(|wall| distance_to(&wall.points, *place)));
            return places.fold(usual, |best, place| if gap(&place) < gap(&best) { place } else { best });
        }
        let card = &self.seating.cards[link.nodes[1]];
        let (door, outward) = walk(&link.points_from(link.nodes[1]), 0.0);
        let note = if outward.y > 0.0 { card.shape.below } else { 0.0 };
        door + (DOOR_CROSS_DISTANCE + note) * outward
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
    fn stretches(self, cut: &[&Link<'_>], obstacles: &[(Rect, f64)], size: Size) -> Vec<Stretch> {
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
        for link in cut {
            for part in boxes_of(link) {
                let [along, across] = self.extents(part);
                if across.start + CLEARANCE / 2.0 < self.at && self.at < across.end - CLEARANCE / 2.0 {
                    crossings.push(Crossing {
                        link: link.nodes,
                        at: self.point(along.start),
                        has_wall: true,
                        has_cross: true,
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
    fn crosses(&self, link: &Link<'_>) -> bool {
        self.crossings.iter().any(|crossing| crossing.link == link.nodes)
    }

    /// A wall runs on to the edge only if it really parts the cluster. Otherwise it ends at another wall, or is a bar.
    fn line(&self, walls: &[Self], moment: &Moment, links: &[Link<'_>]) -> Line {
        let Self { fence, along, .. } = self;
        let spots = || self.crossings.iter().map(|crossing| fence.along(crossing.at));
        let first = shortest(spots());
        let last = longest(spots());
        let parts_cluster = self
            .crossings
            .iter()
            .all(|crossing| !is_connected(crossing.link, moment, links));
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

/// Returns the straight parts of a link that is level or upright, as rectangles without an area.
fn boxes_of(link: &Link<'_>) -> impl Iterator<Item = Rect> {
    parts(&link.points).map(|part| Rect::from_points(part.p0, part.p1))
}

/// Whether some chain of working wires joins two nodes.
fn is_connected([start, goal]: [usize; 2], moment: &Moment, links: &[Link<'_>]) -> bool {
    let mut reached = vec![start];
    let mut next = 0;
    while let Some(&node) = reached.get(next) {
        let working = links.iter().filter(|link| !moment.is_cut(link.nodes));
        for other in working
            .filter(|link| link.nodes.contains(&node))
            .flat_map(|link| link.nodes)
        {
            if !reached.contains(&other) {
                reached.push(other);
            }
        }
        next += 1;
    }
    reached.contains(&goal)
}
