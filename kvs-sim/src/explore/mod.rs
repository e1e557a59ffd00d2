//! Searches for runs that break a guarantee: random runs that are then shrunk, or every run of a small cluster.
//!
//! A [`Hunt`] simulates random clusters of one architecture, each under its own mix of faults, until an invariant or a
//! guarantee breaks. It returns a recording, which [`shrink()`] reduces to a minimal one that breaks the same guarantee
//! and that prints as a schedule. [`exhaustive`] tries every order of deliveries, and faults up to a bound.
//!
//! A [`ScenarioRun`] is one workload and one fault scenario for any architecture. [`Figures`] measure a run. Together
//! they compare architectures: side by side on the page, or all of them in a [`survey`].

mod coverage;
mod custom;
pub mod exhaustive;
mod figures;
pub mod load_curve;
mod random;
mod rename;
mod scenario;
mod scenario_run;
mod served;
mod shrink;
mod stall;
pub mod survey;
mod verify;

use alloc::boxed::Box;
use alloc::string::String;
use core::fmt;

pub use coverage::Coverage;
pub use custom::{CustomCheck, CustomSearch};
pub use figures::{Figures, Measure, Percentiles, Sample};
use kvs_check::{Budget, Verdict};
use kvs_process::process::NodeId;
use kvs_process::time::Time;
use kvs_process::zoo::{Architecture, Guarantee, Names};
pub use random::{Hunt, RandomRun, RequestMix, Style, Tally, setting};
use random::{Random, has_long_timeouts};
pub use rename::with_plain_data;
pub use scenario::FaultScenario;
pub use scenario_run::{FaultPeriod, PeriodFault, ScenarioRun};
pub use served::{Share, served};
pub(crate) use shrink::check_for;
pub use shrink::{shrink, shrink_anomaly, shrink_custom};
pub use stall::{STALL, progress_text, stall_after};
pub use verify::verify;

use crate::check::explain::Explanation;
use crate::check::invariants::{Invariants, Violation};
use crate::check::{Anomaly, AnomalyKind, Judge, Proof, Run, have_caught_up, last_answer};
use crate::schedule::{Line, Schedule, Statement};
use crate::world::{Observer, World, WorldEvent};
use crate::{HistoryEvent, Recording, Runner};

/// An invariant or guarantee that does not hold.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Breach {
    /// An internal invariant.
    Invariant(Violation),
    /// A guarantee that the store claims, and that no fault has ended.
    Claim(Guarantee, Proof),
    /// The guarantee that a search was told to break, whether or not the store claims it.
    Goal(Guarantee, Proof),
}

impl Breach {
    /// Returns the name of the invariant or the title of the guarantee. Two breaches with the same name are of the same
    /// kind.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Invariant(violation) => violation.id,
            Self::Claim(guarantee, _) | Self::Goal(guarantee, _) => guarantee.title(),
        }
    }
}

impl fmt::Display for Breach {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Invariant(violation) => violation.fmt(f),
            Self::Claim(guarantee, proof) | Self::Goal(guarantee, proof) => {
                write!(f, "{}: {}", guarantee.title(), proof.what)
            }
        }
    }
}

/// A run that breaks an invariant or a guarantee.
#[derive(Clone, Debug)]
pub struct Finding {
    /// The violation.
    pub breach: Breach,
    /// The run.
    pub recording: Recording,
    /// When the violation was detected.
    pub at: Time,
}

impl Finding {
    /// Creates the finding of a run in which the violation has just been detected.
    pub fn new(breach: Breach, runner: &Runner) -> Self {
        Self { breach, recording: runner.recording().clone(), at: runner.now() }
    }

    /// Creates the finding of a run with an anomaly, whether or not the store claims the guarantee.
    pub fn of_anomaly(recording: &Recording, anomaly: &Anomaly) -> Self {
        let what = format!("{} is broken", anomaly.guarantee.title());
        let breach = Breach::Goal(anomaly.guarantee, Proof { operations: anomaly.operations.clone(), what });
        Self { breach, recording: recording.clone(), at: anomaly.at }
    }

    /// Returns the run as a schedule that ends with the violation, and that expects it.
    pub fn schedule(&self) -> Schedule {
        let mut schedule = Schedule::from_recording(&self.recording);
        let mut add = |statement| schedule.lines.push(Line { number: 0, statement });
        add(Statement::At { time: self.at, events: None });
        if let Breach::Claim(guarantee, _) | Breach::Goal(guarantee, _) = self.breach {
            add(Statement::ExpectVerdict { guarantee, holds: false });
        }
        // The run can also have violated an invariant that the search didn't watch.
        let mut watch = RunCheck::for_invariants(&self.recording.architecture);
        if let Some(found) = first_found(&mut watch, &self.recording, self.at) {
            add(Statement::ExpectViolation(found.breach.name().into()));
        }
        schedule
    }

    /// Returns the broken guarantee as an anomaly that can be explained, or None if an invariant is broken.
    pub fn anomaly(&self) -> Option<Anomaly> {
        let (Breach::Claim(guarantee, proof) | Breach::Goal(guarantee, proof)) = &self.breach else { return None };
        let kind = match guarantee {
            Guarantee::Durability => AnomalyKind::LostWrite,
            Guarantee::Convergence => AnomalyKind::Divergence,
            _ => AnomalyKind::WrongAnswer,
        };
        let runner = Runner::until(self.recording.clone(), self.at);
        let (_, subject) = last_answer(runner.history().events(), &proof.operations)?;
        Some(Anomaly { kind, operations: proof.operations.clone(), subject, guarantee: *guarantee, at: self.at })
    }

    /// Says what is wrong, and looks for what prevents it. None if an invariant is broken.
    pub fn explanation(&self) -> Option<Explanation> {
        Explanation::new(&self.recording, &self.anomaly()?)
    }

    /// Says what happened to clients, if a guarantee is broken. Otherwise describes the violation.
    pub fn outcome(&self) -> String {
        let outline = self.anomaly().and_then(|anomaly| Explanation::outline(&self.recording, &anomaly));
        outline.map_or_else(|| self.what(), |outline| outline.outcome())
    }

    /// Like [`Self::what`], with the name of the invariant or the guarantee.
    pub fn describe(&self) -> String {
        if self.breach.name() == STALL {
            return self.what();
        }
        match &self.breach {
            Breach::Invariant(Violation { id, .. }) => format!("invariant \"{id}\" is violated: {}", self.what()),
            breach => format!("{breach}"),
        }
    }

    /// Describes the violation in one sentence.
    pub fn what(&self) -> String {
        match &self.breach {
            Breach::Claim(_, proof) | Breach::Goal(_, proof) => proof.what.clone(),
            Breach::Invariant(Violation { node: NodeId::OUTSIDE, what, .. }) => what.clone(),
            Breach::Invariant(Violation { node, what, .. }) => {
                let names = Names::new(&self.recording.architecture);
                let what = names.replace_ids(what);
                match what.strip_prefix("it ") {
                    Some(predicate) => format!("{} {predicate}", names.name(*node)),
                    None => format!("{}: {what}", names.name(*node)),
                }
            }
        }
    }
}

/// The name of the violation when a part that a user has written panics.
pub const PANIC: &str = "Panic";

fn check_for_panic(runner: &Runner) -> Result<(), Breach> {
    let Some((node, what)) = runner.world().first_panic() else { return Ok(()) };
    Err(Breach::Invariant(Violation { id: PANIC, time: runner.now(), node: *node, what: what.clone() }))
}

/// Up to this many calls and returns, transactions are judged after every return.
const SHORT_HISTORY: usize = 400;

/// Checks a run as it proceeds: invariants after every step, guarantees after every return.
///
/// Two checks would take quadratic time that way: that of transactions, which starts over each time, and a search that
/// has run out of budget. They wait until the history has grown by some fraction, so a run must end with
/// [`judge`](Self::judge).
pub struct RunCheck {
    architecture: Architecture,
    invariants: Invariants,
    watches_inside: bool,
    /// Whether guarantees are checked.
    judges: bool,
    /// The only guarantee to check. None if all that the store claims are checked.
    goal: Option<Guarantee>,
    judge: Judge,
    judged: usize,
    /// The number of events from which guarantees are judged again.
    due: usize,
    /// The number of events and inputs.
    steps: u32,
    /// The checks of a [`CustomSearch`]. With them, the judge checks only the goal.
    custom: Option<Box<dyn CustomCheck>>,
    is_undecided: bool,
}

impl RunCheck {
    /// Creates the checks for this architecture; without `watches_inside`, for guarantees only.
    pub fn new(architecture: &Architecture, watches_inside: bool) -> Self {
        Self {
            architecture: architecture.clone(),
            invariants: Invariants::new(architecture),
            watches_inside,
            judges: true,
            goal: None,
            judge: Judge::new(architecture),
            judged: 0,
            due: 0,
            steps: 0,
            custom: None,
            is_undecided: false,
        }
    }

    /// Creates the check of one guarantee, whether or not the store claims it.
    pub fn for_goal(architecture: &Architecture, goal: Guarantee) -> Self {
        Self { goal: Some(goal), ..Self::new(architecture, false) }
    }

    /// Creates the check of invariants alone, which goes on after a guarantee has broken.
    pub(crate) fn for_invariants(architecture: &Architecture) -> Self {
        Self { judges: false, ..Self::new(architecture, true) }
    }

    /// Copies the checks, for a copy of their run. Those of a custom search start anew.
    fn fork(&self, search: Option<&dyn CustomSearch>) -> Self {
        Self {
            architecture: self.architecture.clone(),
            invariants: self.invariants.clone(),
            judge: self.judge.clone(),
            custom: search.map(CustomSearch::checks),
            ..*self
        }
    }

    /// The invariants.
    pub fn invariants(&self) -> &Invariants {
        &self.invariants
    }

    /// The guarantees that the last check could not decide within its budget.
    pub fn out_of_budget(&self) -> &[Guarantee] {
        self.judge.out_of_budget()
    }

    /// Whether the last check could not decide the goal or a custom search, or ran out of budget for a claim.
    pub fn is_undecided(&self) -> bool {
        self.is_undecided
    }

    /// Checks the invariants, and the guarantees if an operation has ended. Must be called after every event and input.
    pub fn after_step(&mut self, runner: &Runner) -> Result<(), Breach> {
        self.steps = self.steps.saturating_add(1);
        check_for_panic(runner)?;
        if let Some(custom) = &mut self.custom {
            custom.after_step(runner).map_err(Breach::Invariant)?;
        }
        if self.watches_inside {
            self.check_invariants(runner.world()).map_err(Breach::Invariant)?;
        }
        let new = &runner.history().events()[self.judged..];
        let has_returned = new.iter().any(|event| matches!(event, HistoryEvent::Returned(_)));
        self.judged = runner.history().events().len();
        if has_returned && self.judged >= self.due { self.judge(runner) } else { Ok(()) }
    }

    /// A user's invariant may panic, as a user's step may.
    fn check_invariants(&mut self, world: &World) -> Result<(), Violation> {
        let Some(guard) = &self.architecture.custom.guard else { return self.invariants.after_step(world) };
        let mut checked = Ok(());
        match guard.0.catch(None, &mut || checked = self.invariants.after_step(world)) {
            Ok(()) => checked,
            Err(what) => Err(Violation { id: PANIC, time: world.now(), node: NodeId::OUTSIDE, what }),
        }
    }

    /// Whether all servers have equal data, which includes every acknowledged write, and agree on who belongs to the
    /// cluster.
    pub fn have_caught_up(&self, runner: &Runner) -> bool {
        let run = Run::so_far(runner);
        have_caught_up(&run) && (!self.watches_inside || self.invariants.are_quiet(run.world))
    }

    /// Checks the guarantees on the history so far.
    pub fn judge(&mut self, runner: &Runner) -> Result<(), Breach> {
        if !self.judges {
            return Ok(());
        }
        self.is_undecided = false;
        if let Some(custom) = &mut self.custom {
            match custom.judge(runner) {
                Verdict::Broken(violation) => return Err(Breach::Invariant(violation)),
                verdict => self.is_undecided = verdict != Verdict::Holds,
            }
            if self.goal.is_none() {
                return Ok(());
            }
        }
        let run = Run::so_far(runner);
        let (breach, is_out_of_budget) = match self.goal {
            Some(goal) => match self.judge.judge_only(goal, &run, Budget::LIVE).map(|judgement| judgement.verdict) {
                Some(Verdict::Broken(proof)) => (Some(Breach::Goal(goal, proof)), false),
                verdict => {
                    self.is_undecided |= verdict != Some(Verdict::Holds);
                    (None, matches!(verdict, Some(Verdict::Undecided(why)) if why.is_for_lack_of_budget()))
                }
            },
            None => {
                let breach = self.judge.breach(&run, Budget::LIVE);
                (breach.map(|(guarantee, proof)| Breach::Claim(guarantee, proof)), !self.out_of_budget().is_empty())
            }
        };
        self.is_undecided |= is_out_of_budget;
        let events = runner.history().events().len();
        self.due = match events {
            _ if is_out_of_budget => events + events / 2,
            SHORT_HISTORY.. if self.architecture.has_transactions() => events + events / 8,
            _ => 0,
        };
        breach.map_or(Ok(()), Err)
    }
}

impl Observer for RunCheck {
    fn saw(&mut self, now: Time, event: WorldEvent<'_>) {
        if self.watches_inside {
            self.invariants.saw(now, event);
        }
    }
}

/// Replays a recording up to an instant and returns the first violation: of a guarantee or, with `watches_inside`, also
/// of an invariant.
pub fn first_breach(recording: &Recording, until: Time, watches_inside: bool) -> Option<Finding> {
    first_found(&mut RunCheck::new(&recording.architecture, watches_inside), recording, until)
}

/// Replays a recording up to an instant and returns the first violation of this guarantee, whether or not the store
/// claims it.
pub fn first_breach_of(goal: Guarantee, recording: &Recording, until: Time) -> Option<Finding> {
    first_found(&mut RunCheck::for_goal(&recording.architecture, goal), recording, until)
}

/// Replays a recording up to an instant and returns the first violation that a new check finds. Afterwards, the check
/// tells which guarantees it [could not decide](RunCheck::out_of_budget).
pub fn first_found(watch: &mut RunCheck, recording: &Recording, until: Time) -> Option<Finding> {
    const STEPS_MAX: u32 = 1_000_000;
    let mut runner = Runner::new(recording.clone(), watch);
    for _ in 0..STEPS_MAX {
        if let Err(breach) = watch.after_step(&runner) {
            return Some(Finding::new(breach, &runner));
        }
        if !runner.has_step_by(until) {
            break;
        }
        runner.step(watch);
    }
    runner.advance_to(until, watch);
    Some(Finding::new(watch.judge(&runner).err()?, &runner))
}

/// The progress of shrinking.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// The number of runs that were tried.
    pub tried: u64,
    /// The number of inputs of the smallest run so far.
    pub inputs: usize,
}
