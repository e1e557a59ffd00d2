//! Stores a reader's changes outside of a hole as a patch, and applies it again.

use diffy::{DiffOptions, Patch};
use kvs_sim::schedule::Hole;

use super::ExerciseError;

/// The number of unchanged lines that a patch includes on each side of a change.
pub(super) const PATCH_CONTEXT_LINES: u32 = 1;

/// A unified diff starts with a `---` line and a `+++` line, which name the files.
pub(super) const PATCH_HEADER_LINES: usize = 2;

/// Returns the index of the book's answer, which is the first suggestion that is marked as right.
pub(super) fn solution_index(hole: &Hole) -> Result<usize, ExerciseError> {
    hole.suggestions
        .iter()
        .position(|suggestion| suggestion.answer.is_right)
        .ok_or(ExerciseError::NoSolution)
}

pub(super) fn apply_patch(text: &str, patch: &str) -> Option<String> {
    diffy::apply(text, &Patch::from_str(patch).ok()?).ok()
}

pub(super) fn diff<'a>(old: &'a str, new: &'a str) -> Patch<'a, str> {
    DiffOptions::new()
        .set_context_len(PATCH_CONTEXT_LINES as usize)
        .create_patch(old, new)
}
