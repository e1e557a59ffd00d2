//! The face of a poster that tells the author's whole run, in captioned panels like a comic strip.

use super::html::{NARROW, div, image, responsive, text};
use super::{BlockKind, cover};
use crate::scene::{FIRST_PASSAGE, FreezeFrame, Passage, Scene, ScenePart, Still, StillKind};

const FIGURE_HEIGHT: f64 = Still::DEFAULT_HEIGHT as f64;

pub(super) fn render(scene: &Scene, kind: BlockKind) -> String {
    if let Some(lattice) = &scene.header.lattice {
        // Such a scene has no run, so its start is all there is to show.
        let picture = responsive(&|width| cover::draw_lattice(scene, width));
        return div("kvs-story", &panel(&lattice.text, &picture));
    }

    let mut html = String::new();
    for (index, part) in scene.parts.iter().enumerate() {
        if index > 0 {
            let heading = if scene.has_other_ending() {
                "Another ending"
            } else {
                "With the fix"
            };
            html += &div("kvs-remark", heading);
        }
        html += &run(scene, part, kind);
    }
    if let Some(order) = scene.header.orders.last() {
        let solution = |width: u32| scene.solved_game(width.into()).map(|game| image(game.root));
        html += &panel(&order.text, &responsive(&|width| solution(width).unwrap_or_default()));
    }
    if let Some(rule) = &scene.header.rule {
        html += &div("kvs-remark", &text(rule));
    }
    div("kvs-story", &html)
}

/// Draws one of the scene's runs. A picture of the run's history is only needed once, at the end.
fn run(scene: &Scene, part: &ScenePart, kind: BlockKind) -> String {
    let pictures = match kind {
        BlockKind::Scene | BlockKind::Steps => scene.pictures(),
        BlockKind::Still => vec![scene.main_picture()],
    };
    let passages: Vec<&Passage> = part.passages[FIRST_PASSAGE..].iter().collect();
    let ending = FreezeFrame::of_scene(scene, part, part.last().to, &pictures);

    let (once, each_step): (Vec<_>, Vec<_>) = pictures.iter().partition(|picture| {
        let tells_whole_run = picture.shows_history() || scene.puzzle.is_some();
        passages.len() == 1 || (tells_whole_run && kind != BlockKind::Steps)
    });
    if each_step.is_empty() {
        let captions: Vec<&str> = passages.iter().filter_map(|passage| passage.text.as_str()).collect();
        return wide_panel(&captions.join(" "), &ending, &once);
    }

    let drawings = FreezeFrame::draw_passages(scene, &passages, &each_step, NARROW.into(), FIGURE_HEIGHT);
    let mut steps = String::new();
    for (passage, drawings) in passages.iter().zip(drawings) {
        let images: String = drawings.into_iter().map(|drawing| image(drawing.root)).collect();
        steps += &panel(passage.text.as_str().unwrap_or_default(), &images);
    }
    let mut html = div("kvs-steps", &steps);
    if !once.is_empty() {
        html += &wide_panel("", &ending, &once);
    }
    html
}

/// Returns a panel that takes the whole width. `caption` is Markdown, and may be empty.
pub(super) fn wide_panel(caption: &str, frame: &FreezeFrame<'_>, pictures: &[StillKind]) -> String {
    panel(caption, &responsive(&|width| draw(frame, pictures, width)))
}

fn panel(caption: &str, pictures: &str) -> String {
    div("kvs-panel", &(div("kvs-caption", &text(caption)) + pictures))
}

fn draw(frame: &FreezeFrame<'_>, pictures: &[StillKind], width: u32) -> String {
    let draw = |picture: &StillKind| frame.draw(*picture, width.into(), FIGURE_HEIGHT);
    pictures.iter().map(|picture| image(draw(picture).root)).collect()
}
