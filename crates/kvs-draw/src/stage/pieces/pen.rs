//! Writes into the rows of a card.

use kvs_explain::rounds::Cell;
use kvs_process::process::NodeId;

use super::shape::CardShape;
use super::text::{Anchor, Phrase};
use crate::colors::Hue;
use crate::geometry::{Area, Point, point};
use crate::markup::Element;
use crate::stage::shapes::rect;
use crate::stage::style::{Class, Styled};
use crate::stage::view::ClusterView;

/// The card of one server, around the origin.
#[derive(Clone, Copy)]
pub(super) struct Pen<'a> {
    pub(super) view: &'a ClusterView<'a>,
    pub(super) server: NodeId,
    pub(super) shape: CardShape,
}

impl Pen<'_> {
    /// Draws the first of these wordings that fits into the `room`, in small print.
    pub(super) fn small_print(&self, wordings: &[String], hue: Hue, room: Area, anchor: Anchor) -> Option<Element> {
        let size = self.shape.small_font_size();
        let mut phrases = wordings.iter().map(|words| Phrase::new().plain(words, hue));
        let phrase = phrases.find(|phrase| phrase.width(size) <= room.width())?;
        Some(phrase.draw(anchor.place_in(room), size, anchor))
    }

    /// Highlights an area if the part of the server that it shows has just changed.
    pub(super) fn glow(&self, cell: &Cell, area: Area, hue: Hue) -> Option<Element> {
        let has_changed = self.view.has_changed(self.server, cell);
        has_changed.then(|| rect(Class::Glow, area, 5.0).hue(hue).key("glow"))
    }
}

/// Hands out the rows of a card from the top down.
pub(super) struct Rows {
    corner: Point,
    width: f64,
}

impl Rows {
    pub(super) fn new(shape: &CardShape) -> Self {
        Self {
            corner: shape.size() * -0.5 + point(shape.padding(), 0.0),
            width: shape.width - 2.0 * shape.padding(),
        }
    }

    pub(super) fn next(&mut self, height: f64) -> Area {
        let row = Area::from_corner(self.corner, self.width, height);
        self.corner.y += height;
        row
    }
}
