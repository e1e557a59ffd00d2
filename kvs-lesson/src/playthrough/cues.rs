//! The methods of [`Playthrough`] that decide which of the author's notes are visible.
//!
//! Each is a [`Cue`] that takes effect at some time in a passage. Notes describe the author's run, so
//! they disappear as soon as the reader changes it.

use std::iter;

use kvs_draw::figure::FigureNote;
use kvs_draw::stage::StageOptions;
use kvs_player::Player;
use kvs_process::process::NodeId;
use kvs_process::time::Time;

use super::{PassageState, Playthrough, Success};
use crate::scene::{Cue, FIRST_PASSAGE, notes_until};

impl Playthrough {
    /// Returns the options for drawing the stage, including the notes that are currently visible.
    pub fn stage_options(&self, player: &Player) -> StageOptions {
        let options = if self.has_acted {
            self.scene.stage_options(player, &mut iter::empty())
        } else {
            self.scene.stage_options(player, &mut self.past_cues(player.now()))
        };
        StageOptions {
            is_locked: self.is_locked(),
            run: self.part,
            height_max: Some(self.scene.stage_height_max()),
            has_fixed_room: self.scene.header.has_workbench(),
            ..self.with_guidance(options, player)
        }
    }

    /// Returns the clients that make a request anywhere in the author's current run.
    pub fn requesting_clients(&self) -> &[NodeId] {
        &self.current_part().requesting_clients
    }

    /// Returns when the setup of the current run ends.
    pub fn setup_end(&self) -> Time {
        self.current_part().passages[FIRST_PASSAGE].from
    }

    /// Returns the author's notes so far, unless the reader has changed the run.
    pub fn figure_notes(&self, now: Time) -> Vec<FigureNote<'_>> {
        if self.has_acted {
            return Vec::new();
        }
        let shown = self.passage + usize::from(self.shows_author_run());
        notes_until(&self.current_part().passages[..shown], now)
    }

    /// Returns the cues of the current passage that have taken effect by `now`, oldest first.
    pub(super) fn past_cues(&self, now: Time) -> impl Iterator<Item = &Cue> {
        let shows_author_run = self.shows_author_run();
        self.current_passage()
            .cues
            .iter()
            .filter(move |cue| cue.is_initial || (shows_author_run && cue.at <= now))
    }

    /// Whether the statements of the current passage are playing, or have played.
    fn shows_author_run(&self) -> bool {
        match self.state {
            PassageState::Asking => false,
            PassageState::ReadersTurn => self.success == Some(Success::Author),
            PassageState::Playing | PassageState::Waiting | PassageState::End => true,
        }
    }
}
