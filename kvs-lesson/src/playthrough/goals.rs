//! Checks whether the reader has completed the task of a [`Playthrough`], and chooses the answer to her actions.

use kvs_explain::Topic;
use kvs_player::{Changes, Command, Following, Player};
use kvs_sim::Input;

use super::{Feedback, PassageState, Playthrough, Success, miss, path};
use crate::task::{Advice, Solution, Unmet, takes_step};

/// The most work of a run that is played again to get the narrator's words for its result.
const NARRATION_WORK_MAX: u64 = 50_000;

/// How far a run has come, in the terms that a reader notices. Advice stays valid as long as this doesn't change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct RunPhase {
    inputs: usize,
    waiting_clients: usize,
    has_rounds_left: bool,
}

impl RunPhase {
    fn of(player: &Player) -> Self {
        let clients = player.config().client_ids();
        let nodes = clients.filter_map(|client| player.world().node(client).as_client());
        Self {
            inputs: player.inputs_done(),
            waiting_clients: nodes.filter(|client| !client.is_idle()).count(),
            has_rounds_left: path::has_rounds_left(player),
        }
    }
}

impl Playthrough {
    /// Checks the goals of the current task, and records either the success or the reason why it isn't done yet.
    ///
    /// A completed task stays completed until the run is replaced, for example because a setting has changed.
    pub(super) fn check_task(&mut self, player: &Player) -> Changes {
        let is_settled = self.success.is_some() && !self.must_recheck_goals;
        if self.state != PassageState::ReadersTurn || self.puzzle.is_some() || player.is_seeking() || is_settled {
            return Changes::default();
        }
        // If the stage is showing the path of a request step by step, wait for the last step. The success message would
        // give away how the request ends.
        if self.scene.header.shows_path && path::has_rounds_left(player) {
            return Changes::default();
        }
        let Some(solution) = &self.scene.parts[self.part].solution else {
            return Changes::default();
        };

        // If the task was already completed, the check below may find that its goals no longer hold. Remember the
        // earlier success, so that the explanation doesn't sound as if the reader had failed.
        self.was_won |= self.success.is_some();
        self.must_recheck_goals = false;

        // A scene that only shows the path of a request is not a challenge, so the reader can't fail at it.
        let explains_misses = self.has_tried(player) && !self.scene.header.shows_path;
        let task_start = self.current_passage().from;
        let Some(unmet) = solution.unmet(&mut self.goal_checker, player) else {
            let success = self.success.unwrap_or(Success::Reader);
            self.success = Some(success);
            self.feedback = None;
            self.choose_result(Success::Reader, player);
            return Changes::PLAYBACK;
        };
        let gives_feedback = explains_misses && unmet != Unmet::Undecided;
        let miss = miss::explain(unmet, task_start, self.was_won, player);

        let has_new_hint = self.wants_hint && self.update_advice(player);
        let feedback = if gives_feedback {
            self.feedback_on(miss, player)
        } else {
            None
        };
        if self.success.is_none() && self.feedback == feedback && !has_new_hint {
            return Changes::default();
        }
        self.success = None;
        self.feedback = feedback;
        Changes::PLAYBACK
    }

    /// Whether the reader has made an attempt. A change of a setting is one only if the solution needs it.
    fn has_tried(&self, player: &Player) -> bool {
        let Some(solution) = self.solution() else { return false };
        let has_own_inputs = player.recording().inputs().len() > solution.setup_len;
        self.has_acted && (has_own_inputs || self.was_won || solution.changes_setting())
    }

    /// Chooses the words for the task, which the moves of `winner` have just completed.
    pub(super) fn choose_result(&mut self, winner: Success, player: &Player) {
        let part = &self.scene.parts[self.part];
        let (Some(task), Some(solution)) = (part.task(), &part.solution) else {
            return;
        };
        let authors_words = match winner {
            Success::Author => Some(solution.own_result(task, &mut self.goal_checker, player)),
            Success::Reader => solution.result(task, &mut self.goal_checker, player),
        };
        self.result = Some(match authors_words {
            Some(words) => words.into(),
            None => narrate_last_action(solution, player).unwrap_or_default(),
        });
        self.has_won_another_way = match (winner, &part.last_question) {
            (Success::Reader, Some(question)) => !solution.describes(&question.text, &mut self.goal_checker, player),
            _ => false,
        };
        self.has_played_on = false;
    }

    /// Praises a reader who only has to send one more request. Otherwise, says what is missing.
    fn feedback_on(&mut self, miss: Option<String>, player: &Player) -> Option<Feedback> {
        if self.was_won && self.tells_round(player) {
            return None;
        }
        if self.was_won {
            return miss.map(Feedback::Miss);
        }
        let (remaining, is_on_track) = self.solution()?.remaining_steps(player);
        let is_close = is_on_track && remaining.len() <= 1;
        // While rounds play, it is too early to say that the reader has missed the goal.
        if !is_close && self.tells_round(player) {
            return None;
        }
        if !is_close && RunPhase::of(player).waiting_clients > 0 {
            return miss.map(Feedback::Miss);
        }

        self.update_advice(player);
        let advice = self.advice(player)?;
        if let Advice::Plan(steps) = &advice
            && is_on_track
        {
            match &steps[..] {
                [] if player.is_playing() || self.tells_round(player) => return None,
                [] => return Some(Feedback::NextStep("let the run play on".into())),
                [last] if matches!(last.inputs[0], Input::Call { .. }) => {
                    return last.instruction(player).map(Feedback::NextStep);
                }
                _ => {}
            }
        }
        if self.tells_round(player) {
            return None;
        }
        match advice {
            Advice::DeadEnd => Some(Feedback::DeadEnd(miss::with_dead_end(miss))),
            _ => miss.map(Feedback::Miss),
        }
    }

    /// Finds the advice for the current moment, unless it is known. Returns whether it wasn't.
    pub(super) fn update_advice(&mut self, player: &Player) -> bool {
        let phase = RunPhase::of(player);
        let is_known = self.advice.as_ref().is_some_and(|(known, _)| *known == phase);
        match &self.scene.parts[self.part].solution {
            Some(solution) if self.has_acted && !is_known && !player.is_seeking() => {
                self.advice = Some((phase, solution.advice(&mut self.goal_checker, player)));
                true
            }
            _ => false,
        }
    }

    /// Returns what the reader should do next, if that has been found since her last action.
    pub(super) fn advice(&self, player: &Player) -> Option<Advice> {
        if !self.has_acted {
            return Some(self.solution()?.first_advice());
        }
        let (phase, advice) = self.advice.as_ref()?;
        (phase.inputs == player.inputs_done()).then(|| advice.clone())
    }
}

/// Returns what the reader's last action leads to, and why. Returns `None` if the run is too long to find out, or if
/// that action is a request that has nothing to do with the task.
fn narrate_last_action(solution: &Solution, player: &Player) -> Option<String> {
    let (_, action) = player.past_inputs().last()?;
    let is_request = matches!(action, Input::Call { .. });
    let is_aside = is_request && !solution.inputs().iter().any(|step| takes_step(action, step));
    if is_aside || solution.has_traffic() || player.work() > NARRATION_WORK_MAX {
        return None;
    }

    // The narrator knows the ending of an action only after its rounds, which the scene may not even play.
    let mut copy = player.beside(player.recording().clone());
    copy.finish_seek();
    copy.set_following(Following::Rounds);
    let _changes = copy.apply(Command::SkipRounds).ok()?;
    copy.continue_seek_within(NARRATION_WORK_MAX);
    copy.lesson()?;
    let narration = copy.narration()?;
    Some(format!("{} {}", narration.headline, narration.about(&[Topic::Cause])))
}
