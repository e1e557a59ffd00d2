//! Draws the first picture of a scene at build time. `<kvs-zoo>` shows it as a placeholder while the program loads.

use std::rc::Rc;

use kvs_draw::{figure, stage};
use kvs_lesson::author::SimulatedReader;
use kvs_lesson::scene::Scene;
use kvs_lesson::workbench::{TaskReply, Workbench};

/// Draws a scene before the reader has done anything, as SVG without styles. The size is in pixels. `None` if the scene
/// can't begin, or if the code of its lattice has an error.
pub fn first_picture(scene: &Rc<Scene>, width: u32, height: u32) -> Option<String> {
    if scene.header.lattice.is_some() {
        return draw_lattice(scene, width, height);
    }

    let reader = SimulatedReader::new(scene.clone()).ok()?;
    let playthrough = reader.playthrough();
    let drawing = if let Some(game) = playthrough.game() {
        figure::order::draw(game, width.into())
    } else if let Some(diagram) = playthrough.puzzle_diagram() {
        diagram.board().draw(width.into(), height.into())
    } else {
        let options = playthrough.stage_options(&reader.player);
        return Some(stage::to_bare_svg(
            &reader.player,
            &options,
            width.into(),
            height.into(),
        ));
    };

    let mut svg = String::new();
    drawing.root.print(&mut svg);
    Some(svg)
}

/// Draws a scene in which the reader writes a lattice. It executes the drawing task directly, without a worker.
fn draw_lattice(scene: &Scene, width: u32, height: u32) -> Option<String> {
    let task = Workbench::new(scene).ok()?.draw_task((width, height))?;
    let mut svg = None;
    let mut keep_picture = |reply| {
        if let TaskReply::Viewed(_, Ok(view)) = reply {
            svg = Some(view.svg);
        }
    };
    task.execute(&scene.library, &mut keep_picture).ok()?;
    svg
}
