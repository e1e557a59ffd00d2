//! The disk figure: a server's memory above its disk, with a row of records for each table and each file.
//!
//! It shows which records are synced, which were lost in the last crash, and where the last read looked for its key.
//! [`contents`] gathers the rows from the simulated server. [`panel`] lays them out in two boxes, with a [`cell`] for
//! each record, and [`last_read`] traces the read through them. In a puzzle, [`controls`] adds buttons below the disk.
//! All lengths are in pixels.

mod cell;
mod contents;
mod controls;
mod last_read;
mod panel;

use kvs_process::model::OperationKind;
use kvs_process::process::NodeId;
use kvs_sim::TraceEvent;
use kvs_sim::world::World;

use self::last_read::LastRead;
use self::panel::{CORNER_RADIUS, Panel};
use super::canvas::{Canvas, END, MARGIN, START, spot};
use super::look::{BAD, OUTLINE, RULE, STROKE, STRONG, TRAY};
use super::{DisplayMode, RunView, culprit};
use crate::colors::{BAD_HUE, Hue};
use crate::disk_view::is_used;
use crate::geometry::{Extent, point};

/// The figure stops showing a crash once this many trace entries have followed it.
const CRASH_AGE_MAX: usize = 400;
/// The maximum width of the memory and disk panels. If they were wider, the remark at the end of a row would be too far
/// from the row's records.
const PANEL_WIDTH_MAX: f64 = 680.0;
const PANEL_GAP: f64 = 7.0;
/// The height of the line at the top that shows the last request.
const REQUEST_HEIGHT: f64 = 22.0;
/// The minimum height of the figure in a puzzle, if that much is available. It keeps the buttons below the disk in
/// place while files come and go.
const PUZZLE_HEIGHT_MIN: f64 = 418.0;

/// Draws the figure, and returns its height.
pub(super) fn draw(run: RunView<'_>, canvas: &mut Canvas) -> f64 {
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
    let sides = Extent {
        start: left,
        end: canvas.width - left,
    };
    let hue = draw_last_request(run, canvas, left);
    let lookup = contents::described_memory(run.world, node).and_then(|memory| memory.lookup);
    let read = LastRead { lookup, hue };

    let mut tables = contents::memory_rows(run, run.world, node);
    if let Some(crash) = &crash {
        tables.extend(contents::lost_row(run, &crash.world_before, node));
    }
    let memory = Panel::new(canvas, sides, REQUEST_HEIGHT, &tables);
    draw_memory(run, canvas, node, &memory, &read);
    if crash.is_some() {
        memory.draw_crash_notice(canvas, crash_notice(run, node));
    }

    let puzzle = match run.options.mode {
        DisplayMode::Screen | DisplayMode::Debugger(_) => run.options.moves,
        DisplayMode::File => None,
    };
    let files = contents::disk_rows(run, node);
    let mut disk = Panel::new(canvas, sides, memory.area.bottom + PANEL_GAP, &files);
    if puzzle.is_some() {
        let bottom_min = PUZZLE_HEIGHT_MIN.min(run.options.height) - controls::HEIGHT;
        disk.area.bottom = disk.area.bottom.max(bottom_min);
    }
    draw_disk(run, canvas, node, &disk, &read);
    read.draw_path(canvas, &memory, &disk);

    let Some(moves) = puzzle else {
        return disk.area.bottom + MARGIN;
    };
    if let Some(controls) = &moves.controls {
        controls::draw(run, canvas, node, controls, disk.area);
    }
    disk.area.bottom + controls::HEIGHT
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
fn draw_last_request(run: RunView<'_>, canvas: &mut Canvas, left: f64) -> Hue {
    let last = run
        .player
        .history()
        .numbered()
        .rev()
        .find(|(_, operation)| operation.called <= run.world.now());
    let Some((number, operation)) = last else {
        return Hue::None;
    };

    let hue = if culprit::is_wrong(run, number) {
        BAD_HUE
    } else {
        run.hue_of(operation.client())
    };
    let text = run.describe_operation(operation);
    let y = REQUEST_HEIGHT / 2.0 - 1.0;
    canvas.text(STRONG + hue, point(left, y), START, &text);
    canvas.describe(&text);
    if hue == BAD_HUE
        && let Some(verdict) = culprit::verdict(run)
    {
        let at_right = [spot(canvas.width - left, y, END)];
        if !canvas.label(BAD, &verdict, &at_right) {
            canvas.label(BAD, "wrong", &at_right);
        }
    }
    hue
}

fn draw_memory(run: RunView<'_>, canvas: &mut Canvas, node: NodeId, panel: &Panel<'_>, read: &LastRead) {
    canvas.rounded(OUTLINE + RULE, panel.area, CORNER_RADIUS);
    // For the versioned store, which we recognize by its conditional puts, call the panel "engine". Its storage engine
    // may keep some values only on disk, so "memory" would be wrong.
    let place = if run.config.supports(OperationKind::ConditionalPut) {
        "engine"
    } else {
        "memory"
    };
    panel.draw_contents(canvas, &format!("{}'s {place}", run.name(node)), read);
}

fn draw_disk(run: RunView<'_>, canvas: &mut Canvas, node: NodeId, panel: &Panel<'_>, read: &LastRead) {
    canvas.rounded(TRAY, panel.area, CORNER_RADIUS);
    canvas.rounded(STROKE + RULE, panel.area, CORNER_RADIUS);
    panel.draw_contents(canvas, &format!("{}'s disk", run.name(node)), read);
}

fn crash_notice(run: RunView<'_>, node: NodeId) -> &'static str {
    if run.world.is_up(node) {
        "restarted after a crash"
    } else {
        "no power"
    }
}
