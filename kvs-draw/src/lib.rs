//! Draws simulated runs: a run and a moment go in, and shapes or SVG come out. Uses no web API.
//!
//! A [`Player`](kvs_player::Player) holds the run at that moment. The pictures are trees of [`markup`] elements:
//!
//! - [`stage`] draws the cluster, with its clients, servers and messages.
//! - [`figure`] draws one aspect of the run, such as the logs, the votes or the hash ring.
//! - [`board`] shows a puzzle or a failing run step by step, and [`report`] exports a failing run as an HTML page.

pub mod board;
pub mod colors;
pub mod disk_view;
pub mod figure;
mod geometry;
pub mod keyspace;
pub mod markup;
pub mod milestones;
pub mod report;
mod selection;
pub mod stage;
mod text;

pub use selection::Selection;
