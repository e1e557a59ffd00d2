//! Works out which part of the reader's code is to blame for a failing run.
//!
//! A check often fails long after the mistake that caused it. The cause is found by experiment: the run is repeated
//! with the book's answer in place of one rule, or for one step, to see whether the failure goes away. A *stall*, in
//! which the store stops answering requests, is blamed on the wrong step that keeps repeating.

use std::cmp::Reverse;
use std::iter::zip;

use kvs_interpreter::{DIFFERENCE, ERROR, Error, PANIC, Program};
use kvs_process::status::StorageRef;
use kvs_process::store::Names;
use kvs_process::time::{Span, Time};
use kvs_sim::Runner;
use kvs_sim::check::Property;
use kvs_sim::explore::{Counterexample, Tally, first_violation, stall_after};
use kvs_sim::moves::Play;

use super::steps::{RecordedStep, with_program};
use super::{Chapter, Rule, Tester};
use crate::lattice_store::error_in;
use crate::words::sentence;

/// How many steps are tried as the cause of a failure, both before and at its instant. Each costs a replay.
const SUSPECTS_MAX: usize = 8;
/// How many steps of a stall are compared to find the one that repeats.
const STALL_SAMPLE_MAX: usize = 40;
/// How much later a run may fail when it is repeated with other code, which might wait for the disk, for example.
const GRACE_PERIOD: Span = Span::from_ms(500);
/// How many lines of a report go into a headline. In the report of a stall, the remaining lines are statistics.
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

    /// Checks all invariants and guarantees on a run of moves. Returns `None` if they hold.
    pub(super) fn check(play: Play) -> Option<Self> {
        let counterexample = first_violation(play.runner().recording(), play.runner().now(), true)?;
        Some(Self::from_moves(play, counterexample))
    }

    /// Whether the code has only acted differently from the book's answer, which may be harmless.
    pub(super) fn is_difference(&self) -> bool {
        self.counterexample.violation.name() == DIFFERENCE
    }

    fn is_stall(&self) -> bool {
        self.counterexample.violation.property == Property::Progress
    }

    /// Returns when the first unanswered request was sent, or `None` if the run is not a stall.
    pub(super) fn stall_start(&self) -> Option<Time> {
        let Counterexample { evidence, at, .. } = &self.counterexample;
        self.is_stall()
            .then(|| evidence.first().map_or(*at, |request| request.called))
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
        let recording = with_program(&self.counterexample.recording, program);
        if self.is_stall() {
            return stall_after(&recording, &mut Tally::default()).is_some();
        }

        // If the run broke a guarantee to clients, then a broken internal invariant doesn't count as the same failure.
        let checks_invariants = self.counterexample.violation.property.guarantee().is_none();
        let violation = match &self.play {
            Some(play) => {
                let again = Play::new(&recording.config, recording.seed, play.network().clone()).after(play.moves());
                first_violation(again.runner().recording(), again.runner().now(), checks_invariants)
            }
            None => first_violation(&recording, self.counterexample.at + GRACE_PERIOD, checks_invariants),
        };
        violation.is_some()
    }

    /// If the store only stalls because a server has panicked, returns the run up to that panic.
    pub(super) fn panic_before_stall(&self) -> Option<Self> {
        if !self.is_stall() {
            return None;
        }
        let first = first_violation(&self.counterexample.recording, self.counterexample.at, true)?;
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

    /// If the mistake is in one of the reader's rules other than the open one, returns a tester with that rule open.
    pub(super) fn blame_other_rule(&self, tester: &Tester) -> Option<Tester> {
        let Chapter { rules, open, .. } = &tester.chapter;
        let open_rule_first = (*open..rules.len()).chain(0..*open);
        let suspects: Vec<usize> = open_rule_first.filter(|&index| rules[index].answer.is_some()).collect();
        if self.is_difference() || suspects == [*open] {
            return None;
        }

        // Prefer a rule that causes the failure by itself. If it takes several, pick one without which the run passes.
        let is_sufficient = |index: usize| self.fails_with_answers(tester, &|rule| *rule == rules[index]) == Some(true);
        let is_necessary = |index: usize| self.fails_with_answers(tester, &|rule| *rule != rules[index]) == Some(false);
        let culprit = suspects
            .iter()
            .find(|&&index| is_sufficient(index))
            .or_else(|| suspects.iter().find(|&&index| is_necessary(index)))?;
        if culprit == open {
            return None;
        }
        tester.with_chapter(Chapter {
            open: *culprit,
            ..tester.chapter.clone()
        })
    }

    /// Whether the run fails with the reader's answers to the rules that `keep` selects, and the book's answers to the
    /// rest. Returns `None` if that combination doesn't compile.
    fn fails_with_answers(&self, tester: &Tester, keep: &dyn Fn(&Rule) -> bool) -> Option<bool> {
        let chapter = tester
            .chapter
            .clone()
            .with_answers(|rule| if keep(rule) { rule.answer.clone() } else { None });
        let programs = tester.with_chapter(chapter)?.programs?;
        Some(self.fails_with(&programs.reader))
    }

    /// Returns the index of the step in which the reader's code goes wrong, or `None` if no step stands out.
    pub(super) fn blame_step(&self, steps: &[RecordedStep], names: &Names, tester: &Tester) -> Option<usize> {
        if let Some(index) = steps.iter().position(|step| step.record.trap.is_some()) {
            return Some(index);
        }
        if tester.scene.is_none() {
            // With no answer to compare with, the best guess is the last step before the check failed. In a stall,
            // even that step means nothing.
            return if self.is_stall() {
                None
            } else {
                steps.len().checked_sub(1)
            };
        }

        let suspects: Vec<usize> = (0..steps.len())
            .filter(|&index| steps[index].record.differs())
            .collect();
        if let Some(start) = self.stall_start() {
            let during_stall: Vec<usize> = suspects
                .iter()
                .copied()
                .filter(|&index| steps[index].time() >= start)
                .collect();
            return most_repeated(&during_stall, steps, names).or(suspects.last().copied());
        }
        if is_from_interpreter(&self.counterexample) || suspects.len() == 1 {
            return suspects.first().copied();
        }

        // A difference can be harmless, so look for one whose correction prevents the failure. Search backward: if
        // the failure takes several differences, such as two equal ballots, the last one does the damage. But leave
        // the steps of the final instant for the end, because merely delaying them would look like a fix.
        let compared = &tester.programs.as_ref()?.compared;
        let earlier_count = suspects.partition_point(|&index| steps[index].time() < self.counterexample.at);
        let (earlier, at_end) = suspects.split_at(earlier_count);
        let mut candidates = earlier
            .iter()
            .rev()
            .take(SUSPECTS_MAX)
            .chain(at_end.iter().take(SUSPECTS_MAX));
        let cause = candidates.find(|&&index| !self.fails_with(&compared.corrected_at(steps[index].record.id)));
        cause.or(suspects.first()).copied()
    }
}

/// Whether the interpreter has raised the violation while running a step, as opposed to one of the store's checks.
pub(super) fn is_from_interpreter(counterexample: &Counterexample) -> bool {
    [ERROR, PANIC, DIFFERENCE].contains(&counterexample.violation.name())
}

/// Returns the first of the `suspects`, which are indexes into `steps`, that shows the most frequent difference.
fn most_repeated(suspects: &[usize], steps: &[RecordedStep], names: &Names) -> Option<usize> {
    let differences: Vec<_> = suspects
        .iter()
        .take(STALL_SAMPLE_MAX)
        .map(|&index| steps[index].record.difference(names))
        .collect();
    let frequency = |difference| differences.iter().filter(|other| *other == difference).count();
    // `max_by_key` would return the last of several equal elements.
    let (index, _) = zip(suspects, &differences).min_by_key(|(_, difference)| Reverse(frequency(*difference)))?;
    Some(*index)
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
