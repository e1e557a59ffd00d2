//! Decides at which port each message rests, and how its pill shares that room with others.
//!
//! A message that has arrived rests at its receiver's door. Any other rests at its sender's, so that a lost one is on
//! the right side of a wall. Between two tiers it rests at the lower one's, and a person's messages always at hers.

use kurbo::{Point, Rect, Size};

use super::content::{Cluster, Message, MessageState, Moment};
use super::layout::ClusterLayout;
use super::pieces::Typesetter;
use super::seating::{Fit, Seating};
use super::wiring::{Port, Side, Wire, Wiring};
use crate::{Block, longest};

/// The distance between a wire and the pills on both sides of it.
const ASIDE: f64 = 8.0;
/// A word may only break in a pill that has at least this much room.
const BREAKING_ROOM_MIN: f64 = 66.0;
/// The room between pills that lie on top of each other.
const GAP: f64 = 3.0;
/// The room of a pill on a link without a wire.
const FREE_ROOM: f64 = 130.0;

impl ClusterLayout {
    /// Returns how wide the pill of a message may be.
    pub fn room_of(&self, message: &Message) -> f64 {
        self.port_of(message)
            .map_or(FREE_ROOM, |port| port.room.max(BREAKING_ROOM_MIN))
    }

    /// Returns the middle of the place at which a message would rest, if its link has a wire.
    pub fn rest_of(&self, message: &Message) -> Option<Point> {
        Some(self.port_of(message)?.rest.center())
    }

    /// Takes away the words of the messages that their rests have no room for, which leaves their arrows.
    pub fn shorten_messages(&self, moment: &mut Moment) {
        let mut too_long = Vec::new();
        for (port, messages) in self.wiring.ports.iter().zip(sort(moment, &self.seating, &self.wiring)) {
            let size = size_of(&pills_at(port, &messages, &self.typesetters.usual));
            if size.width > port.rest.width() + 0.5 || size.height > port.rest.height() + 0.5 {
                too_long.extend(messages.iter().map(|message| [message.from, message.to]));
            }
        }
        for message in &mut moment.messages {
            if too_long.contains(&[message.from, message.to]) {
                message.label.clear();
            }
        }
    }

    fn port_of(&self, message: &Message) -> Option<&Port> {
        let wire = self.wiring.between([message.from, message.to])?;
        Some(&self.wiring.ports[port_of(wire, door_of(message), false, &self.seating, &self.wiring)])
    }
}

/// Makes each rest as large as the most that it holds at any moment. Returns how well the pills fit.
pub(super) fn measure(cluster: &Cluster, seating: &Seating, wiring: &mut Wiring, typesetter: &Typesetter) -> Fit {
    let mut sizes = vec![Size::ZERO; wiring.ports.len()];
    // Each direction has room for a short message, so that a wire is never too short to be seen.
    for wire in &wiring.wires {
        for node in wire.nodes {
            sizes[port_of(wire, node, false, seating, wiring)] = typesetter.least_pill();
        }
    }

    let mut fit = Fit::Whole;
    let mut known = vec![vec![Vec::new()]; wiring.ports.len()];
    for moment in &cluster.moments {
        for (index, messages) in sort(moment, seating, wiring).into_iter().enumerate() {
            if known[index].contains(&messages) {
                continue;
            }
            let port = &wiring.ports[index];
            let pills = pills_at(port, &messages, typesetter);
            sizes[index] = sizes[index].max(size_of(&pills));
            for (pill, _) in pills.iter().filter(|(pill, _)| pill.least_width > port.room) {
                let is_cramped = port.room < BREAKING_ROOM_MIN || pill.size.width > port.room;
                fit = fit.min(if is_cramped { Fit::Cramped } else { Fit::BreaksLongWords });
            }
            known[index].push(messages);
        }
    }
    for (port, size) in wiring.ports.iter_mut().zip(sizes) {
        port.rest = size.to_rect();
    }
    fit
}

/// Returns the messages with words that rest at each port.
pub(super) fn sort<'a>(moment: &'a Moment, seating: &Seating, wiring: &Wiring) -> Vec<Vec<&'a Message>> {
    let mut sorted = vec![Vec::new(); wiring.ports.len()];
    for message in moment.messages.iter().filter(|message| !message.label.is_empty()) {
        if let Some(wire) = wiring.between([message.from, message.to]) {
            sorted[port_of(wire, door_of(message), moment.is_cut(wire.nodes), seating, wiring)].push(message);
        }
    }
    sorted
}

/// Returns the pills of the messages at a port, each with its middle as seen from the middle of the rest.
pub(super) fn pills_at(port: &Port, resting: &[&Message], typesetter: &Typesetter) -> Vec<(Block, Point)> {
    // Down and to the right is forward.
    let leads_forward = matches!(port.side, Side::Bottom | Side::Flank { outward: 0.0.., .. });
    let goes_forward = |message: &Message| (message.from == port.node) == leads_forward;

    // The copies of a broadcast share one pill.
    let mut messages: Vec<&Message> = Vec::new();
    for &message in resting {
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

/// Returns the size of a rest for these pills.
fn size_of(pills: &[(Block, Point)]) -> Size {
    let reach = |(pill, middle): &(Block, Point)| 2.0 * Size::new(middle.x.abs(), middle.y.abs()) + pill.size;
    pills.iter().map(reach).fold(Size::ZERO, Size::max)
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

/// Returns the node at whose door the pills of a wire rest, if both directions share their place.
pub(super) fn host_of(wire: &Wire, seating: &Seating, wiring: &Wiring) -> usize {
    wiring.ports[port_of(wire, wire.nodes[0], false, seating, wiring)].node
}

/// Returns the node that a message is nearest to.
fn door_of(message: &Message) -> usize {
    match message.state {
        MessageState::Arrived | MessageState::Outdated => message.to,
        MessageState::Flying | MessageState::Lost => message.from,
    }
}

/// Returns the index of the port at which a message rests that is nearest to the node `door`.
fn port_of(wire: &Wire, door: usize, is_cut: bool, seating: &Seating, wiring: &Wiring) -> usize {
    let [upper, lower] = wire.nodes.map(|node| &seating.cards[node]);
    let is_at_lower = if upper.is_person() || lower.is_person() {
        lower.is_person()
    } else {
        let goes_to_other_tier = !upper.is_peer_of(lower) && !is_cut;
        let has_one_rest = wire.is_short && wiring.is_own(wire);
        upper.seat.is_bar || goes_to_other_tier || has_one_rest || door == wire.nodes[1]
    };
    wire.ports[usize::from(is_at_lower)]
}
