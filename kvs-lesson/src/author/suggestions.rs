//! Checks that the suggested answers to a coding exercise pass or fail as the author has marked them.
//!
//! Each suggestion is entered into a [`Workbench`], and goes through the same tests as a reader's code does in the
//! playground. So does the starting code, which must fail, or the reader would have nothing to fix.

use super::error::HoleError;
use super::hole::{AuthorDraft, DraftKind, execute_task};
use super::{Mistake, Review, first_different_run};
use crate::work::{JobReport, SearchJob};
use crate::workbench::{Exercise, TestVerdict, Workbench, WorkerTask};

/// The number of random runs in which the starting code is compared with the scene's store.
const COMPARED_RUNS: u64 = 2;

/// How hard [`Review::try_suggestions`] looks for a failure.
#[derive(Clone, Copy)]
pub struct SearchEffort<'a> {
    /// The number of random runs that a suggestion must pass if the author has marked it as right. Wrong suggestions
    /// and the starting code get as many runs as in the playground.
    pub runs: u32,
    /// The texts of the book's scenes, whose runs serve as extra test cases for the book's own stores.
    pub scenes: &'a [String],
}

impl Review {
    /// Tests the suggested answers to the scene's coding exercise. Those marked as right must pass, and those marked as
    /// wrong must fail. Unless the exercise is about a lattice, its starting code must fail, too.
    pub fn try_suggestions(&self, effort: SearchEffort<'_>) -> Vec<Mistake> {
        let Ok(mut workbench) = Workbench::new(&self.scene) else {
            return Vec::new();
        };
        let mut mistakes = Vec::new();
        if let Err(mistake) = self.compare_starting_code(workbench.exercise()) {
            mistakes.push(mistake);
        }

        for AuthorDraft { draft, kind, line } in self.drafts(workbench.exercise()) {
            // In an exercise about a lattice, the starting code doesn't have to fail. It may be correct code for the
            // reader to play with.
            if kind == DraftKind::StartingCode && workbench.is_lattice() {
                continue;
            }

            workbench.edit(draft);
            let result = self
                .run_tests(&mut workbench, kind, effort)
                .and_then(|()| check_verdict(&workbench, kind));
            if let Err(error) = result {
                // Failures are formatted for the playground. Reduce the message to one line without bold markup.
                let message = error.to_string().replace("**", "").replace('\n', " ");
                mistakes.push(Mistake::new(line, message));
            }
        }
        mistakes
    }

    /// Returns a note on what goes unchecked without [`try_suggestions`](Self::try_suggestions), if anything does.
    pub fn untested_suggestions(&self) -> Option<Mistake> {
        let message = "the suggestions for this hole compile, but weren't tested";
        self.scene.header.hole().map(|_| self.mistake_at("hole", message))
    }

    /// Checks that the starting code behaves like the store that the scene shows.
    fn compare_starting_code(&self, exercise: &Exercise) -> Result<(), Mistake> {
        if self.scene.header.lattice.is_some() {
            return Ok(());
        }

        let different_run = first_different_run(self.scene.config(), exercise, &exercise.start, COMPARED_RUNS)
            .map_err(|error| self.mistake_at("hole", error))?;
        if different_run.is_some() {
            let message = "the starting code doesn't behave like the store that the `zoo` line configures";
            return Err(self.mistake_at("hole", message));
        }
        Ok(())
    }

    /// Tests the workbench's current code. The workbench keeps the verdict.
    fn run_tests(&self, workbench: &mut Workbench, kind: DraftKind, effort: SearchEffort<'_>) -> Result<(), HoleError> {
        let code = workbench.begin_test();
        if workbench.is_lattice() {
            execute_task(WorkerTask::Judge(code), workbench)?;
            return Ok(());
        }

        let is_author_store = self.scene.library.file(self.scene.config().name()).is_some();
        let scenes = if is_author_store {
            Vec::new()
        } else {
            effort.scenes.into()
        };
        execute_task(
            WorkerTask::Test {
                code: code.clone(),
                attack: Vec::new(),
                scenes,
            },
            workbench,
        )?;

        // Code that matches the reference answer skips the random search here. That is fine for the book's stores,
        // which have their own tests, but an author's reference answer may itself be wrong.
        let is_right = kind == DraftKind::RightSuggestion;
        let differs_from_reference = matches!(verdict(workbench)?, TestVerdict::Differs(_));
        let is_unverified_answer = is_right && is_author_store && failure_headline(workbench)?.is_none();
        if differs_from_reference || is_unverified_answer {
            let mut search = SearchJob::for_scene(&self.scene, &workbench.exercise().config, Some(code));
            if is_right {
                search.runs = effort.runs;
            }
            self.run_search(&search, workbench)?;
        }
        Ok(())
    }

    fn run_search(&self, search: &SearchJob, workbench: &mut Workbench) -> Result<(), HoleError> {
        let mut result = Ok(());
        search.execute(&self.scene.library, &mut |report| match report {
            JobReport::Workbench(reply) => workbench.receive(reply),
            JobReport::Refused(reason) => result = Err(HoleError::SearchRefused { reason }),
            _ => {}
        });
        result
    }
}

/// Checks that the tested code has passed if it is a right suggestion, and has failed otherwise.
fn check_verdict(workbench: &Workbench, kind: DraftKind) -> Result<(), HoleError> {
    match (kind, failure_headline(workbench)?) {
        (DraftKind::RightSuggestion, Some(failure)) => Err(HoleError::RightSuggestionFails { failure }),
        (DraftKind::WrongSuggestion, None) => Err(HoleError::WrongSuggestionPasses),
        (DraftKind::StartingCode, None) => Err(HoleError::StartingCodePasses),
        _ => Ok(()),
    }
}

/// Describes how the tested code has failed, or returns `None` if it has passed. An inconclusive test is an error.
fn failure_headline(workbench: &Workbench) -> Result<Option<String>, HoleError> {
    match verdict(workbench)? {
        TestVerdict::Error(error) => Err(HoleError::InvalidCode(error.clone())),
        TestVerdict::MatchesReference(0) => Err(HoleError::NeverReached),
        TestVerdict::MatchesReference(_) | TestVerdict::Differs(_) => Ok(None),
        TestVerdict::Fails(run) => Ok(Some(run.headline.clone())),
        TestVerdict::Judged(lattice_verdict) => match &lattice_verdict.counterexample {
            Some(failure) => Ok(Some(failure.headline.clone())),
            None if lattice_verdict.is_exhaustive => Ok(None),
            None => Err(HoleError::TooManyRuns),
        },
    }
}

fn verdict(workbench: &Workbench) -> Result<&TestVerdict, HoleError> {
    workbench
        .test()
        .and_then(|test| test.verdict.as_ref())
        .ok_or(HoleError::NoVerdict)
}
