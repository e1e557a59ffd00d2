//! The stage: the main picture of a run, with its servers, its clients (drawn as people), and their messages.
//!
//! A [`Stage`] is a moment of a run with its `Layout`, which knows where the nodes stand and where messages travel.
//! [`Gestures`] turns what a pointer does there into inputs for the run. `picture` puts the layers together, and each
//! layer has a module that draws it from a `Frame`: `ground`, `walls`, `links`, `servers`, `people` and `messages`.
//!
//! Rectangles are stored, and pills move. A card's text stays inside its card, and a pill stays on its route, which
//! passes behind no card. The few other texts, such as an author's notes, get their places from `Labels`.
//!
//! A still picture of a small cluster is instead selected by [`story`], and laid out by `kvs_layout`.
//!
//! Figures borrow two of its *pieces*, so that all pictures look alike: the `ServerCard` and the `Token`.
//!
//! The stage works for any protocol. It draws what it finds in each server's
//! [`ServerStatus`](kvs_process::status::ServerStatus), waits and values, and in the labels of messages.
//!
//! Public methods take and return CSS pixels. All other lengths are in *units*: a unit is a pixel on a small stage,
//! and more on a large one, so that type grows with the screen.

mod anomaly;
mod cluster;
mod frame;
mod gestures;
mod ground;
mod labels;
mod layout;
mod links;
pub mod menu;
mod messages;
mod offers;
mod options;
mod part;
mod people;
mod picture;
mod quorums;
mod rumor;
mod servers;
mod shapes;
mod speech;
pub mod story;
mod style;
mod timeouts;
mod token;
mod view;
mod walls;

use kvs_player::Player;
use kvs_process::store::ClusterConfig;

pub use self::anomaly::AnomalyHighlight;
pub use self::cluster::{Placement, Stage};
pub use self::gestures::{Gestures, takes_requests};
pub use self::options::{RequestButton, StageOptions};
pub use self::part::{Intent, StagePart};
pub use self::picture::Interaction;
pub(crate) use self::servers::ServerCard;
pub use self::speech::words_of_client;
pub(crate) use self::token::Token;
pub(crate) use self::view::entry_words;
pub use self::walls::Cuts;
pub use crate::geometry::Point;

/// Whether a store has so many servers that a narrow stage needs extra height to show their data.
pub fn is_crowded(config: &ClusterConfig) -> bool {
    config.servers > 6
}

/// Returns the stage as SVG text without styles.
pub fn to_bare_svg(player: &Player, options: &StageOptions, width: f64, height: f64) -> String {
    let mut text = String::new();
    let stage = Stage::new(player, options, width, height).draw(&Interaction::default());
    stage.with("xmlns", "http://www.w3.org/2000/svg").print(&mut text);
    text
}

/// Returns the stage as an SVG file with its styles.
pub fn to_svg(player: &Player, options: &StageOptions, width: f64, height: f64) -> String {
    let stage = Stage::new(player, options, width, height).draw(&Interaction::default());
    stage.into_svg_file(crate::STYLES)
}
