//! The time axis of the space-time diagram.
//!
//! The axis isn't linear, because a message that takes 20 ms and a partition that lasts 20 s must both be readable.
//! Instead, each moment at which something is drawn becomes a [`Knot`] with its own position, and the times between
//! two knots are interpolated.
//!
//! In *real time*, the labels get their [`Room`] first. The pauses between the knots share what is left, by the square
//! roots of their lengths. In *logical time*, which puzzles use, durations don't matter. The caller supplies a knot for
//! each move, called a *column*, and the axis only scales them.

use kvs_player::Stamp;
use kvs_process::process::NodeId;
use kvs_process::time::{Span, Time};
use kvs_sim::TICK;

use crate::geometry::Extent;

/// The smallest factor to which `AxisOverflow::Crop` scales an axis of logical time. If the axis is still too long, its
/// beginning is cut off.
pub(super) const LOGICAL_SCALE_MIN: f64 = 0.62;
const LOGICAL_SCALE_MAX: f64 = 3.0;
/// The minimum number of columns at or before the current moment that stay visible when the beginning of a logical axis
/// is cut off.
const PAST_COLUMNS_MIN: usize = 3;
/// How far a logical axis may overflow, in pixels, so that a rounding error doesn't cut off a column.
const ROUNDING_SLACK: f64 = 0.5;

/// The length of a pause, in microseconds, that moves two knots of a real-time axis one unit farther apart. The units
/// are later scaled to pixels.
const UNIT_PAUSE_US: f64 = 8_000.0;
/// The pause that a move by hand counts as.
const MOVE_PAUSE: Span = Span::from_ms(80);
/// The maximum distance, in unscaled units, that a pause adds between two knots.
const PAUSE_UNITS_MAX: f64 = 6.0;
/// The distance between two knots of a real-time axis that keeps an arrow from standing upright, in pixels.
const GAP_MIN: f64 = 4.0;
/// The maximum scale of a real-time axis. It keeps a short run from filling the whole width, so that earlier events
/// stay in place while the run grows.
const PIXELS_PER_UNIT_MAX: f64 = 32.0;

/// A piecewise linear mapping between simulated times and positions in pixels.
#[derive(Clone, Debug, PartialEq)]
pub struct Axis {
    /// The moments that have a fixed position. Sorted by time, and never empty.
    pub(super) knots: Vec<Knot>,
    /// Whether time runs down instead of to the right.
    pub runs_down: bool,
    /// The nodes that have a line along the axis, in order.
    pub(super) nodes: Vec<NodeId>,
}

/// A moment with a fixed position on the axis.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) struct Knot {
    pub(super) stamp: Stamp,
    pub(super) position: f64,
}

/// The distance that a label needs between two moments.
#[derive(Clone, Copy)]
pub(super) struct Room {
    pub(super) from: Stamp,
    pub(super) to: Stamp,
    pub(super) pixels: f64,
}

/// The distance between two neighboring knots in real time.
struct Gap {
    /// Its share of the room that no label needs.
    units: f64,
    /// The pixels that labels need.
    reserved: f64,
}

impl Gap {
    fn width(&self, pixels_per_unit: f64) -> f64 {
        self.reserved.max(self.units * pixels_per_unit)
    }
}

/// The knots of an axis of real time, before it has a length.
pub(super) struct Spacing {
    stamps: Vec<Stamp>,
    gaps: Vec<Gap>,
}

impl Spacing {
    /// Makes a knot of `start`, and of each stamp and each end of a room after it.
    pub(super) fn new(start: Stamp, stamps: &[Stamp], rooms: &[Room]) -> Self {
        let ends = rooms.iter().flat_map(|room| [room.from, room.to]);
        let mut stamps: Vec<Stamp> = stamps
            .iter()
            .copied()
            .chain(ends)
            .filter(|stamp| *stamp > start)
            .collect();
        stamps.push(start);
        stamps.sort();
        stamps.dedup();
        Self {
            gaps: gaps_between(&stamps, rooms),
            stamps,
        }
    }

    /// Returns the length at which each label has its room.
    pub(super) fn length_needed(&self) -> f64 {
        self.gaps.iter().map(|gap| gap.reserved).sum()
    }

    /// Returns an axis that fits into `extent`. If that is too short, all rooms shrink alike.
    pub(super) fn into_axis(mut self, extent: Extent) -> Axis {
        let squeeze = (extent.length() / self.length_needed()).min(1.0);
        for gap in &mut self.gaps {
            gap.reserved *= squeeze;
        }

        let pixels_per_unit = largest_scale(&self.gaps, extent.length());
        let widths = self.gaps.iter().map(|gap| gap.width(pixels_per_unit));
        let mut position = extent.start;
        let mut knots = Vec::new();
        for (stamp, width) in self.stamps.into_iter().zip(std::iter::once(0.0).chain(widths)) {
            position += width;
            knots.push(Knot { stamp, position });
        }
        Axis::from_knots(knots)
    }
}

/// The way to shorten a logical axis that is longer than the room for it.
#[derive(Clone, Copy)]
pub(super) enum AxisOverflow {
    /// Squeeze the axis as much as necessary.
    Squeeze,
    /// Squeeze the axis to [`LOGICAL_SCALE_MIN`], and then leave out the oldest columns.
    Crop,
}

impl Axis {
    /// Creates an axis of logical time by scaling `columns` to fit into `extent`. The first column must be at 0.
    pub(super) fn logical(columns: &[Knot], now: Stamp, extent: Extent, overflow: AxisOverflow) -> Self {
        let length = columns.last().map_or(0.0, |column| column.position).max(1.0);
        let scale_min = match overflow {
            AxisOverflow::Squeeze => 0.0,
            AxisOverflow::Crop => LOGICAL_SCALE_MIN,
        };
        let scale = (extent.length() / length).clamp(scale_min, LOGICAL_SCALE_MAX);

        // Leave out the oldest columns until the rest fit. But never cut off the current moment, which may be among the
        // oldest columns if the run has been rewound.
        let room = extent.length() + ROUNDING_SLACK;
        let overflowing = columns.partition_point(|column| (length - column.position) * scale > room);
        let past = columns.partition_point(|column| column.stamp <= now);
        let first = overflowing.min(past.saturating_sub(PAST_COLUMNS_MIN));

        let origin = columns[first].position;
        let knots = columns[first..]
            .iter()
            .map(|column| Knot {
                stamp: column.stamp,
                position: extent.start + (column.position - origin) * scale,
            })
            .collect();
        Self::from_knots(knots)
    }

    fn from_knots(knots: Vec<Knot>) -> Self {
        Self {
            knots,
            runs_down: false,
            nodes: Vec::new(),
        }
    }

    /// Scales the axis so that its last knot is at `new_end`. The first knot stays in place.
    pub(super) fn stretch_to(&mut self, new_end: f64) {
        let start = self.knots[0].position;
        let old_end = self.knots[self.knots.len() - 1].position;
        let scale = (new_end - start) / (old_end - start).max(1.0);
        for knot in &mut self.knots {
            knot.position = start + (knot.position - start) * scale;
        }
    }

    /// Returns the first moment that is shown.
    pub(super) fn start(&self) -> Stamp {
        self.knots[0].stamp
    }

    /// Returns the position of a time. If several knots have that time, the last one counts.
    pub fn position_of_time(&self, time: Time) -> f64 {
        self.position(Stamp::end_of(time))
    }

    /// Returns the position of a moment, clamped to the ends of the axis.
    pub(super) fn position(&self, stamp: Stamp) -> f64 {
        let next = self.knots.partition_point(|knot| knot.stamp <= stamp);
        let before = self.knots[next.saturating_sub(1)];
        if next == 0 || next == self.knots.len() {
            return before.position;
        }

        let after = self.knots[next];
        let elapsed_us = stamp.time.since(before.stamp.time).as_us();
        let gap_us = after.stamp.time.since(before.stamp.time).as_us().max(1);
        before.position + (after.position - before.position) * elapsed_us as f64 / gap_us as f64
    }

    /// Returns the time at a position, clamped to the ends of the axis.
    pub fn time_at(&self, position: f64) -> Time {
        let next = self.knots.partition_point(|knot| knot.position <= position);
        let before = self.knots[next.saturating_sub(1)];
        if next == 0 || next == self.knots.len() {
            return before.stamp.time;
        }

        let after = self.knots[next];
        let fraction = (position - before.position) / (after.position - before.position);
        let gap_us = after.stamp.time.since(before.stamp.time).as_us();
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "between 0 and `gap_us`"
        )]
        let elapsed_us = (fraction * gap_us as f64).round() as u64;
        Time::from_us(before.stamp.time.as_us() + elapsed_us)
    }
}

/// Returns the gaps between these moments, which together have each of the rooms.
fn gaps_between(stamps: &[Stamp], rooms: &[Room]) -> Vec<Gap> {
    let gap = |pair: &[Stamp]| Gap {
        units: units_between_knots(pair[1].time.since(pair[0].time)),
        reserved: GAP_MIN,
    };
    let mut gaps: Vec<Gap> = stamps.windows(2).map(gap).collect();

    // A room around others may need no more than they do, so the inner ones go first.
    let index = |stamp: Stamp| stamps.partition_point(|other| *other < stamp);
    let mut rooms: Vec<_> = rooms
        .iter()
        .map(|room| (index(room.from)..index(room.to), room.pixels))
        .collect();
    rooms.sort_by_key(|(range, _)| range.len());
    for (range, pixels) in rooms.into_iter().filter(|(range, _)| !range.is_empty()) {
        let inner = &mut gaps[range];
        let missing = (pixels - inner.iter().map(|gap| gap.reserved).sum::<f64>()).max(0.0);
        let units: f64 = inner.iter().map(|gap| gap.units).sum();
        for gap in inner {
            gap.reserved += missing * gap.units / units;
        }
    }
    gaps
}

/// Returns the most pixels per unit with which the gaps fit into `length`.
fn largest_scale(gaps: &[Gap], length: f64) -> f64 {
    // At a smaller scale, more gaps keep their reserved width, and leave even less to the others.
    let mut scale = PIXELS_PER_UNIT_MAX;
    for _ in gaps {
        let (fixed, scaled): (Vec<&Gap>, Vec<&Gap>) = gaps.iter().partition(|gap| gap.reserved >= gap.units * scale);
        let left = length - fixed.iter().map(|gap| gap.reserved).sum::<f64>();
        let fitting = left / scaled.iter().map(|gap| gap.units).sum::<f64>();
        if scaled.is_empty() || fitting >= scale {
            break;
        }
        scale = fitting;
    }
    scale
}

/// Returns the unscaled distance between two knots in real time. Even simultaneous knots are one unit apart.
fn units_between_knots(pause: Span) -> f64 {
    // A move by hand takes next to no time, but is worth as much as a message that crosses the network.
    let pause = if pause == TICK { MOVE_PAUSE } else { pause };
    1.0 + (pause.as_us() as f64 / UNIT_PAUSE_US).sqrt().min(PAUSE_UNITS_MAX)
}
