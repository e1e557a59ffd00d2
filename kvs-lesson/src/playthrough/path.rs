//! Following requests in a scene with the line `show path`.
//!
//! The player follows each request of the reader by itself. The author's requests are already in the recording, so the
//! scene has to point them out.

use kvs_draw::player::Player;

use super::Playthrough;

impl Playthrough {
    /// Follows the author's latest request, unless it was sent before the current passage.
    pub(super) fn follow_author(&self, player: &mut Player) {
        let path = player.follow_last_call(player.now());
        if path.is_some_and(|path| path.called < self.current().from) {
            player.stop_following();
        }
    }
}

/// Returns the index of the step that is shown. None if the player follows no request.
pub(super) fn position(player: &Player) -> Option<usize> {
    player.followed().map(|followed| followed.position)
}

/// Whether the player follows a request that still has steps to show.
pub(super) fn is_on_step(player: &Player) -> bool {
    player.followed().is_some_and(|followed| followed.step().is_some())
}
