//! The buttons below the disk figure in a puzzle.
//!
//! With them, the reader chooses the server's next step, or pulls its plug to make it crash and restart. All lengths
//! are in pixels.

use kvs_process::process::NodeId;
use kvs_search::moves::MoveInput;

use crate::figure::canvas::{Canvas, MARGIN};
use crate::figure::look::{BAD, BUTTON, STRONG};
use crate::figure::{Controls, Offer, RunView};
use crate::geometry::{Area, point};

pub(super) const HEIGHT: f64 = GAP + BUTTON_HEIGHT + MARGIN;
/// The room above the buttons, and between them.
const GAP: f64 = 8.0;

const BUTTON_HEIGHT: f64 = 40.0;
const BUTTON_CORNER_RADIUS: f64 = 8.0;
const PLUG_BUTTON_WIDTH: f64 = 112.0;
/// The greatest width of a step's button, including the gap after it.
const STEP_PITCH_MAX: f64 = 200.0;

/// Draws the buttons in a row below the `disk`.
pub(super) fn draw(run: RunView<'_>, canvas: &mut Canvas, node: NodeId, controls: &Controls, disk: Area) {
    let row = Area::from_corner(point(disk.left, disk.bottom + GAP), disk.width(), BUTTON_HEIGHT);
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
