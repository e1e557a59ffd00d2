//! A reader's text: the whole draft in the editor, and the part of it that is saved as her answer.

use std::ops::Range;

use kvs_sim::schedule::Hole;
use serde::{Deserialize, Serialize};

use super::ExerciseError;
use super::excerpt::{find_excerpt, indent_of, indented, line_breaks};

/// The line that stands in for the hole's code. It can't clash with real code, because a reader can't type a NUL.
pub(super) const PLACEHOLDER: &str = "//\0\n";

/// The text in the editor.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Draft {
    /// The lines before the hole, each with its line break.
    pub before: String,
    /// The lines of the hole, without the last line break.
    pub code: String,
    /// The lines after the hole.
    pub after: String,
}

impl Draft {
    /// Wraps a standalone file, which is treated as one big hole.
    pub fn whole(text: &str) -> Self {
        Self {
            before: String::new(),
            code: text.strip_suffix('\n').unwrap_or(text).into(),
            after: String::new(),
        }
    }

    /// Returns the whole file.
    pub fn text(&self) -> String {
        [&self.before, &self.code, "\n", &self.after].concat()
    }

    /// Returns the line numbers of the hole, counting from 1.
    pub fn hole(&self) -> Range<u32> {
        let first = line_breaks(&self.before) + 1;
        first..first + line_breaks(&self.code) + 1
    }

    /// Creates a draft from `file` by replacing the lines of `hole` with the exercise's starting code.
    pub(crate) fn from_hole(hole: &Hole, file: &str) -> Result<Self, ExerciseError> {
        let Range { start, end } = find_excerpt(&hole.lines, file)?;
        let code = indented(&hole.code, indent_of(&file[start..]));
        Ok(Self {
            before: file[..start].into(),
            code,
            after: file[end..].into(),
        })
    }

    /// Returns the file with [`PLACEHOLDER`] in place of the hole's code.
    pub(super) fn with_placeholder(&self) -> String {
        [&self.before, PLACEHOLDER, &self.after].concat()
    }

    /// Puts `code` in place of the [`PLACEHOLDER`] in `text`. Returns `None` if there is no placeholder.
    pub(super) fn fill_placeholder(text: &str, code: String) -> Option<Self> {
        let (before, after) = text.split_once(PLACEHOLDER)?;
        Some(Self {
            before: before.into(),
            code,
            after: after.into(),
        })
    }
}

/// A reader's changes, as they are saved and shared. Saving only the changes keeps an answer valid when a new version
/// of the book edits other parts of the file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Answer {
    /// The lines of the hole.
    pub code: String,
    /// The changes outside of the hole, as a unified diff. Empty if there are none.
    pub patch: String,
}
