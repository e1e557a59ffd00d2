//! Extends [`Diagram`] with the ruler along the edge of a [diagram of moves](super).
//!
//! It numbers the reader's moves, and separates them from the moves that set up the puzzle. It also has a slider that
//! marks the current moment, and that the reader can drag to go back. All lengths are in pixels.

use kvs_player::Stamp;

use super::MoveOptions;
use super::layout::FOOTER_HEIGHT;
use crate::figure::DisplayMode;
use crate::figure::canvas::{Canvas, END, LINE, MARGIN, MIDDLE, START};
use crate::figure::diagram::Diagram;
use crate::figure::labels::{Spot, spot};
use crate::figure::look::{DASHED, Look, MUTED, RULE, SMALL, SOLID, STROKE};
use crate::geometry::Area;

pub(super) const HANDLE_RADIUS: f64 = 8.0;
/// The distance between the slider's handle and the right edge of the figure, if time runs down.
const HANDLE_MARGIN: f64 = 2.0;
/// The width of the invisible area in which the reader can grab the handle.
const GRIP_WIDTH: f64 = 40.0;
const TEXT_LOOK: Look = SMALL.and(MUTED);

impl Diagram<'_> {
    pub(super) fn draw_ruler(&self, canvas: &mut Canvas, moves: &MoveOptions) {
        let moves_made = moves.instants.partition_point(|instant| *instant <= self.now.time);
        let has_slider = matches!(self.run.options.mode, DisplayMode::Screen);
        if has_slider {
            self.draw_slider(canvas, moves_made, moves.instants.len());
        }
        self.number_moves(canvas, moves, moves_made);
        if moves_made >= moves.setup_moves {
            self.draw_setup_border(canvas, moves);
        }

        // Place the "drag to go back" hint last, so that it only appears if the move numbers leave room for it.
        if has_slider && !self.axis.runs_down {
            let beside_handle = spot(self.now_along - 2.0 * HANDLE_RADIUS, self.slider_track(canvas), END);
            canvas.label(TEXT_LOOK, "drag to go back", &[beside_handle]);
        }
    }

    /// Returns the position of the slider's handle across the axis: at the bottom, or on the right if time runs down.
    fn slider_track(&self, canvas: &Canvas) -> f64 {
        if self.axis.runs_down {
            canvas.width - HANDLE_RADIUS - HANDLE_MARGIN
        } else {
            self.height - FOOTER_HEIGHT / 2.0
        }
    }

    /// Draws a line across the diagram at the current moment, with the slider's handle at its end.
    fn draw_slider(&self, canvas: &mut Canvas, moves_made: usize, move_count: usize) {
        let handle = self.point_at(self.now_along, self.slider_track(canvas));
        canvas.line(STROKE, &[self.point_at(self.now_along, MARGIN), handle]);
        canvas.dot(SOLID, handle, HANDLE_RADIUS);
        canvas.reserve_area(Area::around(handle, 2.0 * HANDLE_RADIUS, 2.0 * HANDLE_RADIUS));
        canvas.slider(Area::around(handle, GRIP_WIDTH, FOOTER_HEIGHT), moves_made, move_count);
    }

    fn number_moves(&self, canvas: &mut Canvas, moves: &MoveOptions, moves_made: usize) {
        let across = if self.axis.runs_down {
            MARGIN
        } else {
            self.slider_track(canvas)
        };
        let anchor = if self.axis.runs_down { START } else { MIDDLE };

        let is_cropped = self.axis.start() > Stamp::default();
        if is_cropped {
            let at = self.point_at(self.axis.position(self.axis.start()) + MARGIN, across);
            let text = if self.axis.runs_down {
                "▴ more"
            } else {
                "◂ earlier moves"
            };
            canvas.text(TEXT_LOOK, at, anchor, text);
        }

        let after_setup = moves.instants.iter().take(moves_made).skip(moves.setup_moves);
        for (number, &instant) in (1..).zip(after_setup) {
            let stamp = Stamp::start_of(instant);
            if stamp > self.axis.start() {
                let at = self.point_at(self.axis.position(stamp), across);
                canvas.label(TEXT_LOOK, &number.to_string(), &[Spot { at, anchor }]);
            }
        }
    }

    /// Draws a dashed line halfway between the last move of the setup and the reader's first move.
    fn draw_setup_border(&self, canvas: &mut Canvas, moves: &MoveOptions) {
        let (setup, later) = moves.instants.split_at(moves.setup_moves);
        let Some(setup_end) = setup.last().copied().map(Stamp::end_of) else {
            return;
        };
        if setup_end <= self.axis.start() {
            return;
        }

        let first_move = later
            .first()
            .map_or(self.now_along, |time| self.axis.position(Stamp::start_of(*time)));
        let border = f64::midpoint(self.axis.position(setup_end), first_move).min(self.now_along);
        let line = [
            self.point_at(border, MARGIN),
            self.point_at(border, self.slider_track(canvas)),
        ];
        canvas.line(STROKE + DASHED + RULE, &line);
        if !self.axis.runs_down {
            canvas.label(
                TEXT_LOOK,
                "the setup",
                &[spot(border - 2.0 * MARGIN, (LINE + MARGIN) / 2.0, END)],
            );
        }
    }
}
