//! The disk figure: a server's memory above its disk, with a row of records for each table and each file.
//!
//! It shows which records are synced, which were lost in the last crash, and where the last read looked for its key.
//! [`contents`] gathers the rows from the simulated server. [`panel`] lays them out in two boxes, with a [`cell`] for
//! each record. In a puzzle, [`controls`] adds buttons below the disk. All lengths are in pixels.

mod cell;
mod contents;
mod controls;
mod panel;

use kvs_process::model::OperationKind;
use kvs_process::process::NodeId;
use kvs_sim::TraceEvent;
use kvs_sim::world::World;

use self::panel::{CORNER_RADIUS, PanelPainter};
use super::canvas::{Canvas, MARGIN, START};
use super::{Axis, RunView, culprit};
use crate::disk_view::is_used;
use crate::geometry::{Area, point};

/// The figure stops showing a crash once this many trace entries have followed it.
const CRASH_AGE_MAX: usize = 400;
/// In wider panels, the remark at the end of a row would be too far from the row's records.
const PANEL_WIDTH_MAX: f64 = 680.0;
const PANEL_GAP: f64 = 7.0;
/// The height of the line at the top that shows the last request.
const REQUEST_HEIGHT: f64 = 22.0;
/// A puzzle is at least this tall if there is room, so that its buttons stay in place while files come and go.
const PUZZLE_HEIGHT_MIN: f64 = 418.0;

/// Draws the figure. Returns its height and, in a puzzle, the axis of its slider.
pub(super) fn draw(run: RunView<'_>, canvas: &mut Canvas) -> (f64, Option<Axis>) {
    let crash = recent_crash(run);
    let node = match &crash {
        Some(crash) => crash.node,
        None => run
            .config
            .server_ids()
            .find(|node| is_used(run.world.disk(*node)))
            .unwrap_or(NodeId(0)),
    };

    let left = ((canvas.width - PANEL_WIDTH_MAX) / 2.0).max(MARGIN);
    let hue = draw_last_request(run, canvas, left);
    let lookup = contents::described_memory(run.world, node).and_then(|memory| memory.lookup);
    let mut painter = PanelPainter::new(left, canvas.width - left, lookup, hue);
    let memory_panel = draw_memory(run, canvas, &mut painter, node, crash.as_ref());

    let puzzle = if run.options.is_file { None } else { run.options.moves };
    let files = contents::disk_rows(run, node);
    let mut disk_panel = painter.measure(canvas, memory_panel.bottom + PANEL_GAP, &files);
    if puzzle.is_some() {
        disk_panel.bottom = disk_panel
            .bottom
            .max(PUZZLE_HEIGHT_MIN.min(run.options.height) - controls::HEIGHT);
    }
    canvas.rounded("tray", disk_panel, CORNER_RADIUS);
    canvas.rounded("stroke thick muted", disk_panel, CORNER_RADIUS);
    painter.draw_contents(canvas, disk_panel, &format!("{}'s disk", run.name(node)), &files);
    painter.draw_read_path(canvas, memory_panel.top);

    let Some(moves) = puzzle else {
        return (disk_panel.bottom + MARGIN, None);
    };
    let below = Area {
        top: disk_panel.bottom,
        bottom: disk_panel.bottom + controls::HEIGHT,
        ..disk_panel
    };
    let axis = controls::draw(run, canvas, node, moves, below);
    (below.bottom, Some(axis))
}

struct RecentCrash {
    node: NodeId,
    /// The world just before the crash, when the server still had its memory.
    world_before: World,
}

fn recent_crash(run: RunView<'_>) -> Option<RecentCrash> {
    run.player
        .trace()
        .iter()
        .rev()
        .take(CRASH_AGE_MAX)
        .find_map(|entry| match entry.event {
            TraceEvent::Crashed { node } => Some(RecentCrash {
                node,
                world_before: run.player.before_last_crash(node)?,
            }),
            _ => None,
        })
}

/// Writes the last request and its outcome. Returns the color used: the client's, or red if the reply is wrong.
fn draw_last_request(run: RunView<'_>, canvas: &mut Canvas, left: f64) -> &'static str {
    let last = run
        .player
        .history()
        .numbered()
        .rev()
        .find(|(_, operation)| operation.called <= run.world.now());
    let Some((number, operation)) = last else { return "" };

    let hue = if culprit::is_wrong(run, number) {
        "bad"
    } else {
        run.hue_of(operation.client())
    };
    let text = run.describe_operation(operation);
    canvas.text(
        &format!("strong {hue}"),
        point(left, REQUEST_HEIGHT / 2.0 - 1.0),
        START,
        &text,
    );
    canvas.describe(&text);
    hue
}

/// Draws the panel for a server's memory, and returns its area.
fn draw_memory(
    run: RunView<'_>,
    canvas: &mut Canvas,
    painter: &mut PanelPainter,
    node: NodeId,
    crash: Option<&RecentCrash>,
) -> Area {
    let mut rows = contents::memory_rows(run, run.world, node);
    if let Some(crash) = crash
        && let Some(lost) = contents::lost_row(run, &crash.world_before, node)
    {
        rows.push(lost);
    }

    let area = painter.measure(canvas, REQUEST_HEIGHT, &rows);
    canvas.rounded("outline muted", area, CORNER_RADIUS);
    // A storage engine may keep some of its values only on disk, so "memory" would be the wrong title.
    let place = if run.config.supports(OperationKind::ConditionalPut) {
        "engine"
    } else {
        "memory"
    };
    painter.draw_contents(canvas, area, &format!("{}'s {place}", run.name(node)), &rows);

    if crash.is_some() {
        let notice = if run.world.is_up(node) {
            "restarted after a crash"
        } else {
            "no power"
        };
        panel::draw_crash_notice(canvas, area, notice);
    }
    area
}
