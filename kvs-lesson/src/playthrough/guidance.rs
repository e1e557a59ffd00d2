//! The methods of [`Playthrough`] that tell the playground when to offer help, and when to hold it back.
//!
//! A reader who hasn't started on a task may need a prompt. On the other hand, an explanation that appears too early
//! would give away the solution to a task or the answer to a question.

use kvs_draw::stage::StageOptions;
use kvs_player::Player;
use kvs_sim::{Input, Links};

use super::miss::START_OVER;
use super::{PassageState, Playthrough, Success};
use crate::prompt::Prompt;
use crate::scene::{Passage, PassageText};
use crate::task::{Advice, takes_step};
use crate::words::sentence;

const NO_ADVICE: &str = "If the goal stays out of reach, start over.";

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

    /// Returns the next input on a way to win the open task, if one is known.
    pub fn next_step(&self, player: &Player) -> Option<Input> {
        if !self.is_task_open() {
            return None;
        }
        Some(self.advice(player)?.next_step()?.input(player))
    }

    /// Whether the reader can ask for a hint.
    pub fn has_hint(&self) -> bool {
        self.is_task_open() && self.solution().is_some()
    }

    /// Returns the hint if the reader has asked for it: at first the author's, and then one for where the reader is.
    pub fn hint(&self, player: &Player) -> Option<String> {
        if !self.wants_hint || !self.has_hint() {
            return None;
        }
        let authors = Prompt::parse(self.text_above().task?).hint;
        let advice = self.advice(player).and_then(|advice| describe(&advice, player));
        let hint = if self.has_acted {
            advice.or(authors)
        } else {
            authors.or(advice)
        };
        Some(hint.unwrap_or_else(|| NO_ADVICE.into()))
    }

    /// Offers the kinds of faults that the open task needs, and marks one move. At first, that is the first request of
    /// the solution, which gives away no trick. After a hint, it is the next step.
    pub(super) fn with_guidance(&self, mut options: StageOptions, player: &Player) -> StageOptions {
        if !self.is_task_open() {
            return options;
        }
        let Some(solution) = self.solution() else {
            return options;
        };
        options.authors_moves = solution.inputs();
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

    fn is_task_open(&self) -> bool {
        self.state == PassageState::ReadersTurn && self.success.is_none()
    }
}

fn describe(advice: &Advice, player: &Player) -> Option<String> {
    match advice {
        Advice::Plan(steps) if steps.is_empty() => Some("Let the run play on.".into()),
        Advice::Plan(_) | Advice::Guess(_) => Some(sentence(&advice.next_step()?.instruction(player)?)),
        Advice::ChangeSetting => Some("Change a setting.".into()),
        Advice::DeadEnd => Some(format!("The usual way won't work now. {START_OVER}")),
        Advice::None => None,
    }
}
