//! A run in which a reader's code fails, and the different kinds of failure.
//!
//! Besides violating an invariant or a guarantee, the code can panic, or cause a *stall*, in which the store stops
//! answering requests. A *difference*, a step in which the code acts unlike the book's answer, is treated as a failing
//! run, too. [`blame`](super::blame) finds the cause of a failure, and [`replay`](super::replay) prepares it for the
//! debugger.

use kvs_interpreter::{DIFFERENCE, ERROR, Error, PANIC, Program};
use kvs_process::status::StorageRef;
use kvs_process::time::{Span, Time};
use kvs_search::explore::{Counterexample, Tally, first_violation, stall_after};
use kvs_search::moves::Play;
use kvs_sim::check::Property;
use kvs_sim::{Input, Runner};

use super::steps::with_program;
use crate::lattice_store::error_in;
use crate::words::sentence;

/// When a run is repeated with other code, it continues this long past the original failure. The other code may be
/// slower, for example because it waits for the disk, and a failure that merely comes later must still count.
const GRACE_PERIOD: Span = Span::from_ms(500);
/// How many lines of a failure report go into its headline. If the store has stopped answering, the report's remaining
/// lines are only statistics.
const HEADLINE_LINES: usize = 2;

/// A run in which the reader's code violates a property, or differs from the book's answer.
pub(super) struct FailingRun {
    pub(super) counterexample: Counterexample,
    /// The run as the moves of a puzzle. `None` for a timed run, in which the simulator schedules the events.
    pub(super) play: Option<Play>,
}

impl FailingRun {
    pub(super) fn timed(counterexample: Counterexample) -> Self {
        Self {
            counterexample,
            play: None,
        }
    }

    pub(super) fn from_moves(play: Play, counterexample: Counterexample) -> Self {
        Self {
            counterexample,
            play: Some(play),
        }
    }

    /// Checks all invariants and guarantees on `play`, and returns it as a failing run if it violates one.
    pub(super) fn check(play: Play) -> Option<Self> {
        let checks_invariants = true;
        let counterexample = first_violation(play.runner().recording(), play.runner().now(), checks_invariants)?;
        Some(Self::from_moves(play, counterexample))
    }

    /// Whether the code has only acted differently from the book's answer, which may be harmless.
    pub(super) fn is_difference(&self) -> bool {
        self.counterexample.violation.name() == DIFFERENCE
    }

    pub(super) fn is_stall(&self) -> bool {
        self.counterexample.violation.property == Property::Progress
    }

    /// If the failure is that the store has stopped answering, returns since when: from the last fault on, or from the
    /// first of the requests that have all gone unanswered, whichever is later.
    pub(super) fn stall_start(&self) -> Option<Time> {
        if !self.is_stall() {
            return None;
        }
        let Counterexample {
            evidence,
            at,
            recording,
            ..
        } = &self.counterexample;
        let proven_from = evidence.first().map_or(*at, |request| request.called);

        let runner = Runner::until(recording.clone(), proven_from);
        let latest_first = runner.history().operations().iter().rev();
        let unanswered = latest_first.take_while(|operation| !operation.is_answered());
        let first_call = unanswered.last().map_or(proven_from, |operation| operation.called);
        let mut inputs = runner.inputs().iter();
        let last_fault = inputs.rfind(|(_, input)| !matches!(input, Input::Call { .. }));
        Some(last_fault.map_or(first_call, |(moment, _)| moment.time.max(first_call)))
    }

    /// Describes the violation in a sentence or two of Markdown.
    pub(super) fn headline(&self) -> String {
        let report = self.counterexample.outcome();
        if self.counterexample.recording.config.has_custom_crdt() && !self.is_stall() {
            return lattice_headline(&report);
        }
        let sentences: Vec<String> = report
            .lines()
            .take(HEADLINE_LINES)
            .map(|line| sentence(line.trim()))
            .collect();
        sentences.join(" ")
    }

    /// Whether the run still fails if the servers run `program` instead.
    pub(super) fn fails_with(&self, program: &Program) -> bool {
        self.failure_with(program).is_some()
    }

    /// Repeats the run with servers that run `program`, and returns its failure.
    pub(super) fn failure_with(&self, program: &Program) -> Option<Counterexample> {
        let recording = with_program(&self.counterexample.recording, program);
        if self.is_stall() {
            return stall_after(&recording, &mut Tally::default());
        }

        // If the run broke a guarantee to clients, then a broken internal invariant doesn't count as the same failure.
        let checks_invariants = self.counterexample.violation.property.guarantee().is_none();
        match &self.play {
            Some(play) => {
                let again = Play::new(&recording.config, recording.seed, play.network().clone()).after(play.moves());
                first_violation(again.runner().recording(), again.runner().now(), checks_invariants)
            }
            None => first_violation(&recording, self.counterexample.at + GRACE_PERIOD, checks_invariants),
        }
    }

    /// If the store only stalls because a server has panicked, returns the run up to that panic.
    pub(super) fn panic_before_stall(&self) -> Option<Self> {
        if !self.is_stall() {
            return None;
        }
        let checks_invariants = true;
        let first = first_violation(
            &self.counterexample.recording,
            self.counterexample.at,
            checks_invariants,
        )?;
        (first.violation.name() == PANIC).then(|| Self::timed(first))
    }

    /// Returns the error with which the reader's lattice has stopped at the failing replica, if any.
    pub(super) fn lattice_panic(&self) -> Option<Error> {
        let Counterexample {
            violation,
            recording,
            at,
            ..
        } = &self.counterexample;
        if !recording.config.has_custom_crdt() {
            return None;
        }
        let node = violation.node?;
        let runner = Runner::until(recording.clone(), *at);
        let StorageRef::Lattice(store) = runner.world().node(node).as_server()?.storage() else {
            return None;
        };
        store.iter().find_map(|(_, value)| error_in(value))
    }
}

/// Whether the interpreter has raised the violation while running a step, as opposed to one of the store's checks.
pub(super) fn is_from_interpreter(counterexample: &Counterexample) -> bool {
    [ERROR, PANIC, DIFFERENCE].contains(&counterexample.violation.name())
}

/// Formats the report on a lattice: its first line in bold, and the states in the following lines as code.
fn lattice_headline(report: &str) -> String {
    let mut lines = report
        .lines()
        .map(|line| line.split_whitespace().collect::<Vec<_>>().join(" "));
    let mut headline = format!("**{}**", sentence(&lines.next().unwrap_or_default()));
    for line in lines {
        headline += &format!("\n`{line}`");
    }
    headline
}
