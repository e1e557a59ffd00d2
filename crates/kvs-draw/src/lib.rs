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
pub mod hidden;
pub mod keyspace;
pub mod markup;
pub mod milestones;
mod placer;
pub mod report;
mod selection;
mod sheet;
pub mod stage;
mod text;
mod vocabulary;

pub use geometry::floor_to_usize;
pub use selection::Selection;

/// The style sheet of exported pictures, with its colors written out. `tests/scripts/styles.test.mjs` generates it.
pub const STYLES: &str = concat!(
    include_str!("../styles/plain/stage.css"),
    include_str!("../styles/plain/sheet.css"),
    include_str!("../styles/plain/figures.css")
);

/// The style sheet of pictures in a web page, which follows its light or dark theme.
pub const THEMED_STYLES: &str = concat!(
    include_str!("../styles/stage.css"),
    include_str!("../styles/sheet.css"),
    include_str!("../styles/figures.css")
);
