//! The explanatory texts of a run in real time.
//!
//! These are the times along the edge, the notes that a scene's author has written, and the *marks*: short notes that
//! nodes leave in the trace to explain their steps. All lengths are in pixels.

use kvs_player::Stamp;

use crate::figure::canvas::{Canvas, LINE, MARGIN, MIDDLE, START, Spot, spot, text_width};
use crate::figure::diagram::axis::Knot;
use crate::figure::diagram::events::MarkEvent;
use crate::figure::diagram::grid::Grid;
use crate::figure::diagram::nearby::NearbyLabel;
use crate::figure::look::{ASIDE, MUTED, NOW, PLAIN, SMALL, SOLID, STROKE};
use crate::figure::{DisplayMode, FigureNote, RunView, format_duration};
use crate::geometry::point;

/// The least distance between two times along the axis.
const TICK_SPACING_MIN: f64 = 90.0;
const NOW_DOT_RADIUS: f64 = 3.0;

/// Draws a line across the diagram at the current moment or at the debugger's cursor, with its time.
pub(super) fn draw_now(run: RunView<'_>, grid: &Grid, canvas: &mut Canvas) {
    let far_edge = if grid.runs_down() {
        canvas.width - MARGIN
    } else {
        grid.height - LINE - MARGIN
    };
    let moment = match run.options.mode {
        DisplayMode::Debugger(cursor) => {
            cursor.draw(grid, canvas, far_edge);
            cursor.selected.stamp()
        }
        // Nothing comes after the current moment, so it needs no line.
        _ if grid.now.time >= run.player.horizon() && !run.player.is_playing() => grid.now,
        DisplayMode::Screen | DisplayMode::File => {
            let end = grid.point_at(grid.now_along, far_edge);
            canvas.line(STROKE + NOW, &[grid.point_at(grid.now_along, MARGIN), end]);
            canvas.dot(SOLID + NOW, end, NOW_DOT_RADIUS);
            grid.now
        }
    };
    if has_times(run) {
        let time = format_duration(moment.time.as_us());
        canvas.label(SMALL, &time, &[tick_spot(grid, grid.along(moment))]);
    }
}

/// Moves by hand take no time, so it would be the same for all of them.
fn has_times(run: RunView<'_>) -> bool {
    !run.player.sim().is_by_hand()
}

fn tick_spot(grid: &Grid, along: f64) -> Spot {
    if grid.runs_down() {
        spot(0.0, along, START)
    } else {
        spot(along, grid.height - 2.0 * MARGIN, MIDDLE)
    }
}

/// Labels some of the axis's [`Knot`]s, the moments that have a fixed position, with their times.
pub(super) fn draw_ticks(run: RunView<'_>, grid: &Grid, canvas: &mut Canvas) {
    if !has_times(run) {
        return;
    }
    if run.options.mode.is_file() && !grid.runs_down() {
        canvas.text(
            SMALL + MUTED + ASIDE,
            point(MARGIN, grid.height - 2.0 * MARGIN),
            START,
            "not to scale",
        );
    }
    let mut previous = f64::MIN;
    for &Knot { stamp, position } in &grid.axis.knots {
        // The axis isn't linear, so even ticks that are far apart can round to the same time.
        let time = format_duration(stamp.time.as_us());
        if position <= previous + TICK_SPACING_MIN || canvas.has_text(&time) {
            continue;
        }
        let is_placed = canvas.label(SMALL + MUTED, &time, &[tick_spot(grid, position)]);
        if is_placed {
            previous = position;
        }
    }
}

/// Writes each of the author's notes beside the line of the node that it is about.
pub(super) fn draw_notes(run: RunView<'_>, grid: &Grid, canvas: &mut Canvas) {
    for &FigureNote { time, node, text } in run.options.notes {
        if let Some(on_line) = grid.point_on_line(node, Stamp::end_of(time)) {
            NearbyLabel::note(text.into(), on_line).draw(grid, canvas);
            canvas.describe(&format!("{}: {text}", run.name(node)));
        }
    }
}

/// Writes each mark since the setup beside its node's line, if it has a spot to itself there, and is new.
pub(super) fn draw_marks(run: RunView<'_>, grid: &Grid, canvas: &mut Canvas, marks: &[MarkEvent]) {
    let is_in_scene = |event: &&MarkEvent| run.options.setup_end <= event.at.time && event.at <= grid.now;
    for &MarkEvent { at, node, mark } in marks.iter().filter(is_in_scene) {
        // A scene that picks its own fields or notes may disable rules that its text doesn't mention.
        let is_curated = !run.options.cards.fields.is_empty() || !run.options.notes.is_empty();
        if is_curated && run.config.rule_of(mark).is_some() {
            continue;
        }

        let is_too_wide = text_width(PLAIN, mark.0) > canvas.width / 2.0;
        let text = if is_too_wide { mark.decision() } else { mark.0 };
        if !canvas.has_text(text)
            && let Some(on_line) = grid.point_on_line(node, at)
        {
            NearbyLabel::remark(MUTED + ASIDE, text.into(), on_line).draw_if_clear(grid, canvas);
        }
    }
}
