//! The space-time diagram of a run that consists of moves, such as a puzzle.
//!
//! In such a run, the reader decides which message arrives next and which timer fires, so only the order of events
//! matters. After the [`selection`], [`columns`] gives each move a position on a logical time axis, and [`layout`]
//! divides up the figure. Delivered messages are drawn as [`arrows`], while the others wait in an [`inbox`] at the end
//! of their receiver's line. The [`ruler`] numbers the moves, and [`remarks`] explain what the servers do.

mod arrows;
mod columns;
mod inbox;
mod layout;
mod remarks;
mod ruler;
mod selection;

use kvs_player::{RecentWrites, RecordedState};
use kvs_process::time::Time;
use kvs_sim::schedule::TimerButton;

use self::arrows::Deliveries;
use self::inbox::Inboxes;
pub use self::inbox::{Controls, TurnedPages};
use self::layout::MoveLayout;
use self::remarks::Remarks;
use self::ruler::Ruler;
use super::circle::PlacedCircle;
use super::contents::Contents;
use super::grid::Grid;
use super::requests::RequestBars;
use super::signs;
use crate::figure::canvas::Canvas;
use crate::figure::{FigureGeometry, RunView};

/// How to draw a run that consists of moves.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MoveOptions {
    /// The time of each move in the whole run.
    pub instants: Vec<Time>,
    /// The number of moves at the start of the run that set up the puzzle. Only the later moves get numbers in the
    /// diagram.
    pub setup_moves: usize,
    /// The number of moves at the end of the run that the puzzle makes by itself. They get less room.
    pub ending_moves: usize,
    /// The buttons with which the reader fires timers.
    pub timer_buttons: Vec<TimerButton>,
    /// Whether the clients, who appear as people, have lines of their own.
    pub shows_people: bool,
    /// The moves that the reader can make, or `None` if the diagram offers no further moves.
    pub controls: Option<Controls>,
}

pub(super) fn draw(
    run: RunView<'_>,
    canvas: &mut Canvas,
    states: &[RecordedState],
    moves: &MoveOptions,
) -> FigureGeometry {
    let contents = selection::select(run, states, moves);
    let MoveLayout { grid, cards, line_ends } = MoveLayout::new(run, canvas.width, &contents, moves);

    let bars = RequestBars {
        run,
        grid: &grid,
        bars: &contents.events.bars,
    };
    let ruler = Ruler::new(&grid, moves, canvas.width);
    grid.draw_lines(run, canvas, !cards.is_empty());
    bars.describe(canvas);
    ruler.draw(canvas);
    cards.draw(canvas, &|server| line_ends.of(&grid, server).card);
    if let Some(controls) = &moves.controls {
        let inboxes = Inboxes {
            run,
            grid: &grid,
            controls,
            flights: &contents.events.flights,
            writes: &RecentWrites::new(run.player),
        };
        for &node in &contents.nodes {
            inboxes.draw(canvas, node, &line_ends.of(&grid, node));
        }
    }

    draw_events(run, &grid, canvas, &contents, moves, &bars);
    if let Some(cursor) = run.options.mode.cursor() {
        cursor.draw(&grid, canvas, ruler.edge());
    }
    grid.into_geometry()
}

/// Draws everything on and between the lines.
fn draw_events(
    run: RunView<'_>,
    grid: &Grid,
    canvas: &mut Canvas,
    contents: &Contents<'_>,
    moves: &MoveOptions,
    bars: &RequestBars<'_>,
) {
    for band in &contents.bands {
        band.draw(grid, canvas);
    }
    let deliveries = Deliveries {
        run,
        grid,
        contents,
        writes: &RecentWrites::new(run.player),
    };
    let arrows = deliveries.arrows(moves);
    for (arrow, _) in &arrows {
        arrow.draw(canvas);
    }

    let circle = PlacedCircle::new(run, grid, &contents.events.marks);
    if let Some(circle) = &circle {
        circle.draw(canvas);
    }
    let sign_remarks = signs::draw(grid, canvas, &contents.signs);
    if let Some(circle) = &circle {
        circle.finish(canvas);
        circle.label(run, grid, canvas);
    }
    for remark in sign_remarks {
        remark.draw(grid, canvas);
    }

    let remarks = Remarks {
        run,
        grid,
        contents,
        moves,
    };
    remarks.label_replies(canvas, bars);
    bars.draw(canvas);
    deliveries.label(canvas, arrows, moves);
    for band in contents.bands.iter().rev() {
        band.label(grid, canvas);
    }
    remarks.quote_marks(canvas);
}
