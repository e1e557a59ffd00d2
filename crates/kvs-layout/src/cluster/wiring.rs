//! Gives each link its ports and its corners. All wires are level or upright.

use kurbo::{Point, Rect, Size};

use super::content::{Cluster, is_same_link, neighbors};
use super::seating::{SeatedCard, Seating};
use crate::{longest, shortest};

/// The shares of a card's height at which a wire leaves its side. In a wide triangle, two wires share a side.
const MIDDLE_LEVEL: f64 = 0.5;
pub(super) const UPPER_LEVEL: f64 = 0.26;
pub(super) const LOWER_LEVEL: f64 = 0.74;
const TIP_LEVEL: f64 = 0.6;
/// The share of a card's width by which each of two doors lies off its middle.
const DOOR_OFFSET: f64 = 0.26;
/// The least distance of a person's door from the corner of her card.
const CORNER_ROOM: f64 = 40.0;
/// The room that a rest beside a card leaves for a wall and its crosses.
const WALL_ROOM: f64 = 38.0;
/// The same for half of a link's button.
const GATE_ROOM: f64 = 46.0;
/// The distance of a trunk from the cards that it passes, and the least from the edge of the picture.
const TRUNK_DISTANCE: f64 = 14.0;
const TRUNK_MARGIN: f64 = 6.0;

/// The edge of a card.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Side {
    Top,
    Bottom,
    /// The left edge if `outward` is −1, and the right one if it is 1, at a share of the card's height.
    Flank {
        outward: f64,
        level: f64,
    },
}

/// A place at which wires meet a card.
#[derive(Clone, Debug)]
pub(super) struct Port {
    pub(super) node: usize,
    pub(super) side: Side,
    pub(super) at: Point,
    pub(super) wire_count: usize,
    /// How wide the messages at this port may be.
    pub(super) room: f64,
    /// If the messages rest on the upright leg of an elbow, and not beside the card: where that leg is.
    pub(super) leg: Option<f64>,
    /// The area of those messages.
    pub(super) rest: Rect,
    /// The height at which the wires turn, in the channel above or below the card.
    pub(super) track: f64,
}

/// The way that a wire takes.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Course {
    /// Straight from one card's side to the next one's.
    Level,
    /// Down, and then into the side of a card.
    Elbow,
    /// Through one channel, along a track unless both ports are in line.
    Rail,
    /// Past a row, on the upright line at this distance from the left edge.
    Trunk(f64),
}

/// A link with its way.
#[derive(Clone, Debug)]
pub(super) struct Wire {
    /// The upper or else the left node, and the other one.
    pub(super) nodes: [usize; 2],
    /// The indices of their ports.
    pub(super) ports: [usize; 2],
    pub(super) course: Course,
    /// Whether the wire is a straight piece without room for a wall or a button.
    pub(super) is_short: bool,
    pub(super) points: Vec<Point>,
    /// The place for the link's button, between its two rests.
    pub(super) gate: Option<Point>,
}

impl Wire {
    /// Returns the straight parts of the wire, as rectangles without an area.
    pub(super) fn parts(&self) -> impl Iterator<Item = Rect> {
        self.points.windows(2).map(|ends| Rect::from_points(ends[0], ends[1]))
    }
}

/// All wires of a cluster.
#[derive(Clone, Debug, Default)]
pub(super) struct Wiring {
    pub(super) ports: Vec<Port>,
    pub(super) wires: Vec<Wire>,
}

impl Wiring {
    /// Chooses the ports of all links. Their heights are still unknown.
    pub(super) fn new(cluster: &Cluster, links: &[[usize; 2]], seating: &Seating) -> Self {
        let mut wiring = Self::default();
        for &link in links {
            let mut nodes = link;
            nodes.sort_by(|one, other| {
                let place = |node: &usize| (seating.cards[*node].row, seating.cards[*node].seat.left);
                place(one).partial_cmp(&place(other)).unwrap_or(one.cmp(other))
            });
            let connector = Connector {
                cluster,
                links,
                seating,
                upper: &seating.cards[nodes[0]],
                lower: &seating.cards[nodes[1]],
            };
            let (course, ports) = connector.connect(nodes);
            let is_straight = course == Course::Rail && ports[0].at.x == ports[1].at.x;
            let wire = Wire {
                nodes,
                ports: ports.map(|port| wiring.share(port)),
                course,
                is_short: is_straight && !needs_gate(cluster, link),
                points: Vec::new(),
                gate: None,
            };
            wiring.wires.push(wire);
        }
        wiring
    }

    /// Returns the wire between two nodes, if they have one.
    pub(super) fn between(&self, link: [usize; 2]) -> Option<&Wire> {
        self.wires.iter().find(|wire| is_same_link(wire.nodes, link))
    }

    /// Whether a wire shares neither of its ports.
    pub(super) fn is_own(&self, wire: &Wire) -> bool {
        wire.ports.iter().all(|port| self.ports[*port].wire_count == 1)
    }

    /// Whether a reader can follow each wire. Wires may only share the door from which they fan out to another tier.
    pub(super) fn is_clear(&self, seating: &Seating) -> bool {
        let is_clear = |wire: &Wire| {
            let [upper, lower] = wire.nodes.map(|node| &seating.cards[node]);
            let [start, end] = wire.ports.map(|port| &self.ports[port]);
            let is_fan = !upper.is_peer_of(lower) && start.side == Side::Bottom;
            end.wire_count == 1 && (start.wire_count == 1 || is_fan)
        };
        let trunks = self.wires.iter().filter(|wire| matches!(wire.course, Course::Trunk(_)));
        trunks.count() <= 1 && self.wires.iter().all(is_clear)
    }

    /// Gives each wire its corners and its gate. `levels` has the height at which a wall can stand below each row.
    pub(super) fn route(&mut self, seating: &Seating, levels: &[f64], gate: Size) {
        for index in 0..self.wires.len() {
            self.wires[index].points = self.points_of(&self.wires[index]);
        }
        for index in 0..self.wires.len() {
            let wire = &self.wires[index];
            let is_clear = |middle: &Point| {
                let others = self.wires.iter().filter(|other| other.nodes != wire.nodes);
                let mut parts = others.flat_map(Wire::parts);
                !parts.any(|part| part.overlaps(Rect::from_center_size(*middle, gate)))
            };
            self.wires[index].gate = self.gate_of(wire, seating, levels).filter(is_clear);
        }
    }

    /// Returns the index of a port, which an earlier wire may already use.
    fn share(&mut self, port: Port) -> usize {
        let is_same = |known: &Port| known.node == port.node && known.side == port.side && known.at == port.at;
        let index = self.ports.iter().position(is_same).unwrap_or_else(|| {
            self.ports.push(port);
            self.ports.len() - 1
        });
        self.ports[index].wire_count += 1;
        index
    }

    fn points_of(&self, wire: &Wire) -> Vec<Point> {
        let [start, end] = wire.ports.map(|port| &self.ports[port]);
        let to_trunk = |port: &Port, trunk: f64| match port.side {
            Side::Flank { .. } => vec![Point::new(trunk, port.at.y)],
            Side::Top | Side::Bottom => vec![Point::new(port.at.x, port.track), Point::new(trunk, port.track)],
        };
        let mut points = vec![start.at];
        match wire.course {
            Course::Level => {}
            Course::Rail if start.at.x == end.at.x => {}
            Course::Rail => points.extend([start, end].map(|port| Point::new(port.at.x, port.track))),
            Course::Elbow => points.push(Point::new(start.at.x, end.at.y)),
            Course::Trunk(trunk) => {
                points.extend(to_trunk(start, trunk));
                points.extend(to_trunk(end, trunk).into_iter().rev());
            }
        }
        points.push(end.at);
        points
    }

    /// Only a link between servers gets a gate, and only at a place that says which link it is.
    fn gate_of(&self, wire: &Wire, seating: &Seating, levels: &[f64]) -> Option<Point> {
        let [upper, lower] = wire.nodes.map(|node| &seating.cards[node]);
        let [start, end] = wire.ports.map(|port| &self.ports[port]);
        match wire.course {
            _ if upper.is_person() || lower.is_person() => None,
            Course::Level => Some(start.at.midpoint(end.at)),
            Course::Elbow if end.leg.is_some() => Some(Point::new(start.at.x, levels[upper.row])),
            Course::Elbow => Some(Point::new(start.at.x, end.at.y)),
            Course::Rail if !self.is_own(wire) || wire.is_short || !upper.is_peer_of(lower) => None,
            Course::Rail => Some(Point::new(f64::midpoint(start.at.x, end.at.x), start.track)),
            Course::Trunk(_) => None,
        }
    }
}

/// Whether a link ever has a button or a wall.
fn needs_gate(cluster: &Cluster, link: [usize; 2]) -> bool {
    cluster.moments.iter().any(|moment| {
        let mut buttons = moment.link_buttons.iter();
        moment.is_cut(link) || buttons.any(|button| is_same_link(button.link, link))
    })
}

/// Chooses the ports of one link.
struct Connector<'a> {
    cluster: &'a Cluster,
    links: &'a [[usize; 2]],
    seating: &'a Seating,
    /// If both are in one row, this is the left one.
    upper: &'a SeatedCard,
    lower: &'a SeatedCard,
}

impl Connector<'_> {
    fn connect(&self, link: [usize; 2]) -> (Course, [Port; 2]) {
        let plan = &self.seating.plan;
        let is_among = |links: &[[usize; 2]]| links.iter().any(|other| is_same_link(*other, link));
        match self.lower.row - self.upper.row {
            _ if is_among(&plan.level_links) => (Course::Level, self.level()),
            _ if is_among(&plan.elbows) => (Course::Elbow, self.elbow()),
            0 => (Course::Rail, self.within_row()),
            1 => (Course::Rail, self.to_next_row()),
            _ => self.trunk(),
        }
    }

    fn level(&self) -> [Port; 2] {
        let Self { upper, lower, .. } = *self;
        let gap = lower.seat.left - upper.seat.right();
        let (room, level) = if self.seating.plan.is_wide_triangle() {
            (self.gutter(upper) - WALL_ROOM, LOWER_LEVEL)
        } else if upper.is_person() || lower.is_person() {
            (gap - WALL_ROOM, MIDDLE_LEVEL)
        } else {
            (gap / 2.0 - GATE_ROOM, MIDDLE_LEVEL)
        };
        [flank(upper, 1.0, level, room), flank(lower, -1.0, level, room)]
    }

    fn elbow(&self) -> [Port; 2] {
        let Self { upper, lower, .. } = *self;
        let across = (lower.seat.middle() - upper.seat.middle()).signum();
        if self.seating.plan.is_wide_triangle() {
            let room = self.gutter(lower) - WALL_ROOM;
            return [half_door(upper, across), flank(lower, -across, UPPER_LEVEL, room)];
        }
        let top = half_door(upper, -across);
        let leg = top.at.x;
        let to_card = (lower.seat.middle() - leg).abs() - lower.seat.width / 2.0;
        let room = 2.0 * to_card.min(leg).min(self.seating.width - leg) - 8.0;
        let side = Port {
            leg: Some(leg),
            ..flank(lower, -across, TIP_LEVEL, room)
        };
        [top, side]
    }

    fn within_row(&self) -> [Port; 2] {
        let Self { upper, lower, .. } = *self;
        if self.seating.plan.is_narrow_triangle() {
            return [half_door(upper, 1.0), half_door(lower, -1.0)];
        }
        let mut row_above = self.seating.row(upper.row.wrapping_sub(1));
        let side = if row_above.any(|card| card.is_peer_of(upper)) {
            Side::Top
        } else {
            Side::Bottom
        };
        let peers = self.seating.row(upper.row).map(|card| card.seat.node);
        let neighbors = neighbors(upper.seat.node, self.links);
        let linked: Vec<usize> = peers
            .filter(|node| *node == upper.seat.node || neighbors.contains(node))
            .collect();
        match linked[..] {
            // Of three in a row, neighbors use the doors that face each other, and the outer two the others.
            [left, _, right] if side == Side::Bottom => {
                let is_outer = upper.seat.node == left && lower.seat.node == right;
                let outward = if is_outer { -1.0 } else { 1.0 };
                [half_door(upper, outward), half_door(lower, -outward)]
            }
            _ => [upper, lower].map(|card| self.door(card, side, card.seat.middle())),
        }
    }

    fn to_next_row(&self) -> [Port; 2] {
        /// How far the doors of a small card spread toward the cards below it, as a share of its width.
        const FAN: f64 = 0.7;

        let Self { upper, lower, .. } = *self;
        let across = lower.seat.middle() - upper.seat.middle();
        let entrance = if lower.seat.is_bar {
            upper.seat.middle()
        } else {
            self.entrance()
        };
        let is_right_above = upper.is_person()
            && neighbors(upper.seat.node, self.links).len() == 1
            && (entrance - upper.seat.middle()).abs() < upper.seat.width / 2.0 - CORNER_ROOM;
        let top = if upper.seat.is_bar || is_right_above {
            entrance
        } else if self.fans_out() {
            upper.seat.middle() + (across / self.seating.width * upper.seat.width * FAN).round()
        } else {
            upper.seat.middle()
        };
        [
            self.door(upper, Side::Bottom, top),
            self.door(lower, Side::Top, entrance),
        ]
    }

    /// Returns where the wire enters the lower card. Each person in the row above it has a door of her own.
    fn entrance(&self) -> f64 {
        let Self { upper, lower, .. } = *self;
        let neighbors = neighbors(lower.seat.node, self.links);
        let row = self.seating.row(upper.row).filter(|card| card.is_person());
        let visitors: Vec<usize> = row
            .map(|card| card.seat.node)
            .filter(|node| neighbors.contains(node))
            .collect();
        match visitors.iter().position(|node| *node == upper.seat.node) {
            Some(place) => lower.seat.left + lower.seat.width * (place as f64 + 0.5) / visitors.len() as f64,
            None => lower.seat.middle(),
        }
    }

    /// Whether the upper card is a small one, such as a proxy, with a door for each card below it. Those doors have no
    /// room for the messages that a cut would hold back.
    fn fans_out(&self) -> bool {
        let Self { upper, lower, .. } = *self;
        let mut cuts = self.cluster.moments.iter().flat_map(|moment| &moment.cuts);
        let is_below = |node: &usize| self.seating.cards[*node].row > upper.row;
        let has_cut = cuts.any(|[from, to]| *from == upper.seat.node && is_below(to));
        upper.shape.is_bare && !upper.is_person() && !upper.is_peer_of(lower) && !has_cut
    }

    /// A link that skips a row takes a trunk in the margin. Only a link between peers may take the left one.
    fn trunk(&self) -> (Course, [Port; 2]) {
        let Self { upper, lower, .. } = *self;
        let Seating { cards, width, .. } = self.seating;
        let leftmost = shortest(cards.iter().map(|card| card.seat.left)) - TRUNK_DISTANCE;
        let rightmost = longest(cards.iter().map(|card| card.seat.right())) + TRUNK_DISTANCE;
        let takes_left = upper.is_peer_of(lower) && leftmost >= TRUNK_MARGIN;
        let trunk = if takes_left {
            leftmost
        } else {
            rightmost.min(width - TRUNK_MARGIN)
        };

        let top = if upper.seat.is_bar {
            flank(upper, 1.0, MIDDLE_LEVEL, 0.0)
        } else {
            self.door(upper, Side::Bottom, upper.seat.middle())
        };
        let is_last_in_row = self
            .seating
            .row(lower.row)
            .all(|card| card.seat.left <= lower.seat.left);
        let bottom = if upper.is_person() && is_last_in_row {
            flank(lower, 1.0, MIDDLE_LEVEL, 0.0)
        } else {
            self.door(lower, Side::Top, lower.seat.middle())
        };
        (Course::Trunk(trunk), [top, bottom])
    }

    /// Returns the room between a card and the nearest column of other cards.
    fn gutter(&self, card: &SeatedCard) -> f64 {
        let others = self
            .seating
            .cards
            .iter()
            .filter(|other| other.seat.left != card.seat.left);
        shortest(others.map(|other| (other.seat.middle() - card.seat.middle()).abs())) - card.seat.width
    }

    /// Returns a port at the top or the bottom of a card. Its messages may be a little wider than the card.
    fn door(&self, card: &SeatedCard, side: Side, x: f64) -> Port {
        let seat = card.seat;
        let to_edge = seat.left.min(self.seating.width - seat.right());
        let overhang = (self.gutter(card) / 2.0 - 8.0)
            .min(to_edge - TRUNK_DISTANCE)
            .clamp(2.0, 8.0);
        port(card, side, x, 2.0 * ((x - seat.left).min(seat.right() - x) + overhang))
    }
}

/// Returns one of two ports at the bottom of a card: the left one if `outward` is −1, and the right one if it is 1.
fn half_door(card: &SeatedCard, outward: f64) -> Port {
    let offset = DOOR_OFFSET * card.seat.width;
    port(
        card,
        Side::Bottom,
        card.seat.middle() + outward * offset,
        2.0 * offset - 2.0,
    )
}

fn flank(card: &SeatedCard, outward: f64, level: f64, room: f64) -> Port {
    let x = card.seat.middle() + outward * card.seat.width / 2.0;
    port(card, Side::Flank { outward, level }, x, room)
}

fn port(card: &SeatedCard, side: Side, x: f64, room: f64) -> Port {
    Port {
        node: card.seat.node,
        side,
        at: Point::new(x, 0.0),
        wire_count: 0,
        room,
        leg: None,
        rest: Rect::ZERO,
        track: 0.0,
    }
}
