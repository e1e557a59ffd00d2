//! The places of a cluster, and the ways to arrange it.

use std::cell::RefCell;
use std::collections::BTreeMap;

use kurbo::{Point, Rect, Size};

use super::content::{Button, Moment};
use super::seating::Seating;
use super::typesetters::Typesetters;
use super::wiring::Wiring;
use crate::{Block, Hue, PanelKind};

/// The room around the cards, which is enough for a wall.
pub(super) const MARGIN: f64 = 14.0;

/// A way to arrange the cards of a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Arrangement {
    /// Each of these links gets a wire of its own, with places for its messages. That takes a small cluster.
    Wires(Vec<[usize; 2]>),
    /// The servers stand in a ring, in this order.
    Ring(Vec<usize>),
    /// The servers stand in these ranks, such as one for each role. This suits any cluster.
    Ranks(Vec<Vec<usize>>),
    /// The servers are only dots. This suits any cluster, too.
    Dots,
}

/// How the links run that have no wire.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Routing {
    /// Level and upright, apart from all wires.
    BetweenWires,
    /// Level and upright, in lanes that they share. Requests flow to the right, or else downward.
    InLanes { flows_right: bool },
    /// Straight, unless a card is in the way.
    Straight,
}

/// The room for a picture, in pixels.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Room {
    /// The width of the picture.
    pub width: f64,
    /// A lower picture is stretched to this height.
    pub height_min: f64,
    /// A picture is only higher than this if no arrangement is low enough.
    pub height_max: f64,
}

/// The places of all cards, wires and messages of a cluster, at one width.
#[derive(Clone, Debug)]
pub struct ClusterLayout {
    pub(super) typesetters: Typesetters,
    pub(super) seating: Seating,
    pub(super) wiring: Wiring,
    pub(super) routing: Routing,
    /// The ways that the router has found so far.
    pub(super) found_ways: RefCell<BTreeMap<[usize; 2], Vec<Point>>>,
    /// The heights at which a level wall can stand.
    pub(super) levels: Vec<f64>,
    /// The size of the largest button on a link.
    pub(super) gate: Size,
    /// The height without the remarks below the cluster.
    pub(super) stage_height: f64,
    /// The room for those remarks.
    pub(super) footer_height: f64,
    /// The height before the picture was stretched.
    pub(super) least_height: f64,
    pub(super) arrangement: usize,
}

impl ClusterLayout {
    /// Returns the size of the picture, which is the same at all moments.
    pub fn size(&self) -> Size {
        Size::new(self.seating.width, self.stage_height + self.footer_height)
    }

    /// Returns the height that the content needs.
    pub fn least_height(&self) -> f64 {
        self.least_height
    }

    /// Returns the index of the arrangement that was chosen.
    pub fn arrangement(&self) -> usize {
        self.arrangement
    }

    /// Returns the outline of a node's card or dot.
    pub fn area_of(&self, node: usize) -> Rect {
        self.seating.cards[node].area
    }

    /// Like [`area_of`](Self::area_of), with the room for the node's note.
    pub fn footprint_of(&self, node: usize) -> Rect {
        self.seating.cards[node].footprint()
    }

    /// Whether the cards and the remarks of a moment fit their places. Those of a `known` moment are taken to fit.
    pub fn has_room_for(&self, moment: &Moment, known: Option<&Moment>) -> bool {
        let holds = self.seating.solid_cards().all(|seated| {
            let card = &moment.cards[seated.seat.node];
            let typesetter = self.typesetters.for_card(seated.area.width());
            known.is_some_and(|known| known.cards[seated.seat.node] == *card)
                || seated.shape.holds(card, seated.area, typesetter)
        });
        holds && footer(moment, &self.typesetters, self.seating.width).size.height <= self.footer_height
    }

    /// Sets a pill that the caller places itself, such as that of a moving message.
    pub fn pill(&self, words: &str, kind: PanelKind, hue: Hue, room: f64) -> Block {
        self.typesetters.usual.capsule(words, kind, hue, room, &[])
    }

    /// Sets a small button that the caller places itself.
    pub fn handle(&self, button: &Button) -> Block {
        self.typesetters.usual.handle(button, &[])
    }

    /// Returns the area without the remarks.
    pub fn stage(&self) -> Rect {
        Size::new(self.seating.width, self.stage_height).to_rect()
    }

    /// Returns the places that are kept for messages and for the buttons of links.
    pub(super) fn rests_and_gates(&self) -> Vec<Rect> {
        let rests = self.wiring.ports.iter().map(|port| port.rest);
        let gates = self.wiring.wires.iter().filter_map(|wire| wire.gate);
        let gates = gates.map(|middle| Rect::from_center_size(middle, self.gate));
        rests.chain(gates).filter(|area| area.area() > 0.0).collect()
    }
}

/// Sets the remarks of a moment, with the margin below them.
pub(super) fn footer(moment: &Moment, typesetters: &Typesetters, width: f64) -> Block {
    let mut footer = typesetters.usual.side_by_side(&moment.remarks, width - 2.0 * MARGIN);
    if footer.size.height > 0.0 {
        footer.size.height += MARGIN / 2.0;
    }
    footer
}
