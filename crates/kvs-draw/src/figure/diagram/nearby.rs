//! Places a label near the point that it describes.
//!
//! Given a list of [`Spot`]s, the [`Canvas`] picks the free one that the fewest lines cross, however far away it is.
//! But a distant label would seem to describe something else. So this module offers the canvas only a few spots at a
//! time, best first, and gives the label a background that hides any lines under it. All lengths are in pixels.

use super::grid::{Grid, HALF_STRIP};
use crate::colors::BAD_HUE;
use crate::figure::canvas::{Canvas, END, LINE, MARGIN, MIDDLE, START, Spot, fitted, spot, text_width};
use crate::figure::look::{BOLD, Look};
use crate::geometry::{Point, point};
use crate::stage::Token;

/// How many spots the canvas may choose from at a time. With more, a label strays farther to avoid a line.
const SPOTS_PER_ATTEMPT: usize = 6;

// The vertical distances from the end of `NearbyLabel::gap` to the middle of the label, in lines of text.
const NEAR: f64 = 0.5;
const FARTHER: f64 = 1.5;
const FARTHEST: f64 = 2.5;

/// A label that belongs near a point.
pub(super) struct NearbyLabel {
    text: String,
    look: Look,
    form: LabelForm,
    /// The point that the label describes.
    target: Point,
    /// The room to leave between `target` and the label.
    gap: f64,
}

#[derive(Clone, Copy, PartialEq)]
enum LabelForm {
    Text,
    /// An author's note, as on the stage.
    Note,
    /// A red pill.
    Alarm,
}

impl NearbyLabel {
    /// Creates a remark about a point on a node's line.
    pub(super) fn remark(look: Look, text: String, target: Point) -> Self {
        Self {
            text,
            look,
            form: LabelForm::Text,
            target,
            gap: HALF_STRIP + MARGIN,
        }
    }

    /// Creates an author's note about a point on a node's line.
    pub(super) fn note(text: String, target: Point) -> Self {
        Self {
            form: LabelForm::Note,
            ..Self::alarm(text, target, HALF_STRIP)
        }
    }

    /// Creates a red label that says what has gone wrong. It leaves a `gap` to its target.
    pub(super) fn alarm(text: String, target: Point, gap: f64) -> Self {
        Self {
            text,
            look: BOLD,
            form: LabelForm::Alarm,
            target,
            gap: gap + MARGIN,
        }
    }

    /// Writes the label, unless all spots are taken.
    pub(super) fn draw(&self, grid: &Grid, canvas: &mut Canvas) {
        let room = canvas.width - 4.0 * MARGIN;
        let words = || fitted(self.look, &self.text, room);
        for spots in self.ranked_spots(grid).chunks(SPOTS_PER_ATTEMPT) {
            let is_placed = match self.form {
                LabelForm::Text => canvas.label_on_plate(self.look, &self.text, spots),
                LabelForm::Note => self.draw_token(canvas, &Token::note(words()), spots),
                LabelForm::Alarm => self.draw_token(canvas, &Token::solid(words(), BAD_HUE), spots),
            };
            if is_placed {
                return;
            }
        }
    }

    fn draw_token(&self, canvas: &mut Canvas, token: &Token, spots: &[Spot]) -> bool {
        let width = text_width(self.look, &self.text);
        let middle = |spot: &Spot| spot.at + point(width * (MIDDLE - spot.anchor), 0.0);
        canvas.token_label(token, &spots.iter().map(middle).collect::<Vec<_>>(), usize::MAX)
    }

    /// Writes the label only right beside its target, and where no line crosses it.
    pub(super) fn draw_if_clear(&self, grid: &Grid, canvas: &mut Canvas) {
        let spots = self.ranked_spots(grid);
        canvas.clear_label(self.look, &self.text, &spots[..spots.len().min(SPOTS_PER_ATTEMPT)], 0);
    }

    /// Returns the spots for the label, best first.
    fn ranked_spots(&self, grid: &Grid) -> Vec<Spot> {
        let mut spots = Vec::new();
        spots.extend(self.spots_above_and_below(grid, NEAR));
        spots.extend(self.spots_above_and_below(grid, FARTHER));
        if grid.runs_down() && self.form != LabelForm::Alarm {
            // A label at the side may seem to belong to the neighboring line, so these spots come late.
            spots.extend(self.spots_left_and_right());
        }
        spots.extend(self.spots_above_and_below(grid, FARTHEST));
        if grid.runs_down() && self.form == LabelForm::Alarm {
            // The layout leaves room for a verdict after the last event.
            spots.push(spot(self.target.x, grid.label_limit.y - LINE, MIDDLE));
        }
        spots.retain(|spot| spot.at.y < grid.label_limit.y - LINE / 2.0);
        spots
    }

    /// Returns the spots that lie `text_lines` beyond the label's gap, starting with the centered ones.
    fn spots_above_and_below(&self, grid: &Grid, text_lines: f64) -> impl Iterator<Item = Spot> {
        let Point { x, y } = self.target;
        let offset = self.gap + text_lines * LINE;
        let width = text_width(self.look, &self.text);
        let pairs = [MIDDLE, END, START].map(|anchor| {
            let x = x.min(grid.label_limit.x - MARGIN - width * (1.0 - anchor));
            [spot(x, y - offset, anchor), spot(x, y + offset, anchor)]
        });
        pairs.into_iter().flatten()
    }

    /// Returns the spots that are level with the label's target, nearest first.
    fn spots_left_and_right(&self) -> impl Iterator<Item = Spot> {
        let Point { x, y } = self.target;
        let pairs = [1.0, 2.0, 3.0]
            .map(|strips| self.gap + strips * HALF_STRIP)
            .map(|offset| [spot(x + offset, y, START), spot(x - offset, y, END)]);
        pairs.into_iter().flatten()
    }
}
