//! Spaces the moves of a run along a logical time axis.
//!
//! Each move gets a column. Columns are evenly spaced, except where the [`Sign`]s on a line need more room. The
//! positions are computed at a natural size first. The layout uses that size to divide up the figure, and
//! [`MoveColumns::to_axis`] then scales the columns to the room that they were given.

use kvs_player::Stamp;
use kvs_process::time::Time;
use kvs_sim::{Fate, Input};

use super::MoveOptions;
use super::selection::{deliveries, plays_by_itself};
use crate::figure::diagram::axis::{Axis, AxisOverflow, Knot, LOGICAL_SCALE_MIN};
use crate::figure::diagram::contents::Contents;
use crate::figure::diagram::signs::{SIGN_RADIUS, Sign};
use crate::figure::{DisplayMode, RunView};
use crate::geometry::Extent;

/// The distance between columns if time runs to the right, in pixels, before the axis is scaled to fit.
pub(super) const HORIZONTAL_SPACING: f64 = 30.0;
/// The distance between columns if time runs down, in pixels, before the axis is scaled to fit.
pub(super) const VERTICAL_SPACING: f64 = 27.0;
/// How far horizontal lines extend past the last column.
const HORIZONTAL_TAIL: f64 = 1.5 * HORIZONTAL_SPACING;
/// How far vertical lines extend past the last column.
const VERTICAL_TAIL: f64 = 1.1 * VERTICAL_SPACING;
/// The distance between the columns of a move that plays by itself, relative to that between the others.
const AUTOMATIC_SHARE: f64 = 0.6;
const SIGN_GAP: f64 = 2.0;

/// The positions of a run's moves along the time axis, before they are scaled to fit. Each position is called a column,
/// and the first one is the beginning of the run.
pub(super) struct MoveColumns {
    knots: Vec<Knot>,
    pub(super) runs_down: bool,
}

impl MoveColumns {
    pub(super) fn horizontal(run: RunView<'_>, contents: &Contents<'_>, moves: &MoveOptions) -> Self {
        let knots = place_columns(run, contents, moves, HORIZONTAL_SPACING, |sign| sign.kind.half_width());
        Self {
            knots,
            runs_down: false,
        }
    }

    pub(super) fn vertical(run: RunView<'_>, contents: &Contents<'_>, moves: &MoveOptions) -> Self {
        let knots = place_columns(run, contents, moves, VERTICAL_SPACING, |_| SIGN_RADIUS);
        Self { knots, runs_down: true }
    }

    /// Returns the unscaled distance from the first column to the last.
    pub(super) fn length(&self) -> f64 {
        self.knots.last().map_or(0.0, |last| last.position)
    }

    /// Whether there is a column after this moment.
    pub(super) fn continue_after(&self, stamp: Stamp) -> bool {
        self.knots.last().is_some_and(|last| last.stamp > stamp)
    }

    /// Scales the columns to fit on lines of this extent.
    pub(super) fn to_axis(&self, run: RunView<'_>, lines: Extent) -> Axis {
        let tail = if self.runs_down { VERTICAL_TAIL } else { HORIZONTAL_TAIL };
        let extent = Extent {
            // A circle around the first move must stay clear of the names.
            start: lines.start + if self.runs_down { SIGN_RADIUS } else { 0.0 },
            end: lines.end - tail,
        };

        let fitted = |overflow| Axis {
            runs_down: self.runs_down,
            ..Axis::logical(&self.knots, run.now(), extent, overflow)
        };
        let cropped = fitted(AxisOverflow::Crop);
        let loses_circle = run
            .options
            .circle
            .is_some_and(|circle| circle.at <= cropped.start().time);
        match run.options.mode {
            DisplayMode::Screen if !loses_circle => cropped,
            _ => fitted(AxisOverflow::Squeeze),
        }
    }
}

/// Places the columns at least `spacing` apart. `radius_of` returns half of a sign's size along the axis.
fn place_columns(
    run: RunView<'_>,
    contents: &Contents<'_>,
    moves: &MoveOptions,
    spacing: f64,
    radius_of: fn(&Sign) -> f64,
) -> Vec<Knot> {
    let stamps = column_stamps(run, contents, moves);
    let mut knots = vec![Knot::default()];
    let mut position = 0.0;
    // The position at which the latest sign on each node's line ends.
    let mut sign_ends = vec![0.0; run.world.node_ids().len()];

    for (index, &stamp) in stamps.iter().enumerate() {
        let is_in_column = |at: Stamp| at >= stamp && stamps.get(index + 1).is_none_or(|next| at < *next);
        let mut radii = Vec::new();
        for node in run.world.node_ids() {
            let signs = contents
                .signs
                .iter()
                .filter(|sign| sign.node == node && is_in_column(sign.at));
            // Of several signs in the same place, only the most important one is drawn.
            if let Some(most_important) = signs.min_by_key(|sign| &sign.kind) {
                // Signs keep their size when the axis is squeezed, so leave extra room for that case.
                radii.push((node, radius_of(most_important) / LOGICAL_SCALE_MIN));
            }
        }

        let is_automatic = plays_by_itself(stamp.time, run, contents, moves);
        position += if is_automatic {
            AUTOMATIC_SHARE * spacing
        } else {
            spacing
        };
        for &(node, radius) in &radii {
            position = f64::max(position, sign_ends[node.index()] + radius + SIGN_GAP);
        }
        for &(node, radius) in &radii {
            sign_ends[node.index()] = position + radius;
        }
        knots.push(Knot { stamp, position });
    }
    knots
}

/// Returns the moments that get a column, in order.
fn column_stamps(run: RunView<'_>, contents: &Contents<'_>, moves: &MoveOptions) -> Vec<Stamp> {
    let instants = moves.instants.iter().copied();
    let mut stamps: Vec<Stamp> = instants
        .filter(|time| affects_a_node(run, *time))
        .map(Stamp::start_of)
        .collect();

    // A message that is sent and delivered within one move gets an extra column for its arrival.
    for flight in deliveries(contents) {
        if let Some(ended) = flight.ended
            && ended.time == flight.sent.time
        {
            stamps.push(ended);
        }
    }
    stamps.sort();
    stamps
}

/// Whether the move at this time does more than drop or duplicate messages in the network.
fn affects_a_node(run: RunView<'_>, time: Time) -> bool {
    let mut inputs = run.player.recording().inputs().iter().filter(|(at, _)| at.time == time);
    inputs.any(|(_, input)| {
        !matches!(
            input,
            Input::Message {
                fate: Fate::Drop | Fate::Duplicate,
                ..
            }
        )
    })
}
