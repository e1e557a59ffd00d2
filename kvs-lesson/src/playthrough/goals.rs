//! Judges the goals of a task on the present of a run. It follows the run, and never replays it.

use kvs_check::{Budget, Verdict};
use kvs_draw::player::Player;
use kvs_process::store::Guarantee;
use kvs_process::time::{Span, Time};
use kvs_sim::check::Judge;
use kvs_sim::schedule::{Observations, RunState, Statement};

/// A verdict counts for this long while no request begins or ends. A write can get lost without either.
const VERDICT_LASTS: Span = Span::from_ms(100);

/// The judge of one run. A run that is replaced or rewound needs a new one.
#[derive(Default)]
pub struct GoalChecker {
    observed: Observations,
    /// The number of trace entries that are observed.
    entries: usize,
    judge: Option<Judge>,
    /// The latest verdicts: whether a guarantee holds, or None if that is undecided.
    verdicts: Vec<(Guarantee, Option<bool>)>,
    /// The time of these verdicts, and the number of calls and returns up to then.
    judged: (Time, usize),
}

impl GoalChecker {
    /// Returns a goal that doesn't hold now, or None if all do. Verdicts take longest, so they come last.
    pub fn missed<'a>(&mut self, goals: &'a [Statement], player: &Player) -> Option<&'a Statement> {
        if player.entries() < self.entries {
            *self = Self::default();
        }
        for entry in player.entries_from(self.entries) {
            self.observed.add(entry);
        }
        self.entries = player.entries();
        let present = RunState {
            config: player.config(),
            names: player.names(),
            world: player.world(),
            observed: &self.observed,
            last_operation: &|client| player.last_operation_of(client),
        };
        if let Some(goal) = goals.iter().find(|goal| present.check(goal).is_err()) {
            return Some(goal);
        }
        goals.iter().find(|goal| match goal {
            Statement::ExpectVerdict { guarantee, holds } => self.verdict(*guarantee, player) != Some(*holds),
            _ => false,
        })
    }

    /// Whether the search for the verdict on a goal has run out of its budget, so that the goal may hold after all.
    pub(super) fn is_undecided(&mut self, goal: &Statement, player: &Player) -> bool {
        matches!(goal, Statement::ExpectVerdict { guarantee, .. } if self.verdict(*guarantee, player).is_none())
    }

    fn verdict(&mut self, guarantee: Guarantee, player: &Player) -> Option<bool> {
        let run = player.run()?;
        let (at, events) = self.judged;
        if run.events != events || player.now() >= at + VERDICT_LASTS {
            self.verdicts.clear();
            self.judged = (player.now(), run.events);
        }
        if let Some((_, holds)) = self.verdicts.iter().find(|(judged, _)| *judged == guarantee) {
            return *holds;
        }
        let judge = self.judge.get_or_insert_with(|| Judge::new(player.config()));
        let holds = match judge.judge_only(guarantee, &run, Budget::GLANCE)?.verdict {
            Verdict::Holds => Some(true),
            Verdict::Broken(_) => Some(false),
            Verdict::Undecided(_) => None,
        };
        self.verdicts.push((guarantee, holds));
        holds
    }
}
