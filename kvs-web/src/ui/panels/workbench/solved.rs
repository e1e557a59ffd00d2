//! Decides whether a hole is solved.

use kvs_lesson::reading::Success;
use kvs_lesson::workbench::{Origin, Verdict};

use super::{Activity, Frame};

/// A whole program has passed after so many random runs. The search goes on.
const ENOUGH_RUNS: u32 = 50;

impl Frame {
    /// Returns who has solved the hole with the code in the editor. An idea that the reader has picked is hers.
    pub(super) fn solved_by(&self) -> Option<Success> {
        match self.bench.origin() {
            _ if self.is_ending() => self.has_searched_enough().then_some(Success::Reader),
            _ if self.bench.chapter().is_revisiting() => None,
            Origin::Book => Some(Success::Author),
            Origin::Idea(_) | Origin::Reader if self.has_passed() => Some(Success::Reader),
            _ => None,
        }
    }

    fn has_searched_enough(&self) -> bool {
        matches!(self.activity, Activity::Searched(..) | Activity::Searching { passed: ENOUGH_RUNS.., .. })
    }

    pub(super) fn has_passed(&self) -> bool {
        match self.bench.test().and_then(|test| test.verdict.as_ref()) {
            _ if self.bench.is_stale() || self.suspense.is_some() => false,
            Some(Verdict::ActsAlike(_)) => true,
            Some(Verdict::Judged(judgment)) => judgment.counterexample.is_none(),
            // Wrong code also gets this verdict, until the search refutes it.
            Some(Verdict::Differs(_)) => match self.bench.idea() {
                Some(idea) => idea.answer.is_right,
                None => !self.is_unproven(),
            },
            // It has passed on an earlier visit.
            None => self.bench.test().is_none() && self.bench.is_kept(),
            Some(Verdict::Fails(_) | Verdict::Error(_)) => false,
        }
    }
}
