//! Plays a scene without a browser, frame by frame.
//!
//! A [`SimulatedReader`] drives a [`Playthrough`] and its [`Player`] in the same way as the playground does. Durations
//! in this module are what a person in front of the screen would experience, not the time inside the simulation.
//! Nothing actually sleeps: waiting just computes the corresponding number of frames.

use std::rc::Rc;

use kvs_player::{Command, CommandError, Player};
use kvs_sim::Input;

use crate::playthrough::{PassageState, Playthrough, RunDiagram, SceneAction, Success};
use crate::puzzle::Attempt;
use crate::scene::Scene;
use crate::work::JobReport;

/// The time between two frames, at 25 frames per second.
pub const FRAME_MS: u32 = 40;
/// The longest that we expect a reader to wait for something to happen.
pub(super) const MAX_WAIT_MS: u32 = 60_000;

/// A stand-in for a person who plays a scene. An action returns an error if the playground would reject it.
pub struct SimulatedReader {
    /// Plays the simulated run that the reader is watching.
    pub player: Player,
    /// Simulates the browser's `prefers-reduced-motion` setting, with which each action takes a single frame.
    pub wants_reduced_motion: bool,
    playthrough: Playthrough,
}

impl SimulatedReader {
    /// Starts playing a scene.
    pub fn new(scene: Rc<Scene>) -> Result<Self, CommandError> {
        let (recording, _) = scene.first_run();
        let mut player = Player::new(recording.clone());
        // Scenes show anomalies on purpose, so the player must not pause when it finds one.
        player.set_pauses_at_violations(false);

        let mut playthrough = Playthrough::new(scene);
        let _changes = playthrough.begin(&mut player)?;
        Ok(Self {
            player,
            wants_reduced_motion: false,
            playthrough,
        })
    }

    /// The reader's progress through the scene.
    pub fn playthrough(&self) -> &Playthrough {
        &self.playthrough
    }

    /// The scene that is being played.
    pub fn scene(&self) -> Rc<Scene> {
        self.playthrough.scene().clone()
    }

    /// The reader's attempt at the scene's puzzle, or `None` if there is no puzzle.
    pub fn attempt(&self) -> Option<&Attempt> {
        self.playthrough.puzzle_diagram().and_then(RunDiagram::attempt)
    }

    /// Whether the reader has completed the task. Watching the author's solution doesn't count.
    pub fn has_won(&self) -> bool {
        self.playthrough.success() == Some(Success::Reader)
    }

    /// Uses one of the scene's controls, such as the "Next" button or a slider.
    pub fn perform(&mut self, action: SceneAction) -> Result<(), CommandError> {
        self.playthrough.perform(action, &mut self.player).map(drop)
    }

    /// Interacts with the picture of the cluster, for example to crash a server or cut a link.
    pub fn act(&mut self, input: Input) -> Result<(), CommandError> {
        self.playthrough
            .apply(Command::input(input), &mut self.player)
            .map(drop)
    }

    /// In a scene that plays round by round, plays the round at `position`.
    pub fn show_step(&mut self, position: usize) -> Result<(), CommandError> {
        self.playthrough
            .apply(Command::ShowRound(position), &mut self.player)
            .map(drop)
    }

    /// Gives the scene a report from a search that it has started. In the playground, such reports come from a web
    /// worker.
    pub fn report(&mut self, report: JobReport) {
        self.playthrough.report(report);
    }

    /// Plays frames until `condition` holds, or until the timeout. Returns whether the condition holds.
    pub fn watch(&mut self, timeout_ms: u32, condition: &mut dyn FnMut(&Self) -> bool) -> Result<bool, CommandError> {
        for _ in 0..timeout_ms / FRAME_MS {
            if condition(self) {
                return Ok(true);
            }
            self.play_frame()?;
        }
        Ok(condition(self))
    }

    /// Lets the scene play for the given time.
    pub fn wait(&mut self, duration_ms: u32) -> Result<(), CommandError> {
        self.watch(duration_ms, &mut |_| false).map(drop)
    }

    /// Lets the scene play until it ends or needs the reader's input, and returns its state. If that takes more than a
    /// minute, gives up and returns [`PassageState::Playing`].
    pub fn watch_passages(&mut self) -> Result<PassageState, CommandError> {
        self.watch(MAX_WAIT_MS, &mut |reader| {
            reader.playthrough.state() != PassageState::Playing
        })?;
        Ok(self.playthrough.state())
    }

    fn play_frame(&mut self) -> Result<(), CommandError> {
        // Unlike in a browser, a frame may take as long to compute as it needs.
        let mut has_time = || true;
        self.playthrough
            .advance(
                FRAME_MS.into(),
                self.wants_reduced_motion,
                &mut self.player,
                &mut has_time,
            )
            .map(drop)
    }
}
