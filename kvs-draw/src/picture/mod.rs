//! The picture of the cluster: its nodes, links and messages.

pub mod kinds;
pub mod layout;
pub mod markup;
pub mod scene;

use kvs_core::status::{StatusSnapshot, Term};
use layout::Layout;
use scene::SceneState;

use crate::player::Player;

/// The styles of exported pictures, with plain colors. `tests/scripts/styles.test.mjs` generates them.
const STYLES: &str = include_str!("../../styles/plain/picture.css");

/// Returns the color of the client, term or shard with this number. Its CSS class is this name after `f-`.
pub fn hue(number: u64) -> &'static str {
    ["hue0", "hue1", "hue2", "hue3", "hue4"][(number % 5) as usize]
}

/// Returns the picture as SVG text with its styles included, for use as an image.
pub fn to_styled_svg_string(player: &Player, width: f64, height: f64) -> String {
    let picture = to_svg_string(player, width, height);
    picture.replacen('>', &format!("><style><![CDATA[{STYLES}]]></style>"), 1)
}

/// Returns the picture as SVG text without styles.
pub fn to_svg_string(player: &Player, width: f64, height: f64) -> String {
    let layout = Layout::new(player.architecture(), width, height);
    let mut text = String::new();
    scene::scene(player, &layout, SceneState::default()).with("xmlns", "http://www.w3.org/2000/svg").print(&mut text);
    text
}

/// Returns the color of a term or view, or that of a ballot's proposer. The first one has the first hue.
pub(crate) fn hue_of_term(term: Term) -> &'static str {
    let number = match term {
        Term::Election(term) => term,
        Term::View(view) => view.into(),
        Term::Ballot(ballot) => ballot.proposer_id.into(),
    };
    hue(number + 4)
}

/// Returns the words that follow a server's role. They may be empty.
pub(crate) fn term_or_activity(status: &StatusSnapshot) -> String {
    match (status.term, status.activity) {
        (Some(term), _) => term.to_string(),
        (None, Some(activity)) => activity.to_string(),
        (None, None) => String::new(),
    }
}
