//! Draws simulated runs: a run and a moment go in, and shapes or SVG come out. Uses no web API.
//!
//! A [`Player`](player::Player) holds a run at a moment, with as much of its past as the figures show.
//! [`picture`] draws its cluster, and [`figure`] one idea of it: the logs, the votes, the ring, and so on.

pub mod command;
pub mod disk_view;
pub mod figure;
pub mod keyspace;
pub mod picture;
pub mod player;
mod selection;

pub use selection::Selection;
