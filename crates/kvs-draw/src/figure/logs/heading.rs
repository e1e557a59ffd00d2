//! Draws the heading to the left of a server's log.
//!
//! It has up to three lines: the server's name, its current or recent fault, and its role and term. If the row is too
//! short for all three, the last ones are left out. All lengths are in pixels.

use kvs_player::term_or_activity;
use kvs_process::process::NodeId;
use kvs_process::status::{ServerRole, StatusSnapshot};
use kvs_process::time::Span;
use kvs_sim::Links;

use super::server_log::is_committed;
use super::{LogGrid, LogsFigure};
use crate::figure::RunView;
use crate::figure::canvas::{Canvas, LINE, MARGIN, START, fitted, text_width};
use crate::figure::faults::{FaultTarget, recent_faults};
use crate::figure::look::{BAD, MUTED, PLAIN, STRONG};
use crate::geometry::point;

/// A row needs at least this height for two lines.
const TWO_LINES_HEIGHT: f64 = 34.0;
/// A row needs more than this height for three lines.
const THREE_LINES_HEIGHT: f64 = 46.0;
/// The part of the heading's width that stays free when the server's role has to be shortened to fit.
const ROLE_PADDING: f64 = 6.0;
/// How long a fault is still mentioned after it has ended, in simulated time.
const FAULT_MEMORY: Span = Span::from_secs(5);

/// Draws the heading of a row, and describes the whole row for screen readers.
pub(super) fn draw(figure: &LogsFigure<'_>, canvas: &mut Canvas, grid: LogGrid, row: usize) {
    let run = figure.run;
    let log = figure.rows[row];
    let name = run.name(log.node);
    let current_fault = run.current_fault(log.node, &figure.nodes);
    let fault = current_fault.or_else(|| recently_ended_fault(run, log.node));

    let name_look = if current_fault.is_some() { STRONG + BAD } else { STRONG };
    let star = if log.status.leads && run.world.is_up(log.node) {
        " ★"
    } else {
        ""
    };
    let title = format!("{name}{star}");
    let full_role = role_and_term(&log.status);
    let fits = text_width(PLAIN, &full_role) < grid.left - 2.0 * MARGIN;
    let role = if fits {
        &full_role
    } else {
        &short_role(&log.status, grid.left - ROLE_PADDING)
    };

    let mut lines = vec![(name_look, title.as_str())];
    if let Some(fault) = fault {
        lines.push((BAD, fault));
    }
    lines.push((MUTED, role));
    lines.truncate(lines_that_fit(grid.row_height));

    let first_y = grid.center_y(row) - (lines.len() as f64 - 1.0) * LINE / 2.0;
    for (line, (look, text)) in lines.into_iter().enumerate() {
        canvas.text(look, point(MARGIN, first_y + line as f64 * LINE), START, text);
    }

    let condition = current_fault.unwrap_or(&full_role);
    canvas.describe(&format!("{name}, {condition}{}", describe_entries(&log.status)));
}

fn lines_that_fit(row_height: f64) -> usize {
    if row_height > THREE_LINES_HEIGHT {
        3
    } else if row_height >= TWO_LINES_HEIGHT {
        2
    } else {
        1
    }
}

/// Returns "has restarted" or "was cut off" if the server has just recovered from a crash or from being isolated. That
/// may explain why its log differs from the others.
fn recently_ended_fault(run: RunView<'_>, node: NodeId) -> Option<&'static str> {
    for fault in recent_faults(run) {
        let has_ended = fault.until != run.now();
        if !has_ended || run.world.now().since(fault.until.time) >= FAULT_MEMORY {
            continue;
        }
        match fault.target {
            FaultTarget::Node(target) if target == node && fault.is_crash() => return Some("has restarted"),
            FaultTarget::Links(Links::Between(sides)) if sides.iter().any(|side| *side == [node]) => {
                return Some("was cut off");
            }
            _ => {}
        }
    }
    None
}

fn role_and_term(status: &StatusSnapshot) -> String {
    let role = status.role.name();
    let term = term_or_activity(status).unwrap_or_default();
    if term.is_empty() {
        role.into()
    } else {
        format!("{role}, {term}")
    }
}

fn short_role(status: &StatusSnapshot, room: f64) -> String {
    let mut role = status.role.name();
    if status.role == ServerRole::PreCandidate && text_width(PLAIN, role) > room {
        role = "pre-vote";
    }
    match status.term {
        // The star says that the server leads, but not whether it is the current leader.
        Some(term) if status.leads => fitted(PLAIN, &term.to_string(), room),
        _ => fitted(PLAIN, role, room),
    }
}

/// Lists the entries of a log, each preceded by a semicolon.
fn describe_entries(status: &StatusSnapshot) -> String {
    let mut description = String::new();
    for entry in &status.log {
        if let Some(command) = &entry.command {
            let state = if is_committed(entry) {
                "committed"
            } else {
                "not committed"
            };
            description.push_str(&format!("; {}: {command}, {state}", entry.index));
        }
    }
    description
}
