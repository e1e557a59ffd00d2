//! Draws what one server's log has at one index. All lengths are in pixels.
//!
//! An entry is a box with its command and its term, which is tinted once the server knows that the entry is committed.
//! If the server has overwritten or deleted an entry at this index, a red badge in the box says what that entry was.

use kvs_process::replication::LogCommand;
use kvs_process::status::{LogEntry, Term};

use super::server_log::{ServerLog, is_committed};
use crate::colors::{Hue, hue_of_term};
use crate::figure::RunView;
use crate::figure::canvas::{BOX_PADDING, Canvas, LINE, text_width};
use crate::figure::look::{BAD, BARE, DASHED, FIRM, Look, MUTED, OUTLINE, PLAIN, RULE, SMALL, STROKE, STRONG, TINT};
use crate::floor_to_usize;
use crate::geometry::{Point, point};

/// A cell must be taller than this to show the red badge that names an overwritten or deleted entry.
const TWO_LINES_HEIGHT: f64 = 30.0;
/// A cell must be taller than this to show three lines: the command, the term, and the badge for a replaced entry.
const THREE_LINES_HEIGHT: f64 = 46.0;
const BADGE_HEIGHT: f64 = 16.0;
/// The distance between a badge and the sides of its cell.
const BADGE_INSET: f64 = 3.0;
/// The extra gap between a badge and the line above it.
const BADGE_GAP: f64 = 1.0;

pub(super) fn draw(run: RunView<'_>, canvas: &mut Canvas, log: &ServerLog<'_>, index: u64, center: Point, size: Point) {
    let top_left = center - size * 0.5;
    let current = log.entry(index);
    let replaced = log.replaced_entry(index);

    let mut lines = if let Some(entry) = current {
        let shape = if is_committed(entry) { TINT + FIRM } else { OUTLINE };
        canvas.rect(Look::from(entry_hue(run, entry)) + shape, top_left, size);
        entry_lines(run, entry, replaced, size)
    } else if log.is_compacted(index) {
        canvas.rect(TINT + MUTED, top_left, size);
        vec![CellLine {
            look: MUTED,
            text: "in snapshot".into(),
        }]
    } else {
        canvas.rect(STROKE + DASHED + RULE, top_left, size);
        Vec::new()
    };
    lines.truncate(floor_to_usize(size.y / LINE).max(1));

    // Center the lines vertically, counting the badge as one more line.
    let badge = if size.y > TWO_LINES_HEIGHT { replaced } else { None };
    let line_count = if badge.is_some() { lines.len() + 1 } else { lines.len() };
    let first_y = center.y - (line_count as f64 - 1.0) * LINE / 2.0;
    for (number, line) in lines.iter().enumerate() {
        canvas.text_in(
            line.look,
            point(center.x, first_y + number as f64 * LINE),
            size.x,
            &line.text,
        );
    }

    if let Some(old) = badge {
        let y = first_y + lines.len() as f64 * LINE + BADGE_GAP;
        let width = size.x - 2.0 * BADGE_INSET;
        canvas.rect(
            OUTLINE + BAD,
            point(top_left.x + BADGE_INSET, y - BADGE_HEIGHT / 2.0),
            point(width, BADGE_HEIGHT),
        );

        let room = width - BOX_PADDING;
        let text = badge_text(run, old, current, room);
        let look = if text_width(PLAIN, &text) > room {
            SMALL + BAD
        } else {
            BAD
        };
        canvas.text_in(look, point(center.x, y), width, &text);
    }
}

/// Returns the color of an entry. If entries keep their term forever, as in Raft, this is the term's color. Otherwise
/// it is the color of the client that made the request.
pub(super) fn entry_hue(run: RunView<'_>, entry: &LogEntry) -> Hue {
    match entry.term {
        Some(term) if term.identifies_entries() => hue_of_term(term),
        _ => run.hue_of_entry(entry),
    }
}

struct CellLine {
    /// The CSS classes of the text.
    look: Look,
    text: String,
}

/// Returns the lines of text for a log entry's cell. These are normally its command and its term, but one is left out
/// if it is missing, hidden or doesn't fit.
fn entry_lines(run: RunView<'_>, entry: &LogEntry, replaced: Option<&LogEntry>, size: Point) -> Vec<CellLine> {
    let tone = BARE + entry_hue(run, entry);
    let headline = |text: String| CellLine {
        look: STRONG + tone,
        text,
    };
    let command = abbreviate(entry, size.x - BOX_PADDING);
    if is_hidden_no_op(run, entry) {
        return vec![headline(entry.term.map_or("–".into(), |term| term.to_string()))];
    }
    let Some(term) = entry.term else {
        return vec![headline(command)];
    };

    if let Some(old) = replaced
        && size.y <= THREE_LINES_HEIGHT
    {
        // The badge for the replaced entry leaves room for only one line. Show the command if it differs from the
        // replaced entry's, and otherwise the term.
        let text = if old.command == entry.command {
            term.to_string()
        } else {
            command
        };
        return vec![headline(text)];
    }

    let prefix = if matches!(term, Term::Ballot(_)) { "ballot " } else { "" };
    vec![
        headline(command),
        CellLine {
            look: tone,
            text: format!("{prefix}{term}"),
        },
    ]
}

/// Describes a replaced entry, in a shorter form if the full text is wider than `room`.
fn badge_text(run: RunView<'_>, old: &LogEntry, current: Option<&LogEntry>, room: f64) -> String {
    let command = command_text(old);
    if let Some(term) = old.term {
        let full = if is_hidden_no_op(run, old) {
            format!("was {term}")
        } else {
            format!("deleted {command}, {term}")
        };
        if text_width(PLAIN, &full) <= room {
            return full;
        }
        if current.is_some_and(|current| current.command == old.command) {
            return format!("was {term}");
        }
    }
    format!("was {}", abbreviate(old, room - text_width(PLAIN, "was ")))
}

fn is_hidden_no_op(run: RunView<'_>, entry: &LogEntry) -> bool {
    run.hides_no_ops() && entry.command == Some(LogCommand::Noop)
}

fn command_text(entry: &LogEntry) -> String {
    entry.command.as_ref().map_or_else(String::new, LogCommand::brief)
}

/// Drops the key from a command that is wider than `room`, so that `seat=booked` becomes `booked`.
fn abbreviate(entry: &LogEntry, room: f64) -> String {
    let command = command_text(entry);
    match entry.command.as_ref().and_then(LogCommand::put_value) {
        Some(value) if text_width(PLAIN, &command) > room => value.to_string(),
        _ => command,
    }
}
