//! The methods of [`Playthrough`] that move from one [`Passage`] to the next, and keep the [`Player`] in sync.
//!
//! A passage is entered, played and ended. A caption plays as soon as it is entered. A question first waits for the
//! reader's answer, and a task plays only if the reader asks for the solution. When a passage ends, the scene enters
//! the next one, waits for "Next", or hands the run over to the reader.
//!
//! The way to a passage can be longer than the player's [work limit](Player::set_work_limit). Later frames then
//! continue the seek, and whatever depends on the state of the run waits for `Playthrough::arrive`.

use std::mem;

use kvs_player::{Changes, Command, CommandError, Following, Player};
use kvs_process::time::Time;
use kvs_sim::Recording;

use super::{PassageState, Playthrough, Success};
use crate::scene::{FIRST_PASSAGE, Passage, PassageText};
use crate::task::GoalChecker;

impl Playthrough {
    /// Starts the scene from the beginning, unless it has already begun.
    pub fn begin(&mut self, player: &mut Player) -> Result<Changes, CommandError> {
        if self.has_begun {
            return Ok(Changes::default());
        }
        self.has_begun = true;

        // A task may well be to make a request time out.
        player.set_pauses_when_stuck(self.scene.header.shows_path);
        if self.puzzle.is_some() {
            player.set_following(self.following());
            let (recording, end) = self.scene.first_run();
            return pause_at(recording, end, player);
        }
        self.restart(0, FIRST_PASSAGE, player)
    }

    /// Jumps to the end of the author's current run. Does nothing in a puzzle, or if the reader has taken control of
    /// the run.
    pub fn skip_to_end(&mut self, player: &mut Player) -> Result<Changes, CommandError> {
        let has_untouched_task = self.has_task() && !self.has_acted && self.success.is_none();
        let has_reader_taken_over = !self.is_locked() && !has_untouched_task;
        if self.puzzle.is_some() || has_reader_taken_over {
            return Ok(Changes::default());
        }

        let changes = self.play_last_passage(player)?;
        let ended = self.end_passage(player)?;
        Ok(changes.and(ended).and(self.finish_seek(player)?))
    }

    /// Takes the player to where the scene has sent it, however long that takes.
    pub fn finish_seek(&mut self, player: &mut Player) -> Result<Changes, CommandError> {
        let mut changes = Changes::default();
        while player.is_seeking() {
            player.finish_seek();
            changes = changes.and(Changes::TIME).and(self.arrive(player)?);
        }
        Ok(changes)
    }

    /// Does what had to wait for the end of a long seek.
    pub(super) fn arrive(&mut self, player: &mut Player) -> Result<Changes, CommandError> {
        let mut changes = match self.state {
            _ if !self.has_begun => Changes::default(),
            PassageState::Playing if player.now() >= self.current_passage().to => self.end_passage(player)?,
            PassageState::ReadersTurn if !self.has_acted && self.puzzle.is_none() => play_if_quiet(player)?,
            _ => Changes::PLAYBACK,
        };
        for inputs in mem::take(&mut self.early_actions) {
            changes = changes.and(self.apply(Command::Inputs(inputs), player)?);
        }
        Ok(changes)
    }

    /// Whether [`SceneAction::Previous`](super::SceneAction::Previous) leads anywhere.
    pub fn has_previous(&self) -> bool {
        self.has_begun && (self.has_acted || self.is_resolved() || self.previous_stop().is_some())
    }

    pub(super) fn go_to_previous(&mut self, player: &mut Player) -> Result<Changes, CommandError> {
        if self.has_acted {
            return self.take_back_action(player);
        }
        if self.is_resolved() {
            return self.restart(self.part, self.passage, player);
        }
        match self.previous_stop() {
            Some((part, passage)) => self.go_to_end_of(part, passage, player),
            None => Ok(Changes::default()),
        }
    }

    /// Whether the current question has been answered, or the current task has been shown.
    fn is_resolved(&self) -> bool {
        match self.current_passage().text {
            PassageText::Ask(_) => self.state != PassageState::Asking,
            PassageText::Task(_) => self.state == PassageState::Playing || self.success.is_some(),
            PassageText::None | PassageText::Say(_) => false,
        }
    }

    /// Returns the part and the passage at whose end the reader has last pressed "Next".
    fn previous_stop(&self) -> Option<(usize, usize)> {
        let earlier = (FIRST_PASSAGE..self.passage).rfind(|index| self.current_part().waits_after(*index));
        match earlier {
            Some(passage) => Some((self.part, passage)),
            None => Some((0, self.scene.parts[0].last_index())).filter(|(part, _)| *part < self.part),
        }
    }

    /// Shows the end of a caption, or else the question or the task of a passage.
    fn go_to_end_of(&mut self, part: usize, passage: usize, player: &mut Player) -> Result<Changes, CommandError> {
        let changes = self.restart(part, passage, player)?;
        if self.state == PassageState::Playing && self.passage == passage {
            return Ok(changes.and(self.end_passage(player)?));
        }
        Ok(changes)
    }

    /// Returns to the moment of the reader's last action, without that action. Her first one, or a changed setting, is
    /// taken back by restoring the author's run.
    fn take_back_action(&mut self, player: &mut Player) -> Result<Changes, CommandError> {
        let authors_passage = if self.is_at_task() {
            self.passage - 1
        } else {
            self.passage
        };
        let authors = self.current_part().passages[authors_passage].recording.inputs().len();
        let inputs = player.past_inputs();
        let time = inputs.last().map_or(Time::ZERO, |(at, _)| at.time);
        let kept = inputs.partition_point(|(at, _)| at.time < time);
        if kept <= authors {
            return self.go_to_end_of(self.part, self.passage, player);
        }

        let mut recording = player.recording().clone();
        recording.swap_tail(kept, Vec::new());
        self.success = None;
        self.feedback = None;
        self.advice = None;
        self.goal_checker = GoalChecker::default();
        pause_at(&recording, time, player)
    }

    /// Jumps to the last passage of the current run and plays it. If that passage is a task, this shows the author's
    /// solution.
    pub(super) fn play_last_passage(&mut self, player: &mut Player) -> Result<Changes, CommandError> {
        let changes = self.rewind(self.part, self.current_part().last_index(), player)?;
        Ok(changes.and(self.play_passage(player)?))
    }

    /// Starts one of the scene's parts at the given passage. Discards the reader's progress, except for the current
    /// ordering game and the experiment with the safety rules.
    pub(super) fn restart(
        &mut self,
        part: usize,
        passage: usize,
        player: &mut Player,
    ) -> Result<Changes, CommandError> {
        let changes = self.rewind(part, passage, player)?;
        Ok(changes.and(self.enter_passage(passage, player)?))
    }

    /// Like [`restart`](Self::restart), but leaves the player at the beginning of the run.
    fn rewind(&mut self, part: usize, passage: usize, player: &mut Player) -> Result<Changes, CommandError> {
        *self = Self {
            part,
            passage,
            has_begun: true,
            active_game: self.active_game.take(),
            experiment: self.experiment.take(),
            ..Self::new(self.scene.clone())
        };

        // What has happened before the reader looks gets no rounds, so don't simulate ahead for them.
        player.set_following(Following::Nothing);
        let recording = self.current_part().passages[passage - 1].recording.clone();
        let changes = player.apply(Command::Load(Box::new(recording), Time::ZERO))?;
        player.ignore_recorded_inputs();
        player.set_following(self.following());
        Ok(changes)
    }

    pub(super) fn enter_passage(&mut self, index: usize, player: &mut Player) -> Result<Changes, CommandError> {
        self.passage = index;
        self.chosen_answer = None;
        self.success = None;
        self.has_played_on = false;
        self.state = match self.current_passage().text {
            PassageText::None | PassageText::Say(_) => return self.play_passage(player),
            PassageText::Ask(_) => PassageState::Asking,
            PassageText::Task(_) => PassageState::ReadersTurn,
        };

        // Load the previous passage's recording. The recording of this passage would give away the answer to its
        // question or the solution to its task.
        let recording = &self.current_part().passages[index - 1].recording;
        let mut changes = pause_at(recording, self.current_passage().from, player)?;
        if self.state == PassageState::ReadersTurn {
            changes = changes.and(play_if_quiet(player)?);
        }
        Ok(changes)
    }

    /// Starts playing the author's statements of the current passage.
    pub(super) fn play_passage(&mut self, player: &mut Player) -> Result<Changes, CommandError> {
        self.state = PassageState::Playing;
        let Passage {
            recording,
            plays_from,
            to,
            ..
        } = self.current_passage();
        if plays_from >= to {
            return self.end_passage(player);
        }

        let changes = pause_at(recording, *plays_from, player)?;
        Ok(changes.and(player.apply(Command::Play)?))
    }

    /// Jumps to the end of the current passage, and enters the next one unless the scene stops here.
    pub(super) fn end_passage(&mut self, player: &mut Player) -> Result<Changes, CommandError> {
        let passage = self.current_passage();
        let mut changes = pause_at(&passage.recording, passage.to, player)?;
        if player.is_seeking() {
            self.state = PassageState::Playing;
            return Ok(changes);
        }

        if self.passage == self.current_part().last_index() {
            self.success = self.has_task().then_some(Success::Author);
            self.choose_result(Success::Author, player);
            self.state = if self.has_task() {
                PassageState::ReadersTurn
            } else {
                PassageState::End
            };
        } else if self.current_part().waits_after(self.passage) {
            self.state = PassageState::Waiting;
        } else {
            changes = changes.and(self.enter_passage(self.passage + 1, player)?);
        }
        Ok(changes)
    }
}

/// Sends the player to the time `at` in `recording`, and pauses.
fn pause_at(recording: &Recording, at: Time, player: &mut Player) -> Result<Changes, CommandError> {
    let command = if recording == player.recording() && at <= player.seek_limit() {
        Command::Seek(at)
    } else if recording.config == *player.config() {
        Command::Continue(Box::new(recording.clone()), at)
    } else {
        Command::Load(Box::new(recording.clone()), at)
    };
    let changes = player.apply(command)?;
    Ok(changes.and(player.apply(Command::Pause)?))
}

/// Starts playback if the cluster is quiet, and pauses otherwise. This is for the start of a task, where the reader may
/// want to prevent something that is under way.
pub(super) fn play_if_quiet(player: &mut Player) -> Result<Changes, CommandError> {
    player.apply(if !player.is_seeking() && player.is_quiet() {
        Command::Play
    } else {
        Command::Pause
    })
}
