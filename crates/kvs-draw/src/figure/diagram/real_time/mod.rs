//! The space-time diagram of a run in which durations matter.
//!
//! [`selection`] chooses the events that fit, and [`arrows`] their labels. [`layout`] places the lines, with the
//! [`rooms`] that the labels need. Besides the shared parts, the diagram has [`mod@faults`], which are shaded in red,
//! and the times and notes of [`annotations`].

mod annotations;
mod arrows;
mod faults;
mod layout;
mod rooms;
mod selection;

use kvs_player::RecordedState;

use self::arrows::Traffic;
use self::faults::FaultShading;
use self::layout::RealTimeLayout;
use self::selection::Selection;
use super::circle::PlacedCircle;
use super::requests::RequestBars;
use super::signs;
use crate::figure::canvas::Canvas;
use crate::figure::{FigureGeometry, RunView};

pub(super) fn draw(run: RunView<'_>, canvas: &mut Canvas, states: &[RecordedState]) -> FigureGeometry {
    let selection = Selection::new(run, states, canvas.width);
    let Selection { contents, faults, .. } = &selection;
    let traffic = Traffic::new(run, &selection);
    let RealTimeLayout {
        grid,
        cards,
        card_areas,
    } = RealTimeLayout::new(run, canvas, &selection, &traffic);

    let bars = RequestBars {
        run,
        grid: &grid,
        bars: &contents.events.bars,
    };
    let shading = FaultShading {
        run,
        grid: &grid,
        faults,
    };

    // While the run plays, the diagram is redrawn all the time. With many arrows, that is much faster if they are
    // merged into a few paths, although the reader can't click on them then.
    canvas.joins_paths = selection.is_crowded && run.player.is_playing();
    grid.draw_lines(run, canvas, !cards.is_empty());
    bars.describe(canvas);
    cards.draw(canvas, &|server| card_areas.of(&grid, server));
    for band in &contents.bands {
        band.draw(&grid, canvas);
    }
    let arrows = traffic.draw_arrows(&grid, &shading, canvas);
    let remarks = signs::draw(&grid, canvas, &contents.signs);

    annotations::draw_now(run, &grid, canvas);
    if let Some(circle) = PlacedCircle::new(run, &grid, &contents.events.marks) {
        circle.draw(canvas);
        circle.finish(canvas);
        circle.label(run, &grid, canvas);
    }
    bars.draw(canvas);
    annotations::draw_notes(run, &grid, canvas);
    shading.draw(canvas);
    for remark in remarks {
        remark.draw(&grid, canvas);
    }
    traffic.label_arrows(&grid, canvas, &arrows);
    for band in contents.bands.iter().rev() {
        band.label(&grid, canvas);
    }
    annotations::draw_ticks(run, &grid, canvas);
    if !selection.is_crowded {
        annotations::draw_marks(run, &grid, canvas, &contents.events.marks);
    }
    grid.into_geometry()
}
