//! Extends [`Diagram`] to place a label near the point that it describes.
//!
//! Given a list of [`Spot`]s, the [`Canvas`] picks the free one that the fewest lines cross, however far away it is.
//! But a distant label would seem to describe something else. So this module offers the canvas only a few spots at a
//! time, best first, and gives the label a background that hides any lines under it. All lengths are in pixels.

use super::{Diagram, HALF_STRIP};
use crate::figure::canvas::{Canvas, END, LINE, MARGIN, MIDDLE, START, text_width};
use crate::figure::labels::{Spot, spot};
use crate::figure::look::{Look, PLATE};
use crate::geometry::Point;

/// How many spots the canvas may choose from at a time. With more, a label strays farther to avoid a line.
const SPOTS_PER_ATTEMPT: usize = 6;

// The vertical distances from the end of `NearbyLabel::gap` to the middle of the label, in lines of text.
const NEAR: f64 = 0.5;
const FARTHER: f64 = 1.5;
const FARTHEST: f64 = 2.5;

/// A label that belongs near a point.
pub(super) struct NearbyLabel<'a> {
    pub(super) text: &'a str,
    /// The CSS classes of the text.
    pub(super) look: Look,
    /// The CSS classes of the background.
    pub(super) background: Look,
    pub(super) width: f64,
    /// The point that the label describes.
    pub(super) target: Point,
    /// The room to leave between `target` and the label.
    pub(super) gap: f64,
    /// Whether the label may also go to the left or right of `target`, rather than only above or below it.
    pub(super) may_go_sideways: bool,
}

impl Diagram<'_> {
    /// Writes a remark near a point on a node's line, if there is room.
    pub(super) fn draw_remark(&self, canvas: &mut Canvas, look: Look, text: &str, at: Point) {
        let label = NearbyLabel {
            text,
            look,
            background: PLATE,
            width: text_width(look, text),
            target: at,
            gap: HALF_STRIP + MARGIN,
            may_go_sideways: self.axis.runs_down,
        };
        self.draw_nearby_label(canvas, &label);
    }

    /// Writes a label near its target, unless all spots are taken.
    pub(super) fn draw_nearby_label(&self, canvas: &mut Canvas, label: &NearbyLabel<'_>) {
        for spots in self.ranked_spots(label).chunks(SPOTS_PER_ATTEMPT) {
            let is_placed = canvas.label_on(label.background, label.look, label.text, spots);
            if is_placed {
                return;
            }
        }
    }

    /// Returns the spots for a label, best first.
    ///
    /// The spots don't reach past the current moment, because the inboxes and cards are drawn there.
    fn ranked_spots(&self, label: &NearbyLabel<'_>) -> Vec<Spot> {
        let mut spots = Vec::new();
        spots.extend(self.spots_above_and_below(label, NEAR));
        if label.may_go_sideways {
            // A label at the side may seem to belong to the neighboring line, so these spots are only second best.
            spots.extend(spots_left_and_right(label));
        }
        spots.extend(self.spots_above_and_below(label, FARTHER));
        spots.extend(self.spots_above_and_below(label, FARTHEST));

        let bottom = if self.axis.runs_down {
            self.now_along - LINE / 2.0
        } else {
            self.height - LINE
        };
        spots.retain(|spot| spot.at.y < bottom);
        spots
    }

    /// Returns the spots that lie `text_lines` beyond the label's gap, starting with the centered ones.
    fn spots_above_and_below(&self, label: &NearbyLabel<'_>, text_lines: f64) -> impl Iterator<Item = Spot> {
        let Point { x, y } = label.target;
        let offset = label.gap + text_lines * LINE;
        let pairs = [MIDDLE, END, START].map(|anchor| {
            let x_max = self.now_along - MARGIN - label.width * (1.0 - anchor);
            let x = if self.axis.runs_down { x } else { x.min(x_max) };
            [spot(x, y - offset, anchor), spot(x, y + offset, anchor)]
        });
        pairs.into_iter().flatten()
    }
}

/// Returns the spots that are level with the label's target, nearest first.
fn spots_left_and_right(label: &NearbyLabel<'_>) -> impl Iterator<Item = Spot> {
    let Point { x, y } = label.target;
    let gap = label.gap;
    let pairs = [HALF_STRIP, 2.0 * HALF_STRIP, 3.0 * HALF_STRIP]
        .map(|offset| [spot(x + gap + offset, y, START), spot(x - gap - offset, y, END)]);
    pairs.into_iter().flatten()
}
