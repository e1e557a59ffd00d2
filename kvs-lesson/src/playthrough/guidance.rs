//! The methods of [`Playthrough`] that tell the playground when to offer help, and when to hold it back.
//!
//! A reader who hasn't started on a task may need a prompt. On the other hand, an explanation that appears too early
//! would give away the solution to a task or the answer to a question.

use std::iter;

use kvs_draw::stage::StageOptions;
use kvs_player::Player;
use kvs_sim::{Input, Links};

use super::{PassageState, Playthrough, Success};
use crate::prompt::Prompt;
use crate::scene::{Passage, PassageText};
use crate::solution::{Progress, instruction, takes_step};
use crate::words::sentence;

impl Playthrough {
    /// Whether the run is paused at the start of a task, waiting for the reader's first action.
    pub fn waits_for_action(&self, player: &Player) -> bool {
        let is_at_start = player.now() == self.current_passage().from;
        self.is_task_open() && !self.has_acted && is_at_start && !player.is_playing()
    }

    /// Whether the reader has acted on her task, and the run has paused while requests are still under way.
    pub fn waits_for_time(&self, player: &Player) -> bool {
        let is_paused = !player.is_playing() && !player.is_seeking();
        let is_under_way = || player.recording().has_traffic(player.now()) || !player.is_quiet();
        self.is_task_open() && self.has_acted && is_paused && is_under_way()
    }

    /// Whether the reader has let the run reach the time of the first input in the author's solution without doing
    /// anything.
    pub fn needs_action_first(&self, player: &Player) -> bool {
        if !self.is_task_open() || self.has_acted {
            return false;
        }
        let first_input = self.current_passage().recording.inputs().get(player.inputs_done());
        first_input.is_some_and(|(moment, _)| moment.time <= player.now())
    }

    /// Whether the current run has a question that the reader has yet to answer. If so, explaining an anomaly could
    /// give the answer away.
    pub fn has_unanswered_question(&self) -> bool {
        let part = self.current_part();
        let has_answered = self.chosen_answer.is_some();

        let first_unanswered = if has_answered { self.passage + 1 } else { self.passage };
        if part.passages[first_unanswered..]
            .iter()
            .any(|passage| matches!(passage.text, PassageText::Ask(_)))
        {
            return true;
        }

        let has_answered_last_question = has_answered && self.is_at_task();
        part.last_question.is_some() && !has_answered_last_question
    }

    /// Whether the book's caption for this scene can be shown. That caption describes how the author's first run ends,
    /// so it would give away an open task or question, and could contradict any other run.
    pub fn may_show_book_caption(&self) -> bool {
        let shows_author_run = match self.attempt() {
            Some(attempt) => attempt.is_won(),
            None => self.part == 0 && !self.has_acted,
        };
        let is_solved = !self.has_task() || self.success == Some(Success::Author);
        shows_author_run && is_solved && self.active_game.is_none() && !self.has_unanswered_question()
    }

    /// Whether the reader still needs to partition the network: the author's solution to the open task does so, but no
    /// link is currently cut.
    pub fn awaits_partition(&self, player: &Player) -> bool {
        if !self.is_task_open() || player.world().cuts().next().is_some() {
            return false;
        }

        let Passage { recording, from, .. } = self.current_passage();
        let splits_cluster = |input: &Input| {
            let Input::Cut(Links::Between(sides)) = input else {
                return false;
            };
            let nodes = sides.concat();
            recording.config.server_ids().all(|server| nodes.contains(&server))
        };
        recording
            .inputs()
            .iter()
            .any(|(moment, input)| moment.time >= *from && splits_cluster(input))
    }

    /// Returns the next step of the author's solution to the open task, unless the reader has done something else,
    /// or must change a setting.
    pub fn next_step(&self, player: &Player) -> Option<Input> {
        if !self.is_task_open() || self.needs_other_setting(player) {
            return None;
        }
        let solution = self.solution();
        let progress = self.progress(&solution, player);
        let step = progress.remaining.first()?;
        (progress.is_on_track || !self.has_acted).then(|| step.clone())
    }

    /// Words a step of the solution as an [`instruction`]. A write is named after its button, if that has a label.
    pub(super) fn instruction(&self, step: &Input, player: &Player) -> Option<String> {
        if let Input::Call { client, call } = step
            && call.op.is_write()
            && let options = self.scene.stage_options(player, &mut iter::empty())
            && let Some((_, button)) = options
                .buttons_of(*client)
                .find(|(_, button)| button.call.op == call.op)
            && let Some(label) = &button.label
        {
            return Some(format!("press {}'s button “{label}”", player.names().name(*client)));
        }
        instruction(step, player.names())
    }

    /// Returns a hint for the open task: at first the author's, and then the next step of her solution.
    pub fn hint(&self, player: &Player) -> Option<String> {
        if !self.is_task_open() {
            return None;
        }
        let authors = Prompt::parse(self.text_above().task?).hint;
        let step = if self.needs_other_setting(player) {
            Some("change a setting".into())
        } else {
            self.next_step(player).and_then(|step| self.instruction(&step, player))
        };
        let step = step.map(|step| sentence(&step));
        if self.has_acted {
            step.or(authors)
        } else {
            authors.or(step)
        }
    }

    /// Offers the kinds of faults that the open task needs, and marks one move. At first, that is the first request of
    /// the solution, which gives away no trick. After a hint, it is the next step.
    pub(super) fn with_guidance(&self, mut options: StageOptions, player: &Player) -> StageOptions {
        if !self.is_task_open() {
            return options;
        }
        options.authors_moves = self.solution();
        let is_request = |input: &&Input| matches!(input, Input::Call { .. });
        if self.wants_hint {
            options.marked_move = self.next_step(player);
        } else if !self.has_acted {
            options.marked_move = options.authors_moves.iter().find(is_request).cloned();
        }
        if let Some(step) = &options.marked_move {
            let inputs: Vec<Input> = options.buttons.iter().map(|button| button.input(player)).collect();
            let exact = inputs.iter().position(|input| input == step);
            options.marked_button = exact.or(inputs.iter().position(|input| takes_step(input, step)));
        }
        options
    }

    /// Returns the hint if the reader has asked for it.
    pub(crate) fn shown_hint(&self, player: &Player) -> Option<String> {
        if self.wants_hint { self.hint(player) } else { None }
    }

    /// Returns the inputs of the author's solution to the current passage.
    pub(super) fn solution(&self) -> Vec<Input> {
        let inputs = self.current_passage().recording.inputs().iter();
        inputs
            .skip(self.inputs_before_passage())
            .map(|(_, input)| input.clone())
            .collect()
    }

    /// Returns how far the reader has come in `solution`.
    pub(super) fn progress<'a>(&self, solution: &'a [Input], player: &Player) -> Progress<'a> {
        let actions = player.past_inputs().iter().skip(self.inputs_before_passage());
        Progress::new(solution, actions.map(|(_, input)| input))
    }

    /// Whether the author's solution changes a setting, and the reader has yet to change any.
    fn needs_other_setting(&self, player: &Player) -> bool {
        let setup = &self.current_part().passages[self.passage - 1].recording.config;
        self.current_passage().recording.config != *setup && player.config() == setup
    }

    fn inputs_before_passage(&self) -> usize {
        self.current_part().passages[self.passage - 1].recording.inputs().len()
    }

    fn is_task_open(&self) -> bool {
        self.state == PassageState::ReadersTurn && self.success.is_none()
    }
}
