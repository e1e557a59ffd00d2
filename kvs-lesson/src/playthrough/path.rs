//! Decides how closely the stage follows the requests and faults of a scene.
//!
//! Whatever the reader causes plays round by round, as in the zoo. The author's passages have a pace and captions of
//! their own, so they only keep full tallies and highlight changes, unless the scene has the line `show path`.

use kvs_draw::hidden::hides_message;
use kvs_explain::rounds::Flight;
use kvs_player::{Following, Player};
use kvs_process::store::Figure;
use kvs_process::time::Time;

use super::{Pane, PassageState, Playthrough};
use crate::scene::{PassageText, Scene};

impl Playthrough {
    /// Returns how the author's passages are followed.
    pub(super) fn following(&self) -> Following {
        if self.scene.header.shows_path {
            Following::Rounds
        } else if self.puzzle.is_some() || self.scene.header.figure == Some(Figure::Load) {
            // Under load, no single request stands out, and looking ahead for one would take several frames.
            Following::Nothing
        } else {
            Following::Cards
        }
    }

    /// Lets the action that the reader is about to take play in rounds, if she watches it on the stage.
    pub(super) fn follow_reader(&self, player: &mut Player) {
        let panes = self.panes(self.scene.header.figure, false);
        let watches_figure = matches!(self.front_pane(&panes, None), Pane::Figure(_));
        if self.scene.plays_in_rounds() && !watches_figure {
            player.set_following(Following::Rounds);
        }
    }

    /// Whether the rounds are those that the author's words are about, so that their captions go below hers. They
    /// aren't once the reader has acted, or while the solution of a task plays.
    pub fn keeps_authors_words(&self) -> bool {
        let has_words = match self.current_passage().text {
            PassageText::None => false,
            PassageText::Task(_) => self.state != PassageState::Playing,
            PassageText::Say(_) | PassageText::Ask(_) => true,
        };
        self.scene.header.shows_path && has_words && !self.has_acted
    }

    /// Whether the caption of the current round is shown. It isn't if the author has hidden all that the round is
    /// about, or if the task is done.
    pub fn tells_round(&self, player: &Player) -> bool {
        let hidden = &self.scene.header.hidden;
        let is_hidden = |flight: &Flight| {
            let mut nodes = hidden.iter().filter_map(|name| player.names().node(name));
            hides_message(hidden, &flight.message) || nodes.any(|node| [flight.from, flight.to].contains(&node))
        };
        let Some(round) = player.round() else { return false };
        let is_visible = round.flights.is_empty() || !round.flights.iter().all(is_hidden);
        is_visible && (self.success.is_none() || self.scene.header.shows_path)
    }
}

impl Scene {
    /// Whether the reader's actions can play in rounds. They can't at a fixed speed, or amid random traffic.
    pub fn plays_in_rounds(&self) -> bool {
        let has_traffic = self
            .parts
            .iter()
            .any(|part| part.last().recording.has_traffic(Time::MAX));
        let has_own_pace = self.header.speed.is_some() || has_traffic;
        self.header.shows_path || !(has_own_pace || self.header.hides_stage() || self.header.listing.is_some())
    }
}

/// Whether the stage is playing rounds, and hasn't reached the end of the last one.
pub(super) fn has_rounds_left(player: &Player) -> bool {
    player.round().is_some()
}
