//! Follows the `{{#include}}` lines of `kvs` blocks, in a chapter as it is on disk.

use kvs_lesson::author::Mistake;

use super::line_breaks;
use super::markdown::find_blocks;
use crate::command::source::{LocatedMistake, ScheduleSource};

pub(super) const INCLUDE: &str = "{{#include";

/// Reads the file of a block that consists of a single include.
pub(super) fn read_include(block: &str, chapter: &ScheduleSource) -> Option<ScheduleSource> {
    ScheduleSource::read(&chapter.resolve(argument(block)?)).ok()
}

/// Returns a mistake for each include whose file lacks the anchor that it names. mdBook would put nothing in its place.
pub(super) fn missing_anchors(chapter: &ScheduleSource) -> Vec<LocatedMistake> {
    let mut mistakes = Vec::new();
    for block in find_blocks(&chapter.text) {
        let fence = line_breaks(&chapter.text[..block.range.start]) + 1;
        for (number, line) in (fence + 1..).zip(block.schedule.lines()) {
            if let Some((path, anchor)) = argument(line).and_then(|argument| argument.split_once(':'))
                && anchor.starts_with(char::is_alphabetic)
                && let Ok(file) = ScheduleSource::read(&chapter.resolve(path))
                && !has_anchor(&file.text, anchor)
            {
                let message = format!("{path} has no line with `ANCHOR: {anchor}`");
                mistakes.push(chapter.locate(Mistake::new(number, message)));
            }
        }
    }
    mistakes
}

/// Returns what an include names, such as `story.kvs:start`.
fn argument(text: &str) -> Option<&str> {
    Some(text.trim().strip_prefix(INCLUDE)?.strip_suffix("}}")?.trim())
}

fn has_anchor(text: &str, anchor: &str) -> bool {
    let mut after_keywords = text.split("ANCHOR:").skip(1);
    after_keywords.any(|rest| rest.split_whitespace().next() == Some(anchor))
}
