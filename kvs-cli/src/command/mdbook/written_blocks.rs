//! Finds where the `kvs` blocks of a chapter were written: in the chapter itself, or in files that it includes.

use kvs_lesson::author::{Mistake, named_files};
use kvs_lesson::library::Library;

use super::include::{self, Line};
use super::line_breaks;
use super::markdown::find_blocks;
use crate::command::source::{LocatedMistake, ScheduleSource};

pub(super) struct WrittenBlocks {
    sources: Vec<ScheduleSource>,
    /// A mistake for each include in a block that selects nothing.
    pub(super) mistakes: Vec<LocatedMistake>,
}

impl WrittenBlocks {
    /// `chapter` is the file as it is on disk.
    pub(super) fn new(chapter: &ScheduleSource, library: &Library) -> Self {
        let lines = include::expand(&chapter.file, &chapter.text);
        let markdown: String = lines.iter().flat_map(|line| [&line.text, "\n"]).collect();

        let mut sources = Vec::new();
        let mut mistakes = Vec::new();
        for block in find_blocks(&markdown) {
            let lines_above = line_breaks(&markdown[..block.range.start]) + 1;
            let in_block = &lines[lines_above as usize..][..block.schedule.lines().count()];
            mistakes.extend(in_block.iter().filter_map(mistake_of));

            let mut source = ScheduleSource {
                text: block.schedule,
                lines_above,
                ..with_includes(chapter)
            };
            if let Some(first) = first_of_excerpt(in_block) {
                source.file.clone_from(&first.file);
                source.lines_above = first.lines_above;
            }
            // A path is looked up beside the file that has its line, and then beside the chapter.
            let paths = named_files(&source.text, library);
            let has_path = |line: &&Line| paths.iter().any(|path| line.text.contains(path));
            let folders = in_block
                .iter()
                .filter(has_path)
                .map(|line| line.file.with_file_name(""));
            source.folders.splice(..0, folders);
            sources.push(source);
        }
        Self { sources, mistakes }
    }

    /// Removes and returns the first block that has this text.
    pub(super) fn take(&mut self, schedule: &str) -> Option<ScheduleSource> {
        let has_same_lines = |source: &ScheduleSource| source.text.trim_end().lines().eq(schedule.trim_end().lines());
        let index = self.sources.iter().position(has_same_lines)?;
        Some(self.sources.remove(index))
    }
}

/// Returns an empty source for line numbers that count the lines of a chapter's includes, too.
pub(super) fn with_includes(chapter: &ScheduleSource) -> ScheduleSource {
    ScheduleSource {
        file: format!("{} (with its includes)", chapter.file.display()).into(),
        ..ScheduleSource::new(&chapter.file, String::new())
    }
}

fn mistake_of(line: &Line) -> Option<LocatedMistake> {
    let mistake = Mistake::new(line.lines_above + 1, line.problem.as_ref()?);
    Some(ScheduleSource::new(&line.file, String::new()).locate(mistake))
}

/// Returns the first of these lines, if they follow each other in one file.
fn first_of_excerpt(lines: &[Line]) -> Option<&Line> {
    let follows = |pair: &[Line]| pair[1].file == pair[0].file && pair[1].lines_above == pair[0].lines_above + 1;
    if lines.windows(2).all(follows) {
        lines.first()
    } else {
        None
    }
}
