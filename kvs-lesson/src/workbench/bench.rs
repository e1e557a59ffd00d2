//! The main thread's view of the code that a reader is editing.
//!
//! A [`Bench`] never runs the code. It creates [`WorkerTask`]s, and stores what the workers reply: the first error in
//! the text, and the results of the last test. If that test has found a failing run, the bench also tracks which step
//! the debugger shows.
//!
//! If the code is a [lattice](super::lattice), there is a second run to display: the moves that the reader makes in the
//! lattice figure, which are kept in a [`LatticeSession`]. Stepping and drawing apply to whichever run is displayed.

use std::iter::zip;
use std::mem::discriminant;

use kvs_interpreter::{Error, LatticeListing, LineValues};

use super::excerpt::line_number;
use super::lattice::{Help, LatticeSession, LatticeVerdict};
use super::{Chapter, Draft, Submission, TaskReply, TestPhase, TestVerdict, TracedRun, WorkerTask};

/// The progress and the results of a test.
pub struct TestState {
    /// The code as it was when the test began.
    pub code: Submission,
    /// The phases that have passed, each with its number of runs.
    pub passed: Vec<(TestPhase, u32)>,
    /// The latest verdict, or `None` until one arrives. A later random search may replace it with a failure.
    pub verdict: Option<TestVerdict>,
    /// Which of the scene's checks the code has passed, if it is a lattice.
    pub lattice_verdict: Option<LatticeVerdict>,
    /// The index of the step that the debugger shows.
    pub step: usize,
    /// Whether the reader has moved through the run of `verdict`.
    pub(super) is_being_read: bool,
    /// The same verdict with a shrunk run. It waits here if it has arrived while the first run was being read.
    pub shrunk: Option<TestVerdict>,
}

impl TestState {
    /// Returns the run for the debugger, if the verdict has one.
    pub fn traced_run(&self) -> Option<&TracedRun> {
        match self.verdict.as_ref()? {
            TestVerdict::Fails(traced) | TestVerdict::Differs(traced) => Some(traced),
            TestVerdict::Error(_) | TestVerdict::MatchesReference(_) | TestVerdict::Judged(_) => None,
        }
    }

    /// Returns how many runs a phase has made, or `None` if it hasn't passed.
    pub fn runs_of(&self, phase: TestPhase) -> Option<u32> {
        self.passed
            .iter()
            .find(|(passed, _)| *passed == phase)
            .map(|(_, runs)| *runs)
    }
}

/// The text in the editor, and the workers' results for it.
pub struct Bench {
    /// The schedule text of the scene for which the reader is writing code. `None` for a standalone file.
    scene: Option<String>,
    pub(super) chapter: Chapter,
    draft: Draft,
    /// The error found by the check that runs as the reader types.
    pub(super) check_error: Option<Error>,
    /// The last test. Edits don't clear it, so that the reader can look at a failure while fixing it.
    pub(super) test: Option<TestState>,
    /// The run in the lattice figure. `None` if the code is a server.
    session: Option<LatticeSession>,
    /// Whether the lattice figure is displayed instead of the test's run.
    shows_figure: bool,
}

impl Bench {
    pub(super) fn new(scene: Option<String>, draft: Draft, is_lattice: bool) -> Self {
        Self {
            scene,
            chapter: Chapter::default(),
            draft,
            check_error: None,
            test: None,
            session: is_lattice.then(LatticeSession::default),
            shows_figure: true,
        }
    }

    /// Opens a standalone file.
    pub fn from_file(text: &str) -> Self {
        Self::new(None, Draft::whole(text), LatticeListing::is_lattice(text))
    }

    /// The text in the editor.
    pub fn draft(&self) -> &Draft {
        &self.draft
    }

    /// The last test.
    pub fn test(&self) -> Option<&TestState> {
        self.test.as_ref()
    }

    /// Whether the text is a standalone file, rather than a hole in a scene.
    pub fn is_standalone_file(&self) -> bool {
        self.scene.is_none()
    }

    /// Whether the code implements a lattice, rather than a server.
    pub fn is_lattice(&self) -> bool {
        self.session.is_some()
    }

    /// Switches between the lattice figure (`true`) and the test's run (`false`).
    pub fn show_figure(&mut self, shows_figure: bool) {
        self.shows_figure = shows_figure;
    }

    /// Returns the run in the lattice figure, if the figure is displayed.
    pub fn session(&self) -> Option<&LatticeSession> {
        if self.shows_figure { self.session.as_ref() } else { None }
    }

    /// Mutable version of [`session`](Self::session).
    pub fn session_mut(&mut self) -> Option<&mut LatticeSession> {
        if self.shows_figure { self.session.as_mut() } else { None }
    }

    /// Whether the text has changed since the last test.
    pub fn is_stale(&self) -> bool {
        self.test.as_ref().is_some_and(|test| test.code.draft != self.draft)
    }

    /// Returns the first error in the reader's code. A panic in the last test counts, unless the code has been edited
    /// since.
    pub fn error(&self) -> Option<Error> {
        self.check_error.as_ref().or_else(|| self.test_error()).cloned()
    }

    fn test_error(&self) -> Option<&Error> {
        if self.is_stale() {
            return None;
        }
        match self.test.as_ref()?.verdict.as_ref()? {
            TestVerdict::Error(error) => Some(error),
            TestVerdict::Fails(traced) => traced.panic.as_ref(),
            TestVerdict::Judged(lattice_verdict) => lattice_verdict.counterexample.as_ref()?.panic.as_ref(),
            TestVerdict::Differs(_) | TestVerdict::MatchesReference(_) => None,
        }
    }

    /// Returns the values to show beside the code for the current step. Lines that were edited since the test get none.
    pub fn values(&self) -> Vec<LineValues> {
        if let Some(session) = self.session().filter(|session| !session.is_stale()) {
            return session
                .view()
                .and_then(|view| view.values.clone())
                .map(|(_, lines)| lines)
                .unwrap_or_default();
        }
        let Some(test) = &self.test else { return Vec::new() };
        let Some(traced) = test.traced_run() else {
            return Vec::new();
        };

        let mut values = traced.steps[test.step].values.clone();
        follow_edit(&mut values, &test.code.draft.text(), &self.draft.text());
        values
    }

    /// Applies an edit that the reader has typed.
    pub fn edit(&mut self, draft: Draft) {
        if !self.is_standalone_file() {
            // In a scene, the figure updates as the reader types.
            self.shows_figure = true;
        } else if LatticeListing::is_lattice(&draft.text()) != self.is_lattice() {
            // The edit has turned a server into a lattice or the reverse, so the old results no longer apply.
            *self = Self::from_file(&draft.text());
        }

        self.draft = draft;
        self.check_error = None;
        if let Some(session) = &mut self.session {
            session.mark_stale();
        }
    }

    /// Returns the current code, in the form that is sent to workers.
    pub fn submission(&self) -> Submission {
        Submission {
            scene: self.scene.clone(),
            chapter: self.chapter.clone(),
            draft: self.draft.clone(),
        }
    }

    /// Returns the task that finds a hint or a solution for a lattice's puzzle. `None` if the code is not a lattice.
    pub fn solve_task(&self, help: Help) -> Option<WorkerTask> {
        let session = self.session.as_ref()?;
        Some(WorkerTask::Solve(
            self.submission(),
            session.moves()[..session.shown()].into(),
            help,
        ))
    }

    /// Resets the test results, and returns the code to send in a task such as [`WorkerTask::Test`].
    pub fn begin_test(&mut self) -> Submission {
        let code = self.submission();
        self.test = Some(TestState {
            code: code.clone(),
            passed: Vec::new(),
            verdict: None,
            lattice_verdict: None,
            step: 0,
            is_being_read: false,
            shrunk: None,
        });
        code
    }

    /// Goes to a step of the displayed run. An index past the end selects the last step.
    pub fn show_step(&mut self, step: usize) {
        self.set_step(step);
        if self.session().is_none()
            && let Some(test) = &mut self.test
        {
            test.is_being_read = test.traced_run().is_some();
        }
    }

    /// Goes forward by this many steps of the displayed run, or backward if the number is negative.
    pub fn step_by(&mut self, offset: isize) {
        let current = match self.session() {
            Some(session) => session.shown(),
            None => self.test().map_or(0, |test| test.step),
        };
        self.show_step(current.saturating_add_signed(offset));
    }

    /// Replaces the run that is being read with the [shrunk](TestState::shrunk) one.
    pub fn show_shrunk_run(&mut self) {
        if let Some(verdict) = self.test.as_mut().and_then(|test| test.shrunk.take()) {
            self.show_verdict(verdict);
        }
    }

    fn set_step(&mut self, step: usize) {
        if let Some(session) = self.session_mut() {
            session.show(step);
        } else if let Some(test) = &mut self.test {
            test.step = test.traced_run().map_or(0, |traced| step.min(traced.steps.len() - 1));
        }
    }

    /// Returns the task that draws the current step. `size` is the available width and height, in pixels.
    pub fn draw_task(&self, size: (u32, u32)) -> Option<WorkerTask> {
        if let Some(session) = self.session() {
            let moves = session.moves().into();
            let shown = session.shown();
            return Some(WorkerTask::View {
                code: self.submission(),
                moves,
                shown,
                size,
            });
        }
        let test = self.test.as_ref()?;
        Some(WorkerTask::Draw {
            code: test.code.clone(),
            run: test.traced_run()?.run.clone().into(),
            step: test.step,
            size,
        })
    }

    /// Stores a worker's reply. A `Checked` or `Viewed` reply is ignored if the reader has edited the code since it was
    /// requested.
    pub fn receive(&mut self, reply: TaskReply) {
        match reply {
            TaskReply::Checked(text, error) if text == self.draft.text() => self.check_error = error,
            TaskReply::Viewed(text, view) if text == self.draft.text() => {
                self.check_error = match &mut self.session {
                    Some(session) => session.receive(view),
                    None => None,
                };
            }
            TaskReply::Solved(Some(moves), help) if let Some(session) = &mut self.session => {
                session.receive_help(moves, help);
            }
            TaskReply::Passed(phase, runs) if let Some(test) = &mut self.test => test.passed.push((phase, runs)),
            TaskReply::Judged(lattice_verdict) if let Some(test) = &mut self.test => {
                test.lattice_verdict = Some(lattice_verdict);
            }
            TaskReply::Preview(verdict) | TaskReply::Tested(verdict) => self.receive_verdict(verdict),
            _ => {}
        }
    }

    fn receive_verdict(&mut self, verdict: TestVerdict) {
        // Only a new kind of verdict, such as a failure after a mere difference, may interrupt the reader.
        if let Some(test) = &mut self.test
            && test.is_being_read
            && let Some(shown) = &test.verdict
            && discriminant(shown) == discriminant(&verdict)
        {
            test.shrunk = (*shown != verdict).then_some(verdict);
        } else {
            self.show_verdict(verdict);
        }
    }

    fn show_verdict(&mut self, verdict: TestVerdict) {
        let Some(test) = &mut self.test else { return };
        if let TestVerdict::Judged(lattice_verdict) = &verdict {
            test.lattice_verdict = Some(lattice_verdict.clone());
            if let Some(failure) = &lattice_verdict.counterexample
                && let Some(session) = &mut self.session
            {
                session.replace(failure.moves.clone());
            }
        }
        if self.scene.is_some() {
            // A `Fails` verdict holds a run of the full simulator, which the lattice figure can't show, so switch to
            // the debugger in that case.
            self.shows_figure = !matches!(verdict, TestVerdict::Fails(_));
        }
        test.verdict = Some(verdict);
        test.is_being_read = false;
        test.shrunk = None;

        // Start the debugger at the mistake, or at the end of the run if no single step is to blame.
        let mistake = test.traced_run().and_then(|traced| traced.run.mistake);
        self.set_step(mistake.unwrap_or(usize::MAX));
    }
}

/// Updates the line numbers of the values that the debugger shows beside the code, after the code has changed from
/// `old` to `new`.
///
/// Values from the first to the last changed line are removed. Those further down move with their lines.
fn follow_edit(values: &mut Vec<LineValues>, old: &str, new: &str) {
    let old_len = line_number(old.lines().count());
    let new_len = line_number(new.lines().count());
    let prefix_len = common_lines(old.lines(), new.lines());
    // A line of the common prefix must not count again as part of the common suffix.
    let suffix_max = old_len.min(new_len) - prefix_len;
    let suffix_len = common_lines(old.lines().rev(), new.lines().rev()).min(suffix_max);

    values.retain(|values| values.line <= prefix_len || values.line > old_len - suffix_len);
    for values in values.iter_mut().filter(|values| values.line > prefix_len) {
        values.line = values.line + new_len - old_len;
    }
}

/// Counts the lines up to the first difference.
fn common_lines<'a>(old: impl Iterator<Item = &'a str>, new: impl Iterator<Item = &'a str>) -> u32 {
    line_number(zip(old, new).take_while(|(old, new)| old == new).count())
}
