//! Checks the safety of a run while it is being simulated.
//!
//! A [`RunCheck`] looks for panics, for floods of events, for violated *invariants* of the servers' states, and for
//! broken *guarantees* to clients. A guarantee is checked either because the store *claims* it, or because the user has
//! made it the *goal* of a search. [`replay_checked`] applies these checks to a recording.

use alloc::boxed::Box;

use kvs_check::{Budget, Undecided, Verdict};
use kvs_process::store::invariant::WorldEvent;
use kvs_process::store::{ClusterConfig, Faults, Guarantee};
use kvs_process::time::Time;
use kvs_sim::check::invariants::Invariants;
use kvs_sim::check::{CheckedRun, Judge, PANIC, Proof, Property, Violation, has_nothing_to_check, have_caught_up};
use kvs_sim::world::Observer;
use kvs_sim::{HistoryEvent, Recording, Runner};

use super::endless::EventRate;
use super::{Counterexample, CustomCheck, custom};

/// While a history has fewer calls and returns than this, its transactions are checked every time an operation returns.
/// Longer histories are checked less often.
const SHORT_HISTORY: usize = 400;

/// The guarantees that are checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CheckTarget {
    /// The guarantees that the store claims. Each is checked until a fault occurs under which the store doesn't claim
    /// it.
    Claims,
    /// The given guarantee, whether or not the store claims it.
    Goal(Guarantee),
    /// No guarantees, only invariants. A search reports an error if the store has no invariants.
    Invariants,
    /// No guarantees. The store needs no invariants either, because its code checks itself with assertions.
    Assertions,
}

impl From<Option<Guarantee>> for CheckTarget {
    /// Targets the guarantee that the user has named, or else the store's own claims.
    fn from(named: Option<Guarantee>) -> Self {
        named.map_or(Self::Claims, Self::Goal)
    }
}

/// Checks a run as it proceeds: invariants after every step, and guarantees whenever an operation returns.
///
/// Expensive checks of guarantees are made less often as the history grows. So call [`judge`](Self::judge) at the end
/// of the run, to cover the last operations.
pub struct RunCheck {
    target: CheckTarget,
    invariants: Invariants,
    checks_invariants: bool,
    /// The checks of a user-defined value type or state machine.
    custom: Option<Box<dyn CustomCheck>>,
    rate: EventRate,
    judge: Judge,
    /// The number of calls and returns that the history had after the previous step.
    history_len: usize,
    /// Guarantees are not checked again until the history has this many calls and returns.
    next_check_at: usize,
    /// The number of events and inputs checked so far.
    pub(super) steps: u64,
    /// Why the last check reached no verdict, if it didn't. Only set when a single guarantee is checked: the user's
    /// goal, or the guarantee of a user-defined specification.
    undecided: Option<Undecided>,
    /// Whether all replicas had equal data, including every acknowledged write, at some point after the faults ended. A
    /// random run sets this in its recovery phase.
    pub(super) converged_after_faults: bool,
}

/// Whether a run that found no violation has really tested a guarantee, and if not, why.
pub(super) enum GuaranteeStatus {
    Tested,
    /// A fault has occurred under which the store doesn't claim the guarantee.
    Voided,
    Undecided(Undecided),
}

impl RunCheck {
    /// Creates the checks for the guarantees of `target`. To check invariants too, use [`Self::with_invariants`].
    pub fn new(target: CheckTarget, config: &ClusterConfig) -> Self {
        Self {
            target,
            invariants: Invariants::new(config),
            checks_invariants: false,
            custom: custom::checks(config),
            rate: EventRate::default(),
            judge: Judge::new(config),
            history_len: 0,
            next_check_at: 0,
            steps: 0,
            undecided: None,
            converged_after_faults: false,
        }
    }

    /// Sets whether the invariants of the servers' states are checked. They are off by default.
    #[must_use]
    pub fn with_invariants(self, checks_invariants: bool) -> Self {
        Self {
            checks_invariants,
            ..self
        }
    }

    /// Stops checking the claims for which `is_waived` returns true.
    #[must_use]
    pub(super) fn waiving(mut self, is_waived: impl Fn(Guarantee) -> bool) -> Self {
        self.judge.waive(is_waived);
        self
    }

    /// Creates checks for invariants only, so that a broken guarantee doesn't stop the run.
    pub fn for_invariants(config: &ClusterConfig) -> Self {
        Self::new(CheckTarget::Invariants, config).with_invariants(true)
    }

    /// Creates the checks that detect a violation of `property`. They can't detect a lack of progress.
    pub fn for_property(property: Property, config: &ClusterConfig) -> Self {
        match property {
            Property::Invariant(_) | Property::Progress => Self::for_invariants(config),
            Property::Claim(_) => Self::new(CheckTarget::Claims, config),
            Property::Goal(goal) => Self::new(CheckTarget::Goal(goal), config),
        }
    }

    /// Copies the checks for a copy of the run. User-defined checks can't be cloned, so they start over.
    pub(crate) fn fork(&self, config: &ClusterConfig) -> Self {
        Self {
            invariants: self.invariants.clone(),
            judge: self.judge.clone(),
            custom: custom::checks(config),
            ..*self
        }
    }

    /// Returns the checker of the servers' invariants.
    pub fn invariants(&self) -> &Invariants {
        &self.invariants
    }

    /// The claims that the last check could not decide within its budget.
    pub fn out_of_budget(&self) -> &[Guarantee] {
        self.judge.out_of_budget()
    }

    /// Whether the last check left a guarantee without a verdict: either the user's goal, or one of the store's claims
    /// that was too expensive to check.
    pub fn is_undecided(&self) -> bool {
        self.undecided.is_some() || !self.out_of_budget().is_empty()
    }

    /// Returns the kinds of fault that have occurred in the run, among those that can void a claim.
    pub(super) fn faults(&self, runner: &Runner) -> Faults {
        self.judge.faults(&CheckedRun::so_far(runner)).iter().copied().collect()
    }

    /// Returns whether a finished run has tested `guarantee`. Call [`judge`](Self::judge) first.
    pub(super) fn test_status(&self, guarantee: Guarantee, runner: &Runner) -> GuaranteeStatus {
        let run = CheckedRun::so_far(runner);
        if self.target == CheckTarget::Claims && !self.judge.is_claimed(guarantee, &run) {
            return GuaranteeStatus::Voided;
        }
        if has_nothing_to_check(guarantee, &run) {
            return GuaranteeStatus::Undecided(Undecided::NothingTested);
        }

        let is_about_states = guarantee == Guarantee::Durability
            || (guarantee == Guarantee::Convergence && runner.config().has_comparable_replicas());
        let undecided_claim = self
            .judge
            .undecided()
            .iter()
            .find(|(claimed, _)| *claimed == guarantee)
            .map(|(_, reason)| *reason);
        match self.undecided.or(undecided_claim) {
            // The check is undecided only because the last writes haven't had time to spread. The replicas did become
            // equal after the faults, so the guarantee counts as tested.
            Some(Undecided::NotYet(_)) if is_about_states && self.converged_after_faults => GuaranteeStatus::Tested,
            Some(reason) => GuaranteeStatus::Undecided(reason),
            None => GuaranteeStatus::Tested,
        }
    }

    /// Checks the invariants, and the guarantees if an operation has ended. Must be called after every event and input.
    pub fn after_step(&mut self, runner: &Runner) -> Result<(), Violation> {
        self.steps += 1;
        check_for_panic(runner)?;
        if self.checks_invariants {
            guarded(runner, || {
                if let Some(custom) = &mut self.custom {
                    custom.after_step(runner)?;
                }
                self.invariants.after_step(runner.world())
            })?;
        }
        // This comes after the invariants, because a violated invariant may explain a flood of events.
        self.rate.check(runner)?;

        let new_events = &runner.history().events()[self.history_len..];
        let has_returned = new_events
            .iter()
            .any(|event| matches!(event, HistoryEvent::Returned(_)));
        self.history_len = runner.history().events().len();
        if has_returned && self.history_len >= self.next_check_at {
            self.judge(runner)
        } else {
            Ok(())
        }
    }

    /// Whether all servers have equal data, which includes every acknowledged write, and agree on who belongs to the
    /// cluster.
    pub fn have_caught_up(&self, runner: &Runner) -> bool {
        let run = CheckedRun::so_far(runner);
        have_caught_up(&run) && (!self.checks_invariants || self.invariants.are_quiet(run.world))
    }

    /// Checks the guarantees on the history so far.
    pub fn judge(&mut self, runner: &Runner) -> Result<(), Violation> {
        if self.checks_invariants
            && let Some(custom) = &mut self.custom
        {
            guarded(runner, || custom.after_return(runner))?;
        }

        let run = CheckedRun::so_far(runner);
        let is_out_of_budget = match (self.target, &run.config.custom.specification) {
            (CheckTarget::Goal(goal), _) => {
                self.undecided = self.judge_one(goal, Property::Goal(goal), runner)?;
                self.undecided.is_some_and(Undecided::is_out_of_budget)
            }
            (CheckTarget::Claims, Some(specification)) if self.judge.is_claimed(specification.guarantee, &run) => {
                let claim = specification.guarantee;
                self.undecided = self.judge_one(claim, Property::Claim(claim), runner)?;
                self.undecided.is_some_and(Undecided::is_out_of_budget)
            }
            (CheckTarget::Claims, None) => {
                if let Some(violation) = self.judge.violation(&run, Budget::LIVE) {
                    return Err(violation);
                }
                !self.out_of_budget().is_empty()
            }
            (CheckTarget::Claims | CheckTarget::Invariants | CheckTarget::Assertions, _) => return Ok(()),
        };

        // Usually, check again as soon as the next operation returns. That would take quadratic time if the check uses
        // up its whole budget, or if it checks transactions, which always starts from scratch. In these cases, wait
        // until the history has grown by a half or an eighth.
        self.next_check_at = if is_out_of_budget {
            run.events + run.events / 2
        } else if run.events >= SHORT_HISTORY && run.config.has_transactions() {
            run.events + run.events / 8
        } else {
            0
        };
        Ok(())
    }

    /// Checks a single guarantee. The user-defined check is tried first, and the built-in check is the fallback.
    ///
    /// Fails with a violation of `property` if the guarantee is broken. Returns `Ok(None)` if it holds, and
    /// `Ok(Some(reason))` if the check can't decide.
    fn judge_one(
        &mut self,
        guarantee: Guarantee,
        property: Property,
        runner: &Runner,
    ) -> Result<Option<Undecided>, Violation> {
        let mut verdict: Option<Verdict<Proof>> = None;
        if let Some(custom) = &mut self.custom {
            guarded(runner, || {
                verdict = custom.judge(runner);
                Ok(())
            })?;
        }
        if verdict.is_none() {
            let judgment = self
                .judge
                .judge_only(guarantee, &CheckedRun::so_far(runner), Budget::LIVE);
            verdict = judgment.map(|judgment| judgment.verdict);
        }

        match verdict {
            Some(Verdict::Broken(proof)) => Err(Violation::from_proof(property, proof)),
            Some(Verdict::Undecided(why)) => Ok(Some(why)),
            Some(Verdict::Holds) => Ok(None),
            None => Ok(Some(Undecided::NothingTested)),
        }
    }
}

impl Observer for RunCheck {
    fn on_event(&mut self, now: Time, event: WorldEvent<'_>) {
        if self.checks_invariants {
            self.invariants.on_event(now, event);
        }
    }
}

/// Reports the first panic in a step of any node as a violation.
pub(super) fn check_for_panic(runner: &Runner) -> Result<(), Violation> {
    let Some((node, panic)) = runner.world().first_panic() else {
        return Ok(());
    };
    Err(Violation {
        node: Some(*node),
        ..Violation::from_panic(PANIC, panic)
    })
}

/// Runs a check that calls into the store's code. If the store has a panic guard, a panic becomes a violation.
pub(super) fn guarded(runner: &Runner, mut check: impl FnMut() -> Result<(), Violation>) -> Result<(), Violation> {
    let Some(guard) = &runner.config().custom.guard else {
        return check();
    };
    let mut result = Ok(());
    guard
        .catch(None, &mut || result = check())
        .map_err(|panic| Violation::from_panic(PANIC, &panic))?;
    result
}

/// Replays a recording up to `until`, and returns the first violation of a guarantee that the store claims. With
/// `checks_invariants`, a violated invariant counts as well.
pub fn first_violation(recording: &Recording, until: Time, checks_invariants: bool) -> Option<Counterexample> {
    let mut check = RunCheck::new(CheckTarget::Claims, &recording.config).with_invariants(checks_invariants);
    replay_checked(&mut check, recording, until)
}

/// Replays a recording up to `until`, and returns the first violation of `goal`, whether or not the store claims it.
pub fn first_violation_of(goal: Guarantee, recording: &Recording, until: Time) -> Option<Counterexample> {
    let mut check = RunCheck::new(CheckTarget::Goal(goal), &recording.config);
    replay_checked(&mut check, recording, until)
}

/// Replays a recording up to `until`, and returns the first violation that `check` finds.
///
/// `check` must not have been used before. Afterward, it knows which guarantees it
/// [could not decide](RunCheck::out_of_budget).
pub fn replay_checked(check: &mut RunCheck, recording: &Recording, until: Time) -> Option<Counterexample> {
    replay_observed(check, recording, until, &mut ())
}

/// Like [`replay_checked`], and passes the events to `observer`, too.
pub fn replay_observed(
    check: &mut RunCheck,
    recording: &Recording,
    until: Time,
    observer: &mut (impl Observer + ?Sized),
) -> Option<Counterexample> {
    /// After this many steps, the rest of the run is only checked at its end.
    const STEPS_MAX: u32 = 1_000_000;

    let mut runner = Runner::new(recording.clone(), &mut (&mut *check, &mut *observer));
    for _ in 0..STEPS_MAX {
        if let Err(violation) = check.after_step(&runner) {
            return Some(Counterexample::new(violation, &runner));
        }
        if !runner.has_step_by(until) {
            break;
        }
        runner.step(&mut (&mut *check, &mut *observer));
    }

    runner.advance_to(until, &mut (&mut *check, observer));
    let violation = check.judge(&runner).err()?;
    Some(Counterexample::new(violation, &runner))
}
