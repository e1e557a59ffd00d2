//! Draws a row for each shard, with its name, a dot for each of its keys, and the key count.
//!
//! The dots fill a grid column by column, so that the rows work as a bar chart. After the shards have changed, each key
//! that moved has the color of its previous owner. All lengths are in pixels.

use std::ops::Range;

use kvs_process::routing::view::Shard;

use super::{RingFigure, draw_dots};
use crate::colors::Hue;
use crate::figure::canvas::{Canvas, END, LINE, START};
use crate::figure::look::{AHEAD, BAD, Look, MOVED, MUTED, PLAIN, STRONG};
use crate::floor_to_usize;
use crate::geometry::{Point, point};
use crate::keyspace::ShardShare;

pub(super) const ROW_HEIGHT_MIN: f64 = 30.0;
const ROW_HEIGHT_MAX: f64 = 68.0;
const ROW_GAP: f64 = 8.0;
/// How far the contents of a row lie above its middle.
const ROW_RISE: f64 = 3.0;
/// The room to the left of the dots, for the shard's name and state.
pub(super) const NAME_WIDTH: f64 = 88.0;
/// The room to the right of the dots, for the shard's key count.
const COUNT_WIDTH: f64 = 84.0;
/// The gap between the dots and the text on either side.
const TEXT_GAP: f64 = 8.0;

/// The fraction of a row's area that the dots of the largest shard should cover.
const GRID_COVERAGE: f64 = 0.75;
/// The minimum number of columns that the largest shard's dots should fill, so that they look like a bar. This limits
/// how many dots go in each column.
const GRID_COLUMNS_MIN: usize = 12;
const DOT_SPACING_MIN: f64 = 2.0;
const DOT_SPACING_MAX: f64 = 18.0;
/// The diameter of a dot, as a fraction of the spacing.
const DOT_SCALE: f64 = 0.8;

pub(super) struct ShardRows<'a> {
    figure: &'a RingFigure<'a>,
    left: f64,
    grid_left: f64,
    row_height: f64,
    dots_per_column: usize,
    dot_spacing: f64,
}

impl<'a> ShardRows<'a> {
    /// Lays out the rows between `left` and `right`. They exceed `height` if there are many of them.
    pub(super) fn new(figure: &'a RingFigure<'a>, left: f64, right: f64, height: f64) -> Self {
        let row_height = (height / figure.view.shards.len() as f64).clamp(ROW_HEIGHT_MIN, ROW_HEIGHT_MAX);
        let grid_left = left + NAME_WIDTH;
        let grid_width = right - grid_left - COUNT_WIDTH;
        let grid_height = row_height - ROW_GAP;

        // All rows use the same grid, which must hold the largest shard.
        let most_keys = figure
            .keyspace
            .shards
            .iter()
            .map(|share| share.keys as usize)
            .max()
            .unwrap_or(0)
            .max(1);
        let area_per_dot = grid_width * grid_height / most_keys as f64 * GRID_COVERAGE;
        let ideal_spacing = area_per_dot.sqrt().clamp(DOT_SPACING_MIN, DOT_SPACING_MAX);
        let dots_per_column = floor_to_usize(grid_height / ideal_spacing)
            .min(most_keys / GRID_COLUMNS_MIN)
            .max(1);
        let columns = most_keys.div_ceil(dots_per_column);
        let dot_spacing = ideal_spacing.min(grid_width / columns as f64);

        Self {
            figure,
            left,
            grid_left,
            row_height,
            dots_per_column,
            dot_spacing,
        }
    }

    /// Draws the rows from `top` down, and returns their bottom edge.
    pub(super) fn draw(&self, canvas: &mut Canvas, mut top: f64) -> f64 {
        for (index, shard) in self.figure.view.shards.iter().enumerate() {
            self.draw_row(canvas, index, shard, top + self.row_height / 2.0 - ROW_RISE);
            top += self.row_height;
        }
        top
    }

    fn draw_row(&self, canvas: &mut Canvas, index: usize, shard: &Shard, y: f64) {
        let name = self.figure.shard_label(&shard.name, &shard.nodes);
        let hue = self.figure.shard_hue(&shard.nodes);
        draw_heading(self.figure, canvas, shard, point(self.left, y));

        let dots = self.draw_keys(canvas, index, hue, y);
        if is_down(self.figure, shard) {
            // Don't show a key count for a shard that is down, because only the keys on running servers are known.
            return;
        }

        let share = &self.figure.keyspace.shards[index];
        let grid_right = self.grid_left + self.dot_spacing * dots.div_ceil(self.dots_per_column) as f64;
        self.draw_counts(canvas, share, point(grid_right + TEXT_GAP, y));
        canvas.describe(&format!(
            "{name} owns {} keys, of which {} have moved there",
            share.keys, share.gained
        ));
    }

    /// Draws a dot for each of a shard's keys: first those that it already owned, and then those that moved in, grouped
    /// by previous owner. Returns the number of dots.
    fn draw_keys(&self, canvas: &mut Canvas, shard: usize, hue: Hue, y: f64) -> usize {
        let keys = self.figure.keyspace.keys.iter().filter(|key| key.shard == shard);
        let stayed = keys.clone().filter(|key| !key.has_moved).count();
        let fade = if self.figure.previous_view.is_some() {
            AHEAD
        } else {
            PLAIN
        };
        self.fill_grid(canvas, Look::from(hue) + fade, 0..stayed, y);

        let Some(previous_view) = self.figure.previous_view else {
            return stayed;
        };
        let mut drawn = stayed;
        for (old_index, old_shard) in previous_view.shards.iter().enumerate() {
            let moved = keys
                .clone()
                .filter(|key| key.has_moved && key.owner_before == Some(old_index))
                .count();
            let look = MOVED + self.figure.shard_hue(&old_shard.nodes);
            self.fill_grid(canvas, look, drawn..drawn + moved, y);
            drawn += moved;
        }
        drawn
    }

    /// Draws a dot in each of these cells of the grid, which is vertically centered on `y`.
    fn fill_grid(&self, canvas: &mut Canvas, look: Look, cells: Range<usize>, y: f64) {
        let middle_line = (self.dots_per_column as f64 - 1.0) / 2.0;
        let centers = cells.map(|cell| {
            let column = (cell / self.dots_per_column) as f64;
            let line = (cell % self.dots_per_column) as f64;
            point(
                self.grid_left + self.dot_spacing * (column + 0.5),
                y + self.dot_spacing * (line - middle_line),
            )
        });
        let diameter = floor_to_usize(self.dot_spacing * DOT_SCALE).max(1);
        draw_dots(canvas, look, diameter as u64, centers);
    }

    fn draw_counts(&self, canvas: &mut Canvas, share: &ShardShare, at: Point) {
        let stayed = share.keys - share.gained;
        if self.figure.previous_view.is_some() {
            let half_line = point(0.0, LINE / 2.0);
            canvas.text(MUTED, at - half_line, START, &format!("{stayed} stay"));
            canvas.text(PLAIN, at + half_line, START, &format!("{} move in", share.gained));
        } else {
            let noun = if stayed == 1 { "key" } else { "keys" };
            canvas.text(PLAIN, at, START, &format!("{stayed} {noun}"));
        }
    }
}

/// Writes a shard's name at the start of its row, and whether it is down or new.
pub(super) fn draw_heading<'a>(figure: &RingFigure<'a>, canvas: &mut Canvas, shard: &'a Shard, at: Point) {
    let name = figure.shard_label(&shard.name, &shard.nodes);
    canvas.text(STRONG + figure.shard_hue(&shard.nodes), at, START, name);

    let is_new = figure
        .previous_view
        .is_some_and(|view| view.shard(&shard.name).is_none());
    let end = at + point(NAME_WIDTH - TEXT_GAP, 0.0);
    if is_down(figure, shard) {
        canvas.text(BAD, end, END, "down");
        canvas.describe(&format!("{name} is down"));
    } else if is_new {
        canvas.text(PLAIN, end, END, "new");
    }
}

fn is_down(figure: &RingFigure<'_>, shard: &Shard) -> bool {
    !shard.nodes.iter().any(|node| figure.run.world.is_up(*node))
}
