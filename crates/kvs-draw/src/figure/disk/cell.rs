//! Draws one record of the disk figure as a small box.
//!
//! The box's shape shows the record's condition: for example, it is dashed until the record is synced, and has a jagged
//! edge if a crash has torn it. All lengths are in pixels.

use crate::colors::Hue;
use crate::figure::canvas::{Canvas, MIDDLE, fitted, text_width};
use crate::figure::look::{BAD, BARE, BOLD, DASHED, INVERSE, Look, MUTED, OUTLINE, PAPER, SMALL, SOLID, STRONG, TINT};
use crate::geometry::{Area, Point, point};
use crate::markup::number;

/// How much wider a cell is than its text.
const PADDING: f64 = 18.0;
const NARROW_FIGURE_PADDING: f64 = 9.0;
/// Half the distance between the two lines of text in a cell.
const LINE_OFFSET: f64 = 6.3;
const CORNER_RADIUS: f64 = 5.0;
/// The radius of a tombstone's two upper corners.
const TOMBSTONE_RADIUS: f64 = 14.0;
/// The depth of the zigzag at the end of a torn record.
const ZIGZAG_DEPTH: f64 = 6.0;
const ZIGZAG_STROKES: u8 = 6;

#[derive(Clone, PartialEq, Eq)]
pub(super) struct RecordCell {
    pub(super) text: String,
    /// A smaller second line, such as the ID of a request. May be empty.
    pub(super) detail: String,
    pub(super) hue: Hue,
    pub(super) style: CellStyle,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum CellStyle {
    Plain,
    /// A record that says that its key was deleted.
    Tombstone,
    /// The name of a file.
    File,
    /// A record that is written but not synced, so a crash can still lose it.
    Unsynced,
    /// A record that was only partly written.
    Torn,
    /// A record that can't be read, because it comes after a torn record.
    Unreachable,
    /// A record that was in memory before a crash, and couldn't be recovered.
    Lost,
}

impl RecordCell {
    pub(super) fn new(text: String, hue: Hue) -> Self {
        Self {
            text,
            detail: String::new(),
            hue,
            style: CellStyle::Plain,
        }
    }

    /// Returns the cell's second line: the detail, followed by a warning if the record is unsynced or unreachable.
    fn note(&self) -> String {
        let warning = match self.style {
            CellStyle::Unsynced => "not synced",
            CellStyle::Unreachable => "unreachable",
            _ => return self.detail.clone(),
        };
        if self.detail.is_empty() {
            warning.into()
        } else {
            format!("{}, {warning}", self.detail)
        }
    }

    /// Describes the cell for screen readers.
    pub(super) fn description(&self) -> String {
        let note = self.note();
        if note.is_empty() {
            self.text.clone()
        } else {
            format!("{} ({note})", self.text)
        }
    }

    pub(super) fn width(&self, canvas: &Canvas) -> f64 {
        let padding = if canvas.is_narrow() {
            NARROW_FIGURE_PADDING
        } else {
            PADDING
        };
        let zigzag = if self.style == CellStyle::Torn {
            2.0 * ZIGZAG_DEPTH
        } else {
            0.0
        };
        let content_width = text_width(font(canvas), &self.text).max(text_width(SMALL, &self.note()));
        content_width + padding + zigzag
    }

    pub(super) fn draw(&self, canvas: &mut Canvas, area: Area) {
        let hue = self.hue;
        match self.style {
            CellStyle::Plain => {
                canvas.rounded(PAPER, area, CORNER_RADIUS);
                canvas.rounded(TINT + hue, area, CORNER_RADIUS);
            }
            CellStyle::File => canvas.rounded(OUTLINE + MUTED, area, CORNER_RADIUS),
            CellStyle::Unsynced => canvas.rounded(OUTLINE + DASHED + hue, area, CORNER_RADIUS),
            CellStyle::Unreachable => canvas.rounded(OUTLINE + hue, area, CORNER_RADIUS),
            CellStyle::Lost => canvas.rounded(OUTLINE + DASHED + BAD, area, CORNER_RADIUS),
            CellStyle::Tombstone => canvas.path(SOLID, tombstone_path(area)),
            CellStyle::Torn => canvas.line(SOLID + BAD, &torn_outline(area)),
        }

        let ink = match self.style {
            CellStyle::Plain => BARE + hue,
            CellStyle::Tombstone | CellStyle::Torn => INVERSE,
            CellStyle::File | CellStyle::Unsynced | CellStyle::Unreachable => Look::from(hue),
            CellStyle::Lost => BAD,
        };
        let font = font(canvas);
        let note = self.note();
        let Point { x, y } = area.middle();
        let offset = if note.is_empty() { 0.0 } else { LINE_OFFSET };
        canvas.text(
            font + ink,
            point(x, y - offset),
            MIDDLE,
            &fitted(font, &self.text, area.width()),
        );
        canvas.text(
            SMALL + ink,
            point(x, y + offset),
            MIDDLE,
            &fitted(SMALL, &note, area.width()),
        );
    }
}

fn font(canvas: &Canvas) -> Look {
    if canvas.is_narrow() { BOLD } else { STRONG }
}

/// Returns the SVG path of a rectangle whose upper corners are rounded.
fn tombstone_path(area: Area) -> String {
    let radius = TOMBSTONE_RADIUS;
    let left = number(area.left);
    let bottom = number(area.bottom);
    let side = number(area.height() - radius);
    let top = number(area.width() - 2.0 * radius);
    format!("M{left} {bottom}v-{side}q0-{radius} {radius}-{radius}h{top}q{radius} 0 {radius} {radius}v{side}z")
}

/// Returns the corners of a rectangle whose right edge is a zigzag.
fn torn_outline(area: Area) -> Vec<Point> {
    let mut corners = vec![point(area.left, area.bottom), point(area.left, area.top)];
    for stroke in 0..=ZIGZAG_STROKES {
        let y = area.top + area.height() * f64::from(stroke) / f64::from(ZIGZAG_STROKES);
        corners.push(point(area.right - ZIGZAG_DEPTH * f64::from(stroke % 2), y));
    }
    corners
}
