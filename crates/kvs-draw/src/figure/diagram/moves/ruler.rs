//! The ruler along the edge of a [diagram of moves](super).
//!
//! It numbers the reader's moves, and separates them from the moves that set up the puzzle. It also has a slider that
//! marks the current moment, and that the reader can drag to go back. All lengths are in pixels.

use kvs_player::Stamp;

use super::MoveOptions;
use super::layout::FOOTER_HEIGHT;
use crate::figure::DisplayMode;
use crate::figure::canvas::{Canvas, END, LINE, MARGIN, MIDDLE, START, Spot, spot};
use crate::figure::diagram::grid::Grid;
use crate::figure::look::{DASHED, Look, MUTED, RULE, SMALL, SOLID, STROKE};
use crate::geometry::Area;

const HANDLE_RADIUS: f64 = 8.0;
/// The distance between the slider's handle and the right edge of the figure, if time runs down.
const HANDLE_MARGIN: f64 = 2.0;
/// The width of the invisible area in which the reader can grab the handle.
const GRIP_WIDTH: f64 = 40.0;
const TEXT_LOOK: Look = SMALL.and(MUTED);

pub(super) struct Ruler<'a> {
    grid: &'a Grid,
    moves: &'a MoveOptions,
    moves_made: usize,
    /// The position of the slider's handle across the axis: at the bottom, or on the right if time runs down.
    track: f64,
}

impl<'a> Ruler<'a> {
    pub(super) fn new(grid: &'a Grid, moves: &'a MoveOptions, width: f64) -> Self {
        Self {
            grid,
            moves,
            moves_made: moves.instants.partition_point(|instant| *instant <= grid.now.time),
            track: if grid.runs_down() {
                width - HANDLE_RADIUS - HANDLE_MARGIN
            } else {
                grid.height - FOOTER_HEIGHT / 2.0
            },
        }
    }

    /// Returns the position across the axis at which the diagram ends, and the ruler begins.
    pub(super) fn edge(&self) -> f64 {
        self.track - HANDLE_RADIUS
    }

    pub(super) fn draw(&self, canvas: &mut Canvas, mode: DisplayMode<'_>) {
        let has_slider = matches!(mode, DisplayMode::Screen);
        if has_slider {
            self.draw_slider(canvas);
        }
        self.number_moves(canvas);
        if self.moves_made >= self.moves.setup_moves {
            self.draw_setup_border(canvas);
        }

        // Place the "drag to go back" hint last, so that it only appears if the move numbers leave room for it.
        if has_slider && !self.grid.runs_down() {
            let beside_handle = spot(self.grid.now_along - 2.0 * HANDLE_RADIUS, self.track, END);
            canvas.label(TEXT_LOOK, "drag to go back", &[beside_handle]);
        }
    }

    /// Draws a line across the diagram at the current moment, with the slider's handle at its end.
    fn draw_slider(&self, canvas: &mut Canvas) {
        let handle = self.grid.point_at(self.grid.now_along, self.track);
        canvas.line(STROKE, &[self.grid.point_at(self.grid.now_along, MARGIN), handle]);
        canvas.dot(SOLID, handle, HANDLE_RADIUS);
        canvas.reserve_area(Area::around(handle, 2.0 * HANDLE_RADIUS, 2.0 * HANDLE_RADIUS));
        canvas.slider(
            Area::around(handle, GRIP_WIDTH, FOOTER_HEIGHT),
            self.moves_made,
            self.moves.instants.len(),
        );
    }

    fn number_moves(&self, canvas: &mut Canvas) {
        let across = if self.grid.runs_down() { MARGIN } else { self.track };
        let anchor = if self.grid.runs_down() { START } else { MIDDLE };

        let is_cropped = self.grid.axis.start() > Stamp::default();
        if is_cropped {
            let at = self
                .grid
                .point_at(self.grid.along(self.grid.axis.start()) + MARGIN, across);
            let text = if self.grid.runs_down() {
                "▴ more"
            } else {
                "◂ earlier moves"
            };
            canvas.text(TEXT_LOOK, at, anchor, text);
        }

        let after_setup = self
            .moves
            .instants
            .iter()
            .take(self.moves_made)
            .skip(self.moves.setup_moves);
        for (number, &instant) in (1..).zip(after_setup) {
            let stamp = Stamp::start_of(instant);
            if stamp > self.grid.axis.start() {
                let at = self.grid.point_at(self.grid.along(stamp), across);
                canvas.label(TEXT_LOOK, &number.to_string(), &[Spot { at, anchor }]);
            }
        }
    }

    /// Draws a dashed line halfway between the last move of the setup and the reader's first move.
    fn draw_setup_border(&self, canvas: &mut Canvas) {
        let (setup, later) = self.moves.instants.split_at(self.moves.setup_moves);
        let Some(setup_end) = setup.last().copied().map(Stamp::end_of) else {
            return;
        };
        if setup_end <= self.grid.axis.start() {
            return;
        }

        let first_move = later
            .first()
            .map_or(self.grid.now_along, |time| self.grid.along(Stamp::start_of(*time)));
        let border = f64::midpoint(self.grid.along(setup_end), first_move).min(self.grid.now_along);
        let line = [
            self.grid.point_at(border, MARGIN),
            self.grid.point_at(border, self.track),
        ];
        canvas.line(STROKE + DASHED + RULE, &line);
        if !self.grid.runs_down() {
            canvas.label(
                TEXT_LOOK,
                "the setup",
                &[spot(border - 2.0 * MARGIN, (LINE + MARGIN) / 2.0, END)],
            );
        }
    }
}
