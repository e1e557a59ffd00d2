//! Supports scenes with the line `show path`, in which the stage follows a request through the cluster step by step.
//!
//! The player automatically follows each request that the reader sends. The author's requests are already in the
//! recording, so the scene has to point them out to the player.

use kvs_draw::player::Player;

use super::Playthrough;

impl Playthrough {
    /// Follows the author's latest request, unless it was sent before the current passage.
    pub(super) fn follow_author(&self, player: &mut Player) {
        let path = player.follow_last_call(player.now());
        if path.is_some_and(|path| path.called < self.current_passage().from) {
            player.stop_following();
        }
    }
}

/// Returns the index of the step that is shown, or `None` if the player isn't following a request.
pub(super) fn current_step(player: &Player) -> Option<usize> {
    player.followed().map(|followed| followed.step_index)
}

/// Whether the player follows a request that still has steps to show.
pub(super) fn has_steps_left(player: &Player) -> bool {
    player.followed().is_some_and(|followed| followed.step().is_some())
}
