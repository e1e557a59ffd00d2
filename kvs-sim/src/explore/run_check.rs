//! Checks the safety of a run as it proceeds.

use alloc::boxed::Box;
use alloc::string::ToString;

use kvs_check::{Budget, Undecided, Verdict};
use kvs_process::store::invariant::WorldEvent;
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_process::time::Time;

use super::endless::EventRate;
use super::{Counterexample, CustomCheck, custom};
use crate::check::invariants::Invariants;
use crate::check::{CheckedRun, Judge, PANIC, Proof, Property, Violation, have_caught_up};
use crate::world::Observer;
use crate::{HistoryEvent, Recording, Runner};

/// Up to this many calls and returns, transactions are judged after every return.
const SHORT_HISTORY: usize = 400;

/// The guarantees that are checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CheckTarget {
    /// Those that the store claims, each until a fault ends it.
    Claims,
    /// This one, whether or not the store claims it.
    Goal(Guarantee),
    /// None. A search is an error if the store has no invariant either.
    Invariants,
    /// None, and the store's only checks may be its own assertions.
    Assertions,
}

impl From<Option<Guarantee>> for CheckTarget {
    /// Returns the guarantee that a user has named, or else the store's own.
    fn from(named: Option<Guarantee>) -> Self {
        named.map_or(Self::Claims, Self::Goal)
    }
}

/// Checks a run as it proceeds: invariants after every step, guarantees after every return.
///
/// Two checks would take quadratic time that way: that of transactions, which starts over each time, and a search that
/// has run out of budget. They wait until the history has grown by some fraction, so a run must end with
/// [`judge`](Self::judge).
pub struct RunCheck {
    target: CheckTarget,
    invariants: Invariants,
    watches_inside: bool,
    custom: Option<Box<dyn CustomCheck>>,
    rate: EventRate,
    judge: Judge,
    judged: usize,
    /// The number of events from which guarantees are judged again.
    due: usize,
    /// The number of events and inputs.
    pub(super) steps: u64,
    /// Why the last check has not decided the goal, or the guarantee of the store's specification.
    undecided: Option<Undecided>,
    /// Whether the replicas have become equal after the faults, with all acknowledged writes.
    pub(super) has_caught_up: bool,
}

/// The reason why a run that has not failed says nothing about a guarantee.
pub(super) enum Gap {
    /// A fault has ended the claim.
    Ended,
    Undecided(Undecided),
}

impl RunCheck {
    /// Creates the checks of a store's claims, and with `watches_inside` also of its invariants.
    pub fn new(config: &ClusterConfig, watches_inside: bool) -> Self {
        Self::of(CheckTarget::Claims, config, watches_inside)
    }

    /// Creates the checks of these guarantees, and with `watches_inside` also of the store's invariants.
    pub fn of(target: CheckTarget, config: &ClusterConfig, watches_inside: bool) -> Self {
        Self {
            target,
            invariants: Invariants::new(config),
            watches_inside,
            custom: custom::checks(config),
            rate: EventRate::default(),
            judge: Judge::new(config),
            judged: 0,
            due: 0,
            steps: 0,
            undecided: None,
            has_caught_up: false,
        }
    }

    /// Creates the check of invariants alone, which goes on after a guarantee has broken.
    pub fn for_invariants(config: &ClusterConfig) -> Self {
        Self::of(CheckTarget::Invariants, config, true)
    }

    /// Creates the checks that find violations of a property of safety.
    pub(crate) fn for_property(property: Property, config: &ClusterConfig) -> Self {
        match property {
            Property::Invariant(_) | Property::Progress => Self::for_invariants(config),
            Property::Claim(_) => Self::new(config, false),
            Property::Goal(goal) => Self::of(CheckTarget::Goal(goal), config, false),
        }
    }

    /// Copies the checks, for a copy of their run. Those of the store's specification start anew.
    pub(super) fn fork(&self, config: &ClusterConfig) -> Self {
        Self { invariants: self.invariants.clone(), judge: self.judge.clone(), custom: custom::checks(config), ..*self }
    }

    /// The invariants.
    pub fn invariants(&self) -> &Invariants {
        &self.invariants
    }

    /// The claims that the last check could not decide within its budget.
    pub fn out_of_budget(&self) -> &[Guarantee] {
        self.judge.out_of_budget()
    }

    /// Whether the last check could not decide the goal, or ran out of budget for a claim.
    pub fn is_undecided(&self) -> bool {
        self.undecided.is_some() || !self.out_of_budget().is_empty()
    }

    /// Checks whether a run that has ended with [`judge`](Self::judge) has tested a guarantee.
    pub(super) fn has_tested(&self, guarantee: Guarantee, runner: &Runner) -> Result<(), Gap> {
        if self.target == CheckTarget::Claims && !self.judge.is_claimed(guarantee, &CheckedRun::so_far(runner)) {
            return Err(Gap::Ended);
        }
        let is_about_states = guarantee == Guarantee::Durability
            || (guarantee == Guarantee::Convergence && runner.config().has_comparable_replicas());
        let of_claim = self.judge.undecided().iter().find(|(claimed, _)| *claimed == guarantee);
        match self.undecided.or(of_claim.map(|(_, why)| *why)) {
            // The replicas only lack the writes that have come after their comparison.
            Some(Undecided::NotYet(_)) if is_about_states && self.has_caught_up => Ok(()),
            Some(why) => Err(Gap::Undecided(why)),
            None => Ok(()),
        }
    }

    /// Checks the invariants, and the guarantees if an operation has ended. Must be called after every event and input.
    pub fn after_step(&mut self, runner: &Runner) -> Result<(), Violation> {
        self.steps += 1;
        check_for_panic(runner)?;
        if self.watches_inside {
            guarded(runner, || {
                if let Some(custom) = &mut self.custom {
                    custom.after_step(runner)?;
                }
                self.invariants.after_step(runner.world())
            })?;
        }
        // After the invariants, which may know the cause of a flood.
        self.rate.check(runner)?;
        let new = &runner.history().events()[self.judged..];
        let has_returned = new.iter().any(|event| matches!(event, HistoryEvent::Returned(_)));
        self.judged = runner.history().events().len();
        if has_returned && self.judged >= self.due { self.judge(runner) } else { Ok(()) }
    }

    /// Whether all servers have equal data, which includes every acknowledged write, and agree on who belongs to the
    /// cluster.
    pub fn have_caught_up(&self, runner: &Runner) -> bool {
        let run = CheckedRun::so_far(runner);
        have_caught_up(&run) && (!self.watches_inside || self.invariants.are_quiet(run.world))
    }

    /// Checks the guarantees on the history so far.
    pub fn judge(&mut self, runner: &Runner) -> Result<(), Violation> {
        if let Some(custom) = self.custom.as_mut().filter(|_| self.watches_inside) {
            guarded(runner, || custom.after_return(runner))?;
        }
        let run = CheckedRun::so_far(runner);
        let is_out_of_budget = match (self.target, &run.config.custom.specification) {
            (CheckTarget::Goal(goal), _) => self.judge_one(goal, Property::Goal, runner)?,
            (CheckTarget::Claims, Some(specification)) if self.judge.is_claimed(specification.guarantee, &run) => {
                self.judge_one(specification.guarantee, Property::Claim, runner)?
            }
            (CheckTarget::Claims, None) => {
                self.judge.violation(&run, Budget::LIVE).map_or(Ok(()), Err)?;
                !self.out_of_budget().is_empty()
            }
            (CheckTarget::Claims | CheckTarget::Invariants | CheckTarget::Assertions, _) => return Ok(()),
        };
        self.due = match run.events {
            events if is_out_of_budget => events + events / 2,
            events @ SHORT_HISTORY.. if run.config.has_transactions() => events + events / 8,
            _ => 0,
        };
        Ok(())
    }

    /// Judges one guarantee. Returns whether the check has run out of budget.
    fn judge_one(
        &mut self,
        guarantee: Guarantee,
        property: fn(Guarantee) -> Property,
        runner: &Runner,
    ) -> Result<bool, Violation> {
        let mut verdict: Option<Verdict<Proof>> = None;
        if let Some(custom) = &mut self.custom {
            guarded(runner, || {
                verdict = custom.judge(runner);
                Ok(())
            })?;
        }
        let verdict = verdict
            .or_else(|| Some(self.judge.judge_only(guarantee, &CheckedRun::so_far(runner), Budget::LIVE)?.verdict));
        self.undecided = match verdict {
            Some(Verdict::Broken(proof)) => return Err(Violation::proven(property(guarantee), proof)),
            Some(Verdict::Undecided(why)) => Some(why),
            Some(Verdict::Holds) => None,
            None => Some(Undecided::NothingTested),
        };
        Ok(self.undecided.is_some_and(Undecided::is_for_lack_of_budget))
    }
}

impl Observer for RunCheck {
    fn saw(&mut self, now: Time, event: WorldEvent<'_>) {
        if self.watches_inside {
            self.invariants.saw(now, event);
        }
    }
}

pub(super) fn check_for_panic(runner: &Runner) -> Result<(), Violation> {
    let Some((node, what)) = runner.world().first_panic() else { return Ok(()) };
    Err(Violation { node: Some(*node), ..Violation::in_users_words(PANIC, what.clone()) })
}

/// Makes a check that calls the store's code, which may panic as its steps may.
pub(super) fn guarded(runner: &Runner, mut check: impl FnMut() -> Result<(), Violation>) -> Result<(), Violation> {
    let Some(guard) = &runner.config().custom.guard else { return check() };
    let mut checked = Ok(());
    guard
        .catch(None, &mut || checked = check())
        .map_err(|panic| Violation::in_users_words(PANIC, panic.to_string()))?;
    checked
}

/// Replays a recording up to an instant and returns the first violation: of a claim or, with `watches_inside`, also
/// of an invariant.
pub fn first_violation(recording: &Recording, until: Time, watches_inside: bool) -> Option<Counterexample> {
    first_found(&mut RunCheck::new(&recording.config, watches_inside), recording, until)
}

/// Replays a recording up to an instant and returns the first violation of this guarantee, whether or not the store
/// claims it.
pub fn first_violation_of(goal: Guarantee, recording: &Recording, until: Time) -> Option<Counterexample> {
    first_found(&mut RunCheck::of(CheckTarget::Goal(goal), &recording.config, false), recording, until)
}

/// Replays a recording up to an instant and returns the first violation that a new check finds. Afterwards, the check
/// tells which guarantees it [could not decide](RunCheck::out_of_budget).
pub fn first_found(watch: &mut RunCheck, recording: &Recording, until: Time) -> Option<Counterexample> {
    const STEPS_MAX: u32 = 1_000_000;
    let mut runner = Runner::new(recording.clone(), watch);
    for _ in 0..STEPS_MAX {
        if let Err(violation) = watch.after_step(&runner) {
            return Some(Counterexample::new(violation, &runner));
        }
        if !runner.has_step_by(until) {
            break;
        }
        runner.step(watch);
    }
    runner.advance_to(until, watch);
    Some(Counterexample::new(watch.judge(&runner).err()?, &runner))
}
