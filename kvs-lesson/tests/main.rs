//! Tests of the puzzles, the still pictures and the labs. Those of the book's scenes are in `book/code`.

#![allow(clippy::expect_used, clippy::panic, clippy::unwrap_used, reason = "tests may panic")]

mod attributes;
mod board;
#[path = "../../tests/support/drawing.rs"]
mod drawing;
#[path = "../../tests/support/effort.rs"]
mod effort;
mod expectations;
mod labs;
mod order;
mod posters;
mod stills;
#[path = "../../tests/support/schedule.rs"]
mod support;

use std::sync::LazyLock;

use kvs_lesson::library::Library;

/// Returns all that tests can name: the built-in stores.
fn library() -> &'static Library {
    static LIBRARY: LazyLock<Library> = LazyLock::new(|| kvs_core::catalog::built_in().into());
    &LIBRARY
}
