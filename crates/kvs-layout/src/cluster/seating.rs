//! The cards of a cluster in the seats of one plan.

use kurbo::Rect;

use super::card::{CardShape, ROOMY_TYPE_WIDTH_MIN, padding_for};
use super::content::{Cluster, NodeKind};
use super::pieces::Typesetter;
use super::plans::{Plan, Seat};

/// The typesetter of a picture, and the one for its narrow cards.
#[derive(Clone, Debug)]
pub(super) struct Typesetters {
    pub(super) usual: Typesetter,
    pub(super) compact: Typesetter,
}

impl Typesetters {
    pub(super) fn for_card(&self, width: f64) -> &Typesetter {
        if width < ROOMY_TYPE_WIDTH_MIN {
            &self.compact
        } else {
            &self.usual
        }
    }

    pub(super) fn measure(&self, cluster: &Cluster, node: usize, width: f64) -> CardShape {
        let top = padding_for(self.usual.scale).y;
        CardShape::new(node, &cluster.cards_of(node), width, top, self.for_card(width))
    }
}

/// How well texts fit their places, from the worst to the best.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fit {
    /// Even short words would break.
    Cramped,
    BreaksLongWords,
    Whole,
}

/// A card in its seat.
#[derive(Clone, Debug)]
pub(super) struct SeatedCard {
    pub(super) kind: NodeKind,
    pub(super) seat: Seat,
    pub(super) row: usize,
    pub(super) shape: CardShape,
    /// The outline, once the rows have been placed.
    pub(super) area: Rect,
}

impl SeatedCard {
    pub(super) fn is_person(&self) -> bool {
        self.kind == NodeKind::Person
    }

    /// Whether both are people, or servers of the same tier.
    pub(super) fn is_peer_of(&self, other: &Self) -> bool {
        self.kind.tier() == other.kind.tier()
    }
}

/// A plan, with the measures of its cards.
#[derive(Clone, Debug)]
pub(super) struct Seating {
    pub(super) plan: Plan,
    /// The card of each node.
    pub(super) cards: Vec<SeatedCard>,
    /// The width of the picture.
    pub(super) width: f64,
}

impl Seating {
    pub(super) fn new(cluster: &Cluster, plan: Plan, typesetters: &Typesetters, width: f64) -> Self {
        let mut cards = Vec::new();
        for (row, seats) in plan.rows.iter().enumerate() {
            cards.extend(seats.iter().map(|seat| SeatedCard {
                kind: cluster.nodes[seat.node].kind,
                seat: *seat,
                row,
                shape: typesetters.measure(cluster, seat.node, seat.width),
                area: Rect::ZERO,
            }));
        }
        cards.sort_by_key(|card| card.seat.node);
        Self { plan, cards, width }
    }

    /// Returns how well the texts fit the cards. On a narrow card, any word that breaks is a short one.
    pub(super) fn fit(&self) -> Fit {
        let fit_of = |card: &SeatedCard| match card.seat.width {
            width if width >= card.shape.least_width => Fit::Whole,
            width if width >= ROOMY_TYPE_WIDTH_MIN => Fit::BreaksLongWords,
            _ => Fit::Cramped,
        };
        self.cards.iter().map(fit_of).min().unwrap_or(Fit::Whole)
    }

    /// Iterates over the cards of a row, from left to right. A row that doesn't exist has none.
    pub(super) fn row(&self, row: usize) -> impl Iterator<Item = &SeatedCard> {
        let seats = self.plan.rows.get(row).into_iter().flatten();
        seats.map(|seat| &self.cards[seat.node])
    }
}
