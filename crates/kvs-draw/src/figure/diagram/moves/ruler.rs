//! The ruler along the edge of a [diagram of moves](super).
//!
//! It numbers the reader's moves, and separates them from the moves that set up the puzzle. All lengths are in pixels.

use kvs_player::Stamp;

use super::MoveOptions;
use super::layout::FOOTER_HEIGHT;
use crate::figure::canvas::{Canvas, END, LINE, MARGIN, MIDDLE, START, Spot, spot};
use crate::figure::diagram::grid::Grid;
use crate::figure::look::{DASHED, Look, MUTED, RULE, SMALL, STROKE};

/// Half the thickness of the ruler.
const HALF_WIDTH: f64 = 8.0;
const TEXT_LOOK: Look = SMALL.and(MUTED);

pub(super) struct Ruler<'a> {
    grid: &'a Grid,
    moves: &'a MoveOptions,
    moves_made: usize,
    /// The position of the ruler's middle across the axis: at the bottom, or on the right if time runs down.
    track: f64,
}

impl<'a> Ruler<'a> {
    pub(super) fn new(grid: &'a Grid, moves: &'a MoveOptions, width: f64) -> Self {
        Self {
            grid,
            moves,
            moves_made: moves.instants.partition_point(|instant| *instant <= grid.now.time),
            track: if grid.runs_down() {
                width - HALF_WIDTH
            } else {
                grid.height - FOOTER_HEIGHT / 2.0
            },
        }
    }

    /// Returns the position across the axis at which the diagram ends, and the ruler begins.
    pub(super) fn edge(&self) -> f64 {
        self.track - HALF_WIDTH
    }

    pub(super) fn draw(&self, canvas: &mut Canvas) {
        self.number_moves(canvas);
        if self.moves_made >= self.moves.setup_moves {
            self.draw_setup_border(canvas);
        }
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
