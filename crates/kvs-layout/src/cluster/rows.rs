//! Goes down the rows of cards, and gives everything its height.
//!
//! Between two rows lies a *channel*. From top to bottom, it has the rests of the upper row, the tracks on which wires
//! run sideways, and the rests of the lower row.

use kurbo::{Point, Rect, Size};

use super::plans::GAP;
use super::seating::{SeatedCard, Seating};
use super::wiring::{Course, LOWER_LEVEL, Port, Side, UPPER_LEVEL, Wiring};
use crate::{longest, shortest};

/// The distance between a card and a rest at its door, which is enough for an arrowhead or a cross.
const DOORSTEP: f64 = 15.0;
/// The distance between a track and what is above or below it, which is enough for a cross in front of a wall.
const CLEARANCE: f64 = 14.0;
/// The distance between two tracks.
const TRACK_PITCH: f64 = 14.0;
/// Two nets on one track keep this distance.
const NET_DISTANCE: f64 = 8.0;
/// In a narrow triangle, the distance between the last track and a level wall below it.
const WALL_DISTANCE: f64 = 26.0;

/// The result of placing the rows.
pub(super) struct Heights {
    /// The lower edge of the last row, or of the channel below it.
    pub(super) bottom: f64,
    /// For each row, the height below it at which a level wall can stand.
    pub(super) levels: Vec<f64>,
}

/// Places all cards, ports and rests. Each channel between two rows is higher by `slack` than it needs to be.
/// `gate` is the size of the largest button on a link.
pub(super) fn place(seating: &mut Seating, wiring: &mut Wiring, top: f64, slack: f64, gate: Size) -> Heights {
    let mut heights = Heights {
        bottom: top,
        levels: Vec::new(),
    };
    for row in 0..seating.plan.rows.len() {
        let channel = Channel {
            row,
            top: place_cards(seating, wiring, row, heights.bottom, gate),
            slack: if row + 1 < seating.plan.rows.len() { slack } else { 0.0 },
            gate,
        };
        let (bottom, level) = channel.place(seating, wiring);
        heights.bottom = bottom;
        heights.levels.push(level);
    }

    for port in &mut wiring.ports {
        let area = seating.cards[port.node].area;
        port.at.y = match port.side {
            Side::Top => area.y0,
            Side::Bottom => area.y1,
            Side::Flank { level, .. } => area.y0 + level * area.height(),
        };
    }
    place_rests_beside_cards(seating, wiring);
    heights
}

/// Places the cards of a row, and returns the lower edge of them and their notes.
fn place_cards(seating: &mut Seating, wiring: &Wiring, row: usize, top: f64, gate: Size) -> f64 {
    let heights: Vec<f64> = seating
        .row(row)
        .map(|card| height_of(card, seating, wiring, gate))
        .collect();
    let tallest = longest(heights.iter().copied());
    // A level wire meets both of its cards in their middles.
    let is_centered = !seating.plan.is_wide_triangle() && !seating.plan.level_links.is_empty();

    let mut bottom = top + tallest;
    for (seat, height) in seating.plan.rows[row].iter().zip(heights) {
        let card = &mut seating.cards[seat.node];
        let drop = if is_centered { (tallest - height) / 2.0 } else { 0.0 };
        card.area = Rect::from_origin_size((seat.left, top + drop), (seat.width, height));
        bottom = bottom.max(card.area.y1 + card.shape.below);
    }
    bottom
}

/// Cards of the same kind are equally high in a row or a triangle, and high enough for the rests beside them.
fn height_of(card: &SeatedCard, seating: &Seating, wiring: &Wiring, gate: Size) -> f64 {
    let is_alike = |other: &&SeatedCard| {
        (other.row == card.row || !seating.plan.elbows.is_empty())
            && other.is_person() == card.is_person()
            && (other.shape.is_bare == card.shape.is_bare || other.is_peer_of(card))
    };
    let needed_for = |port: &Port| match port.side {
        Side::Top | Side::Bottom => 0.0,
        Side::Flank { level, .. } if port.leg.is_some() => (port.rest.height() + DOORSTEP) / level,
        Side::Flank { .. } if seating.plan.is_wide_triangle() => {
            (port.rest.height().max(gate.height) + CLEARANCE) / (LOWER_LEVEL - UPPER_LEVEL)
        }
        Side::Flank { .. } => port.rest.height(),
    };
    let needed_by = |other: &SeatedCard| {
        let ports = wiring.ports.iter().filter(|port| port.node == other.seat.node);
        longest(ports.map(needed_for)).max(other.shape.size.height)
    };
    longest(seating.cards.iter().filter(is_alike).map(needed_by)).ceil()
}

fn place_rests_beside_cards(seating: &Seating, wiring: &mut Wiring) {
    for wire in &wiring.wires {
        let has_person = wire.nodes.iter().any(|node| seating.cards[*node].is_person());
        let [start, end] = wire.ports.map(|port| wiring.ports[port].at);
        for index in wire.ports {
            let port = &mut wiring.ports[index];
            let Side::Flank { outward, .. } = port.side else {
                continue;
            };
            let middle = match port.leg {
                Some(leg) => Point::new(leg, port.at.y - DOORSTEP - port.rest.height() / 2.0),
                None if has_person && wire.course == Course::Level => start.midpoint(end),
                None => port.at + (outward * (DOORSTEP - 1.0 + port.rest.width() / 2.0), 0.0),
            };
            port.rest = Rect::from_center_size(middle, port.rest.size());
        }
    }
}

/// The room below a row.
struct Channel {
    row: usize,
    top: f64,
    slack: f64,
    gate: Size,
}

/// Wires of a channel that share a port or a trunk, and therefore a track.
#[derive(Default)]
struct Net {
    ports: Vec<usize>,
    /// Where the net meets a port or a trunk.
    stops: Vec<f64>,
    /// The number of the track from the top, or `None` if the net is a straight line.
    track: Option<u32>,
}

impl Channel {
    /// Places the rests and tracks. Returns the lower edge of the channel, and the height for a level wall.
    fn place(&self, seating: &Seating, wiring: &mut Wiring) -> (f64, f64) {
        let ports: Vec<usize> = (0..wiring.ports.len())
            .filter(|port| self.has(&wiring.ports[*port], seating))
            .collect();
        let highest_rest = |side| {
            let of_side = ports
                .iter()
                .map(|port| &wiring.ports[*port])
                .filter(|port| port.side == side);
            longest(of_side.map(|port| port.rest.height()))
        };
        let upper_rests = highest_rest(Side::Bottom);
        let lower_rests = highest_rest(Side::Top);
        let room_for = |rests: f64| if rests > 0.0 { DOORSTEP + rests } else { CLEARANCE };

        let nets = self.nets(seating, wiring);
        let last_track = nets.iter().filter_map(|net| net.track).max();
        let clearance = CLEARANCE.max(self.gate_height(&ports, seating, wiring) / 2.0 + 5.0);
        let first = self.top + room_for(upper_rests) + clearance + self.slack / 2.0;
        let last = first + f64::from(last_track.unwrap_or(0)) * TRACK_PITCH;

        let rows_left = seating.plan.rows.len() - self.row - 1;
        let is_plain = last_track.is_none() && (upper_rests == 0.0 || lower_rests == 0.0);
        let is_above_tip = seating.plan.is_narrow_triangle() && rows_left == 1;
        let bottom = match rows_left {
            _ if is_above_tip => last + WALL_DISTANCE + CLEARANCE.max(self.gate.height / 2.0) + 8.0 + self.slack / 2.0,
            0 if ports.is_empty() => self.top,
            _ if ports.is_empty() => self.top + GAP + self.slack,
            _ if is_plain => self.top + upper_rests + lower_rests + 2.0 * DOORSTEP + 4.0 + self.slack,
            0 => last + clearance - 4.0,
            _ => last + clearance + room_for(lower_rests) + self.slack / 2.0,
        }
        .ceil();

        for net in nets {
            for port in net.ports {
                wiring.ports[port].track = first + f64::from(net.track.unwrap_or(0)) * TRACK_PITCH;
            }
        }
        for index in ports {
            let port = &mut wiring.ports[index];
            let y = match port.side {
                _ if is_plain && !is_above_tip => f64::midpoint(self.top, bottom) - 1.0,
                Side::Top => bottom - DOORSTEP - lower_rests / 2.0,
                _ => self.top + DOORSTEP + upper_rests / 2.0,
            };
            port.rest = Rect::from_center_size((port.at.x, y), port.rest.size());
        }

        let level = if is_above_tip {
            last + WALL_DISTANCE
        } else if seating.plan.is_wide_triangle() || is_plain {
            bottom
        } else {
            last
        };
        (bottom, level)
    }

    fn has(&self, port: &Port, seating: &Seating) -> bool {
        let row = seating.cards[port.node].row;
        match port.side {
            Side::Bottom => row == self.row,
            Side::Top => row == self.row + 1,
            Side::Flank { .. } => false,
        }
    }

    /// Returns the height of a link's button if one can stand on a track of this channel.
    fn gate_height(&self, ports: &[usize], seating: &Seating, wiring: &Wiring) -> f64 {
        let has_gate = wiring.wires.iter().any(|wire| {
            let [upper, lower] = wire.nodes.map(|node| &seating.cards[node]);
            wire.course == Course::Rail && upper.is_peer_of(lower) && ports.contains(&wire.ports[0])
        });
        if has_gate { self.gate.height } else { 0.0 }
    }

    /// Returns the nets of the channel. Those that would touch get different tracks.
    fn nets(&self, seating: &Seating, wiring: &Wiring) -> Vec<Net> {
        let mut nets: Vec<Net> = Vec::new();
        for wire in wiring.wires.iter().filter(|wire| wire.course != Course::Elbow) {
            let mut net = Net::default();
            for port in wire
                .ports
                .into_iter()
                .filter(|port| self.has(&wiring.ports[*port], seating))
            {
                net.ports.push(port);
                net.stops.push(wiring.ports[port].at.x);
            }
            if net.ports.is_empty() {
                continue;
            }
            if let Course::Trunk(trunk) = wire.course {
                net.stops.push(trunk);
            }
            let own_ports = net.ports.clone();
            for joined in nets.extract_if(.., |other| other.ports.iter().any(|port| own_ports.contains(port))) {
                net.ports.extend(joined.ports);
                net.stops.extend(joined.stops);
            }
            nets.push(net);
        }

        // A net that mostly hangs from the upper row stays near it.
        let share_below = |net: &Net| {
            let below = net.ports.iter().filter(|port| wiring.ports[**port].side == Side::Top);
            below.count() as f64 / net.ports.len() as f64
        };
        nets.sort_by(|one, other| share_below(one).total_cmp(&share_below(other)));
        for index in 0..nets.len() {
            let (earlier, rest) = nets.split_at_mut(index);
            let net = &mut rest[0];
            if net.left() < net.right() {
                let taken = earlier
                    .iter()
                    .filter(|other| other.meets(net))
                    .filter_map(|other| other.track);
                net.track = Some(taken.max().map_or(0, |track| track + 1));
            }
        }
        nets
    }
}

impl Net {
    fn left(&self) -> f64 {
        shortest(self.stops.iter().copied())
    }

    fn right(&self) -> f64 {
        longest(self.stops.iter().copied())
    }

    fn meets(&self, other: &Self) -> bool {
        self.left() < other.right() + NET_DISTANCE && other.left() < self.right() + NET_DISTANCE
    }
}
