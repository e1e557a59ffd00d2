//! The quick checks of a scene's *hole*, a gap in a source file that the reader fills in.
//!
//! The author supplies starting code for the hole, and suggested answers that are marked as right or wrong. This module
//! checks that all of them compile. If the file defines a lattice, the module also draws the lattice and solves its
//! puzzle. Whether the suggestions really pass or fail is checked by [`Review::try_suggestions`], which takes much
//! longer.

use std::iter::zip;

use kvs_interpreter::Lattice;

use super::error::HoleError;
use super::lines::{keyword_lines, line_number};
use super::listing::mistake_in_draft;
use super::{Mistake, Review};
use crate::workbench::lattice::{Help, LatticeView};
use crate::workbench::{Draft, Exercise, SourceFile, SourceKind, TaskError, Workbench, WorkerTask, scene_name};

/// The width and height in pixels for a test drawing of a lattice, which is never displayed.
const FIGURE_SIZE: (u32, u32) = (640, 380);

/// An exercise's source file, with either the starting code or a suggested answer in the part that the reader writes.
pub(super) struct AuthorDraft {
    pub(super) draft: Draft,
    pub(super) kind: DraftKind,
    /// The number of the scene's `hole` or `suggestion` line that introduces the code.
    pub(super) line: u32,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum DraftKind {
    StartingCode,
    RightSuggestion,
    WrongSuggestion,
}

impl Review {
    /// Checks that the exercise's starting code and suggested answers compile. For a lattice, also checks that it can
    /// be drawn, and that its puzzle, if any, can be won. Does nothing if the scene has no code to edit.
    pub(super) fn check_hole(&self) -> Result<(), Mistake> {
        let Ok(mut workbench) = Workbench::new(&self.scene) else {
            return Ok(());
        };
        let Some(source) = SourceFile::from_scene(&self.scene) else {
            return Ok(());
        };
        if scene_name(&self.scene).is_empty() {
            let message =
                "a reader's code is saved under the scene's `title`, so it needs one with a letter or a digit";
            return Err(self.mistake_at("hole", message));
        }

        // Type-check a lattice's original file here. A store's file has already been checked when it was loaded.
        if let SourceKind::Lattice(listing) = source.kind {
            type_check(source, listing.text).map_err(|error| Mistake::in_file(listing.path, error))?;
        }
        for AuthorDraft { draft, line, .. } in self.drafts(workbench.exercise()) {
            type_check(source, &draft.text()).map_err(|error| mistake_in_draft(&error, &draft, line, &self.text))?;
        }

        if let Some(lattice) = &self.scene.header.lattice {
            draw_lattice(&mut workbench).map_err(|error| self.mistake_at("lattice", error))?;
            if lattice.goal.is_some() {
                win_with_hints(&mut workbench).map_err(|error| self.mistake_at("break", error))?;
            }
        }
        Ok(())
    }

    /// Returns the exercise's source file with the starting code filled in, followed by a version for each suggested
    /// answer.
    pub(super) fn drafts(&self, exercise: &Exercise) -> Vec<AuthorDraft> {
        let mut drafts = vec![AuthorDraft {
            draft: exercise.start.clone(),
            kind: DraftKind::StartingCode,
            line: line_number("hole", &self.text),
        }];
        for (line, suggestion) in zip(keyword_lines("suggestion", &self.text), &exercise.hole.suggestions) {
            let kind = if suggestion.answer.is_right {
                DraftKind::RightSuggestion
            } else {
                DraftKind::WrongSuggestion
            };
            drafts.push(AuthorDraft {
                draft: exercise.with_suggestion(suggestion),
                kind,
                line: line.number,
            });
        }
        drafts
    }
}

/// Type-checks `text`, which is a version of the file `source`.
fn type_check(source: SourceFile, text: &str) -> Result<(), kvs_interpreter::Error> {
    match source.kind {
        SourceKind::Process(listing) => listing.check(text),
        SourceKind::Lattice(listing) => Lattice::new(listing, text, &[], Vec::new()).map(drop),
    }
}

fn draw_lattice(workbench: &mut Workbench) -> Result<&LatticeView, HoleError> {
    if let Some(task) = workbench.draw_task(FIGURE_SIZE) {
        execute_task(task, workbench)?;
    }
    if let Some(error) = workbench.error() {
        return Err(HoleError::InvalidLattice(error));
    }
    workbench
        .session()
        .and_then(|session| session.view())
        .ok_or(HoleError::NoFigure)
}

/// Checks that following the hints wins a lattice's puzzle, in no more moves than the full solution takes.
fn win_with_hints(workbench: &mut Workbench) -> Result<(), HoleError> {
    ask_for_help(Help::Solution, workbench)?;
    let solution_len = workbench.session().map_or(0, |session| session.moves().len());

    // Go back to the start. Each hint then marks one move.
    workbench.show_step(0);
    for _ in 0..solution_len {
        ask_for_help(Help::Hint, workbench)?;
        if let Some(session) = workbench.session_mut()
            && let Some(hint) = session.hint()
        {
            session.make_move(hint);
        }
    }

    let view = draw_lattice(workbench)?;
    if view.is_won {
        Ok(())
    } else {
        Err(HoleError::NoWinningRun)
    }
}

fn ask_for_help(help: Help, workbench: &mut Workbench) -> Result<(), TaskError> {
    let Some(task) = workbench.solve_task(help) else {
        return Ok(());
    };
    execute_task(task, workbench)
}

/// Executes a task on this thread instead of in a web worker, and passes its replies to the workbench.
pub(super) fn execute_task(task: WorkerTask, workbench: &mut Workbench) -> Result<(), TaskError> {
    let library = workbench.library().clone();
    task.execute(&library, &mut |reply| workbench.receive(reply))
}
