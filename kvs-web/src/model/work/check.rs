//! Judges the guarantees of a run repeatedly while the user plays it.

use kvs_check::{Budget, Undecided, Verdict};
use kvs_draw::player::Player;
use kvs_lesson::share;
use kvs_lesson::share::ShareError;
use kvs_process::data::SortedSet;
use kvs_process::store::{Catalog, Claim, Fault, Guarantee};
use kvs_process::time::Time;
use kvs_sim::check::{CheckedRun, Judge};
use kvs_sim::world::Moment;
use kvs_sim::{History, Recording, Runner, check};
use serde::{Deserialize, Serialize};

use super::WorkerReport;

/// The most operations judged; later ones are ignored. With more, judging takes seconds.
pub const OPERATIONS_MAX: usize = 2_000;

/// Up to this many operations are judged on the main thread: that takes a few milliseconds.
pub const AT_ONCE_MAX: usize = 12;

/// A job: judge a run up to one of its moments.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Check {
    /// The run, as a link to the instant.
    pub run: String,
    /// The number of events at exactly that instant that have happened.
    pub events: u32,
    /// How often this run was judged before at this moment. Each time doubles the budget.
    pub looks: u32,
}

/// The result of a check.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Checked {
    /// The guarantees that apply to the store, stronger ones first.
    pub guarantees: Vec<GuaranteeResult>,
    /// The judged part, if the run was too long to judge all of it.
    pub only: Option<Beginning>,
}

/// The judged part of a long run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Beginning {
    /// The number of operations in it.
    pub operations: u32,
    /// Its length, in simulated seconds.
    pub seconds: u32,
}

impl Checked {
    /// Judges a player's run immediately. None if it has more than [`AT_ONCE_MAX`] operations.
    pub fn at_once(player: &Player, judge: &mut Judge) -> Option<Self> {
        let run = player.run().filter(|run| run.operations().len() <= AT_ONCE_MAX)?;
        Some(Self::new(judge.judge(&run, Budget::GLANCE), None))
    }

    fn new(judgements: Vec<check::Judgment>, only: Option<Beginning>) -> Self {
        Self { guarantees: judgements.into_iter().map(GuaranteeResult::from).collect(), only }
    }

    /// Returns the result for a guarantee; None if it doesn't apply to the store.
    pub fn of(&self, guarantee: Guarantee) -> Option<&GuaranteeResult> {
        self.guarantees.iter().find(|standing| standing.guarantee == guarantee)
    }
}

/// The result for one guarantee.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuaranteeResult {
    /// The guarantee.
    pub guarantee: Guarantee,
    /// The title: that of the store's claim, if it makes one.
    pub title: String,
    /// Whether the store claims it.
    pub is_claimed: bool,
    /// The faults in this run after which the store no longer claims it.
    pub ended_by: SortedSet<Fault>,
    /// Whether it holds; None if undecided.
    pub holds: Option<bool>,
    /// Why it is broken or undecided.
    pub why: Option<String>,
    /// Whether it is undecided only because the budget ran out.
    pub is_open: bool,
    /// The numbers of the operations that prove the violation.
    pub operations: Vec<u32>,
}

impl GuaranteeResult {
    /// Whether the store breaks a guarantee that it claims.
    pub fn is_breach(&self) -> bool {
        self.is_claimed && self.ended_by.is_empty() && self.holds == Some(false)
    }
}

impl From<check::Judgment> for GuaranteeResult {
    fn from(judgement: check::Judgment) -> Self {
        let check::Judgment { guarantee, claim, ended_by, verdict } = judgement;
        let is_open = matches!(verdict, Verdict::Undecided(Undecided::OutOfSteps | Undecided::OutOfMemory));
        let (holds, why, operations) = match verdict {
            Verdict::Holds => (Some(true), None, Vec::new()),
            Verdict::Broken(proof) => (Some(false), Some(proof.what), proof.operations),
            Verdict::Undecided(why) => (None, Some(why.to_string()), Vec::new()),
        };
        let operations = operations.into_iter().map(|number| u32::try_from(number).unwrap_or(u32::MAX)).collect();
        let title = claim.as_ref().map_or_else(|| guarantee.title().into(), Claim::title);
        Self { guarantee, title, is_claimed: claim.is_some(), ended_by, holds, why, is_open, operations }
    }
}

/// The results for a run up to one of its moments.
#[derive(Clone, Debug, PartialEq)]
pub struct Verdicts {
    /// The store, the seed, and the inputs up to that moment.
    recording: Recording,
    progress: u64,
    /// The time of that moment.
    pub at: Time,
    /// The results.
    pub checked: Checked,
}

impl Verdicts {
    /// Stores the results for a player's run up to its present.
    pub fn new(player: &Player, checked: Checked) -> Self {
        let mut recording = player.recording().clone();
        recording.swap_tail(player.inputs_done(), Vec::new());
        Self { recording, progress: player.progress(), at: player.now(), checked }
    }

    /// Whether the results apply to the player's run: they are for a moment of the same run that is not after its
    /// present.
    pub fn is_about(&self, player: &Player) -> bool {
        let (mine, others) = (&self.recording, player.recording());
        self.progress <= player.progress()
            && mine.seed == others.seed
            && others.inputs()[..player.inputs_done()].starts_with(mine.inputs())
            && mine.config == others.config
    }

    /// Replaces the results.
    #[must_use]
    pub fn with(self, checked: Checked) -> Self {
        Self { checked, ..self }
    }

    /// The judged run, without later inputs.
    pub fn recording(&self) -> &Recording {
        &self.recording
    }

    /// Whether the results are for exactly the player's present.
    pub fn is_all(&self, player: &Player) -> bool {
        self.is_about(player)
            && (self.progress, self.recording.inputs().len()) == (player.progress(), player.inputs_done())
            && self.at == player.now()
    }
}

/// Judges a growing run. Keeps the replay and the judge, so that a later check processes only new events.
pub struct Checker {
    runner: Runner,
    judge: Judge,
    /// The final result, once the run has reached [`OPERATIONS_MAX`].
    last: Option<Checked>,
}

impl Checker {
    fn new(recording: Recording) -> Self {
        Self { judge: Judge::new(&recording.config), runner: Runner::new(recording, &mut ()), last: None }
    }

    /// Executes a job. `last` is the checker of the previous job; it is reused if the run continues.
    pub fn check(last: &mut Option<Self>, order: &Check, catalog: &Catalog) -> WorkerReport {
        match Self::checked(last, order, catalog) {
            Ok(checked) => WorkerReport::Checked(checked),
            Err(error) => WorkerReport::Refused(error.to_string()),
        }
    }

    fn checked(last: &mut Option<Self>, order: &Check, catalog: &Catalog) -> Result<Checked, ShareError> {
        let (recording, time) = share::decode(&order.run, catalog)?;
        let until = Moment { time, events: order.events };
        let goes_on =
            |checker: &mut Self| checker.runner.world().moment() <= until && checker.runner.follow(&recording);
        let mut checker = last.take_if(goes_on).unwrap_or_else(|| Self::new(recording));
        let checked = checker.continue_to(until, order.looks);
        *last = Some(checker);
        Ok(checked)
    }

    fn continue_to(&mut self, until: Moment, looks: u32) -> Checked {
        let Self { runner, judge, last } = self;
        if let Some(last) = last {
            return last.clone();
        }
        let is_full = |history: &History| history.operations().len() >= OPERATIONS_MAX;
        while !is_full(runner.history()) && runner.has_step_by(until) {
            runner.step(&mut ());
        }
        let number = |count: u64| u32::try_from(count).unwrap_or(u32::MAX);
        let only = is_full(runner.history()).then(|| Beginning {
            operations: number(runner.history().operations().len() as u64),
            seconds: number(runner.now().as_us() / 1_000_000),
        });
        if only.is_none() {
            runner.advance_to(until, &mut ());
        }
        let run = CheckedRun::so_far(runner);
        let budget = Budget { steps: Budget::LIVE.steps << looks.min(8), ..Budget::LIVE };
        let checked = Checked::new(judge.judge(&run, budget), only);
        *last = only.is_some().then(|| checked.clone());
        checked
    }
}
