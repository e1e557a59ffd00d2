//! Draws the contents of the disk figure's two panels, the memory and the disk.
//!
//! A panel has a title, and a row for each table or file. From left to right, a row consists of a gutter, its name, its
//! records, and a column for its Bloom filter and a remark. The path of the last read runs down through the gutters of
//! both panels, with a dot at each row that the read came to. All lengths are in pixels.

use kvs_process::status::Lookup;

use super::cell::{CellStyle, RecordCell};
use super::contents::{RecordRow, Remark};
use crate::figure::canvas::{Canvas, END, MARGIN, MIDDLE, START, fitted};
use crate::geometry::{Area, Point, point};

pub(super) const CORNER_RADIUS: f64 = 7.0;
const PADDING: f64 = 7.0;
const TITLE_HEIGHT: f64 = 22.0;

const GUTTER_WIDTH: f64 = 19.0;
const NAME_WIDTH: f64 = 68.0;
const REMARK_WIDTH: f64 = 96.0;

const CELL_HEIGHT: f64 = 29.0;
const GAP: f64 = 3.0;
const LINE_HEIGHT: f64 = 36.0;
/// A row's cells wrap onto at most this many lines. If they need more, the first cells are left out.
const LINES_MAX: usize = 2;

/// The height of a bit in a Bloom filter.
const BIT_HEIGHT: f64 = 9.0;
/// The height of a bit that the last read has tested.
const TESTED_BIT_HEIGHT: f64 = 13.0;
const VISIT_RADIUS: f64 = 4.0;
const LIGHTNING_BOLT: [Point; 6] = [
    point(2.0, -8.0),
    point(-4.0, 1.5),
    point(-0.5, 1.5),
    point(-2.0, 8.0),
    point(4.0, -2.0),
    point(0.5, -2.0),
];

/// Draws panels from top to bottom, and collects the path of the last read on the way.
pub(super) struct PanelPainter {
    left: f64,
    right: f64,
    /// The server's last read.
    lookup: Option<Lookup>,
    /// The color for everything that belongs to that read.
    hue: &'static str,
    visits: Vec<RowVisit>,
}

/// A row on the path of the last read.
struct RowVisit {
    dot: Point,
    /// Whether the row's Bloom filter saved the read from searching it.
    is_skipped: bool,
}

impl PanelPainter {
    pub(super) fn new(left: f64, right: f64, lookup: Option<Lookup>, hue: &'static str) -> Self {
        Self {
            left,
            right,
            lookup,
            hue,
            visits: Vec::new(),
        }
    }

    /// Returns the area of a panel that starts at `top` and holds these rows.
    pub(super) fn measure(&self, canvas: &Canvas, top: f64, rows: &[RecordRow]) -> Area {
        let line_count: usize = rows.iter().map(|row| self.wrap(canvas, row).len()).sum();
        let bottom = top + TITLE_HEIGHT + LINE_HEIGHT * line_count.max(1) as f64 + GAP;
        Area {
            left: self.left,
            top,
            right: self.right,
            bottom,
        }
    }

    fn room_for_cells(&self, row: &RecordRow) -> f64 {
        let remark_width = if row.remark.is_some() || !row.filter.is_empty() {
            REMARK_WIDTH
        } else {
            0.0
        };
        self.right - self.left - GUTTER_WIDTH - NAME_WIDTH - remark_width - PADDING
    }

    /// Breaks a row's cells into lines. Even an empty row has one line.
    fn wrap<'a>(&self, canvas: &Canvas, row: &'a RecordRow) -> Vec<&'a [RecordCell]> {
        let room = self.room_for_cells(row);

        // Fill the lines backward from the last cell, to find the first cell that can be shown.
        let mut first = row.cells.len();
        for _ in 0..LINES_MAX {
            first -= count_fitting(canvas, row.cells[..first].iter().rev(), room);
        }

        let mut lines = Vec::new();
        let mut rest = &row.cells[first..];
        while lines.is_empty() || !rest.is_empty() {
            let (line, later) = rest.split_at(count_fitting(canvas, rest.iter(), room));
            lines.push(line);
            rest = later;
        }
        lines
    }

    /// Draws a panel's title and rows, and describes them for screen readers.
    pub(super) fn draw_contents(&mut self, canvas: &mut Canvas, panel: Area, title: &str, rows: &[RecordRow]) {
        canvas.text("muted", point(self.left + GUTTER_WIDTH, title_y(panel)), START, title);
        canvas.describe(title);
        if rows.iter().any(|row| !row.filter.is_empty()) {
            self.draw_filter_heading(canvas, title_y(panel));
        }

        let mut y = panel.top + TITLE_HEIGHT + LINE_HEIGHT / 2.0;
        if rows.is_empty() {
            canvas.text("muted aside", point(panel.middle().x, y), MIDDLE, "empty");
            canvas.describe("Empty");
        }
        for row in rows {
            self.draw_remark_and_filter(canvas, row, y);
            y = self.draw_row(canvas, row, y);
        }
    }

    /// Draws the name and the cells of a row whose first line is at `y`. Returns the `y` for the next row.
    fn draw_row(&self, canvas: &mut Canvas, row: &RecordRow, mut y: f64) -> f64 {
        let name_left = self.left + GUTTER_WIDTH;
        let cells_left = name_left + NAME_WIDTH;
        let look = if row.cells.iter().any(|cell| cell.style == CellStyle::Lost) {
            "bold bad"
        } else {
            "bold"
        };
        canvas.text(look, point(name_left, y), START, &fitted(look, &row.name, NAME_WIDTH));

        let lines = self.wrap(canvas, row);
        let omitted = row.cells.len() - lines.iter().map(|line| line.len()).sum::<usize>();
        let mut descriptions = Vec::new();
        if omitted > 0 {
            canvas.text(
                "small muted",
                point(name_left, y + LINE_HEIGHT / 2.0),
                START,
                "(in part)",
            );
            descriptions.push("among others".into());
        } else if row.cells.is_empty() {
            canvas.text("muted aside", point(cells_left, y), START, "empty");
            descriptions.push("empty".into());
        }

        let mut index = omitted;
        for line in lines {
            let mut left = cells_left;
            for cell in line {
                let width = cell.width(canvas).min(self.room_for_cells(row));
                let area = Area::from_corner(point(left, y - CELL_HEIGHT / 2.0), width, CELL_HEIGHT);
                cell.draw(canvas, area);
                if row.remark == Some(Remark::Found(index)) {
                    let ring = format!("stroke thick {}", self.hue);
                    canvas.in_foreground(|canvas| canvas.rounded(&ring, area.shrunk(-GAP), CORNER_RADIUS));
                }
                descriptions.push(cell.description());
                left = area.right + GAP;
                index += 1;
            }
            y += LINE_HEIGHT;
        }

        let remark = row
            .remark
            .map(|remark| format!("; {}", remark.text()))
            .unwrap_or_default();
        canvas.describe(&format!("{}: {}{remark}", row.name, descriptions.join(", ")));
        y
    }

    /// Draws a row's last column, and highlights the row if the last read has searched it.
    fn draw_remark_and_filter(&mut self, canvas: &mut Canvas, row: &RecordRow, y: f64) {
        // If the row has a filter, the filter goes above the middle of the line, and the remark below.
        let offset = if row.filter.is_empty() { 0.0 } else { PADDING };
        if let Some(remark) = row.remark {
            let is_searched = matches!(remark, Remark::Found(_) | Remark::NotInMemory | Remark::NotInFile);
            if is_searched {
                let band = Area::around(
                    point(canvas.width / 2.0, y),
                    self.right - self.left - GAP,
                    LINE_HEIGHT - 1.0,
                );
                canvas.rounded(&format!("band {}", self.hue), band, 0.0);
            }
            let look = if is_searched {
                format!("bold {}", self.hue)
            } else {
                "aside".into()
            };
            canvas.text(&look, point(self.right - PADDING, y + offset), END, remark.text());

            if remark != Remark::Unused {
                let dot = point(self.left + GUTTER_WIDTH / 2.0, y);
                self.visits.push(RowVisit {
                    dot,
                    is_skipped: remark == Remark::Skipped,
                });
            }
        }

        let tested = match &self.lookup {
            Some(lookup) if row.remark.is_some() => lookup.bits.as_slice(),
            _ => &[],
        };
        self.draw_bits(canvas, &row.filter, tested, y - offset - 1.0);
    }

    /// Draws the heading above the Bloom filters. After a read, it shows the bits of the key for comparison.
    fn draw_filter_heading(&self, canvas: &mut Canvas, y: f64) {
        if let Some(Lookup { key, bits, .. }) = &self.lookup {
            let text = fitted("small", &format!("bits of {key}"), NAME_WIDTH);
            let text_right = self.right - 2.0 * PADDING - REMARK_WIDTH;
            canvas.text(&format!("small {}", self.hue), point(text_right, y), END, &text);
            self.draw_bits(canvas, bits, bits, y);
        } else {
            canvas.text("small muted", point(self.right - PADDING, y), END, "Bloom filters");
        }
    }

    /// Draws the bits of a Bloom filter, and highlights the positions that are set in `tested`.
    fn draw_bits(&self, canvas: &mut Canvas, bits: &[bool], tested: &[bool], y: f64) {
        let left = self.right - PADDING - REMARK_WIDTH;
        let pitch = REMARK_WIDTH / bits.len().max(1) as f64;
        for (index, is_set) in bits.iter().enumerate() {
            let is_tested = tested.get(index) == Some(&true);
            let look = match (is_tested, is_set) {
                (true, true) => format!("solid {}", self.hue),
                (true, false) => format!("outline {}", self.hue),
                (false, true) => "solid muted".into(),
                (false, false) => "band muted".into(),
            };
            let height = if is_tested { TESTED_BIT_HEIGHT } else { BIT_HEIGHT };
            let center = point(left + pitch * (index as f64 + 0.5), y);
            canvas.rounded(&look, Area::around(center, pitch - 1.0, height), 1.0);
        }
    }

    /// Draws the path of the last read, from just above `top` down to the last row that the read came to.
    pub(super) fn draw_read_path(&self, canvas: &mut Canvas, top: f64) {
        let Some(last) = self.visits.last() else { return };
        canvas.line(
            &format!("stroke thick {}", self.hue),
            &[point(last.dot.x, top - GAP), last.dot],
        );
        for visit in &self.visits {
            let fill = if visit.is_skipped { "outline" } else { "solid" };
            canvas.dot(&format!("{fill} {}", self.hue), visit.dot, VISIT_RADIUS);
        }
    }
}

/// Draws a text and a lightning bolt in the top right corner of a panel.
pub(super) fn draw_crash_notice(canvas: &mut Canvas, panel: Area, text: &str) {
    let center = point(panel.right - PADDING - MARGIN, title_y(panel));
    canvas.line("solid bad", &LIGHTNING_BOLT.map(|corner| center + corner));
    canvas.text("small bad", center - point(PADDING, 0.0), END, text);
}

fn title_y(panel: Area) -> f64 {
    panel.top + TITLE_HEIGHT / 2.0 + 1.0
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
