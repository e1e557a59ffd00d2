//! The part that a replica has in a rumor: a ring hasn't heard it, a disc with rays spreads it, and a plain disc has
//! stopped.

use kvs_layout::Icon;
use kvs_layout::cluster::Piece;
use kvs_process::process::NodeId;
use kvs_sim::schedule::CardChoices;

use crate::colors::{Hue, MUTED_HUE};
use crate::stage::rumor::{Rumor, RumorState};
use crate::stage::view::ClusterView;

pub(in crate::stage) fn words(state: RumorState) -> &'static str {
    match state {
        RumorState::Unheard => "hasn't heard",
        RumorState::Spreading => "spreads the rumor",
        // Beside a server's name, "stopped" alone would read like a crash.
        RumorState::Stopped => "stopped spreading",
    }
}

/// Returns the color of the client whose write the rumor is about.
pub(in crate::stage) fn hue(view: &ClusterView<'_>, rumor: &Rumor) -> Hue {
    let value = rumor.write.value.as_ref();
    value.map_or(MUTED_HUE, |value| view.hue_of_value(&rumor.write.key, value))
}

pub(in crate::stage) fn sign(view: &ClusterView<'_>, rumor: &Rumor, state: RumorState) -> Piece {
    match state {
        RumorState::Unheard => Piece::Icon(Icon::Ring, MUTED_HUE),
        RumorState::Spreading => Piece::Icon(Icon::Sun, hue(view, rumor)),
        RumorState::Stopped => Piece::Icon(Icon::Disc, hue(view, rumor)),
    }
}

/// Returns the sign for a server's card, unless it has no part in the rumor, or the author has chosen other fields.
pub(super) fn sign_of(view: &ClusterView<'_>, server: NodeId) -> Option<Piece> {
    if !view.options.cards.shows_field(CardChoices::RUMORS) {
        return None;
    }
    let rumor = view.rumor()?;
    Some(sign(view, rumor, rumor.state_of(server)?))
}
