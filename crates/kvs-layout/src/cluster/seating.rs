//! The cards of a cluster in their seats.

use kurbo::{Rect, Size, Vec2};

use super::card::{CardShape, ROOMY_TYPE_WIDTH_MIN};
use super::content::{Cluster, NodeKind};
use super::plans::{Plan, Seat};
use super::typesetters::Typesetters;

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
    /// Whether the node is only a dot, which links may pass over.
    pub(super) is_dot: bool,
}

impl SeatedCard {
    /// Returns a card that belongs to no plan.
    pub(super) fn at(cluster: &Cluster, node: usize, shape: CardShape, area: Rect) -> Self {
        Self {
            kind: cluster.nodes[node],
            seat: Seat {
                node,
                left: area.x0,
                width: area.width(),
                is_bar: false,
            },
            row: 0,
            shape,
            area,
            is_dot: false,
        }
    }

    /// Returns the outline, with the room for a note below it.
    pub(super) fn footprint(&self) -> Rect {
        self.area.with_size(self.area.size() + Size::new(0.0, self.shape.below))
    }

    pub(super) fn move_down(&mut self, distance: f64) {
        self.area = self.area + Vec2::new(0.0, distance.round());
    }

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
    /// Seats the cards with the shapes that they have if nothing wraps. That is enough to choose their ports.
    pub(super) fn unmeasured(cluster: &Cluster, plan: Plan, typesetters: &Typesetters, width: f64) -> Self {
        let mut cards = Vec::new();
        for (row, seats) in plan.rows.iter().enumerate() {
            for &seat in seats {
                let shape = typesetters.measure(cluster, seat.node, f64::INFINITY);
                cards.push(SeatedCard {
                    seat,
                    row,
                    ..SeatedCard::at(cluster, seat.node, shape, Rect::ZERO)
                });
            }
        }
        Self {
            plan,
            ..Self::of_cards(cards, width)
        }
    }

    pub(super) fn of_cards(mut cards: Vec<SeatedCard>, width: f64) -> Self {
        cards.sort_by_key(|card| card.seat.node);
        Self {
            plan: Plan::default(),
            cards,
            width,
        }
    }

    pub(super) fn measure(&mut self, cluster: &Cluster, typesetters: &Typesetters) {
        for card in &mut self.cards {
            card.shape = typesetters.measure(cluster, card.seat.node, card.seat.width);
        }
    }

    /// Iterates over the cards that aren't dots.
    pub(super) fn solid_cards(&self) -> impl Iterator<Item = &SeatedCard> {
        self.cards.iter().filter(|card| !card.is_dot)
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
