//! Replays a step of a storyboard as the zoo has shown it to the author.

use kvs_player::{Command, Following, Player};
use kvs_process::time::Time;
use kvs_sim::Recording;
use kvs_sim::schedule::storyboard::{Storyboard, StoryboardStep};

/// Returns the zoo's player at the end of a step.
pub(super) fn play(storyboard: &Storyboard, step: &StoryboardStep) -> Player {
    let mut so_far = storyboard.recording.clone();
    so_far.swap_tail(step.inputs.end, Vec::new());
    let mut player = Player::new(Recording::new(so_far.config.clone(), so_far.seed));
    player.set_following(Following::Rounds);
    player.set_stops_by_hand(true);
    // Loading can't be refused, and no screen has to be updated.
    let _changes = player.apply(Command::Load(Box::new(so_far), step.end));
    player.finish_seek();
    player
}

/// Returns the time of a step's action, if it has one.
pub(super) fn start_of(step: &StoryboardStep, player: &Player) -> Option<Time> {
    let (at, _) = player.recording().inputs()[step.inputs.clone()].first()?;
    Some(at.time)
}
