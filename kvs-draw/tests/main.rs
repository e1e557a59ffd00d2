//! Tests of the player, the figures and the stage.

#![allow(clippy::expect_used, clippy::panic, clippy::unwrap_used, reason = "tests may panic")]
#![cfg(not(target_arch = "wasm32"))]

mod board;
mod figures;
mod numbers;
mod order;
mod player;
mod stage;
mod stills;
#[path = "../../tests/support/schedule.rs"]
mod support;
