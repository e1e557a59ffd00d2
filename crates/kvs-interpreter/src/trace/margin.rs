//! The values that the editor shows beside the lines of code.
//!
//! Space is tight, so a [`CodeMargin`] limits the number of values per line. It formats each value twice: briefly for
//! the margin itself, and at length for a tooltip.

use alloc::string::String;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use crate::view::{Printer, WIDTH, shortened};

/// The maximum number of values beside a line, including a final `…`.
const VALUES_MAX: usize = 8;
/// The number of characters after which a value in the margin is cut off.
const TEXT_MAX: usize = 3 * WIDTH;
/// The number of characters that fit into a tooltip.
pub(super) const FULL_WIDTH: usize = 1_000;

/// What happened on one line of code during a step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LineValues {
    /// The line number, counted from 1.
    pub line: u32,
    /// Whether the line ran in the function call that is being shown.
    pub has_run: bool,
    /// The values in the order in which they were computed, followed by any printed output.
    pub values: Vec<InlineValue>,
}

impl LineValues {
    /// Whether another value fits. The last slot is reserved for the `…` that stands for all further values.
    pub(super) fn has_room(&self) -> bool {
        self.values.len() + 1 < VALUES_MAX
    }
}

/// A value beside a line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InlineValue {
    /// The kind of code that produced the value.
    pub kind: InlineValueKind,
    /// The short form for the margin, such as `1 < 1 is false`.
    pub text: String,
    /// A longer form for a tooltip. Empty if `text` leaves nothing out.
    pub full: String,
}

/// The kind of code that produced an [`InlineValue`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum InlineValueKind {
    /// Ordinary code that binds or changes a variable, computes a result, or sends a message.
    Value,
    /// A condition, with its operands and its result.
    Condition,
    /// The text of `dbg!` or `println!`.
    Output,
}

/// Collects the values that the editor shows beside the lines of code.
pub(super) struct CodeMargin<'a> {
    pub(super) printer: Printer<'a>,
    /// The values for each line, sorted by line number.
    pub(super) lines: Vec<LineValues>,
}

impl CodeMargin<'_> {
    /// Returns the entry for a line. If there is none yet, inserts one that marks the line as skipped.
    pub(super) fn entry(&mut self, line: u32) -> &mut LineValues {
        let index = self.lines.partition_point(|earlier| earlier.line < line);
        if self.lines.get(index).is_none_or(|found| found.line != line) {
            self.lines.insert(
                index,
                LineValues {
                    line,
                    has_run: false,
                    values: Vec::new(),
                },
            );
        }
        &mut self.lines[index]
    }

    pub(super) fn mark_run(&mut self, line: u32) {
        self.entry(line).has_run = true;
    }

    /// Marks a line as skipped, unless other code on it has run.
    pub(super) fn mark_skipped(&mut self, line: u32) {
        self.entry(line);
    }

    /// Adds a value to a line, unless the line is full. `format` must format the value for the width that it is given.
    pub(super) fn add(&mut self, line: u32, kind: InlineValueKind, format: &dyn Fn(&mut Printer<'_>, usize) -> String) {
        if self.entry(line).values.len() >= VALUES_MAX {
            return;
        }

        let text = shortened(&format(&mut self.printer, WIDTH), TEXT_MAX);
        let full = shortened(&format(&mut self.printer, FULL_WIDTH), FULL_WIDTH);
        let full = if full == text { String::new() } else { full };

        let entry = self.entry(line);
        entry.has_run = true;
        if entry.has_room() {
            entry.values.push(InlineValue { kind, text, full });
        } else {
            entry.values.push(InlineValue {
                kind,
                text: "…".into(),
                full: String::new(),
            });
        }
    }
}
