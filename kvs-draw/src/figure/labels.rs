//! Finds room for the labels of a figure.
//!
//! A figure proposes several [`Spot`]s for each label, best first. The [`Placer`] knows the texts and lines drawn so
//! far, and picks a spot where the label overlaps no text and, if possible, no line. All lengths are in pixels.

use crate::geometry::{Area, Point, Segment, point};

// The values for `Spot::anchor`, named after those of SVG's `text-anchor`.
pub(super) const START: f64 = 0.0;
pub(super) const MIDDLE: f64 = 0.5;
pub(super) const END: f64 = 1.0;

/// The height that a line of text occupies.
pub(super) const TEXT_HEIGHT: f64 = 13.5;
/// The minimum horizontal distance between a label and another text.
const TEXT_GAP: f64 = 4.0;
/// A line that passes this close to either end of a label counts as crossing it.
const LINE_GAP: f64 = 2.0;

/// A position for a text.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Spot {
    /// The point that the text is aligned to. The text is vertically centered on it.
    pub(super) at: Point,
    /// The fraction of the text's width that lies to the left of `at`: [`START`], [`MIDDLE`] or [`END`].
    pub(super) anchor: f64,
}

pub(super) const fn spot(x: f64, y: f64, anchor: f64) -> Spot {
    Spot {
        at: point(x, y),
        anchor,
    }
}

/// How far a label must stay from lines.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Clearance {
    /// Lines may cross the label, but as few as possible.
    FewestCrossings,
    /// No line may cross the label, even if the label were longer by `extra_width`.
    NoCrossing { extra_width: f64 },
}

/// The parts of a figure that labels avoid.
#[derive(Default)]
pub(super) struct Placer {
    reserved: Vec<Area>,
    lines: Vec<Segment>,
}

impl Placer {
    /// Keeps later labels out of an area.
    pub(super) fn reserve(&mut self, area: Area) {
        self.reserved.push(area);
    }

    /// Makes later labels prefer spots that a line doesn't cross.
    pub(super) fn avoid(&mut self, line: Segment) {
        self.lines.push(line);
    }

    pub(super) fn is_free(&self, area: Area) -> bool {
        !self.reserved.iter().any(|reserved| reserved.overlaps(area))
    }

    /// Returns the free spot that the fewest lines cross, preferring earlier spots. Each candidate is a spot, and the
    /// area that the label would cover there.
    pub(super) fn choose(&self, candidates: impl Iterator<Item = (Spot, Area)>, clearance: Clearance) -> Option<Spot> {
        let extra_width = match clearance {
            Clearance::FewestCrossings => 0.0,
            Clearance::NoCrossing { extra_width } => extra_width,
        };

        let mut best = None;
        let mut fewest_crossings = usize::MAX;
        for (spot, area) in candidates {
            if area.top <= 0.0 || !self.is_free(area.widened(TEXT_GAP, TEXT_GAP)) {
                continue;
            }

            // Add the extra width where a longer text would need it: on the right for `START`, on the left for `END`,
            // and half on each side for `MIDDLE`.
            let left_gap = LINE_GAP + extra_width * spot.anchor;
            let right_gap = LINE_GAP + extra_width * (1.0 - spot.anchor);
            let padded = area.widened(left_gap, right_gap);
            let crossings = self.lines.iter().filter(|line| line.crosses(padded)).count();
            if crossings == 0 {
                return Some(spot);
            }
            if clearance == Clearance::FewestCrossings && crossings < fewest_crossings {
                best = Some(spot);
                fewest_crossings = crossings;
            }
        }
        best
    }
}
