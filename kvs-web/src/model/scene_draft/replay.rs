//! Replays the steps of a storyboard as the zoo has shown them to the author.

use kvs_player::{Following, Player};
use kvs_process::time::Time;
use kvs_sim::Recording;
use kvs_sim::schedule::storyboard::{Storyboard, StoryboardStep};

/// The zoo's player for the steps of one storyboard. It goes on from one step to the next, instead of starting over.
pub(super) struct StepPlayer(Player);

impl StepPlayer {
    pub(super) fn new(storyboard: &Storyboard) -> Self {
        let Recording { config, seed, .. } = &storyboard.recording;
        let mut player = Player::new(Recording::new(config.clone(), *seed));
        player.set_following(Following::Rounds);
        player.set_stops_by_hand(true);
        Self(player)
    }

    /// Returns the player at the end of a step, without the inputs of later steps.
    pub(super) fn play(&mut self, storyboard: &Storyboard, step: &StoryboardStep) -> &mut Player {
        let mut so_far = storyboard.recording.clone();
        so_far.swap_tail(step.inputs.end, Vec::new());
        self.0.continue_to(so_far, step.end);
        &mut self.0
    }
}

/// Returns the time of a step's action, if it has one.
pub(super) fn start_of(step: &StoryboardStep, player: &Player) -> Option<Time> {
    let (at, _) = player.recording().inputs()[step.inputs.clone()].first()?;
    Some(at.time)
}
