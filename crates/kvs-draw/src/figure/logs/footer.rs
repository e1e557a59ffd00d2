//! Draws the text below the logs: how many servers have each entry, whether it is committed, and what its client knows.
//!
//! Servers can have different entries at the same index. A column's footer is about its *main entry*: one that some
//! server knows to be committed, or else that of the first server. Competing writes get notes further down. All lengths
//! are in pixels.

use kvs_process::status::LogEntry;
use kvs_sim::Operation;

use super::cell::entry_hue;
use super::server_log::{ServerLog, is_committed};
use super::{FOOTER_OFFSET, HEADER_HEIGHT, LogGrid, LogsFigure};
use crate::figure::canvas::{Canvas, LINE, MARGIN, text_width};
use crate::figure::look::{BAD, BOLD, GOOD, Look, MUTED, PLAIN, STROKE, THICK};
use crate::figure::{RunView, Tone};
use crate::geometry::point;

/// How many of the latest operations are searched to find the client's write that a log entry contains.
const OPERATIONS_MAX: usize = 20;
/// A column of this width has room for a text like `2 of 3: committed` on one line.
const ONE_LINE_WIDTH: f64 = 112.0;
/// How much wider than its column a line may be.
const TEXT_OVERHANG: f64 = 4.0;
/// The distance from the top of a line of text to its middle.
const HALF_TEXT_HEIGHT: f64 = 6.0;
const OUTLINE_INSET: f64 = 1.0;

/// Writes the lines below one column, from the top down.
pub(super) struct ColumnFooter<'a> {
    figure: &'a LogsFigure<'a>,
    grid: LogGrid,
    /// The log index that the column shows.
    index: u64,
    center_x: f64,
    next_line_y: f64,
}

impl<'a> ColumnFooter<'a> {
    pub(super) fn new(figure: &'a LogsFigure<'a>, grid: LogGrid, column: usize, index: u64) -> Self {
        Self {
            figure,
            grid,
            index,
            center_x: grid.center_x(column),
            next_line_y: grid.bottom() + FOOTER_OFFSET,
        }
    }

    /// Draws the footer, and returns its bottom edge.
    pub(super) fn draw(mut self, canvas: &mut Canvas) -> f64 {
        if let Some(entry) = main_entry(self.figure.logs, self.index) {
            // The copies can't be counted if any server has compacted this index, because a snapshot doesn't say which
            // entries it replaced.
            let can_count = !self.figure.logs.iter().any(|log| log.is_compacted(self.index));
            if can_count {
                self.draw_tally(canvas, entry);
            } else if is_committed(entry) {
                self.write_line(canvas, GOOD, "committed");
            }
            self.draw_client_outcome(canvas, entry);
        }
        self.next_line_y - HALF_TEXT_HEIGHT
    }

    fn draw_tally(&mut self, canvas: &mut Canvas, entry: &LogEntry) {
        let logs = self.figure.logs;
        let CopyTally {
            copies,
            voters,
            verdict,
        } = CopyTally::new(logs, entry);

        // In a series of committed entries, only the last one gets an outline. It would distract from a conflict.
        let is_next_committed = logs
            .iter()
            .any(|log| log.entry(self.index + 1).is_some_and(is_committed));
        let has_conflict = logs.iter().any(ServerLog::has_overwritten_entry);
        if verdict == EntryVerdict::Committed && !is_next_committed && !has_conflict {
            self.outline_copies(canvas, entry);
        }

        let (look, text) = match verdict {
            EntryVerdict::Pending => (MUTED, "not yet"),
            // The color shows which of the competing entries is being counted.
            EntryVerdict::Contested => (Look::from(entry_hue(self.figure.run, entry)), "not yet"),
            EntryVerdict::Unprotected => (MUTED, "applied"),
            EntryVerdict::Committed => (GOOD, "committed"),
            EntryVerdict::Disputed => (BAD, "disputed"),
            EntryVerdict::Overwritten => (BAD, "overwritten"),
        };
        // An entry on a majority may be committed already, although no server knows that.
        let is_open = matches!(verdict, EntryVerdict::Pending | EntryVerdict::Contested) && 2 * copies > voters;
        if is_open {
            self.write_line(canvas, look, &format!("{copies} of {voters}"));
        } else if canvas.is_narrow() || self.grid.column_width < ONE_LINE_WIDTH {
            self.write_line(canvas, look, &format!("{copies} of {voters}"));
            self.write_line(canvas, look, text);
        } else {
            self.write_line(canvas, look, &format!("{copies} of {voters}: {text}"));
        }
    }

    /// Draws an outline around each block of adjacent rows that have the entry.
    fn outline_copies(&self, canvas: &mut Canvas, entry: &LogEntry) {
        let width = self.grid.column_width;
        let left = self.center_x - width / 2.0;
        let inset = point(OUTLINE_INSET, OUTLINE_INSET);
        let mut top = HEADER_HEIGHT;
        for block in self
            .figure
            .rows
            .chunk_by(|one, next| one.has_copy_of(entry) == next.has_copy_of(entry))
        {
            let height = self.grid.row_height * block.len() as f64;
            if block[0].has_copy_of(entry) {
                canvas.rect(
                    STROKE + THICK + GOOD,
                    point(left, top) + inset,
                    point(width, height) - inset * 2.0,
                );
            }
            top += height;
        }
    }

    fn draw_client_outcome(&mut self, canvas: &mut Canvas, entry: &LogEntry) {
        let run = self.figure.run;
        let Some(write) = recent_write_in(run, entry) else {
            return;
        };
        if run.hides(write.client()) {
            return;
        }
        let outcome = run.outcome_label(write);
        let with_name = format!("{}: {}", run.name(write.client()), outcome.text);
        let text = if text_width(PLAIN, &with_name) <= self.grid.column_width {
            with_name
        } else {
            outcome.text
        };
        self.write_line(canvas, outcome.tone.look(), &text);
    }

    fn write_line(&mut self, canvas: &mut Canvas, look: Look, text: &str) {
        canvas.text_in(
            look,
            point(self.center_x, self.next_line_y),
            self.grid.column_width + TEXT_OVERHANG,
            text,
        );
        self.next_line_y += LINE;
    }
}

/// How many of the voting servers have a copy of a log entry, and whether the entry is committed.
struct CopyTally {
    copies: usize,
    voters: usize,
    verdict: EntryVerdict,
}

#[derive(Clone, Copy, PartialEq)]
enum EntryVerdict {
    /// No server knows the entry to be committed.
    Pending,
    /// The entry is not committed, and some server has a different entry at the same index.
    Contested,
    /// A server has applied the entry although no majority has it, as in a store without consensus.
    Unprotected,
    Committed,
    /// The entry is committed, but some server has a different entry at the same index. In addition, either that other
    /// entry is committed too, or this one isn't stored on a majority.
    Disputed,
    /// The entry is committed, but some server has replaced it, and it has no majority anymore.
    Overwritten,
}

impl CopyTally {
    fn new(logs: &[ServerLog<'_>], entry: &LogEntry) -> Self {
        let voters = logs.iter().filter(|log| log.is_voter()).count();
        let copies = logs
            .iter()
            .filter(|log| log.is_voter() && log.has_copy_of(entry))
            .count();

        let rivals = || {
            logs.iter()
                .filter_map(|log| log.entry(entry.index))
                .filter(|other| !other.is_copy_of(entry))
        };
        let has_rival = rivals().next().is_some();
        let is_outnumbered = has_rival && 2 * copies <= voters;
        let was_replaced = logs
            .iter()
            .filter_map(|log| log.replaced_entry(entry.index))
            .any(|old| old.is_copy_of(entry));

        let verdict = if !is_committed(entry) {
            if has_rival {
                EntryVerdict::Contested
            } else {
                EntryVerdict::Pending
            }
        } else if is_outnumbered && was_replaced {
            EntryVerdict::Overwritten
        } else if is_outnumbered || rivals().any(is_committed) {
            EntryVerdict::Disputed
        } else if 2 * copies <= voters && logs.iter().any(|log| log.may_diverge) {
            EntryVerdict::Unprotected
        } else {
            EntryVerdict::Committed
        };
        Self {
            copies,
            voters,
            verdict,
        }
    }
}

/// Writes a note below `top` for each recent write that some server has or had at `index`. Skips the writes in
/// `main_entry`, which the column's footer already describes. Returns the bottom edge of the notes.
pub(super) fn note_competing_writes(figure: &LogsFigure<'_>, canvas: &mut Canvas, index: u64, mut top: f64) -> f64 {
    let run = figure.run;
    let mut mentioned: Vec<_> = main_entry(figure.logs, index)
        .map(|entry| entry.requests().collect())
        .unwrap_or_default();
    for (entry, fate) in entries_with_fates(figure, index) {
        if let Some(write) = recent_write_in(run, entry)
            && !mentioned.contains(&write.id)
            && !run.hides(write.client())
        {
            mentioned.push(write.id);
            let client = run.name(write.client());
            let outcome = run.outcome_label(write);
            let status = if outcome.tone == Tone::Good {
                "confirmed"
            } else {
                &outcome.text
            };
            let note = format!("{client}'s {} ({status}) {fate}", write.op().brief());
            let look = BOLD + run.hue_of(write.client());
            top = canvas.note(look, top, &note) - MARGIN;
        }
    }
    top
}

/// Returns the entries that the servers have at `index`, followed by those that they have overwritten or deleted there.
/// Each comes with a phrase such as "was dropped from index 3".
fn entries_with_fates<'a>(figure: &'a LogsFigure<'_>, index: u64) -> Vec<(&'a LogEntry, String)> {
    let mut entries = Vec::new();
    for log in figure.logs {
        if let Some(entry) = log.entry(index) {
            entries.push((entry, format!("is at index {index} in {}", figure.run.name(log.node))));
        }
    }
    for log in figure.logs {
        let Some(old) = log.replaced_entry(index) else { continue };
        let fate = match log.status.log.iter().find(|entry| entry.command == old.command) {
            Some(moved) => format!("has moved from index {index} to {}", moved.index),
            None => format!("was dropped from index {index}"),
        };
        entries.push((old, fate));
    }
    entries
}

fn main_entry<'a>(logs: &'a [ServerLog<'_>], index: u64) -> Option<&'a LogEntry> {
    let entries = || logs.iter().filter_map(|log| log.entry(index));
    let copies = |entry: &LogEntry| logs.iter().filter(|log| log.has_copy_of(entry)).count();
    let most_copied = || entries().rev().max_by_key(|entry| copies(entry));
    entries().find(|entry| is_committed(entry)).or_else(most_copied)
}

fn recent_write_in<'a>(run: RunView<'a>, entry: &LogEntry) -> Option<&'a Operation> {
    run.player
        .history()
        .latest(run.world.now())
        .take(OPERATIONS_MAX)
        .find(|operation| operation.op().is_write() && entry.has(operation.id))
}
