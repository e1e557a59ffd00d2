//! Checks that `embed/first.html` is up to date. That file is the static front page that visitors see while the program
//! loads: the heading, a still picture of the puzzle, and the chapters of the book.
//!
//! `KVS_BLESS=1 cargo test -p kvs-web first_page` regenerates the file. Trunk copies it into `index.html`.

use std::fs;
use std::path::Path;

use kvs_draw::stage::{Interaction, Places, Stage};
use kvs_lesson::scene_words::SceneWords;

use super::{CHAPTERS, HEADLINE, LINKS, puzzle};
use crate::model::guide::GuidedPlayer;
use crate::model::test_library;

/// The size of the still picture, in pixels.
const PICTURE_WIDTH: f64 = 780.0;
const PICTURE_HEIGHT: f64 = 348.0;

fn first_page() -> String {
    let mut run = GuidedPlayer::from_start(&puzzle(test_library()), test_library().catalog());
    let _changes = run.begin([]).expect("it begins");
    let SceneWords {
        label,
        headline,
        reason,
        ..
    } = SceneWords::of_story(run.playthrough().expect("a scene"), &run.player);
    let options = run.stage_options();
    let stage = Stage::within(&Places::default(), &run.player, &options, PICTURE_WIDTH, PICTURE_HEIGHT);
    let mut picture = String::new();
    stage.draw(&Interaction::default()).print(&mut picture);
    let picture = picture.replace("><", ">\n<");
    let links = LINKS
        .map(|link| format!("<a href=\"{}\">{}</a>", link.href.replace('&', "&amp;"), link.title))
        .join("\n");

    format!(
        r##"<div class="page front">
<header class="top"><h1><a href="#">KVS Zoo</a></h1><nav aria-label="Site">
{links}
</nav><kvs-search></kvs-search></header>
<main>
<kvs-progress></kvs-progress>
<div class="page front-puzzle">
<h2>{HEADLINE}</h2>
<section class="scene"><div class="scene-box">
<header class="scene-words"><div><div>
<p class="scene-label">{label}</p><p class="scene-headline">{headline}</p><p class="scene-reason">{reason}</p>
</div></div></header>
<div class="scene-panes" data-front="stage"><div class="stage" inert><div class="canvas">{picture}</div></div></div>
<footer class="scene-bar"><p class="scene-time" id="loading" role="status">Loading the cluster…</p></footer>
</div></section>
</div>
{CHAPTERS}</main>
</div>
"##
    )
}

#[test]
fn the_first_page_has_the_texts_of_the_program() {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("embed/first.html");
    let page = first_page();
    if std::env::var_os("KVS_BLESS").is_some() {
        fs::write(&file, &page).expect("it is written");
    }
    let known = fs::read_to_string(&file).unwrap_or_default();
    assert!(
        known == page,
        "{} is out of date: KVS_BLESS=1 writes it again",
        file.display()
    );
}
