//! Places the steps of transactions along the time axis of the lanes figure.
//!
//! Only the order of the steps matters, so they are packed as closely as their labels allow, and then stretched to fill
//! the width. If they don't fit, the labels may alternate between the two sides of a lane. If that isn't enough, the
//! oldest steps are left out. All lengths are in pixels.

use kvs_process::process::NodeId;

use super::steps::LaneStep;
use crate::figure::RunView;
use crate::figure::canvas::{Canvas, LINE, MARGIN, text_width};
use crate::figure::look::{Look, PLAIN, STRONG};
use crate::geometry::{Extent, Point, point};

const STEPS_MAX: usize = 60;
/// The maximum number of lanes (one per client) that leaves room for labels on both sides of each lane.
pub(super) const TWO_SIDED_LANES_MAX: usize = 2;
/// The room that stays free after the last label.
const END_MARGIN: f64 = 8.0;

const NAME_WIDTH_MIN: f64 = 30.0;
/// The distance between the column of names and the start of a horizontal axis.
const NAME_GAP: f64 = 6.0;
/// The largest factor by which a horizontal axis is stretched.
const STRETCH_MAX: f64 = 2.5;

/// Where a vertical axis starts, below the clients' names.
const VERTICAL_START: f64 = 38.0;
/// The y coordinate down to which a vertical axis may extend, even if the available height is less.
const VERTICAL_REACH: f64 = 480.0;
const VERTICAL_LENGTH_MIN: f64 = 60.0;
/// How far vertical lanes extend past the last label.
const VERTICAL_TAIL: f64 = 24.0;

pub(super) const DOT_RADIUS: f64 = 5.0;
const STEP_GAP: f64 = 7.0;
/// The gap after the last step of a transaction. It is larger than `STEP_GAP`, so that the next step doesn't seem to
/// overlap the transaction.
const TRANSACTION_GAP: f64 = 14.0;
const LABEL_PADDING: f64 = 3.0;
/// The least distance between two steps whose labels are on opposite sides of a lane.
const OPPOSITE_LABEL_DISTANCE: f64 = 26.0;

pub(super) struct StepAxis {
    /// Whether time runs down instead of to the right.
    pub(super) runs_down: bool,
    pub(super) extent: Extent,
    /// Whether the labels of a lane alternate between its two sides.
    pub(super) alternates_labels: bool,
    /// The index of the oldest step that is shown.
    pub(super) first_shown: usize,
    /// The positions of the steps from `first_shown` on.
    positions: Vec<f64>,
}

impl StepAxis {
    /// Places as many of the latest steps as fit, but never the first `skip` steps. Leaves `start_padding` free before
    /// them.
    pub(super) fn new(
        run: RunView<'_>,
        canvas: &Canvas,
        steps: &[LaneStep<'_>],
        skip: usize,
        start_padding: f64,
    ) -> Self {
        let runs_down = canvas.is_narrow();
        let extent = if runs_down {
            Extent {
                start: VERTICAL_START,
                end: run.options.height.max(VERTICAL_REACH),
            }
        } else {
            Extent {
                start: names_width(run) + NAME_GAP,
                end: canvas.width - MARGIN,
            }
        };
        let first_shown = steps.len().saturating_sub(STEPS_MAX).max(skip);
        let mut axis = Self {
            runs_down,
            extent,
            alternates_labels: false,
            first_shown,
            positions: Vec::new(),
        };

        let length = axis.pack_to_fit(run, steps, start_padding);
        axis.finish(length)
    }

    /// Positions the steps so that they fit on the axis, and returns the length used.
    ///
    /// If they don't fit at first, the labels alternate between the two sides of each lane, if possible. If that isn't
    /// enough, the oldest steps are left out one by one.
    fn pack_to_fit(&mut self, run: RunView<'_>, steps: &[LaneStep<'_>], start_padding: f64) -> f64 {
        let mut length = self.pack(steps, start_padding);
        while length > self.room() && self.positions.len() > 1 {
            if !self.runs_down && !self.alternates_labels && self.count_clients(run, steps) <= TWO_SIDED_LANES_MAX {
                self.alternates_labels = true;
            } else {
                self.first_shown += 1;
            }
            length = self.pack(steps, start_padding);
        }
        length
    }

    /// Converts the steps' positions from offsets along the axis to coordinates in the figure. `length` is the total
    /// length that the steps take up before this.
    ///
    /// A horizontal axis stretches its steps to fill the width. A vertical axis shrinks to the length that it needs.
    fn finish(mut self, length: f64) -> Self {
        let scale = if self.runs_down {
            1.0
        } else {
            (self.room() / length.max(1.0)).min(STRETCH_MAX)
        };
        for position in &mut self.positions {
            *position = self.extent.start + *position * scale;
        }
        if self.runs_down {
            self.extent.end = self.extent.start + length.max(VERTICAL_LENGTH_MIN) + VERTICAL_TAIL;
        }
        self
    }

    fn room(&self) -> f64 {
        self.extent.length() - END_MARGIN
    }

    /// Sets the positions as close together as possible, measured from the start of the axis. Returns the length used.
    fn pack(&mut self, steps: &[LaneStep<'_>], start_padding: f64) -> f64 {
        let shown = &steps[self.first_shown..];
        self.positions.clear();
        let mut length = start_padding;
        let mut next_free = start_padding;
        for step in shown {
            let half_label = self.half_label_length(step);
            let mut position = (next_free + half_label.min(DOT_RADIUS)).max(half_label);

            // Keep the label clear of the previous labels on the same lane. If labels alternate, the latest one is on
            // the opposite side, and the one before it is on the same side.
            if step.has_label() {
                let newest_first = shown.iter().zip(&self.positions).rev();
                let mut labeled = newest_first.filter(|(other, _)| other.client == step.client && other.has_label());
                if self.alternates_labels
                    && let Some((_, opposite_side)) = labeled.next()
                {
                    position = position.max(opposite_side + OPPOSITE_LABEL_DISTANCE);
                }
                if let Some((other, same_side)) = labeled.next() {
                    let distance = self.half_label_length(other) + half_label;
                    position = position.max(same_side + distance);
                }
            }

            self.positions.push(position);
            length = length.max(position + half_label);
            let gap = if step.is_end() { TRANSACTION_GAP } else { STEP_GAP };
            next_free = position + gap;
        }
        length
    }

    /// Returns half the room that a step's label takes up along the axis.
    fn half_label_length(&self, step: &LaneStep<'_>) -> f64 {
        if !step.has_label() {
            0.0
        } else if self.runs_down {
            LINE + 1.0
        } else {
            let width = text_width(PLAIN, &step.label.action).max(text_width(STRONG, &step.label.value));
            width / 2.0 + LABEL_PADDING
        }
    }

    /// Returns the position of the step with this index, or None if the step is too old to be shown.
    pub(super) fn position(&self, index: usize) -> Option<f64> {
        self.positions.get(index.checked_sub(self.first_shown)?).copied()
    }

    /// Whether any step of this client is shown.
    pub(super) fn shows_client(&self, steps: &[LaneStep<'_>], client: NodeId) -> bool {
        steps[self.first_shown..].iter().any(|step| step.client == client)
    }

    /// Returns the number of clients that have a step on the axis.
    pub(super) fn count_clients(&self, run: RunView<'_>, steps: &[LaneStep<'_>]) -> usize {
        run.config
            .client_ids()
            .filter(|client| self.shows_client(steps, *client))
            .count()
    }

    pub(super) fn point_at(&self, along: f64, across: f64) -> Point {
        if self.runs_down {
            point(across, along)
        } else {
            point(along, across)
        }
    }

    /// Draws a rectangle that runs parallel to the axis, centered on `across`.
    pub(super) fn draw_strip(&self, canvas: &mut Canvas, look: Look, along: Extent, across: f64, thickness: f64) {
        let corner = self.point_at(along.start, across - thickness / 2.0);
        let size = self.point_at(along.length(), thickness);
        canvas.rect(look, corner, size);
    }
}

/// Returns the room that the clients' names need to the left of horizontal lanes.
fn names_width(run: RunView<'_>) -> f64 {
    let widths = run
        .config
        .client_ids()
        .map(|client| text_width(STRONG, run.name(client)));
    widths.fold(NAME_WIDTH_MIN, f64::max) + 3.0 * MARGIN
}
