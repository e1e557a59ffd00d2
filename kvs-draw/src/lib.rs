//! Draws simulated runs: a run and a moment go in, and shapes or SVG come out. Uses no web API.
//!
//! A [`Player`](player::Player) holds a run at a moment, with as much of its past as the figures show.
//! [`stage`] draws its people, servers and messages, and [`figure`] one idea of it: the logs, the votes, the ring, and
//! so on. A [`report`] shows a run that fails as one HTML page.
//! A [`board`] is the picture of a puzzle or a failure, and [`order`] makes a game of a run's history.

// `wasm-pack test` selects this crate, too, but its tests are native.
#![cfg(not(all(any(test, doctest), target_arch = "wasm32")))]

pub mod board;
pub mod colors;
pub mod command;
pub mod disk_view;
pub mod figure;
mod geometry;
pub mod keyspace;
pub mod markup;
pub mod order;
pub mod player;
pub mod report;
mod selection;
pub mod stage;
mod text;

pub use selection::Selection;
