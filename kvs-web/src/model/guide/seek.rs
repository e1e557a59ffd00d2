//! The methods with which a [`GuidedPlayer`] suspends or finishes a seek that takes several frames.

use kvs_player::{Changes, CommandError};

use super::GuidedPlayer;

impl GuidedPlayer {
    /// Leaves the rest of a scene's seek for the reader's next action. A scene can't give up a seek, because its words
    /// and its goals are about the destination.
    pub(crate) fn suspend_seek(&mut self) -> Changes {
        self.is_seek_suspended = self.player.is_seeking();
        Changes::PLAYBACK
    }

    /// Whether a scene waits for the reader on its way to another moment.
    pub fn is_seek_suspended(&self) -> bool {
        self.is_seek_suspended
    }

    /// Takes a newly opened run to its first moment, however long that takes. A scene then begins to play.
    pub(crate) fn finish_opening(&mut self) -> Result<Changes, CommandError> {
        if let Some((playthrough, player)) = self.scene_mut() {
            return playthrough.finish_seek(player);
        }
        self.player.finish_seek();
        Ok(Changes::TIME)
    }
}
