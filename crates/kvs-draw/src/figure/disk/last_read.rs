//! Shows on the disk figure's [`Panel`]s where a server's last read looked for its key.
//!
//! The read's *path* is a line down the left side of both panels, with a dot at each row that the read came to. On the
//! right side of a row, a [`Remark`] says what the read did there. If the row is a file with a Bloom filter, the filter
//! is drawn there too, and the bits that the key hashes to stand out. All lengths are in pixels.

use kvs_process::status::Lookup;

use super::contents::{RecordRow, Remark};
use super::panel::{GAP, GUTTER_WIDTH, LINE_HEIGHT, PADDING, Panel, PlacedRow, REMARK_WIDTH, line_y};
use crate::colors::Hue;
use crate::figure::canvas::{Canvas, END, MIDDLE, START, fitted};
use crate::figure::look::{ASIDE, BAND, BOLD, MUTED, OUTLINE, SMALL, SOLID, STROKE, THICK};
use crate::geometry::{Area, point};

/// The height of a bit in a Bloom filter.
const BIT_HEIGHT: f64 = 9.0;
/// The height of a bit that the last read has tested.
const TESTED_BIT_HEIGHT: f64 = 13.0;
const BIT_GAP: f64 = 1.0;
const BIT_CORNER_RADIUS: f64 = 1.0;
/// How far above the middle of its line a Bloom filter is drawn.
const FILTER_RISE: f64 = 8.0;
/// How far a row's remark, such as "skipped", moves down to make room for a Bloom filter above it.
const REMARK_DROP: f64 = 7.0;
const FILTER_HEADING_WIDTH_MAX: f64 = 68.0;
/// The height of the highlight behind a row that was searched. It leaves a thin gap to the next row's highlight.
const HIGHLIGHT_HEIGHT: f64 = LINE_HEIGHT - 1.0;
const PATH_DOT_RADIUS: f64 = 4.0;

pub(super) struct LastRead {
    /// The read's key and where it was looked up, or None if the server reports no read.
    pub(super) lookup: Option<Lookup>,
    /// The color for everything that belongs to the read.
    pub(super) hue: Hue,
}

impl LastRead {
    /// Draws a line that traces the read from the top of the memory panel down to the last table or file that it
    /// reached, with a dot at each. The dot is hollow if a Bloom filter let the read skip that file.
    pub(super) fn draw_path(&self, canvas: &mut Canvas, memory: &Panel<'_>, disk: &Panel<'_>) {
        let visited = memory
            .rows
            .iter()
            .chain(&disk.rows)
            .filter(|row| !matches!(row.contents.remark, None | Some(Remark::Unused)));
        let Some(last) = visited.clone().next_back() else {
            return;
        };

        let x = memory.area.left + GUTTER_WIDTH / 2.0;
        let path = [point(x, memory.area.top - GAP), point(x, last.y)];
        canvas.line(STROKE + THICK + self.hue, &path);
        for row in visited {
            let is_skipped = row.contents.remark == Some(Remark::Skipped);
            let fill = if is_skipped { OUTLINE } else { SOLID };
            canvas.dot(fill + self.hue, point(x, row.y), PATH_DOT_RADIUS);
        }
    }

    /// Draws a row's remark and Bloom filter, and highlights the row if the read has searched it.
    pub(super) fn annotate_row(&self, canvas: &mut Canvas, panel: Area, row: &PlacedRow<'_>) {
        let RecordRow { remark, filter, .. } = row.contents;
        if remark.is_some_and(Remark::is_searched) {
            let highlight = Area::around(point(canvas.width / 2.0, row.y), panel.width() - GAP, HIGHLIGHT_HEIGHT);
            canvas.rounded(BAND + self.hue, highlight, GAP);
        }
        if let Some(remark) = remark {
            let look = if remark.is_searched() { BOLD + self.hue } else { ASIDE };
            let y = if filter.is_empty() { row.y } else { row.y + REMARK_DROP };
            canvas.text(look, point(panel.right - PADDING, y), END, remark.text());
        }

        // Find the Bloom filter bits that the read tested. If the row has no remark, the read never reached it and
        // tested none.
        let tested = match &self.lookup {
            Some(lookup) if remark.is_some() => lookup.bits.as_slice(),
            _ => &[],
        };
        self.draw_bits(canvas, panel, filter, tested, row.y - FILTER_RISE);
    }

    /// Draws the heading above the Bloom filters. After a read, the heading shows the bits that the read's key hashes
    /// to, for comparison with the filters.
    pub(super) fn draw_filter_heading(&self, canvas: &mut Canvas, panel: Area, y: f64) {
        if let Some(Lookup { key, bits, .. }) = &self.lookup {
            let text = fitted(SMALL, &format!("bits of {key}"), FILTER_HEADING_WIDTH_MAX);
            let text_right = panel.right - 2.0 * PADDING - REMARK_WIDTH;
            canvas.text(SMALL + self.hue, point(text_right, y), END, &text);
            self.draw_bits(canvas, panel, bits, bits, y);
        } else {
            canvas.text(SMALL + MUTED, point(panel.right - PADDING, y), END, "Bloom filters");
        }
    }

    /// Draws the bits of a Bloom filter, and emphasizes the positions that are set in `tested`.
    fn draw_bits(&self, canvas: &mut Canvas, panel: Area, bits: &[bool], tested: &[bool], y: f64) {
        let left = panel.right - PADDING - REMARK_WIDTH;
        let pitch = REMARK_WIDTH / bits.len().max(1) as f64;
        for (index, is_set) in bits.iter().enumerate() {
            let is_tested = tested.get(index) == Some(&true);
            let look = match (is_tested, is_set) {
                (true, true) => SOLID + self.hue,
                (true, false) => OUTLINE + self.hue,
                (false, true) => SOLID + MUTED,
                (false, false) => BAND + MUTED,
            };
            let height = if is_tested { TESTED_BIT_HEIGHT } else { BIT_HEIGHT };
            let center = point(left + pitch * (index as f64 + 0.5), y);
            canvas.rounded(look, Area::around(center, pitch - BIT_GAP, height), BIT_CORNER_RADIUS);
        }
    }
}

impl Panel<'_> {
    /// Draws the title and the rows, and describes them for screen readers.
    pub(super) fn draw_contents(&self, canvas: &mut Canvas, title: &str, read: &LastRead) {
        let title_y = self.title_y();
        canvas.text(MUTED, point(self.area.left + GUTTER_WIDTH, title_y), START, title);
        canvas.describe(title);
        if self.rows.iter().any(|row| !row.contents.filter.is_empty()) {
            read.draw_filter_heading(canvas, self.area, title_y);
        }

        if self.rows.is_empty() {
            let center = point(self.area.middle().x, line_y(self.area.top, 0));
            canvas.text(MUTED + ASIDE, center, MIDDLE, "empty");
            canvas.describe("Empty");
        }
        for row in &self.rows {
            // Annotate the row before drawing it, because the annotation may include a highlight that belongs behind
            // the cells.
            read.annotate_row(canvas, self.area, row);
            row.draw_name(canvas);
            row.draw_cells(canvas, read.hue);
            canvas.describe(&row.description());
        }
    }
}
