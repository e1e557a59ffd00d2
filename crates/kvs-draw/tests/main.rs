//! Tests of the figures and the stage.

#![allow(clippy::expect_used, clippy::panic, clippy::unwrap_used, reason = "tests may panic")]

#[path = "../../../tests/support/drawing.rs"]
mod drawing;
mod figures;
mod gestures;
mod keyspace;
#[path = "../../../tests/support/picture.rs"]
mod picture;
mod runs;
mod screen;
mod stage;
#[path = "../../../tests/support/schedule.rs"]
mod support;
