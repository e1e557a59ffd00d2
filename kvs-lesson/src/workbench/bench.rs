//! The page's state for one text: its error, its last test, and the step that is shown.

use std::iter::zip;

use kvs_interpreter::{Error, LatticeListing, LineValues};

use super::exercise::line_number;
use super::lattice::{Help, LatticeSession, LatticeVerdict};
use super::{Chapter, Draft, Submission, TaskReply, TestPhase, TestVerdict, TracedRun, WorkerTask};

/// The test of one text.
pub struct TestState {
    /// The text.
    pub code: Submission,
    /// The stages that have passed, each with its number of runs.
    pub passed: Vec<(TestPhase, u32)>,
    /// None until the first one is there. The long search can replace it by a failure.
    pub verdict: Option<TestVerdict>,
    /// For a value that merges: the checks of its scene that it has passed.
    pub judgment: Option<LatticeVerdict>,
    /// The index of the step that is shown.
    pub step: usize,
}

impl TestState {
    /// Returns the run that is shown.
    pub fn replay(&self) -> Option<&TracedRun> {
        match self.verdict.as_ref()? {
            TestVerdict::Fails(replay) | TestVerdict::Differs(replay) => Some(replay),
            TestVerdict::Error(_) | TestVerdict::ActsAlike(_) | TestVerdict::Judged(_) => None,
        }
    }

    /// Returns the number of runs with which a stage has passed.
    pub fn runs_of(&self, stage: TestPhase) -> Option<u32> {
        self.passed.iter().find(|(passed, _)| *passed == stage).map(|(_, runs)| *runs)
    }
}

/// A reader's text, in a hole or as a whole file, and all that workers have said about it.
pub struct Bench {
    scene: Option<String>,
    pub(super) chapter: Chapter,
    draft: Draft,
    pub(super) error: Option<Error>,
    /// It stays during edits, so that the reader can look at a failure while mending it.
    pub(super) test: Option<TestState>,
    session: Option<LatticeSession>,
    /// Whether the figure of a lattice is in front, and not the run of a test.
    shows_figure: bool,
}

impl Bench {
    pub(super) fn new(scene: Option<String>, draft: Draft, is_lattice: bool) -> Self {
        Self {
            scene,
            chapter: Chapter::default(),
            draft,
            error: None,
            test: None,
            session: is_lattice.then(LatticeSession::default),
            shows_figure: true,
        }
    }

    /// Opens a file that has no scene.
    pub fn of_file(text: &str) -> Self {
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

    /// Whether all lines are the reader's, and the file has no scene.
    pub fn is_whole_file(&self) -> bool {
        self.scene.is_none()
    }

    /// Whether the file is a value that merges.
    pub fn is_lattice(&self) -> bool {
        self.session.is_some()
    }

    /// Brings the figure of such a value to the front, or else the run of its test.
    pub fn show_figure(&mut self, shows_figure: bool) {
        self.shows_figure = shows_figure;
    }

    /// The run in that figure, while it is in front.
    pub fn session(&self) -> Option<&LatticeSession> {
        self.session.as_ref().filter(|_| self.shows_figure)
    }

    /// The same, for the reader's moves.
    pub fn session_mut(&mut self) -> Option<&mut LatticeSession> {
        self.session.as_mut().filter(|_| self.shows_figure)
    }

    /// Whether the text has changed since the last test.
    pub fn is_stale(&self) -> bool {
        self.test.as_ref().is_some_and(|test| test.code.draft != self.draft)
    }

    /// Returns the first error in the text, or the line at which it has panicked.
    pub fn error(&self) -> Option<Error> {
        let of_test = match self.test.as_ref().and_then(|test| test.verdict.as_ref()) {
            _ if self.is_stale() => None,
            Some(TestVerdict::Error(error)) => Some(error),
            Some(TestVerdict::Fails(replay)) => replay.panic.as_ref(),
            Some(TestVerdict::Judged(judgment)) => {
                judgment.counterexample.as_ref().and_then(|found| found.panic.as_ref())
            }
            _ => None,
        };
        self.error.as_ref().or(of_test).cloned()
    }

    /// Returns the values of the step that is shown. The lines that have changed since the test have none.
    pub fn values(&self) -> Vec<LineValues> {
        if let Some(session) = self.session().filter(|session| !session.is_stale()) {
            return session.view().and_then(|view| view.values.clone()).map(|(_, lines)| lines).unwrap_or_default();
        }
        let Some((test, replay)) = self.test.as_ref().and_then(|test| Some((test, test.replay()?))) else {
            return Vec::new();
        };
        let (old, new) = (test.code.draft.text(), self.draft.text());
        let [old_lines, new_lines] = [&old, &new].map(|text| line_number(text.lines().count()));
        let head = line_number(zip(old.lines(), new.lines()).take_while(|(old, new)| old == new).count());
        let tail = line_number(zip(old.lines().rev(), new.lines().rev()).take_while(|(old, new)| old == new).count());
        let tail = tail.min(old_lines.min(new_lines) - head);
        let mut values = replay.steps[test.step].values.clone();
        values.retain(|values| values.line <= head || values.line > old_lines - tail);
        for values in values.iter_mut().filter(|values| values.line > head) {
            values.line = values.line + new_lines - old_lines;
        }
        values
    }

    /// Takes an edit of the reader.
    pub fn edit(&mut self, draft: Draft) {
        if self.scene.is_none() && LatticeListing::is_lattice(&draft.text()) != self.session.is_some() {
            *self = Self::of_file(&draft.text());
        }
        (self.draft, self.error) = (draft, None);
        // In a scene, the figure follows the code as the reader types.
        self.shows_figure |= self.scene.is_some();
        if let Some(session) = &mut self.session {
            session.expire();
        }
    }

    /// Returns the text for a worker.
    pub fn submission(&self) -> Submission {
        Submission { scene: self.scene.clone(), chapter: self.chapter.clone(), draft: self.draft.clone() }
    }

    /// Returns the task that helps with the puzzle of a value that merges.
    pub fn solve(&self, help: Help) -> Option<WorkerTask> {
        let session = self.session.as_ref()?;
        Some(WorkerTask::Solve(self.submission(), session.moves()[..session.shown()].into(), help))
    }

    /// Begins a test, and returns the code for its [task](Task::Test).
    pub fn begin_test(&mut self) -> Submission {
        let code = self.submission();
        self.test = Some(TestState { code: code.clone(), passed: Vec::new(), verdict: None, judgment: None, step: 0 });
        code
    }

    /// Goes to a step of the run, or to its last one.
    pub fn show(&mut self, step: usize) {
        if let Some(session) = self.session_mut() {
            session.show(step);
        } else if let Some(test) = &mut self.test {
            test.step = test.replay().map_or(0, |replay| step.min(replay.steps.len() - 1));
        }
    }

    /// Returns the task that draws the step that is shown, in a room of this size.
    pub fn draw(&self, size: (u32, u32)) -> Option<WorkerTask> {
        if let Some(session) = self.session() {
            let (moves, shown) = (session.moves().into(), session.shown());
            return Some(WorkerTask::View { code: self.submission(), moves, shown, size });
        }
        let test = self.test.as_ref()?;
        Some(WorkerTask::Draw {
            code: test.code.clone(),
            run: test.replay()?.run.clone().into(),
            step: test.step,
            size,
        })
    }

    /// Takes the reply to a check or to the present test.
    pub fn receive(&mut self, reply: TaskReply) {
        match (reply, &mut self.test) {
            (TaskReply::Checked(text, error), _) if text == self.draft.text() => self.error = error,
            (TaskReply::Viewed(text, view), _) if text == self.draft.text() => {
                self.error = self.session.as_mut().and_then(|session| session.receive(view));
            }
            (TaskReply::Solved(Some(moves)), _) if let Some(session) = &mut self.session => session.replace(moves),
            (TaskReply::Passed(stage, runs), Some(test)) => test.passed.push((stage, runs)),
            (TaskReply::Judged(judgment), Some(test)) => test.judgment = Some(judgment),
            (TaskReply::Preview(verdict) | TaskReply::Tested(verdict), Some(test)) => {
                if let TestVerdict::Judged(judgment) = &verdict {
                    test.judgment = Some(judgment.clone());
                    if let (Some(found), Some(session)) = (&judgment.counterexample, &mut self.session) {
                        session.replace(found.moves.clone());
                    }
                }
                if self.scene.is_some() {
                    self.shows_figure = !matches!(verdict, TestVerdict::Fails(_));
                }
                test.verdict = Some(verdict);
                let mistake = test.replay().and_then(|replay| replay.run.mistake);
                self.show(mistake.unwrap_or(usize::MAX));
            }
            _ => {}
        }
    }
}
