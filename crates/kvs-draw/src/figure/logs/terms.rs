//! Draws long logs compactly, as the Raft paper does: each entry is a small box that shows only its term.
//!
//! All lengths are in pixels.

use super::server_log::{ServerLog, is_committed};
use super::{HEADER_HEIGHT, LogsFigure, heading};
use crate::colors::hue_of_term;
use crate::figure::canvas::{Canvas, END, MARGIN, MIDDLE};
use crate::figure::look::{ASIDE, BARE, FIRM, MUTED, OUTLINE, STRONG, TINT};
use crate::geometry::{Area, point};

pub(super) const COLUMN_WIDTH_MIN: f64 = 18.0;
const COLUMN_GAP: f64 = 3.0;
const ROW_HEIGHT: f64 = 36.0;
const BOX_HEIGHT: f64 = 28.0;
const CORNER_RADIUS: f64 = 4.0;

const LEGEND: &str = "Each entry shows its term. Tinted: this server knows that it is committed.";

/// Draws a column for every index of the logs, and returns the height of the figure.
pub(super) fn draw(figure: &LogsFigure<'_>, canvas: &mut Canvas, column_width: f64) -> f64 {
    let grid = figure.grid(column_width, ROW_HEIGHT);
    let indices = figure.index_range();

    let header_y = HEADER_HEIGHT / 2.0;
    canvas.text(MUTED, point(grid.left - 2.0 * MARGIN, header_y), END, "index");
    for (column, index) in indices.clone().enumerate() {
        canvas.text(
            MUTED,
            point(grid.center_x(column), header_y),
            MIDDLE,
            &index.to_string(),
        );
    }

    for (row, log) in figure.rows.iter().enumerate() {
        heading::draw(figure, canvas, grid, row);
        for (column, index) in indices.clone().enumerate() {
            let center = point(grid.center_x(column), grid.center_y(row));
            draw_entry(
                canvas,
                log,
                index,
                Area::around(center, column_width - COLUMN_GAP, BOX_HEIGHT),
            );
        }
    }

    canvas.note(MUTED + ASIDE, grid.bottom(), LEGEND)
}

fn draw_entry(canvas: &mut Canvas, log: &ServerLog<'_>, index: u64, area: Area) {
    if let Some(entry) = log.entry(index)
        && let Some(term) = entry.term
    {
        let hue = hue_of_term(term);
        let shape = if is_committed(entry) { TINT + FIRM } else { OUTLINE };
        canvas.rounded(shape + hue, area, CORNER_RADIUS);
        canvas.text(STRONG + BARE + hue, area.middle(), MIDDLE, &term.number());
    } else if log.is_compacted(index) {
        canvas.rounded(TINT + MUTED, area, CORNER_RADIUS);
    }
}
