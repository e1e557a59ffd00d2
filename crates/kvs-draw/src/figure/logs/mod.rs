//! The logs figure: a table with a row for each server's replicated log, and a column for each index.
//!
//! [`server_log`] reads the logs. Each row has a [`heading`], and a [`cell`] for each entry. Below each column, a
//! [`footer`] says whether its entry is committed. Normally only the latest entries are shown. If the logs should be
//! shown in full but are too long for that, [`terms`] draws a more compact table. All lengths are in pixels.

mod cell;
mod footer;
mod heading;
mod server_log;
mod terms;

use std::ops::RangeInclusive;

use kvs_process::process::NodeId;
use kvs_process::status::LogEntry;

use self::footer::ColumnFooter;
use self::server_log::{ServerLog, logs_of_active_group};
use super::RunView;
use super::canvas::{Canvas, END, LINE, MARGIN, MIDDLE, START, spot};
use crate::figure::look::{ASIDE, MUTED};
use crate::floor_to_usize;
use crate::geometry::point;

const HEADING_WIDTH: f64 = 132.0;
const NARROW_HEADING_WIDTH: f64 = 78.0;
const COLUMN_WIDTH: f64 = 104.0;
const NARROW_COLUMN_WIDTH: f64 = 82.0;
/// How narrow the columns may get in order to show the whole logs.
const COLUMN_WIDTH_MIN: f64 = 70.0;
/// Short logs are padded to this many columns, if they fit.
const COLUMNS_MIN: u64 = 4;
const COLUMNS_MAX: usize = 6;
/// How long an index at which the logs disagreed stays visible after it would normally have scrolled out of view,
/// measured in new log entries.
const CONFLICT_LIFETIME: u64 = 5;

/// The height of the line with the indices.
const HEADER_HEIGHT: f64 = 22.0;
const INDEX_Y: f64 = 10.0;
/// The gap between the label in the top left corner and the first column.
const CORNER_GAP: f64 = 10.0;
const ROW_HEIGHT_MIN: f64 = 26.0;
const FILE_ROW_HEIGHT_MIN: f64 = 44.0;
const ROW_HEIGHT_COMFORTABLE: f64 = 56.0;
const ROW_HEIGHT_MAX: f64 = 64.0;
const CELL_GAP: f64 = 8.0;
/// The room for three lines of text below the rows.
const FOOTER_HEIGHT: f64 = 58.0;
/// The distance from the last row to the first line of text below it.
const FOOTER_OFFSET: f64 = 10.0;

/// Draws the figure, and returns its height.
pub(super) fn draw(run: RunView<'_>, canvas: &mut Canvas) -> f64 {
    let states = run.player.past_server_states();
    let logs = logs_of_active_group(run, &states);
    let figure = LogsFigure::new(run, canvas, &logs);
    if figure.rows.is_empty() {
        return canvas.placeholder("The servers of this store keep no common log.");
    }

    let usual_width = if canvas.is_narrow() {
        NARROW_COLUMN_WIDTH
    } else {
        COLUMN_WIDTH
    };
    let mut columns = floor_to_usize((canvas.width - figure.left) / usual_width).min(COLUMNS_MAX) as u64;

    // Two kinds of figure try to show the logs in full: exported files, and scenes that hide no-ops, which are about
    // the entries' terms. If the logs don't fit, first try narrower columns, and then the compact table that shows only
    // terms.
    let range = figure.index_range();
    let length = range.end() - range.start() + 1;
    if length > columns && (run.options.mode.is_file() || run.hides_no_ops()) {
        let width = figure.column_width(length);
        if width >= COLUMN_WIDTH_MIN {
            columns = length;
        } else if width >= terms::COLUMN_WIDTH_MIN && figure.entries().all(|entry| entry.term.is_some()) {
            return terms::draw(&figure, canvas, width);
        }
    }

    // A single empty column after the newest entry is enough.
    let columns = columns.min((length + 1).max(COLUMNS_MIN));
    figure.draw_table(canvas, columns)
}

struct LogsFigure<'a> {
    run: RunView<'a>,
    /// All logs of the replica group. Hidden servers have no row, but their copies still count toward a commit.
    logs: &'a [ServerLog<'a>],
    /// The logs that are shown.
    rows: Vec<&'a ServerLog<'a>>,
    /// The server of each row.
    nodes: Vec<NodeId>,
    /// Where the columns begin, to the right of the headings.
    left: f64,
    columns_width: f64,
}

/// Whether the figure would show an entry that has been overwritten.
pub(super) fn shows_overwritten_entry(run: RunView<'_>) -> bool {
    let states = run.player.past_server_states();
    let logs = logs_of_active_group(run, &states);
    logs.iter().any(ServerLog::has_overwritten_entry)
}

/// The dimensions of a table of log entries.
#[derive(Clone, Copy)]
struct LogGrid {
    left: f64,
    column_width: f64,
    row_height: f64,
    rows: usize,
}

impl LogGrid {
    fn center_x(self, column: usize) -> f64 {
        self.left + self.column_width * (column as f64 + 0.5)
    }

    fn center_y(self, row: usize) -> f64 {
        HEADER_HEIGHT + self.row_height * (row as f64 + 0.5)
    }

    fn bottom(self) -> f64 {
        HEADER_HEIGHT + self.row_height * self.rows as f64
    }
}

impl<'a> LogsFigure<'a> {
    fn new(run: RunView<'a>, canvas: &Canvas, logs: &'a [ServerLog<'a>]) -> Self {
        let mut rows: Vec<&ServerLog<'_>> = logs.iter().filter(|log| !run.hides(log.node)).collect();
        rows.sort_by_key(|log| run.rank(log.node));
        let nodes = rows.iter().map(|log| log.node).collect();
        let left = if canvas.is_narrow() {
            NARROW_HEADING_WIDTH
        } else {
            HEADING_WIDTH
        };
        Self {
            run,
            logs,
            rows,
            nodes,
            left,
            columns_width: canvas.width - left - MARGIN,
        }
    }

    /// Draws the table with this many columns, and returns the height of the figure.
    fn draw_table(&self, canvas: &mut Canvas, columns: u64) -> f64 {
        let indices = self.visible_indices(columns);
        let grid = self.grid(self.column_width(columns), self.row_height(canvas));
        self.draw_rows(canvas, grid, &indices);
        self.draw_corner(canvas, &indices);
        self.draw_legend(canvas, grid.bottom() + FOOTER_OFFSET);

        let mut bottom = grid.bottom() + 2.0 * LINE;
        for (column, &index) in indices.iter().enumerate() {
            canvas.text_in(
                MUTED,
                point(grid.center_x(column), INDEX_Y),
                grid.column_width,
                &index.to_string(),
            );
            let footer_bottom = ColumnFooter::new(self, grid, column, index).draw(canvas);
            bottom = bottom.max(footer_bottom);
        }
        for index in indices {
            bottom = footer::note_competing_writes(self, canvas, index, bottom);
        }
        bottom + MARGIN
    }

    fn draw_rows(&self, canvas: &mut Canvas, grid: LogGrid, indices: &[u64]) {
        let cell_size = point(grid.column_width - CELL_GAP, grid.row_height - CELL_GAP);
        for (row, log) in self.rows.iter().enumerate() {
            let y = grid.center_y(row);
            heading::draw(self, canvas, grid, row);
            for (column, &index) in indices.iter().enumerate() {
                cell::draw(self.run, canvas, log, index, point(grid.center_x(column), y), cell_size);
            }

            // If a log ends before the first visible index, say so. Otherwise, it would look empty.
            if let Some(last) = log.status.log.last()
                && last.index < indices[0]
            {
                canvas.label(
                    MUTED + ASIDE,
                    &format!("◂ ends at {}", last.index),
                    &[spot(grid.center_x(0), y, MIDDLE)],
                );
            }
        }
    }

    fn draw_corner(&self, canvas: &mut Canvas, indices: &[u64]) {
        let range = self.index_range();
        let shown = indices.iter().filter(|index| range.contains(index)).count();
        let omitted = range.count() - shown;
        let text = if omitted > 0 {
            format!("◂ {omitted} more")
        } else {
            "index".into()
        };
        canvas.text(MUTED, point(self.left - CORNER_GAP, INDEX_Y), END, &text);
    }

    fn draw_legend(&self, canvas: &mut Canvas, y: f64) {
        if canvas.is_narrow() && !self.run.options.mode.is_file() {
            return;
        }
        let lines = if canvas.is_narrow() {
            ["tinted: known", "committed"]
        } else {
            ["tinted: known to", "be committed"]
        };
        for (line, text) in lines.into_iter().enumerate() {
            canvas.text(MUTED + ASIDE, point(MARGIN, y + line as f64 * LINE), START, text);
        }
    }

    fn entries(&self) -> impl Iterator<Item = &LogEntry> {
        self.rows.iter().flat_map(|log| &log.status.log)
    }

    /// Returns the range from the oldest to the newest index in any row, or `1..=1` if all rows are empty.
    fn index_range(&self) -> RangeInclusive<u64> {
        let oldest = self.entries().map(|entry| entry.index).min().unwrap_or(1);
        let newest = self.entries().map(|entry| entry.index).max().unwrap_or(oldest);
        oldest..=newest
    }

    /// Returns the log index of each column.
    fn visible_indices(&self, columns: u64) -> Vec<u64> {
        let (oldest, newest) = self.index_range().into_inner();
        let first = (newest + 1).saturating_sub(columns).max(oldest);
        let mut indices: Vec<u64> = (first..first + columns).collect();

        // If the logs disagree at an index that has just scrolled out of view, and at no visible one, show that index
        // in the first column. A conflict is what the reader most needs to see.
        let mut just_scrolled_out = first.saturating_sub(CONFLICT_LIFETIME)..first;
        if columns > 1
            && !indices.iter().any(|index| self.has_conflict(*index))
            && let Some(conflict) = just_scrolled_out.rfind(|index| self.has_conflict(*index))
        {
            indices[0] = conflict;
        }
        indices
    }

    /// Whether the rows have, or recently had, different entries at an index.
    fn has_conflict(&self, index: u64) -> bool {
        let mut entries = self
            .rows
            .iter()
            .flat_map(|log| [log.entry(index), log.replaced_entry(index)])
            .flatten();
        let Some(first) = entries.next() else { return false };
        entries.any(|other| !other.is_copy_of(first))
    }

    fn grid(&self, column_width: f64, row_height: f64) -> LogGrid {
        LogGrid {
            left: self.left,
            column_width,
            row_height,
            rows: self.rows.len(),
        }
    }

    fn column_width(&self, columns: u64) -> f64 {
        self.columns_width / columns as f64
    }

    fn row_height(&self, canvas: &Canvas) -> f64 {
        let height_above = |footer: f64| (self.run.options.height - HEADER_HEIGHT - footer) / self.rows.len() as f64;

        // The footer needs three lines of text, or four on a phone, where the text wraps. Give it up to five lines, as
        // long as the rows stay at least `ROW_HEIGHT_COMFORTABLE` tall.
        let footer_min = if canvas.is_narrow() {
            FOOTER_HEIGHT + LINE
        } else {
            FOOTER_HEIGHT
        };
        let preferred = height_above(FOOTER_HEIGHT + 2.0 * LINE).max(ROW_HEIGHT_COMFORTABLE);
        let height_min = if self.run.options.mode.is_file() {
            FILE_ROW_HEIGHT_MIN
        } else {
            ROW_HEIGHT_MIN
        };
        height_above(footer_min)
            .min(preferred)
            .clamp(height_min, ROW_HEIGHT_MAX)
    }
}
