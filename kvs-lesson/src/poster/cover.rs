//! The face of a poster that shows a scene before the reader has done anything. It gives away no answer.
//!
//! The cover leaves room for each part of the live scene. That only has to be about right, because the live picture
//! stretches or shrinks by the difference.

use std::rc::Rc;

use kvs_draw::figure;
use kvs_draw::markup::escape;
use kvs_draw::stage::{Interaction, Stage, StageOptions};
use kvs_player::Player;
use kvs_process::store::Figure;
use kvs_sim::schedule::SceneButton;

use super::html::{WIDE, div, image, image_for_taps, responsive, text};
use crate::author::SimulatedReader;
use crate::emphasis::without_markup;
use crate::playthrough::Pane;
use crate::scene::{FreezeFrame, PictureSize, Scene, StillKind};
use crate::scene_words::SceneWords;
use crate::workbench::lattice::LatticeView;
use crate::workbench::{TaskReply, Workbench};

/// The height of the picture in pixels. The style sheet scales it to the room that is left.
const HEIGHT: u32 = 390;

pub(super) fn render(scene: &Rc<Scene>) -> String {
    let all = SceneWords::all_of(scene);
    let first = all.first().cloned().unwrap_or_default();
    let words = [
        div("kvs-label", &escape(&first.label)),
        div("kvs-headline", &text(&first.headline)),
        div("kvs-reason", &text(&first.reason)),
    ];
    let head = format!(
        r#"<div class="kvs-head" data-longest="{}">{}</div>"#,
        escape(&longest(&all)),
        div("kvs-prompt", &words.concat())
    );
    let picture = div("kvs-picture", &first_picture(scene));
    let parts = parts(scene).join(" ");
    format!(r#"<div class="kvs-cover" data-parts="{parts}">{head}{picture}</div>"#)
}

/// Returns the longest of a scene's words, with a line for each paragraph. The cover leaves room for them.
fn longest(all: &[SceneWords]) -> String {
    let texts = all.iter().map(|words| {
        let answers = words.answers.join(" ");
        let mut lines = vec![&words.headline, &words.reason, &words.conclusion, &answers];
        lines.retain(|line| !line.is_empty());
        lines.iter().map(|line| without_markup(line) + "\n").collect::<String>()
    });
    texts.max_by_key(String::len).unwrap_or_default()
}

/// Names the parts of the live scene on which its height depends.
fn parts(scene: &Scene) -> Vec<&'static str> {
    let header = &scene.header;
    if header.has_workbench() {
        return vec!["workbench"];
    }
    if header.listing.is_some() {
        return vec!["listing"];
    }
    if scene.puzzle.is_some() {
        return vec!["puzzle"];
    }

    let mut parts = vec![scene.picture_size().into()];
    if let Some(figure) = header.figure {
        parts.extend(["figure", figure.name()]);
    }
    if !header.controls.is_empty() || !header.buttons.iter().all(SceneButton::is_single_request) {
        parts.push("controls");
    }
    parts
}

/// Returns an empty string if the scene can't begin. The author's checks report why.
fn first_picture(scene: &Rc<Scene>) -> String {
    match &scene.header.lattice {
        Some(lattice) if lattice.opens_on_order => return responsive(&|width| draw_lattice(scene, width)),
        Some(_) => return lattice_lanes(scene),
        None => {}
    }
    let Ok(reader) = SimulatedReader::new(scene.clone()) else {
        return String::new();
    };

    let playthrough = reader.playthrough();
    responsive(&|width| {
        if let Some(game) = playthrough.game() {
            return image_for_taps(figure::order::draw(game, width.into()).root);
        }
        if let Some(diagram) = playthrough.puzzle_diagram() {
            return image_for_taps(diagram.board().draw(width.into(), HEIGHT.into()).root);
        }
        let player = &reader.player;
        let options = playthrough.stage_options(player);
        let panes = playthrough.panes(scene.header.figure, false);
        match (playthrough.front_pane(&panes, None), scene.header.figure) {
            (Pane::Figure(figure), _) => draw_figure(figure, player, options, width),
            (_, Some(figure)) if scene.header.hides_stage() => draw_figure(figure, player, options, width),
            _ => {
                let height = stage_height(scene.picture_size(), width);
                let stage = Stage::new(player, &options, width.into(), height.into()).draw(&Interaction::default());
                if options.is_locked {
                    image(stage)
                } else {
                    image_for_taps(stage)
                }
            }
        }
    })
}

/// Returns about the height that the live stage has, because a stage that is scaled to it would look different.
fn stage_height(size: PictureSize, width: u32) -> u32 {
    match size {
        PictureSize::Row if width == WIDE => 150,
        PictureSize::Row | PictureSize::Lower | PictureSize::Low => 280,
        PictureSize::Usual | PictureSize::Tall => HEIGHT,
    }
}

fn draw_figure(figure: Figure, player: &Player, options: StageOptions, width: u32) -> String {
    let frame = FreezeFrame::new(player.recording(), player.now(), options);
    image(frame.draw(StillKind::Figure(figure), width.into(), HEIGHT.into()).root)
}

/// Draws the lattice of the scene's starting code. Returns an empty string if that code doesn't run yet.
pub(super) fn draw_lattice(scene: &Scene, width: u32) -> String {
    first_view(scene, width).map(|view| view.svg).unwrap_or_default()
}

/// Renders the timeline of a lattice before the first move: an empty lane for each replica, headed by its card.
fn lattice_lanes(scene: &Scene) -> String {
    let replicas = first_view(scene, WIDE).map(|view| view.replicas).unwrap_or_default();
    let lanes = replicas.iter().map(|replica| {
        let card = div("kvs-name", &escape(&replica.name)) + &escape(&replica.value.label);
        div("kvs-lane", &div("kvs-card", &card))
    });
    div("kvs-lanes", &lanes.collect::<String>())
}

fn first_view(scene: &Scene, width: u32) -> Option<Box<LatticeView>> {
    let mut first = None;
    let mut keep_view = |reply| {
        if let TaskReply::Viewed(_, Ok(view)) = reply {
            first = Some(view);
        }
    };
    let task = Workbench::new(scene).ok()?.draw_task((width, HEIGHT))?;
    task.execute(&scene.library, &mut keep_view).ok()?;
    first
}
