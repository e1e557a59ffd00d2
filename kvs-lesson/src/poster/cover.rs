//! The face of a poster that shows a scene before the reader has done anything. It gives away no answer.
//!
//! The cover leaves room for each part of the live scene. That only has to be about right, because the live picture
//! stretches or shrinks by the difference.

use std::cell::LazyCell;
use std::rc::Rc;

use kvs_draw::figure;
use kvs_draw::markup::escape;
use kvs_draw::stage::{Interaction, Places, Stage, StageOptions};
use kvs_player::{Command, Player};
use kvs_process::store::Figure;

use super::html::{WIDE, WIDTHS, div, image, image_for_taps, responsive, text};
use crate::author::SimulatedReader;
use crate::emphasis::without_markup;
use crate::playthrough::Pane;
use crate::scene::{FreezeFrame, Scene, StillKind};
use crate::scene_words::SceneWords;
use crate::workbench::lattice::LatticeView;
use crate::workbench::{TaskReply, Workbench};

/// The height of the picture in pixels. The style sheet scales it to the room that is left.
const HEIGHT: u32 = 390;
/// With a higher stage than this, in pixels, a frame may be higher than the window. So says `scene.css`, too.
const HIGH_STAGE_MIN: f64 = 360.0;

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
    let picture = first_picture(scene);
    let mut parts = parts(scene);
    if picture.stage_height > HIGH_STAGE_MIN {
        parts.push("high");
    }
    let parts = parts.join(" ");
    let picture = div("kvs-picture", &picture.html);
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
    if scene.has_controls() {
        parts.push("controls");
    }
    parts
}

/// The picture of a cover, in both widths.
#[derive(Default)]
struct Picture {
    html: String,
    /// The most pixels that the live stage needs, or 0 if its frame doesn't grow with it.
    stage_height: f64,
}

fn first_picture(scene: &Rc<Scene>) -> Picture {
    let mut picture = Picture::default();
    if let Some(lattice) = &scene.header.lattice {
        picture.html = if lattice.opens_on_order {
            responsive(&|width| draw_lattice(scene, width))
        } else {
            lattice_lanes(scene)
        };
        return picture;
    }
    // A scene that can't begin has no picture. The author's checks report why.
    let Ok(mut reader) = SimulatedReader::new(scene.clone()) else {
        return picture;
    };
    // A message that stands still finds a place where it covers nothing.
    let _changes = reader.player.apply(Command::Pause);

    let places = Places::default();
    let options = reader.playthrough().stage_options(&reader.player);
    let grows_with_stage = scene.puzzle.is_none() && !scene.header.has_workbench() && !scene.header.hides_stage();
    let height = if grows_with_stage { 0.0 } else { HEIGHT.into() };
    let mut rooms = String::new();
    for (class, width) in WIDTHS {
        let stage = LazyCell::new(|| Stage::within(&places, &reader.player, &options, width.into(), height));
        let image = draw_other_pane(&reader, &options, width).unwrap_or_else(|| draw_stage(&stage, &options));
        picture.html += &div(class, &image);
        if grows_with_stage {
            picture.stage_height = picture.stage_height.max(stage.least_height());
            rooms += &room(class, stage.least_height());
        }
    }
    picture.html += &rooms;
    picture
}

/// Keeps room with an empty picture, because a page's content security policy may forbid the attribute `style`.
fn room(class: &str, height: f64) -> String {
    format!(r#"<svg class="kvs-room {class}" width="0" height="{height}" aria-hidden="true"></svg>"#)
}

fn draw_stage(stage: &Stage<'_>, options: &StageOptions) -> String {
    let svg = stage.draw(&Interaction::default());
    if options.is_locked {
        image(svg)
    } else {
        image_for_taps(svg)
    }
}

/// Draws the pane that is in front when the scene begins, unless that is the stage.
fn draw_other_pane(reader: &SimulatedReader, options: &StageOptions, width: u32) -> Option<String> {
    let playthrough = reader.playthrough();
    if let Some(game) = playthrough.game() {
        return Some(image_for_taps(figure::order::draw(game, width.into()).root));
    }
    if let Some(diagram) = playthrough.puzzle_diagram() {
        return Some(image_for_taps(diagram.board().draw(width.into(), HEIGHT.into()).root));
    }
    let header = &reader.scene().header;
    let panes = playthrough.panes(header.figure, false);
    let figure = match playthrough.front_pane(&panes, None) {
        Pane::Figure(figure) => figure,
        _ if header.hides_stage() => header.figure?,
        _ => return None,
    };
    Some(draw_figure(figure, &reader.player, options.clone(), width))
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
