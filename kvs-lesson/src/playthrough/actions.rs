//! The methods of [`Playthrough`] that handle what a reader does in a scene.
//!
//! The scene's own buttons and controls produce a [`SceneAction`]. The stage and the keyboard produce a [`Command`] for
//! the player, which is passed on only if the current passage allows it. Both return [`Changes`], from which the
//! playground knows what to redraw. `Changes` has no flag for the scene's own texts and panels, so a change to them is
//! reported as [`Changes::PLAYBACK`].
//!
//! Some actions only apply to certain scenes: those with a [puzzle](crate::puzzle), with [ordering
//! games](kvs_player::order), or with an [experiment](super::RuleExperiment), in which the reader switches off the
//! store's safety rules.

use kvs_player::order::OrderMove;
use kvs_player::{Changes, Command, CommandError, Player};
use kvs_process::store::ClusterConfig;
use kvs_sim::schedule::Control;

use super::passages::play_if_quiet;
use super::{ActiveGame, ExperimentAction, PassageState, Playthrough, RunDiagram, Success};
use crate::puzzle::Turn;
use crate::scene::FIRST_PASSAGE;
use crate::task::GoalChecker;
use crate::work::JobReport;

/// Something that a reader does with a scene's buttons and controls.
#[derive(Clone, Debug, PartialEq)]
pub enum SceneAction {
    /// Skips to the end of the passage if it is playing. Otherwise, goes on to whatever comes next: an ordering game, a
    /// passage, or the scene's second run.
    Next,
    /// Takes back the reader's last action, or else returns to the picture before the current one.
    Previous,
    /// Goes back to the beginning of the scene's first run.
    Back,
    /// Restarts the current run. Keeps the settings that the reader has chosen for a task, and the safety rules that
    /// the reader has switched on or off.
    Again,
    /// Shows a hint for the task.
    Hint,
    /// Plays the author's solution of the task.
    ShowMe,
    /// Chooses an answer, by its index.
    Answer(usize),
    /// Presses the button with this index in the scene's header.
    Press(usize),
    /// Experiments with the safety rules of the listing.
    Experiment(ExperimentAction),
    /// Makes a move in the puzzle, or uses one of its controls, such as undo.
    Turn(Turn),
    /// Makes a move in the ordering game.
    Order(OrderMove),
    /// Goes back from the stage to the first ordering game.
    Games,
    /// Changes a setting or moves a slider.
    SetControl {
        /// The index of the control in the scene's header.
        control: usize,
        /// The index of the new value.
        position: usize,
    },
}

impl Playthrough {
    /// Carries out an action. Does nothing if the scene doesn't currently offer it.
    pub fn perform(&mut self, action: SceneAction, player: &mut Player) -> Result<Changes, CommandError> {
        if self.puzzle.is_some() {
            return match action {
                SceneAction::Experiment(action) => self.act_in_experiment(action, player),
                SceneAction::Turn(turn) => Ok(self.take_turn(turn)),
                SceneAction::SetControl { control, position } => self.change_puzzle_setting(control, position, player),
                _ => Ok(Changes::default()),
            };
        }

        self.wants_hint = action == SceneAction::Hint;
        match action {
            SceneAction::Hint => {
                // Time alone may have closed a way to win.
                self.advice = None;
                self.update_advice(player);
                Ok(Changes::PLAYBACK)
            }
            SceneAction::Next => self.go_to_next(player),
            SceneAction::Previous => self.go_to_previous(player),
            SceneAction::Back => self.restart(0, FIRST_PASSAGE, player),
            SceneAction::Again => self.start_again(player),
            SceneAction::ShowMe if self.has_task() => self.play_last_passage(player),
            SceneAction::Answer(choice) => self.answer(choice, player),
            SceneAction::Press(button) if !self.is_locked() => self.press_button(button, player),
            SceneAction::SetControl { control, position } if !self.is_locked() => {
                self.move_control(control, position, player)
            }
            SceneAction::Experiment(action) => self.act_in_experiment(action, player),
            SceneAction::Games => self.open_game(0, player),
            SceneAction::Order(order_move) => {
                if let Some(active) = &mut self.active_game {
                    active.game.play(order_move);
                }
                Ok(Changes::default())
            }
            SceneAction::ShowMe | SceneAction::Press(_) | SceneAction::SetControl { .. } | SceneAction::Turn(_) => {
                Ok(Changes::default())
            }
        }
    }

    /// Executes a command from the stage or the keyboard. While the author's run plays, the reader can only pause and
    /// resume it.
    pub fn apply(&mut self, command: Command, player: &mut Player) -> Result<Changes, CommandError> {
        let may_play = !matches!(self.state, PassageState::Asking | PassageState::Waiting);
        match command {
            Command::Play | Command::Pause | Command::TogglePlay if may_play => player.apply(command),
            Command::ShowRound(_) if !self.is_locked() => {
                // The reader is stepping through the rounds. The player pauses at the end of the last one, so
                // check the goals now instead of waiting for another frame.
                let changes = player.apply(command)?;
                Ok(changes.and(self.check_task(player)))
            }
            // An input in the middle of a seek would discard the rest of the run.
            Command::Inputs(inputs) if !self.is_locked() && player.is_seeking() => {
                self.early_actions.push(inputs);
                Ok(Changes::default())
            }
            Command::Inputs(_) | Command::Continue(..) | Command::SetOption { .. } if !self.is_locked() => {
                if !matches!(command, Command::SetOption { .. }) {
                    self.follow_reader(player);
                }
                let changes = player.apply(command)?;
                self.record_action(changes);
                Ok(changes.and(player.apply(Command::Play)?))
            }
            _ => Ok(Changes::default()),
        }
    }

    /// Updates the playthrough after other code has changed the player without going through [`Self::apply`]. If the
    /// run now differs from the author's, the change counts as the reader's action, and the reader gets control.
    pub fn sync_with_player(&mut self, changes: Changes, player: &Player) {
        if changes.time {
            self.early_actions.clear();
        }

        // The player is still on the author's run if it has the recording of this passage or of the previous one. It
        // has the previous one while a question or a task waits for the reader.
        let passages = &self.current_part().passages[self.passage - 1..=self.passage];
        if !changes.recording || passages.iter().any(|passage| passage.recording == *player.recording()) {
            return;
        }

        if self.is_locked() {
            self.state = if self.is_at_task() {
                PassageState::ReadersTurn
            } else {
                PassageState::End
            };
        }
        self.record_action(changes);
    }

    /// Handles a report from the worker that searches for a failing run with the reader's choice of safety rules.
    pub fn report(&mut self, report: JobReport) {
        if let Some(experiment) = &mut self.experiment {
            experiment.report(report);
        }
    }

    /// Notes that the reader has changed the run. If the run was replaced, earlier checks of the goals no longer apply.
    fn record_action(&mut self, changes: Changes) {
        self.has_begun = true;
        self.has_acted = true;
        self.has_played_on = self.success.is_some() || self.chosen_answer.is_some();
        self.wants_hint = false;
        self.advice = None;
        if changes.run {
            self.goal_checker = GoalChecker::default();
            self.must_recheck_goals = true;
        }
    }

    fn go_to_next(&mut self, player: &mut Player) -> Result<Changes, CommandError> {
        if let Some(active) = &self.active_game {
            return self.open_game(active.index + 1, player);
        }
        if !self.has_next() {
            return Ok(Changes::default());
        }

        match self.state {
            PassageState::Playing => self.end_passage(player),
            PassageState::Waiting => self.enter_passage(self.passage + 1, player),
            _ => self.restart(self.part + 1, FIRST_PASSAGE, player),
        }
    }

    fn start_again(&mut self, player: &mut Player) -> Result<Changes, CommandError> {
        if let Some(experiment) = &self.experiment
            && experiment.config() != self.scene.config()
        {
            // Replay with the safety rules as the reader has set them. That leaves the player at the end of the run, so
            // rewind it afterward.
            let changes = self.replay_with(experiment.config().clone(), player)?;
            let start = self.scene.parts[0].passages[FIRST_PASSAGE].from;
            let rewound = player.apply(Command::Seek(start))?;
            return Ok(changes.and(rewound).and(player.apply(Command::Play)?));
        }

        let reader_config = player.config().clone();
        let author_config = &self.current_part().passages[0].recording.config;
        if self.state != PassageState::ReadersTurn || reader_config == *author_config {
            return self.restart(self.part, FIRST_PASSAGE, player);
        }

        // Go straight to the task, because the captions before it describe a run with the author's settings.
        let changes = self.restart(self.part, self.current_part().last_index(), player)?;
        let replayed = player.apply(Command::Reconfigure(Box::new(reader_config)))?;
        Ok(changes.and(replayed).and(play_if_quiet(player)?))
    }

    fn answer(&mut self, choice: usize, player: &mut Player) -> Result<Changes, CommandError> {
        let is_offered = self
            .text_below()
            .question
            .is_some_and(|question| choice < question.answers.len());
        if !is_offered || self.chosen_answer.is_some() {
            return Ok(Changes::default());
        }

        self.chosen_answer = Some(choice);
        if self.state == PassageState::Asking {
            self.play_passage(player)
        } else {
            Ok(Changes::PLAYBACK)
        }
    }

    /// Shows an ordering game. If `index` is past the last game, the stage plays the run that the games were about.
    fn open_game(&mut self, index: usize, player: &mut Player) -> Result<Changes, CommandError> {
        self.active_game = ActiveGame::start(&self.scene, index);
        self.restart(0, FIRST_PASSAGE, player)
    }

    /// Applies `turn` to the puzzle. If the puzzle is then won, records whether the reader's moves or the author's
    /// solution won it.
    fn take_turn(&mut self, turn: Turn) -> Changes {
        let Some(RunDiagram::Moves(attempt)) = &mut self.puzzle else {
            return Changes::default();
        };
        let credit = match turn {
            Turn::ShowMe => Some(Success::Author),
            Turn::Move(_) | Turn::Exchange(_) | Turn::Restore(_) => Some(Success::Reader),
            _ => self.success,
        };

        attempt.take(turn);
        if attempt.is_won() {
            self.success = credit;
            if credit == Some(Success::Reader) {
                self.attack = attempt.play().moves().skip(attempt.setup_len()).cloned().collect();
            }
        }
        Changes::PLAYBACK
    }

    /// Changes an option of the puzzle's store, and replays the reader's moves with the new value.
    fn change_puzzle_setting(
        &mut self,
        control: usize,
        position: usize,
        player: &mut Player,
    ) -> Result<Changes, CommandError> {
        let Some(RunDiagram::Moves(attempt)) = &mut self.puzzle else {
            return Ok(Changes::default());
        };
        let Some(Control::Setting(setting)) = self.scene.header.controls.get(control) else {
            return Ok(Changes::default());
        };
        let Some(value) = setting.values.get(position) else {
            return Ok(Changes::default());
        };

        let mut config = attempt.play().runner().config().clone();
        config.set(setting.option, value)?;
        config.validate()?;
        attempt.replay_with(&config);

        // An on/off option may be a safety rule that also has a switch in the listing. Keep that switch in sync.
        if matches!(value.as_str(), "on" | "off") {
            return self.act_in_experiment(ExperimentAction::Switch(setting.option, value == "on"), player);
        }
        Ok(Changes::PLAYBACK)
    }

    /// Passes `action` on to the `RuleExperiment`. If the action switches a safety rule on or off, replays the scene
    /// with the new configuration.
    fn act_in_experiment(&mut self, action: ExperimentAction, player: &mut Player) -> Result<Changes, CommandError> {
        let Some(experiment) = &mut self.experiment else {
            return Ok(Changes::PLAYBACK);
        };
        let old_config = experiment.config().clone();
        experiment.perform(action)?;
        let new_config = experiment.config().clone();
        if new_config == old_config {
            Ok(Changes::PLAYBACK)
        } else {
            self.replay_with(new_config, player)
        }
    }

    /// Replays the scene with another configuration: the reader's moves in a puzzle, or else the author's first run.
    fn replay_with(&mut self, config: ClusterConfig, player: &mut Player) -> Result<Changes, CommandError> {
        if let Some(RunDiagram::Moves(attempt)) = &mut self.puzzle {
            attempt.replay_with(&config);
            return Ok(Changes::PLAYBACK);
        }

        // Load the author's whole run, and go to its end. `Reconfigure` then replays it with the new configuration.
        let restarted = self.restart(0, self.scene.parts[0].last_index(), player)?;
        let ended = self.end_passage(player)?.and(self.finish_seek(player)?);

        // The author's notes only apply to the original configuration. If `config` differs from it, setting `has_acted`
        // hides them.
        self.has_acted = config != *player.config();
        let replayed = player.apply(Command::Reconfigure(Box::new(config)))?;
        Ok(restarted.and(ended).and(replayed))
    }
}
