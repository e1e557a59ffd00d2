//! Checks single expectations against a run that grows.
//!
//! Goals are checked on every frame, so this works incrementally: a [`GoalChecker`] reads only the new entries of the
//! trace, and [`Verdicts`] caches expensive checks such as linearizability.

use kvs_check::{Budget, Verdict};
use kvs_player::Player;
use kvs_process::model::{Outcome, Value};
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Guarantee, Names};
use kvs_process::time::{Span, Time};
use kvs_sim::check::{CheckedRun, Judge, Proof};
use kvs_sim::schedule::{Observations, RunState, Statement};
use kvs_sim::world::{Moment, World};
use kvs_sim::{Input, Operation, judging_events};

/// How long a verdict stays cached while no request begins or ends. It must expire eventually, because a write can be
/// lost even when all clients are idle.
const VERDICT_LIFETIME: Span = Span::from_ms(100);
/// If judging a history takes longer than this many events, its guarantees stay undecided, so that no frame blocks.
const JUDGING_EVENTS_MAX: u64 = 100_000;

/// A run at its current moment: the author's, the reader's, or a trial.
pub(crate) struct RunView<'a> {
    pub(super) config: &'a ClusterConfig,
    pub(super) names: &'a Names,
    pub(super) world: &'a World,
    pub(super) observed: &'a Observations,
    /// The inputs so far, including those of the setup.
    pub(super) inputs: &'a [(Moment, Input)],
    /// The recent operations. If the run was rewound, some lie in the future.
    pub(super) operations: &'a [Operation],
    /// The input of the checkers, or `None` if the beginning of the history was dropped.
    pub(super) checked: Option<CheckedRun<'a>>,
}

impl<'a> RunView<'a> {
    pub(super) fn last_operation(&self, client: NodeId) -> Option<&'a Operation> {
        let now = self.world.now();
        let mut operations = self.operations.iter();
        operations.rfind(|operation| operation.client() == client && operation.called <= now)
    }

    /// Whether an expectation holds. One about a guarantee always does: [`Verdicts`] checks those.
    pub(super) fn has_state(&self, expectation: &Statement) -> bool {
        let state = RunState {
            config: self.config,
            names: self.names,
            world: self.world,
            observed: self.observed,
            last_operation: &|client| self.last_operation(client),
        };
        state.check(expectation).is_ok()
    }
}

/// Returns the values that an operation has returned, if it is a read that has succeeded.
pub(super) fn values_read(operation: &Operation) -> Option<&[Value]> {
    match &operation.ended.as_ref()?.outcome {
        Outcome::Ok(response) => response.values(),
        _ => None,
    }
}

/// The verdicts on the guarantees of one run.
#[derive(Clone, Default)]
pub(crate) struct Verdicts {
    judge: Option<Judge>,
    /// The guarantees that were judged recently.
    known: Vec<(Guarantee, Verdict<Proof>)>,
    /// When `known` was last cleared.
    cached_at: Time,
    /// The number of calls and returns in the history when `known` was last cleared.
    cached_events: usize,
}

impl Verdicts {
    /// Whether an expectation of any kind holds. One about a guarantee doesn't if a quick check can't decide.
    pub(super) fn confirm(&mut self, expectation: &Statement, run: &RunView<'_>) -> bool {
        let Statement::ExpectVerdict { guarantee, holds } = expectation else {
            return run.has_state(expectation);
        };
        self.decided(*guarantee, run)
            .is_some_and(|verdict| verdict.is_broken() != *holds)
    }

    /// Returns the verdict on `guarantee` so far, or `None` if a quick check can't decide.
    pub(super) fn decided(&mut self, guarantee: Guarantee, run: &RunView<'_>) -> Option<&Verdict<Proof>> {
        let checked = run.checked?;
        let now = run.world.now();
        if checked.events != self.cached_events || now >= self.cached_at + VERDICT_LIFETIME {
            self.known.clear();
            self.cached_at = now;
            self.cached_events = checked.events;
        }

        if self.known.iter().all(|(judged, _)| *judged != guarantee) {
            if judging_events(checked.history) > JUDGING_EVENTS_MAX {
                return None;
            }
            let judge = self.judge.get_or_insert_with(|| Judge::new(run.config));
            let judgment = judge.judge_only(guarantee, &checked, Budget::QUICK)?;
            self.known.push((guarantee, judgment.verdict));
        }
        let (_, verdict) = self.known.iter().find(|(judged, _)| *judged == guarantee)?;
        (!matches!(verdict, Verdict::Undecided(_))).then_some(verdict)
    }
}

/// Checks expectations against the run of a player as it grows. If the run is replaced, create a new checker.
#[derive(Default)]
pub struct GoalChecker {
    observed: Observations,
    /// How many trace entries have been added to `observed`.
    entries_read: usize,
    verdicts: Verdicts,
}

impl GoalChecker {
    /// Returns an expectation that doesn't currently hold, or `None` if all of them do.
    pub fn unmet_goal<'a>(&mut self, goals: &'a [Statement], player: &Player) -> Option<&'a Statement> {
        let (run, verdicts) = self.look_at(player);
        // Guarantees take longest to check, so they come last.
        let unmet = goals.iter().find(|goal| !run.has_state(goal));
        unmet.or_else(|| goals.iter().find(|goal| !verdicts.confirm(goal, &run)))
    }

    /// Catches up with the player, and returns its run.
    pub(super) fn look_at<'a>(&'a mut self, player: &'a Player) -> (RunView<'a>, &'a mut Verdicts) {
        // Start over if the run has been rewound.
        if player.entry_count() < self.entries_read {
            *self = Self::default();
        }
        for entry in player.entries_from(self.entries_read) {
            self.observed.add(entry);
        }
        self.entries_read = player.entry_count();

        let run = RunView {
            config: player.config(),
            names: player.names(),
            world: player.world(),
            observed: &self.observed,
            inputs: player.past_inputs(),
            operations: player.history().stored().0,
            checked: player.checked_run(),
        };
        (run, &mut self.verdicts)
    }
}
