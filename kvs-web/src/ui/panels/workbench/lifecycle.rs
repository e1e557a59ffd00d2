//! The lifecycle of a test of the reader's code.
//!
//! A test goes through the variants of [`TestActivity`] in order:
//!
//! ```text
//! Idle -> Fetching -> Testing -> Searching -> Searched
//! ```
//!
//! It returns to `Idle` early if its verdict is final, or if it is canceled.
//!
//! [`testing`](super::testing) starts the workers and handles their reports. The results, including the verdict, are
//! stored in a [`TestState`](kvs_lesson::workbench::TestState).

use std::mem;

use gloo_timers::callback::Timeout;
use kvs_lesson::workbench::Answer;

use crate::ui::worker::{Worker, WorkerPool};

/// Tracks a workbench's latest test: how far it has come, whether its verdict may be shown, and what has become of the
/// tested code.
#[derive(Default)]
pub(super) struct TestLifecycle {
    /// `None` until the first test starts.
    id: Option<TestId>,
    activity: TestActivity,
    /// Hides preliminary verdicts at the start of a test. `None` once it has fired, or the verdict is final.
    verdict_delay: Option<Timeout>,
    /// Whether the reader has asked for a test, and has neither seen a verdict nor edited the code since. A failure
    /// only switches to the Run tab while this is true.
    pub(super) is_reader_waiting: bool,
    /// Whether the reader has chosen to keep the tested code, even though it behaves differently from the book's.
    pub(super) is_code_accepted: bool,
    /// The answer that was saved for this exercise before the tested code passed and replaced it. It is restored if
    /// the search through random runs later finds a failure in the new code.
    pub(super) previous_answer: Option<PreviousAnswer>,
}

impl TestLifecycle {
    /// Begins a new test, and terminates the workers of the previous one. When `verdict_delay` fires, the caller must
    /// call [`Self::reveal_verdict`].
    pub(super) fn start(&mut self, verdict_delay: Timeout) -> TestId {
        let id = self.id.map_or(TestId::FIRST, TestId::next);
        self.id = Some(id);
        self.activity = TestActivity::Fetching;
        self.verdict_delay = Some(verdict_delay);
        self.is_code_accepted = false;
        self.previous_answer = None;
        id
    }

    /// Moves on to `activity`, and terminates the workers of the current one.
    pub(super) fn enter(&mut self, activity: TestActivity) {
        self.activity = activity;
    }

    /// Returns to `Idle`, and hands the workers to the caller instead of terminating them.
    pub(super) fn take_activity(&mut self) -> TestActivity {
        mem::take(&mut self.activity)
    }

    /// Records how many random runs the search has passed so far.
    pub(super) fn set_passed_runs(&mut self, runs: u32) {
        if let TestActivity::Searching { passed_runs, .. } = &mut self.activity {
            *passed_runs = runs;
        }
    }

    /// Terminates the worker that shrinks a run during the search. The search itself continues.
    pub(super) fn stop_shrinker(&mut self) {
        if let TestActivity::Searching { shrinker, .. } = &mut self.activity {
            *shrinker = None;
        }
    }

    /// Terminates all of the test's workers, and returns to `Idle`.
    pub(super) fn stop(&mut self) {
        self.activity = TestActivity::Idle;
    }

    /// Terminates the test's workers, and shows their verdict at once.
    pub(super) fn finish(&mut self) {
        self.stop();
        self.reveal_verdict();
    }

    pub(super) fn reveal_verdict(&mut self) {
        self.verdict_delay = None;
    }

    pub(super) fn is_verdict_hidden(&self) -> bool {
        self.verdict_delay.is_some()
    }

    pub(super) fn activity(&self) -> &TestActivity {
        &self.activity
    }

    pub(super) fn has_ever_started(&self) -> bool {
        self.id.is_some()
    }

    /// Whether `id` is the latest test, and is still waiting for the book's scenes.
    pub(super) fn is_fetching(&self, id: TestId) -> bool {
        self.id == Some(id) && matches!(self.activity, TestActivity::Fetching)
    }

    /// Whether the test or its search is running.
    pub(super) fn is_running(&self) -> bool {
        !matches!(self.activity, TestActivity::Idle | TestActivity::Searched { .. })
    }
}

/// The current phase of a test, with its workers. Dropping this terminates them.
#[derive(Default)]
pub(super) enum TestActivity {
    #[default]
    Idle,
    /// Waiting for the schedules of the book's scenes.
    Fetching,
    Testing(Worker),
    Searching {
        _pool: WorkerPool,
        passed_runs: u32,
        /// The worker that ran the first part of the test. If it has found a run in which the code behaves differently
        /// from the book's, it keeps shrinking that run during the search.
        shrinker: Option<Worker>,
    },
    /// The search has ended without finding a failure.
    Searched {
        runs: u32,
        /// Describes to the reader what the runs have tested.
        coverage: String,
    },
}

/// Identifies a test, so that a download that was started for an earlier test can be ignored.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct TestId(u32);

impl TestId {
    const FIRST: Self = Self(1);

    fn next(self) -> Self {
        Self(self.0 + 1)
    }
}

/// The answer that a rule had before the current test replaced it. `None` if the book's version was in use.
pub(super) struct PreviousAnswer(pub(super) Option<Answer>);
