//! The space-time diagram: a line for each node, and an arrow for each message.
//!
//! It comes in two forms. [`moves`] draws a run that consists of a puzzle's moves, with a column for each move.
//! [`real_time`] draws any other run along an axis of simulated time. Both take the same three steps:
//!
//! 1. **Selection** reads the run's [`events`], and finds the [`Contents`](contents::Contents) to show.
//! 2. **Layout** gives them a [`Grid`](grid::Grid), which has the position of each moment and each line.
//! 3. **Drawing** puts the parts on the canvas. Labels that come first get the best spots.
//!
//! These parts are shared:
//!
//! - [`bands`] show a server's terms, [`signs`] show events such as a won election, and [`cards`] show its state.
//! - [`requests`] are bars on the clients' lines, and messages are [`arrows`].
//! - [`circle`] marks the step where the run goes wrong, and [`cursor`] the step that is selected in the debugger.
//! - [`nearby`] finds room for a label near the event that it describes.
//!
//! As on the stage, a message is a pill, and what a server stores is a rectangle. Time runs to the right, or down in a
//! narrow figure. So positions are given *along* the time axis and *across* it. All lengths are in pixels.

mod arrows;
mod axis;
mod bands;
mod cards;
mod circle;
mod contents;
mod cursor;
mod events;
mod grid;
mod moves;
mod nearby;
mod real_time;
mod requests;
mod signs;
mod words;

pub use self::axis::Axis;
pub use self::circle::{Circle, CircleTone};
pub use self::cursor::{CursorStop, StepCursor, draw_margins};
pub use self::events::is_redundant_mark;
pub use self::moves::{Controls, MoveOptions, TurnedPages};
use super::canvas::Canvas;
use super::{FigureGeometry, RunView};

pub(super) fn draw(run: RunView<'_>, canvas: &mut Canvas) -> FigureGeometry {
    let states = run.player.server_states();
    match run.options.moves {
        Some(moves) => moves::draw(run, canvas, &states, moves),
        None => real_time::draw(run, canvas, &states),
    }
}
