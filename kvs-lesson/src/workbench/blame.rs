//! The methods of [`FailingRun`] that work out which part of the reader's code is to blame.
//!
//! A check often fails long after the mistake that caused it, so the cause is found by experiment: the run is repeated
//! with the book's answer in place of some of the reader's code, to see whether the failure goes away. This happens at
//! two levels:
//!
//! - If the reader has written several [`Rule`]s of a [`Chapter`], the mistake may not be in the *open* rule, the one
//!   in the editor. So whole rules are replaced first.
//! - Within a rule, the suspects are the steps in which a server acts differently from the book's answer. They are
//!   corrected one at a time.
//!
//! A *stall*, in which the store stops answering requests, is blamed on the wrong step that keeps repeating.

use std::cmp::Reverse;
use std::iter::zip;

use kvs_interpreter::Program;
use kvs_process::store::Names;

use super::failure::{FailingRun, is_from_interpreter};
use super::steps::RecordedStep;
use super::{Chapter, Rule, Tester};

/// The most steps to test as the cause of a failure, since each test costs a replay. The limit applies separately to
/// the steps before the time of the failure, and to the steps at that time.
const SUSPECTS_MAX: usize = 8;
/// If the store stops answering requests, at most this many wrong steps are examined to find the mistake that keeps
/// repeating.
const STALL_SAMPLE_MAX: usize = 40;

impl FailingRun {
    /// Checks whether the failure is caused by a rule that the reader has written, other than the one in the editor. If
    /// so, returns a tester for that rule.
    pub(super) fn blame_other_rule(&self, tester: &Tester) -> Option<Tester> {
        let Chapter { rules, open, .. } = &tester.chapter;
        let open_rule_first = (*open..rules.len()).chain(0..*open);
        let suspects: Vec<usize> = open_rule_first.filter(|&index| rules[index].answer.is_some()).collect();
        if self.is_difference() || suspects == [*open] {
            return None;
        }

        // Prefer a rule whose code causes the failure even if the book's answers are used for all others. Failing that,
        // pick a rule for which using the book's answer makes the run pass.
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
        // A step in which the code has stopped with a panic or an error is always to blame.
        if let Some(index) = steps.iter().position(|step| step.record.trap.is_some()) {
            return Some(index);
        }
        if tester.scene.is_none() {
            // A standalone file has no reference answer to compare with, so the best guess is the last step before the
            // check failed. If the store has merely stopped answering, don't blame any step.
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

        let compared = &tester.programs.as_ref()?.compared;
        self.find_cause(&suspects, steps, compared)
            .or(suspects.first().copied())
    }

    /// Finds a step that causes the failure, meaning that the run passes if the book's answer handles that step.
    /// `suspects` and the result are indexes into `steps`.
    ///
    /// The search goes backward in time: if the failure takes several wrong steps, such as two proposers picking the
    /// same ballot, the last one does the damage. But steps at the very time of the failure are tried last, because a
    /// correction that merely delays them would look like a fix.
    fn find_cause(&self, suspects: &[usize], steps: &[RecordedStep], compared: &Program) -> Option<usize> {
        let earlier_count = suspects.partition_point(|&index| steps[index].time() < self.counterexample.at);
        let (earlier, at_end) = suspects.split_at(earlier_count);
        let candidates = earlier
            .iter()
            .rev()
            .take(SUSPECTS_MAX)
            .chain(at_end.iter().take(SUSPECTS_MAX));
        candidates
            .copied()
            .find(|&index| !self.fails_with(&compared.corrected_at(steps[index].record.id)))
    }
}

/// Finds the way in which the reader's code most often differs from the book's answer, and returns the first step with
/// that difference. `suspects` and the result are indexes into `steps`.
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
