//! Tests of the page that run without a browser.

#![allow(clippy::expect_used, clippy::panic, clippy::unwrap_used, reason = "tests may panic")]

mod anomalies;
mod arrows;
mod changed_links;
mod clerks;
mod code;
mod compare;
mod coverage;
mod damaged_input;
#[path = "../../tests/support/drawing.rs"]
#[expect(dead_code, reason = "no figures are tested here")]
mod drawing;
#[path = "../../tests/support/effort.rs"]
mod effort;
mod faults;
mod free_play;
mod glossary;
mod heavy_links;
mod links;
mod long_links;
mod long_runs;
mod names;
mod openings;
mod options;
mod page;
#[path = "../../tests/support/picture.rs"]
mod picture;
mod players;
mod scene_draft;
mod scene_preview;
mod scenes;
mod stored;
#[path = "../../tests/support/schedule.rs"]
mod support;
mod tour;
mod verdicts;
mod work;
mod zoo;

use std::sync::LazyLock;

use kvs_lesson::library::Library;

/// Returns all that tests can name: the built-in stores.
fn library() -> &'static Library {
    static LIBRARY: LazyLock<Library> = LazyLock::new(|| kvs_core::catalog::built_in().into());
    &LIBRARY
}
