//! The stage: the main picture of a run, with its servers, its clients (drawn as people), and their messages.
//!
//! A picture takes three steps. `story` selects what to say, without any pixels. `kvs_layout` gives all of that a
//! place, in the `arrangement` that suits the store and the room, and [`Places`] keeps it from one moment to the next.
//! `picture` then paints the layers of a [`Stage`], and adds what moves or takes clicks: `cards`, `links`, `walls` and
//! `messages`. [`Gestures`] turns what a pointer does there into inputs for the run.
//!
//! The stage works for any protocol. It draws what it finds in each server's
//! [`ServerStatus`](kvs_process::status::ServerStatus), waits and values, and in the labels of messages.
//!
//! Public methods take and return CSS pixels. All other lengths are in *units*: a unit is a pixel on a small stage,
//! and more on a large one, so that type grows with the screen.

mod anomaly;
mod arrangement;
mod cards;
mod clock;
mod cluster;
mod cuts;
mod detail;
mod dots;
mod frame;
mod gestures;
mod labels;
mod layout;
mod links;
pub mod menu;
mod message_words;
mod messages;
mod offers;
mod options;
mod part;
mod patterns;
mod picture;
mod pieces;
mod places;
mod plot;
mod quorums;
mod route;
mod rumor;
mod servers;
mod shapes;
mod story;
mod style;
mod timeouts;
mod topology;
mod view;
mod walls;

use kvs_player::Player;
use kvs_process::process::NodeId;

pub use self::anomaly::AnomalyHighlight;
pub use self::cluster::Stage;
pub use self::cuts::Cuts;
pub use self::gestures::{Gestures, takes_requests};
pub use self::options::{RequestButton, StageOptions};
pub use self::part::{Intent, StagePart};
pub use self::picture::{Interaction, Scenery};
pub(crate) use self::pieces::{ServerCard, Token};
pub use self::places::Places;
pub use self::plot::{Story, StoryRun};
use self::story::Speech;
use self::view::ClusterView;
pub(crate) use self::view::entry_words;
pub use crate::geometry::Point;

/// Returns the words on a client's card in one line: her latest request with its result, or a notification.
pub fn words_of_client(player: &Player, options: &StageOptions, client: NodeId) -> Option<String> {
    let speech = Speech::of(&ClusterView::new(player, options), client);
    (!speech.is_empty()).then(|| speech.to_string())
}

/// Returns the stage as SVG text without styles.
pub fn to_bare_svg(player: &Player, options: &StageOptions, width: f64, height: f64) -> String {
    let mut text = String::new();
    let stage = Stage::new(player, options, width, height).draw(&Interaction::default());
    stage.with("xmlns", "http://www.w3.org/2000/svg").print(&mut text);
    text
}

/// Returns the stage as an SVG file with its styles. Its cards are where a live stage would put them.
pub fn to_svg(player: &Player, options: &StageOptions, width: f64, height: f64) -> String {
    let stage = Stage::within(&Places::default(), player, options, width, height);
    stage.draw(&Interaction::default()).into_svg_file(crate::STYLES)
}
