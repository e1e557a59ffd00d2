//! Lays out and draws a panel of the disk figure, which is the box for a server's memory or for its disk.
//!
//! A panel has a title, and a row for each table or file. From left to right, a row consists of a gutter, its name, a
//! cell for each record, and a column for its Bloom filter and a remark. The gutter and the last column show what the
//! server's last read did, so [`last_read`](super::last_read) fills them. All lengths are in pixels.

use super::cell::{CellStyle, RecordCell};
use super::contents::{RecordRow, Remark};
use crate::colors::Hue;
use crate::figure::canvas::{Canvas, END, MARGIN, START, fitted};
use crate::figure::look::{ASIDE, BAD, BOLD, MUTED, SMALL, SOLID, STROKE, THICK};
use crate::geometry::{Area, Extent, Point, point};

pub(super) const CORNER_RADIUS: f64 = 7.0;
pub(super) const PADDING: f64 = 7.0;
const TITLE_HEIGHT: f64 = 22.0;

pub(super) const GUTTER_WIDTH: f64 = 19.0;
const NAME_WIDTH: f64 = 68.0;
pub(super) const REMARK_WIDTH: f64 = 96.0;

const CELL_HEIGHT: f64 = 29.0;
pub(super) const GAP: f64 = 3.0;
pub(super) const LINE_HEIGHT: f64 = 36.0;
/// A row's cells wrap onto at most this many lines. If they need more, the first cells are left out.
const LINES_MAX: usize = 2;

const LIGHTNING_BOLT: [Point; 6] = [
    point(2.0, -8.0),
    point(-4.0, 1.5),
    point(-0.5, 1.5),
    point(-2.0, 8.0),
    point(4.0, -2.0),
    point(0.5, -2.0),
];

/// A panel that has been laid out.
pub(super) struct Panel<'a> {
    pub(super) area: Area,
    pub(super) rows: Vec<PlacedRow<'a>>,
}

impl<'a> Panel<'a> {
    /// Lays out a panel between two `sides`. It begins at `top`, and is as tall as its rows need.
    pub(super) fn new(canvas: &Canvas, sides: Extent, top: f64, rows: &'a [RecordRow]) -> Self {
        let mut placed_rows = Vec::new();
        let mut line_count = 0;
        for row in rows {
            let placed = PlacedRow::new(canvas, row, sides, line_y(top, line_count));
            line_count += placed.lines.len();
            placed_rows.push(placed);
        }

        // A panel without rows still needs one line, to say that it is empty.
        let bottom = top + TITLE_HEIGHT + LINE_HEIGHT * line_count.max(1) as f64 + GAP;
        Self {
            area: Area {
                left: sides.start,
                top,
                right: sides.end,
                bottom,
            },
            rows: placed_rows,
        }
    }

    /// Draws a text and a lightning bolt in the top right corner.
    pub(super) fn draw_crash_notice(&self, canvas: &mut Canvas, text: &str) {
        let center = point(self.area.right - PADDING - MARGIN, self.title_y());
        canvas.line(SOLID + BAD, &LIGHTNING_BOLT.map(|corner| center + corner));
        canvas.text(SMALL + BAD, center - point(PADDING, 0.0), END, text);
    }

    pub(super) fn title_y(&self) -> f64 {
        self.area.top + TITLE_HEIGHT / 2.0 + 1.0
    }
}

/// A table or a file, with its place in a panel.
pub(super) struct PlacedRow<'a> {
    pub(super) contents: &'a RecordRow,
    /// The vertical middle of the row's first line.
    pub(super) y: f64,
    name_left: f64,
    /// The width that is available for each line of cells.
    line_width: f64,
    /// How many of the row's first cells are left out for lack of room.
    omitted: usize,
    /// The cells that are shown, broken into lines.
    lines: Vec<&'a [RecordCell]>,
}

impl<'a> PlacedRow<'a> {
    fn new(canvas: &Canvas, contents: &'a RecordRow, sides: Extent, y: f64) -> Self {
        let has_last_column = contents.remark.is_some() || !contents.filter.is_empty();
        let remark_width = if has_last_column { REMARK_WIDTH } else { 0.0 };
        let line_width = sides.length() - GUTTER_WIDTH - NAME_WIDTH - remark_width - PADDING;
        let omitted = count_omitted(canvas, &contents.cells, line_width);
        Self {
            contents,
            y,
            name_left: sides.start + GUTTER_WIDTH,
            line_width,
            omitted,
            lines: wrap(canvas, &contents.cells[omitted..], line_width),
        }
    }

    pub(super) fn draw_name(&self, canvas: &mut Canvas) {
        let RecordRow { name, cells, .. } = self.contents;
        let has_lost_records = cells.iter().any(|cell| cell.style == CellStyle::Lost);
        let look = if has_lost_records { BOLD + BAD } else { BOLD };
        let at = point(self.name_left, self.y);
        canvas.text(look, at, START, &fitted(look, name, NAME_WIDTH));
        if self.omitted > 0 {
            canvas.text(SMALL + MUTED, at + point(0.0, LINE_HEIGHT / 2.0), START, "(in part)");
        }
    }

    /// Draws the cells. If the last read found its key in one of them, that cell gets a ring in the color `read_hue`.
    pub(super) fn draw_cells(&self, canvas: &mut Canvas, read_hue: Hue) {
        let cells_left = self.name_left + NAME_WIDTH;
        if self.contents.cells.is_empty() {
            canvas.text(MUTED + ASIDE, point(cells_left, self.y), START, "empty");
        }

        let mut index = self.omitted;
        let mut top = self.y - CELL_HEIGHT / 2.0;
        for &line in &self.lines {
            let mut left = cells_left;
            for cell in line {
                let width = cell.width(canvas).min(self.line_width);
                let area = Area::from_corner(point(left, top), width, CELL_HEIGHT);
                cell.draw(canvas, area);
                if self.contents.remark == Some(Remark::Found(index)) {
                    let ring = STROKE + THICK + read_hue;
                    canvas.in_foreground(|canvas| canvas.rounded(ring, area.shrunk(-GAP), CORNER_RADIUS));
                }
                left = area.right + GAP;
                index += 1;
            }
            top += LINE_HEIGHT;
        }
    }

    pub(super) fn description(&self) -> String {
        let row = self.contents;
        let mut parts = Vec::new();
        if self.omitted > 0 {
            parts.push("among others".into());
        } else if row.cells.is_empty() {
            parts.push("empty".into());
        }
        parts.extend(row.cells[self.omitted..].iter().map(RecordCell::description));

        let remark = row.remark.map(|remark| format!("; {}", remark.text()));
        format!("{}: {}{}", row.name, parts.join(", "), remark.unwrap_or_default())
    }
}

/// Returns the vertical middle of a panel's line with this index.
pub(super) fn line_y(panel_top: f64, line: usize) -> f64 {
    panel_top + TITLE_HEIGHT + LINE_HEIGHT * (line as f64 + 0.5)
}

/// Returns how many of the first cells must be left out, so that the rest fit on [`LINES_MAX`] lines.
fn count_omitted(canvas: &Canvas, cells: &[RecordCell], line_width: f64) -> usize {
    // Fill the lines backward from the last cell, and see how many cells remain.
    let mut remaining = cells.len();
    for _ in 0..LINES_MAX {
        remaining -= count_fitting(canvas, cells[..remaining].iter().rev(), line_width);
    }
    remaining
}

/// Breaks cells into lines. Without any cells, the result is one empty line.
fn wrap<'a>(canvas: &Canvas, mut cells: &'a [RecordCell], line_width: f64) -> Vec<&'a [RecordCell]> {
    let mut lines = Vec::new();
    while lines.is_empty() || !cells.is_empty() {
        let (line, rest) = cells.split_at(count_fitting(canvas, cells.iter(), line_width));
        lines.push(line);
        cells = rest;
    }
    lines
}

/// Returns how many of these cells fit on a line. The first cell always counts, even if it is too wide.
fn count_fitting<'a>(canvas: &Canvas, cells: impl Iterator<Item = &'a RecordCell>, mut room: f64) -> usize {
    let mut count = 0;
    for cell in cells {
        room -= cell.width(canvas) + GAP;
        if room < 0.0 && count > 0 {
            break;
        }
        count += 1;
    }
    count
}
