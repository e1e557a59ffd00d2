//! The methods of [`Playthrough`] that advance a scene's run on each animation frame.
//!
//! The author's passages play at a precomputed [`Pace`](crate::scene::Pace). Once the reader is in control, the run
//! plays at the player's speed, unless the scene sets a fixed one. For readers who prefer reduced motion, nothing is
//! animated: the run jumps to the end of the passage, or to the next [quiet](Player::is_quiet) moment.

use kvs_player::{Changes, Command, CommandError, Player};
use kvs_process::time::Span;

use super::{PassageState, Playthrough, path};
use crate::scene::Passage;
use crate::task::fixed_speed;

/// With reduced motion, how much simulated time [`Playthrough::jump`] waits for something to happen.
const JUMP_WAIT: Span = Span::from_secs(1);
/// The most simulated time of a jump. A client that is cut off may retry for minutes, and the reader has to act before
/// it gives up.
const JUMP_TIME_MAX: Span = Span::from_secs(15);
/// The maximum number of points in time that `Playthrough::jump` steps through while it waits for the run to become
/// quiet. A run under load never does.
const JUMP_INSTANTS_MAX: u32 = 2_000;
/// The most work of a jump, for runs in which a single instant has many events or heavy ones.
const JUMP_WORK_MAX: u64 = 20_000;

impl Playthrough {
    /// Advances the run by one frame, and checks the task.
    ///
    /// `elapsed_ms` is the real time since the last frame. The simulation stops early when `has_time` returns false.
    /// If the scene's texts change, the result includes [`Changes::PLAYBACK`].
    pub fn advance(
        &mut self,
        elapsed_ms: f64,
        reduces_motion: bool,
        player: &mut Player,
        has_time: &mut dyn FnMut() -> bool,
    ) -> Result<Changes, CommandError> {
        let changes = if player.is_seeking() {
            self.continue_seek(player, has_time)?
        } else if self.active_game.is_some() || self.puzzle.is_some() {
            // An ordering game or a puzzle is shown in place of the stage, so there is nothing to animate.
            return player.apply(Command::Pause);
        } else if player.is_playing() {
            self.play_frame(elapsed_ms, reduces_motion, player, has_time)?
        } else {
            Changes::default()
        };
        Ok(changes.and(self.check_task(player)))
    }

    fn continue_seek(
        &mut self,
        player: &mut Player,
        has_time: &mut dyn FnMut() -> bool,
    ) -> Result<Changes, CommandError> {
        // Frames give up on an overloaded run, but the author's is known to come to an end.
        if player.is_overloaded() && !self.has_acted {
            return self.finish_seek(player);
        }
        let changes = player.advance_by(Span::ZERO, has_time);
        if player.is_seeking() {
            return Ok(changes);
        }
        Ok(changes.and(self.arrive(player)?))
    }

    fn play_frame(
        &mut self,
        elapsed_ms: f64,
        reduces_motion: bool,
        player: &mut Player,
        has_time: &mut dyn FnMut() -> bool,
    ) -> Result<Changes, CommandError> {
        match self.state {
            PassageState::Asking | PassageState::Waiting => player.apply(Command::Pause),
            PassageState::Playing => {
                let mut changes = self.play_author_frame(elapsed_ms, player, has_time);
                if reduces_motion || player.now() >= self.current_passage().to {
                    changes = changes.and(self.end_passage(player)?);
                }
                Ok(changes)
            }
            PassageState::ReadersTurn | PassageState::End if reduces_motion => self.jump(player),
            PassageState::ReadersTurn | PassageState::End => {
                let span = match fixed_speed(&self.scene.header) {
                    Some(speed) => speed.simulated_time(elapsed_ms),
                    None => player.simulated_time(elapsed_ms),
                };
                Ok(player.advance_by(span, has_time))
            }
        }
    }

    /// Advances the author's run by one frame, but not beyond the end of the passage.
    fn play_author_frame(&self, elapsed_ms: f64, player: &mut Player, has_time: &mut dyn FnMut() -> bool) -> Changes {
        let Passage { plays_from, to, .. } = *self.current_passage();
        // While the stage plays rounds, the player sets the speed.
        let span = if path::has_rounds_left(player) {
            player.simulated_time(elapsed_ms).min(to.since(player.now()))
        } else {
            self.current_part()
                .pace
                .simulated_time(plays_from..to, player.now(), elapsed_ms)
        };
        player.advance_by(span, has_time)
    }

    /// Skips ahead until something has happened and the run is quiet again, and pauses.
    fn jump(&mut self, player: &mut Player) -> Result<Changes, CommandError> {
        // Without motion, rounds would only be skipped.
        player.set_following(self.following());
        if path::has_rounds_left(player) {
            return player.apply(Command::Skip);
        }

        let deadline = player.now() + JUMP_WAIT;
        let time_limit = player.now() + JUMP_TIME_MAX;
        let work_limit = player.work() + JUMP_WORK_MAX;
        let mut was_busy = false;
        let mut changes = player.apply(Command::Pause)?;
        changes = changes.and(self.check_task(player));

        // The goals may hold only briefly, so check them at every instant.
        for _ in 0..JUMP_INSTANTS_MAX {
            let is_quiet = player.is_quiet();
            let is_at_limit = player.work() >= work_limit || player.now() >= time_limit;
            if is_at_limit || (is_quiet && (was_busy || player.now() >= deadline)) {
                break;
            }
            was_busy |= !is_quiet;

            let next_instant = player.next_instant().unwrap_or(deadline).max(player.now());
            let target = if is_quiet {
                next_instant.min(deadline)
            } else {
                next_instant
            };
            changes = changes.and(player.apply(Command::Seek(target))?);
            player.continue_seek_within(JUMP_WORK_MAX);
            changes = changes.and(self.check_task(player));
        }
        Ok(changes)
    }
}
