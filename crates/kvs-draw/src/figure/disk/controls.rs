//! The controls below the disk figure in a puzzle.
//!
//! A row of buttons lets the reader choose the server's next step, or pull its plug to make it crash and restart. Below
//! them, a slider goes back to earlier moves. All lengths are in pixels.

use kvs_process::process::NodeId;
use kvs_search::moves::MoveInput;

use crate::figure::canvas::{Canvas, START, text_width};
use crate::figure::look::{BAD, BUTTON, MUTED, RULE, SMALL, SOLID, STROKE, STRONG, THICK};
use crate::figure::{Axis, Controls, MoveOptions, Offer, RunView};
use crate::geometry::{Area, Extent, point};

pub(super) const HEIGHT: f64 = GAP + BUTTON_HEIGHT + SLIDER_HEIGHT;
/// The room above the buttons, and between them.
const GAP: f64 = 8.0;

const BUTTON_HEIGHT: f64 = 40.0;
const BUTTON_CORNER_RADIUS: f64 = 8.0;
const PLUG_BUTTON_WIDTH: f64 = 112.0;
/// The greatest width of a step's button, including the gap after it.
const STEP_PITCH_MAX: f64 = 200.0;

const SLIDER_HEIGHT: f64 = 28.0;
const SLIDER_HINT: &str = "drag to go back";
const HANDLE_RADIUS: f64 = 8.0;
/// The width of the invisible area in which the reader can grab the handle.
const GRIP_WIDTH: f64 = 40.0;
const MOVE_DOT_RADIUS: f64 = 2.5;

/// Draws the buttons and the slider. Returns the axis of the slider.
pub(super) fn draw(run: RunView<'_>, canvas: &mut Canvas, node: NodeId, moves: &MoveOptions, area: Area) -> Axis {
    if let Some(controls) = &moves.controls {
        let row = Area {
            top: area.top + GAP,
            bottom: area.bottom - SLIDER_HEIGHT,
            ..area
        };
        draw_buttons(run, canvas, node, controls, row);
    }
    draw_slider(run, canvas, moves, area)
}

fn draw_buttons(run: RunView<'_>, canvas: &mut Canvas, node: NodeId, controls: &Controls, row: Area) {
    let offers = || {
        controls
            .offers
            .iter()
            .enumerate()
            .filter(|(_, offer)| offer.node == Some(node))
    };
    let is_plug = |offer: &Offer| offer.action == MoveInput::Reboot(node);
    let step_count = offers().filter(|(_, offer)| !is_plug(offer)).count();
    let pitch = ((row.width() - PLUG_BUTTON_WIDTH) / step_count.max(1) as f64).min(STEP_PITCH_MAX);

    let mut steps_end = row.left;
    for (index, offer) in offers() {
        // Keep the "pull the plug" button at the far right. If it took the place of the last step's button, an extra
        // tap could crash the server by accident.
        let button = if is_plug(offer) {
            Area {
                left: row.right - PLUG_BUTTON_WIDTH,
                ..row
            }
        } else {
            steps_end += pitch;
            Area {
                left: steps_end - pitch,
                right: steps_end - GAP,
                ..row
            }
        };
        if controls.hinted.as_ref() == Some(&offer.action) {
            canvas.hint_at(button, BUTTON_CORNER_RADIUS);
        }
        canvas.rounded(BUTTON, button, BUTTON_CORNER_RADIUS);

        let look = if is_plug(offer) { STRONG + BAD } else { STRONG };
        let label = if is_plug(offer) { "pull the plug" } else { &offer.label };
        canvas.text_in(look, button.middle(), button.width(), label);
        canvas.button(button, format!("{}: {label}", run.name(node)), ("data-offer", index));
    }
}

/// Draws a slider with a dot for each move along the bottom of an area, and returns its axis.
fn draw_slider(run: RunView<'_>, canvas: &mut Canvas, moves: &MoveOptions, area: Area) -> Axis {
    let y = area.bottom - SLIDER_HEIGHT / 2.0;
    canvas.text(SMALL + MUTED, point(area.left, y), START, SLIDER_HINT);

    let start = area.left + text_width(SMALL, SLIDER_HINT) + 2.0 * HANDLE_RADIUS;
    let end = area.right - GRIP_WIDTH / 2.0;
    let axis = Axis::evenly_spaced(&moves.instants, Extent { start, end });
    canvas.line(STROKE + THICK + RULE, &[point(start, y), point(end, y)]);
    for instant in &moves.instants {
        canvas.dot(
            SOLID + MUTED,
            point(axis.position_of_time(*instant), y),
            MOVE_DOT_RADIUS,
        );
    }

    let now = run.world.now();
    let handle = point(axis.position_of_time(now), y);
    let moves_made = moves.instants.partition_point(|instant| *instant <= now);
    canvas.dot(SOLID, handle, HANDLE_RADIUS);
    canvas.slider(
        Area::around(handle, GRIP_WIDTH, SLIDER_HEIGHT),
        moves_made,
        moves.instants.len(),
    );
    axis
}
