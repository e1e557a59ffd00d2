//! Decides whether the two parts of an exercise are solved: the puzzle in which the reader breaks the starting code,
//! and the hole in which the reader fixes it.
//!
//! These are methods of [`WorkbenchPanel`]. See [`rules`](super::rules) for how an answer is kept as part of the
//! reader's program, and revisited from a later exercise.

use kvs_lesson::playthrough::Success;
use kvs_lesson::workbench::{TestVerdict, TextOrigin};

use super::lifecycle::TestActivity;
use super::{WorkbenchPanel, WorkbenchProps};

/// The last workbench of a chapter counts as solved once the reader's program has passed this many random runs. The
/// search continues beyond that.
const ENOUGH_RUNS: u32 = 50;

impl WorkbenchPanel {
    /// Whether the reader has yet to win the scene's puzzle. If so, testing the starting code would spoil the puzzle.
    pub(super) fn has_unsolved_puzzle(&self, props: &WorkbenchProps) -> bool {
        if let Some(lattice) = &self.scene.header.lattice {
            return lattice.goal.is_some() && !self.is_lattice_puzzle_won();
        }

        let has_puzzle = self.scene.puzzle.is_some() || self.scene.has_task();
        has_puzzle && !props.is_finished && props.attack.is_empty()
    }

    /// Returns who gets credit for solving the exercise, or `None` if the code in the editor doesn't solve it. Picking
    /// a correct suggestion counts as the reader's own solution.
    pub(super) fn solved_by(&self) -> Option<Success> {
        if self.ends_chapter() {
            let has_survived = self.has_searched_enough() && !self.is_refuted();
            return has_survived.then_some(Success::Reader);
        }
        if self.bench.chapter().is_revisiting() {
            // The editor is showing another scene's exercise, so its code can't solve this one.
            return None;
        }

        match self.bench.origin() {
            TextOrigin::Book => Some(Success::Author),
            TextOrigin::Suggestion(_) | TextOrigin::Reader if self.has_passed() => Some(Success::Reader),
            _ => None,
        }
    }

    /// Whether a run has failed because of the code that this exercise asks for, and not because of another rule.
    pub(super) fn is_refuted(&self) -> bool {
        let has_failed = matches!(
            self.latest_verdict(),
            Some(TestVerdict::Fails(_) | TestVerdict::Error(_))
        );
        has_failed && (self.ends_chapter() || self.bench.blamed_rule().is_none())
    }

    fn has_searched_enough(&self) -> bool {
        matches!(
            self.test.activity(),
            TestActivity::Searched { .. }
                | TestActivity::Searching {
                    passed_runs: ENOUGH_RUNS..,
                    ..
                }
        )
    }

    /// Whether the code that is now in the editor has passed a test.
    pub(super) fn has_passed(&self) -> bool {
        if self.bench.is_stale() || self.test.is_verdict_hidden() {
            return false;
        }

        match self.latest_verdict() {
            Some(TestVerdict::MatchesReference(_)) => true,
            Some(TestVerdict::Judged(verdict)) => verdict.counterexample.is_none(),
            // The code differs from the book's, but no run has failed so far, so it may be right or wrong. A suggestion
            // passes if its author has marked it as right. The reader's own code passes once the reader chooses to keep
            // it.
            Some(TestVerdict::Differs(_)) => match self.bench.suggestion() {
                Some(suggestion) => suggestion.answer.is_right,
                None => !self.needs_acceptance(),
            },
            // If no test has been run, the code still passes if it is the reader's saved answer, since it passed a test
            // when it was saved.
            None => self.bench.test().is_none() && self.bench.is_kept(),
            Some(TestVerdict::Fails(_) | TestVerdict::Error(_)) => false,
        }
    }
}
