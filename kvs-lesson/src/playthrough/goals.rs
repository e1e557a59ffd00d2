//! Checks whether the reader has completed the task of a [`Playthrough`].
//!
//! A task's goals are expectations that must all hold at the same moment. They are checked on every frame, so a
//! [`GoalChecker`] works incrementally: it reads only the new entries of the trace, and caches the verdicts of
//! expensive checks such as linearizability.

use std::slice;

use kvs_check::{Budget, Verdict};
use kvs_player::{Changes, Player};
use kvs_process::store::Guarantee;
use kvs_process::time::{Span, Time};
use kvs_sim::check::Judge;
use kvs_sim::schedule::{Observations, RunState, Statement};
use kvs_sim::{Input, judging_events};

use super::{Feedback, PassageState, Playthrough, Success, miss, path};
use crate::scene::PassageText;
use crate::task_result::result_of;

/// How long a verdict stays cached while no request begins or ends. It must expire eventually, because a write can be
/// lost even when all clients are idle.
const VERDICT_LIFETIME: Span = Span::from_ms(100);
/// If judging a history takes longer than this many events, its guarantees stay undecided, so that no frame blocks.
const JUDGING_EVENTS_MAX: u64 = 100_000;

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
        let passage = &self.scene.parts[self.part].passages[self.passage];
        let PassageText::Task(task) = &passage.text else {
            return Changes::default();
        };

        // If the task was already completed, the check below may find that its goals no longer hold. Remember the
        // earlier success, so that the explanation doesn't sound as if the reader had failed.
        self.was_won |= self.success.is_some();
        self.must_recheck_goals = false;

        let mut success = None;
        let mut feedback = None;
        if let Some(goal) = self.goal_checker.unmet_goal(&task.goals, player) {
            // A scene that only shows the path of a request is not a challenge, so the reader can't fail at it.
            let explains_misses = self.has_tried(player) && !self.scene.header.shows_path;
            if explains_misses && !self.goal_checker.is_undecided(goal, player) {
                feedback = self.feedback_on(goal, player);
            }
        } else {
            success = self.success.or(Some(Success::Reader));
            self.choose_result(player);
        }

        if success.is_none() && self.success.is_none() && self.feedback == feedback {
            return Changes::default();
        }
        self.success = success;
        self.feedback = feedback;
        Changes::PLAYBACK
    }

    /// Whether the reader has made an attempt. A change of a setting is one only if the solution needs it.
    fn has_tried(&self, player: &Player) -> bool {
        let part = self.current_part();
        let setup = &part.passages[self.passage - 1].recording;
        let has_own_inputs = player.recording().inputs().len() > setup.inputs().len();
        self.has_acted && (has_own_inputs || self.was_won || part.last().recording.config != setup.config)
    }

    /// Chooses the words for the task, which has just been completed.
    pub(super) fn choose_result(&mut self, player: &Player) {
        let part = &self.scene.parts[self.part];
        let Some(task) = part.task() else { return };
        // If the solution changes a setting, the author's words are meant for any setting that wins.
        let authors_config = &part.last().recording.config;
        let is_about_settings = *authors_config != part.passages[0].recording.config;
        let mut holds = |condition: &Statement| {
            let unmet = self.goal_checker.unmet_goal(slice::from_ref(condition), player);
            unmet.is_none()
        };
        let only_config = (!is_about_settings).then_some(authors_config);
        self.result = Some(result_of(task, player.config(), only_config, &mut holds).into());
        self.has_played_on = false;
    }

    /// Says why `goal` doesn't hold, unless the reader has done everything right so far, and only a request is missing.
    fn feedback_on(&self, goal: &Statement, player: &Player) -> Option<Feedback> {
        let solution = self.solution();
        let progress = self.progress(&solution, player);
        if let Statement::ExpectLast { client, .. } = goal
            && progress.is_on_track
            && !self.was_won
        {
            let is_waiting = player
                .last_operation_of(*client)
                .is_some_and(|last| last.ended.is_none());
            match progress.remaining {
                [] if is_waiting => return None,
                [last @ Input::Call { client: caller, .. }] if caller == client => {
                    return self.instruction(last, player).map(Feedback::NextStep);
                }
                _ => {}
            }
        }
        // While rounds play, it is too early to say that the reader has missed the goal.
        if self.tells_round(player) {
            return None;
        }
        miss::explain(goal, self.current_passage().from, self.was_won, player).map(Feedback::Miss)
    }
}

/// Checks goals against one run as it grows. If the run is replaced, create a new checker.
#[derive(Default)]
pub struct GoalChecker {
    observed: Observations,
    /// How many trace entries have been added to `observed`.
    entries_read: usize,
    judge: Option<Judge>,
    /// For each guarantee that was checked recently, whether it holds. `None` means that the check was undecided.
    verdicts: Vec<(Guarantee, Option<bool>)>,
    /// When `verdicts` was last cleared.
    cached_at: Time,
    /// The number of calls and returns in the history when `verdicts` was last cleared.
    cached_events: usize,
}

impl GoalChecker {
    /// Returns a goal that doesn't currently hold, or `None` if all of them do.
    pub fn unmet_goal<'a>(&mut self, goals: &'a [Statement], player: &Player) -> Option<&'a Statement> {
        // Start over if the run has been rewound.
        if player.entry_count() < self.entries_read {
            *self = Self::default();
        }
        for entry in player.entries_from(self.entries_read) {
            self.observed.add(entry);
        }
        self.entries_read = player.entry_count();

        let state = RunState {
            config: player.config(),
            names: player.names(),
            world: player.world(),
            observed: &self.observed,
            last_operation: &|client| player.last_operation_of(client),
        };
        if let Some(goal) = goals.iter().find(|goal| state.check(goal).is_err()) {
            return Some(goal);
        }

        // Check the goals that are about guarantees, which `RunState::check` skips. They come last because they take
        // longest.
        goals.iter().find(|goal| match goal {
            Statement::ExpectVerdict { guarantee, holds } => self.verdict(*guarantee, player) != Some(*holds),
            _ => false,
        })
    }

    /// Whether `goal` is about a guarantee whose check gave no verdict, so that the goal may hold after all.
    pub(super) fn is_undecided(&mut self, goal: &Statement, player: &Player) -> bool {
        matches!(goal, Statement::ExpectVerdict { guarantee, .. } if self.verdict(*guarantee, player).is_none())
    }

    /// Returns whether `guarantee` holds so far, or `None` if a quick check can't decide.
    fn verdict(&mut self, guarantee: Guarantee, player: &Player) -> Option<bool> {
        let run = player.checked_run()?;
        if run.events != self.cached_events || player.now() >= self.cached_at + VERDICT_LIFETIME {
            self.verdicts.clear();
            self.cached_at = player.now();
            self.cached_events = run.events;
        }
        if let Some((_, holds)) = self.verdicts.iter().find(|(judged, _)| *judged == guarantee) {
            return *holds;
        }

        if judging_events(run.history) > JUDGING_EVENTS_MAX {
            return None;
        }
        let judge = self.judge.get_or_insert_with(|| Judge::new(player.config()));
        let holds = match judge.judge_only(guarantee, &run, Budget::QUICK)?.verdict {
            Verdict::Holds => Some(true),
            Verdict::Broken(_) => Some(false),
            Verdict::Undecided(_) => None,
        };
        self.verdicts.push((guarantee, holds));
        holds
    }
}
