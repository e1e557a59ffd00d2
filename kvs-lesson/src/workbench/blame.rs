//! The methods of [`FailingRun`] that work out which part of the reader's code is to blame.
//!
//! A check often fails long after the mistake that caused it, so the cause is found by experiment: the run is repeated
//! with the book's answer in place of some of the reader's code, to see whether the failure goes away. This happens at
//! three levels:
//!
//! - If the reader has written several [`Rule`]s of a [`Chapter`], the mistake may not be in the *open* rule, the one
//!   in the editor. So whole rules are replaced first.
//! - Within a rule, the suspects are the steps in which a server acts differently from the book's answer. The
//!   culprit is the one after which it is too late to switch to the book's answer.
//! - Within that step, the suspects are the [`Aspect`]s that differ, such as its messages and its timers.
//!
//! A *stall*, in which the store stops answering requests, is blamed on the wrong step that keeps repeating.

use std::cmp::Reverse;
use std::iter::zip;

use kvs_interpreter::{Aspect, Program};
use kvs_process::store::Names;

use super::failure::{FailingRun, is_from_interpreter};
use super::steps::RecordedStep;
use super::{Chapter, Rule, Tester};

/// The most steps that are corrected one at a time, since each costs a replay.
const SUSPECTS_MAX: usize = 8;
/// If the store stops answering requests, at most this many wrong steps are examined to find the mistake that keeps
/// repeating.
const STALL_SAMPLE_MAX: usize = 40;

/// The place at which the reader's code goes wrong.
pub(super) struct Mistake {
    /// The index of the recorded step.
    pub(super) step: usize,
    /// The aspect of that step that causes the failure, if it is known.
    pub(super) aspect: Option<Aspect>,
}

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

    /// Finds the step in which the reader's code goes wrong. Returns `None` if no step is known to be the cause.
    pub(super) fn blame_step(&self, steps: &[RecordedStep], names: &Names, tester: &Tester) -> Option<Mistake> {
        // A step in which the code has stopped with a panic or an error is always to blame.
        if let Some(step) = steps.iter().position(|step| step.record.trap.is_some()) {
            return Some(Mistake { step, aspect: None });
        }
        if tester.scene.is_none() {
            // A standalone file has no reference answer to compare with, so the best guess is the last step before the
            // check failed. If the store has merely stopped answering, don't blame any step.
            let step = steps.len().checked_sub(1)?;
            return (!self.is_stall()).then_some(Mistake { step, aspect: None });
        }

        let suspects: Vec<usize> = (0..steps.len())
            .filter(|&index| steps[index].record.differs())
            .collect();
        let first = *suspects.first()?;
        let compared = &tester.programs.as_ref()?.compared;
        if is_from_interpreter(&self.counterexample) {
            let aspect = steps[first].record.differing_aspects().first().copied();
            Some(Mistake { step: first, aspect })
        } else if self.is_stall() {
            self.blame_stall(suspects, steps, names, compared)
        } else {
            self.find_cause(&suspects, steps, compared)
        }
    }

    /// Finds a step by bisection: the run passes if the book's answer takes over before that step, and fails if it
    /// takes over after it. `suspects` are indexes into `steps`.
    fn find_cause(&self, suspects: &[usize], steps: &[RecordedStep], compared: &Program) -> Option<Mistake> {
        let taking_over = |step: usize, corrected: &[Aspect]| {
            let mut listed: Vec<_> = steps[..step]
                .iter()
                .map(|earlier| (earlier.record.id, Vec::new()))
                .collect();
            listed.push((steps[step].record.id, corrected.into()));
            compared.corrected(listed, &Aspect::ALL)
        };

        let mut remaining = suspects;
        while remaining.len() > 1 {
            let (earlier, later) = remaining.split_at(remaining.len() / 2);
            let is_too_late = self.fails_with(&taking_over(later[0], &Aspect::ALL)?);
            remaining = if is_too_late { earlier } else { later };
        }

        let step = *remaining.first()?;
        // Correcting the step that reveals the failure, such as a stale read, may merely delay it.
        if steps[step].time() >= self.counterexample.at
            && let Some(earlier) = self.find_earlier_cause(suspects, steps, compared)
        {
            return Some(earlier);
        }
        let differing = steps[step].record.differing_aspects();
        let aspect = self.find_aspect(&differing, &|corrected| taking_over(step, corrected));
        Some(Mistake { step, aspect })
    }

    /// Finds the latest step before the time of the failure whose correction alone makes the run pass.
    fn find_earlier_cause(&self, suspects: &[usize], steps: &[RecordedStep], compared: &Program) -> Option<Mistake> {
        let earlier = suspects
            .iter()
            .filter(|&&step| steps[step].time() < self.counterexample.at);
        for &step in earlier.rev().take(SUSPECTS_MAX) {
            let record = &steps[step].record;
            let correct = |aspects: &[Aspect]| compared.corrected(vec![(record.id, aspects.into())], &[]);
            if !self.fails_with(&correct(&Aspect::ALL)?) {
                let aspect = self.find_aspect(&record.differing_aspects(), &correct);
                return Some(Mistake { step, aspect });
            }
        }
        None
    }

    /// A stalled store usually repeats its mistake, so no single step is the cause. This corrects all steps at once.
    fn blame_stall(
        &self,
        mut suspects: Vec<usize>,
        steps: &[RecordedStep],
        names: &Names,
        compared: &Program,
    ) -> Option<Mistake> {
        let aspects: Vec<_> = steps.iter().map(|step| step.record.differing_aspects()).collect();
        let mut differing = Aspect::ALL.to_vec();
        differing.retain(|aspect| aspects.iter().any(|of_step| of_step.contains(aspect)));
        let aspect = self.find_aspect(&differing, &|corrected| compared.corrected(Vec::new(), corrected));
        suspects.retain(|&index| aspect.is_none_or(|aspect| aspects[index].contains(&aspect)));

        let last = *suspects.last()?;
        let start = self.stall_start();
        suspects.retain(|&index| Some(steps[index].time()) >= start);
        let step = most_repeated(&suspects, steps, aspect, names).unwrap_or(last);
        Some(Mistake { step, aspect })
    }

    /// Finds the one of the `differing` aspects that is enough to cause the failure, or else one without which the run
    /// passes. `correct` returns the reader's code with the given aspects corrected.
    fn find_aspect(&self, differing: &[Aspect], correct: &dyn Fn(&[Aspect]) -> Option<Program>) -> Option<Aspect> {
        if let [only] = differing {
            return Some(*only);
        }
        for &aspect in differing {
            let mut others = differing.to_vec();
            others.retain(|other| *other != aspect);
            // Half a step of each version can break something else, which proves nothing.
            let failure = self.failure_with(&correct(&others)?);
            if failure.is_some_and(|found| found.violation.is_same_failure(&self.counterexample.violation)) {
                return Some(aspect);
            }
        }
        let is_necessary = |aspect: &Aspect| correct(&[*aspect]).is_some_and(|program| !self.fails_with(&program));
        differing.iter().copied().find(is_necessary)
    }
}

/// Finds the way in which the reader's code most often differs from the book's answer, and returns the first step with
/// that difference. `suspects` and the result are indexes into `steps`.
fn most_repeated(suspects: &[usize], steps: &[RecordedStep], aspect: Option<Aspect>, names: &Names) -> Option<usize> {
    let differences: Vec<_> = suspects
        .iter()
        .take(STALL_SAMPLE_MAX)
        .map(|&index| steps[index].record.difference(aspect.as_slice(), names))
        .collect();
    let frequency = |difference| differences.iter().filter(|other| *other == difference).count();
    // `max_by_key` would return the last of several equal elements.
    let (index, _) = zip(suspects, &differences).min_by_key(|(_, difference)| Reverse(frequency(*difference)))?;
    Some(*index)
}
