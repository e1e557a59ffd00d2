//! Supports scenes with the line `show path`, in which the stage follows a request through the cluster step by step.
//!
//! The player automatically follows each request that the reader sends. The author's requests are already in the
//! recording, so the scene has to point them out to the player.

use kvs_player::Player;

use super::Playthrough;

impl Playthrough {
    /// Makes the stage show the path of the author's latest request, unless that request was sent before the current
    /// passage.
    pub(super) fn follow_author(&self, player: &mut Player) {
        let path = player.follow_last_call(player.now());
        if path.is_some_and(|path| path.called < self.current_passage().from) {
            player.stop_following();
        }
    }
}

/// Returns the index of the step that the stage shows on a request's path, or `None` if it isn't showing a path.
pub(super) fn current_step(player: &Player) -> Option<usize> {
    player.followed().map(|followed| followed.step_index)
}

/// Whether the stage is showing the path of a request, and hasn't reached the end of that path yet.
pub(super) fn has_steps_left(player: &Player) -> bool {
    player.followed().is_some_and(|followed| followed.step().is_some())
}
