//! Decides at which port each message rests, and how its pill shares that room with others.
//!
//! A message rests at its sender's door, so that a lost one is on the right side of a wall. Between two tiers it rests
//! at the lower one's, and a person's messages always rest at hers.

use kurbo::{Point, Rect, Size};

use super::content::{Cluster, Message, Moment};
use super::pieces::Typesetter;
use super::seating::{Fit, Seating};
use super::wiring::{Side, Wire, Wiring};
use crate::{Block, longest};

/// The distance between a wire and the pills on both sides of it.
const ASIDE: f64 = 8.0;
/// A word may only break in a pill that has at least this much room.
const BREAKING_ROOM_MIN: f64 = 66.0;
/// The room between pills that lie on top of each other.
const GAP: f64 = 3.0;

/// Makes each rest as large as the most that it holds at any moment. Returns how well the pills fit.
pub(super) fn measure(cluster: &Cluster, seating: &Seating, wiring: &mut Wiring, typesetter: &Typesetter) -> Fit {
    let mut sizes = vec![Size::ZERO; wiring.ports.len()];
    // Each direction has room for a short message, so that a wire is never too short to be seen.
    for wire in &wiring.wires {
        for sender in wire.nodes {
            sizes[port_of(wire, sender, false, seating, wiring)] = typesetter.least_pill();
        }
    }

    let mut fit = Fit::Whole;
    for moment in &cluster.moments {
        for (index, (port, size)) in wiring.ports.iter().zip(&mut sizes).enumerate() {
            for (pill, middle) in pills_at(index, moment, seating, wiring, typesetter) {
                let reach = Size::new(middle.x.abs(), middle.y.abs());
                *size = size.max(2.0 * reach + pill.size);
                if pill.least_width > port.room {
                    let is_cramped = port.room < BREAKING_ROOM_MIN || pill.size.width > port.room;
                    fit = fit.min(if is_cramped { Fit::Cramped } else { Fit::BreaksLongWords });
                }
            }
        }
    }
    for (port, size) in wiring.ports.iter_mut().zip(sizes) {
        port.rest = size.to_rect();
    }
    fit
}

/// Returns the pills at a port, each with its middle as seen from the middle of the rest.
pub(super) fn pills_at(
    index: usize,
    moment: &Moment,
    seating: &Seating,
    wiring: &Wiring,
    typesetter: &Typesetter,
) -> Vec<(Block, Point)> {
    let port = &wiring.ports[index];
    let rests_here = |message: &&Message| {
        let wire = wiring.between([message.from, message.to]);
        wire.is_some_and(|wire| port_of(wire, message.from, moment.is_cut(wire.nodes), seating, wiring) == index)
    };
    // Down and to the right is forward.
    let leads_forward = matches!(port.side, Side::Bottom | Side::Flank { outward: 0.0.., .. });
    let goes_forward = |message: &Message| (message.from == port.node) == leads_forward;

    // The copies of a broadcast share one pill.
    let mut messages: Vec<&Message> = Vec::new();
    for message in moment.messages.iter().filter(rests_here) {
        let is_copy = |other: &&Message| other.label == message.label && goes_forward(other) == goes_forward(message);
        if !messages.iter().any(is_copy) {
            messages.push(message);
        }
    }
    messages.sort_by_key(|message| !goes_forward(message));
    let pills: Vec<Block> = messages
        .iter()
        .map(|message| typesetter.pill(message, port.room))
        .collect();

    // A request and its reply lie on both sides of their wire if there is room.
    let is_exchange = matches!(messages[..], [one, other] if goes_forward(one) != goes_forward(other));
    let is_level = matches!(port.side, Side::Flank { .. }) && port.leg.is_none();
    let fits_beside = longest(pills.iter().map(|pill| pill.size.width)) + ASIDE <= port.room / 2.0;
    if is_exchange && (is_level || fits_beside) {
        let beside = |(pill, way): (Block, f64)| {
            let middle = if is_level {
                Point::new(0.0, way * (ASIDE + pill.size.height / 2.0))
            } else {
                Point::new(way * (ASIDE + pill.size.width / 2.0), 0.0)
            };
            (pill, middle)
        };
        return pills.into_iter().zip([-1.0, 1.0]).map(beside).collect();
    }
    stacked(pills)
}

fn stacked(pills: Vec<Block>) -> Vec<(Block, Point)> {
    let height = pills.iter().map(|pill| pill.size.height + GAP).sum::<f64>() - GAP;
    let mut top = -height / 2.0;
    let mut placed = Vec::new();
    for pill in pills {
        let area = Rect::from_origin_size((-pill.size.width / 2.0, top), pill.size);
        top = area.y1 + GAP;
        placed.push((pill, area.center()));
    }
    placed
}

/// Returns the index of the port at which a message from `sender` rests.
fn port_of(wire: &Wire, sender: usize, is_cut: bool, seating: &Seating, wiring: &Wiring) -> usize {
    let [upper, lower] = wire.nodes.map(|node| &seating.cards[node]);
    let is_at_lower = if upper.is_person() || lower.is_person() {
        lower.is_person()
    } else {
        let goes_to_other_tier = !upper.is_peer_of(lower) && !is_cut;
        let has_one_rest = wire.is_short && wiring.is_own(wire);
        upper.seat.is_bar || goes_to_other_tier || has_one_rest || sender == wire.nodes[1]
    };
    wire.ports[usize::from(is_at_lower)]
}
