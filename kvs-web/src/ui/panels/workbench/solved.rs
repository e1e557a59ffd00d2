//! Decides whether a hole is solved.

use kvs_lesson::playthrough::Success;
use kvs_lesson::workbench::{TestVerdict, TextOrigin};

use super::{Activity, Frame};

/// A whole program has passed after so many random runs. The search goes on.
const ENOUGH_RUNS: u32 = 50;

impl Frame {
    /// Returns who has solved the hole with the code in the editor. A suggestion that the reader has picked is hers.
    pub(super) fn solved_by(&self) -> Option<Success> {
        match self.bench.origin() {
            _ if self.is_ending() => self.has_searched_enough().then_some(Success::Reader),
            _ if self.bench.chapter().is_revisiting() => None,
            TextOrigin::Book => Some(Success::Author),
            TextOrigin::Suggestion(_) | TextOrigin::Reader if self.has_passed() => Some(Success::Reader),
            _ => None,
        }
    }

    fn has_searched_enough(&self) -> bool {
        matches!(self.activity, Activity::Searched(..) | Activity::Searching { passed: ENOUGH_RUNS.., .. })
    }

    pub(super) fn has_passed(&self) -> bool {
        match self.bench.test().and_then(|test| test.verdict.as_ref()) {
            _ if self.bench.is_stale() || self.suspense.is_some() => false,
            Some(TestVerdict::ActsAlike(_)) => true,
            Some(TestVerdict::Judged(judgment)) => judgment.counterexample.is_none(),
            // Wrong code also gets this verdict, until the search refutes it.
            Some(TestVerdict::Differs(_)) => match self.bench.suggestion() {
                Some(suggestion) => suggestion.answer.is_right,
                None => !self.is_unproven(),
            },
            // It has passed on an earlier visit.
            None => self.bench.test().is_none() && self.bench.is_kept(),
            Some(TestVerdict::Fails(_) | TestVerdict::Error(_)) => false,
        }
    }
}
