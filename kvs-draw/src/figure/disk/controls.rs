//! The controls below the disk in a puzzle: the server's next steps, its plug, and the present.

use kvs_process::process::NodeId;
use kvs_sim::moves::MoveInput;

use crate::figure::canvas::{Canvas, START, breadth};
use crate::figure::{Axis, Controls, MoveOptions, Offer, Run};
use crate::geometry::{Area, point};

/// The heights of the buttons and of the slider, and the room around them.
const BUTTON: f64 = 40.0;
const SLIDER: f64 = 28.0;
const GAP: f64 = 8.0;
pub(super) const HEIGHT: f64 = GAP + BUTTON + SLIDER;
/// The width of the plug's button, and the greatest one of the others.
const PLUG: f64 = 112.0;
const BUTTON_MAX: f64 = 200.0;
/// The radius of the slider's handle, and that of the dot for a move.
const HANDLE: f64 = 8.0;
const DOT: f64 = 2.5;
const INSTRUCTION: &str = "drag to go back";

/// Draws the buttons and the slider. Returns the axis of the slider.
pub(super) fn draw(run: Run<'_>, canvas: &mut Canvas, node: NodeId, moves: &MoveOptions, area: Area) -> Axis {
    if let Some(controls) = &moves.controls {
        buttons(run, canvas, node, controls, Area { top: area.top + GAP, bottom: area.bottom - SLIDER, ..area });
    }
    let y = area.bottom - SLIDER / 2.0;
    canvas.text("small muted", point(area.left, y), START, INSTRUCTION);
    let (start, end) = (area.left + breadth("small", INSTRUCTION) + 2.0 * HANDLE, area.right - BUTTON / 2.0);
    let axis = Axis::even(&moves.instants, (start, end), area.bottom);
    canvas.line("stroke thick rule", &[point(start, y), point(end, y)]);
    for instant in &moves.instants {
        canvas.dot("solid muted", point(axis.x_of(*instant), y), DOT);
    }
    let handle = point(axis.x_of(run.world.now()), y);
    canvas.dot("solid", handle, HANDLE);
    let shown = moves.instants.partition_point(|instant| *instant <= run.world.now());
    canvas.slider(Area::around(handle, BUTTON, SLIDER), shown, moves.instants.len());
    axis
}

/// The plug keeps its place at the right, so that one tap too many on a step doesn't pull it.
fn buttons(run: Run<'_>, canvas: &mut Canvas, node: NodeId, controls: &Controls, area: Area) {
    let is_step = |offer: &Offer| offer.node == Some(node) && offer.action != MoveInput::Reboot(node);
    let steps = controls.offers.iter().filter(|offer| is_step(offer)).count();
    let pitch = ((area.width() - PLUG) / steps.max(1) as f64).min(BUTTON_MAX);
    let mut left = area.left;
    for (index, offer) in controls.offers.iter().enumerate() {
        let (button, look, label) = if is_step(offer) {
            left += pitch;
            (Area { left: left - pitch, right: left - GAP, ..area }, "strong", offer.label.as_str())
        } else if offer.node == Some(node) {
            (Area { left: area.right - PLUG, ..area }, "strong bad", "pull the plug")
        } else {
            continue;
        };
        if controls.hinted.as_ref() == Some(&offer.action) {
            canvas.rounded("hinted", button.shrunk(-2.0), GAP + 1.0);
        }
        canvas.rounded("button", button, GAP);
        canvas.text_in(look, button.middle(), button.width(), label);
        canvas.target(button, format!("{}: {label}", run.name(node)), ("data-offer", index));
    }
}
