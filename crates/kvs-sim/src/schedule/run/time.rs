//! The methods of [`Interpreter`] that let simulated time pass, within the [`RunLimits`] of a schedule.

use kvs_process::time::{Span, Time};

use super::convergence::{are_clients_idle, has_converged};
use super::{Interpreter, LineProblem};
use crate::Input;
use crate::world::{Moment, Observer};

/// How much simulated time `settle` gives the cluster to come to rest.
const SETTLE_TIMEOUT: Span = Span::from_secs(120);
/// The most events of any schedule.
const EVENTS_MAX: u64 = 10_000_000;
/// After this many events of one line, their pace tells how many the whole line would take.
const PACE_SAMPLE_EVENTS: u64 = 200_000;
/// A cluster may calm down, so a line is refused only if its pace leads to this many times [`EVENTS_MAX`].
const PACE_MARGIN: u64 = 100;
/// A server may search all pending requests for each new one. Scenes about load stay below this number.
const FREE_PENDING_REQUESTS: usize = 2_000;
/// Beyond the free ones, this many pending requests make each step count once more.
const PENDING_REQUESTS_PER_EVENT: usize = 100;

/// Limits on the length of a run, so that a mistaken or malicious schedule can't freeze the program. A line that
/// exceeds them fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RunLimits {
    /// The latest simulated time.
    pub time: Time,
    /// The most [work](crate::WorkMeter). Without it, only the number of events is limited.
    pub work: Option<u64>,
}

impl RunLimits {
    /// The limits for tests and the command line: a few seconds of computation, and 10¹² seconds of simulated time,
    /// which keeps the clock from overflowing.
    pub const TOOL: Self = Self {
        time: Time::from_us(1_000_000_000_000 * 1_000_000),
        work: None,
    };
    /// The limits in a browser: about a second of computation, and one hour of simulated time.
    pub const BROWSER: Self = Self {
        time: Time::from_us(3_600 * 1_000_000),
        work: Some(150_000),
    };
}

impl Interpreter<'_> {
    /// Runs until all replicas agree and no operation is pending.
    pub(super) fn settle(&mut self, observer: &mut dyn Observer) -> Result<(), LineProblem> {
        let settled = self.step_until(SETTLE_TIMEOUT, observer, |interpreter| {
            let world = interpreter.world();
            let is_settled = are_clients_idle(world) && has_converged(world, interpreter.runner.config());
            is_settled.then_some(())
        })?;

        if settled.is_some() {
            Ok(())
        } else if has_converged(self.world(), self.runner.config()) {
            Err(LineProblem::NeverIdle(SETTLE_TIMEOUT))
        } else {
            Err(LineProblem::DoesNotSettle(SETTLE_TIMEOUT))
        }
    }

    pub(super) fn run_for(&mut self, span: Span, observer: &mut dyn Observer) -> Result<(), LineProblem> {
        let end = self.world().now() + span;
        self.run_to(end.into(), observer)
    }

    pub(super) fn run_to(&mut self, until: Moment, observer: &mut dyn Observer) -> Result<(), LineProblem> {
        if until < self.world().moment() {
            return Err(LineProblem::Past(self.world().now()));
        }
        if until.time > self.limits.time {
            return Err(LineProblem::TooLong {
                until: until.time,
                max: self.limits.time,
            });
        }

        // Execute the events one by one to enforce the limit on their number, and then move the clock to the end.
        let start = self.world().now();
        let sample_end = self.world().events() + PACE_SAMPLE_EVENTS;
        while self.runner.has_step_by(until) {
            self.step(observer)?;
            if self.world().events() == sample_end {
                check_pace(self.world().now() - start, until.time - start)?;
            }
        }
        self.runner.advance_to(until, &mut (observer, &mut self.observations));
        Ok(())
    }

    /// Executes this many events.
    pub(super) fn step_times(&mut self, events: u64, observer: &mut dyn Observer) -> Result<(), LineProblem> {
        if events > EVENTS_MAX {
            return Err(LineProblem::TooManyEventsAhead(EVENTS_MAX));
        }
        (0..events).try_for_each(|_| self.step(observer))
    }

    /// Executes events until `find` returns a value. Returns `None` if `timeout` passes first, or no events are left.
    pub(super) fn step_until<T>(
        &mut self,
        timeout: Span,
        observer: &mut dyn Observer,
        find: impl Fn(&Self) -> Option<T>,
    ) -> Result<Option<T>, LineProblem> {
        let deadline = self.world().now() + timeout;
        loop {
            if let Some(found) = find(self) {
                return Ok(Some(found));
            }
            if self.world().now() > deadline {
                return Ok(None);
            }
            match self.step(observer) {
                Err(LineProblem::NoMoreEvents) => return Ok(None),
                result => result?,
            }
        }
    }

    /// Counts the work of the next input or event. Fails if that exceeds the limit.
    pub(super) fn count_step(&mut self, input: Option<&Input>) -> Result<(), LineProblem> {
        if self.limits.work.is_none() {
            return Ok(());
        }
        self.work.add_step(input, self.runner.world());

        // An operation has two events once it has ended.
        let history = self.runner.history();
        let pending = (2 * history.operations().len()).saturating_sub(history.events().len());
        let excess = pending.saturating_sub(FREE_PENDING_REQUESTS);
        self.count_events((excess / PENDING_REQUESTS_PER_EVENT) as u64)
    }

    /// Counts other work, which takes as long as this many events. Fails if that exceeds the limit.
    pub fn count_events(&mut self, events: u64) -> Result<(), LineProblem> {
        self.work.add_events(events, self.runner.world());
        if self.limits.work.is_some_and(|max| self.work.spent() > max) {
            return Err(LineProblem::TooMuchWork(self.world().now()));
        }
        Ok(())
    }

    /// Executes the next event. Fails if there is none, or if the run has reached a limit.
    pub(super) fn step(&mut self, observer: &mut dyn Observer) -> Result<(), LineProblem> {
        if self.world().events() >= EVENTS_MAX {
            return Err(LineProblem::TooManyEvents {
                by: self.world().now(),
                max: EVENTS_MAX,
            });
        }
        self.count_step(None)?;
        let has_happened = self.runner.step(&mut (observer, &mut self.observations));
        if has_happened {
            Ok(())
        } else {
            Err(LineProblem::NoMoreEvents)
        }
    }
}

/// Fails if a line that lets `whole` pass is hopeless, given that its first [`PACE_SAMPLE_EVENTS`] have taken `sample`.
fn check_pace(sample: Span, whole: Span) -> Result<(), LineProblem> {
    let samples = whole.as_us() / sample.as_us().max(1);
    if samples > PACE_MARGIN * EVENTS_MAX / PACE_SAMPLE_EVENTS {
        return Err(LineProblem::TooManyEventsAhead(EVENTS_MAX));
    }
    Ok(())
}
