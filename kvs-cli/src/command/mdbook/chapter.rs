//! Rewrites the chapters of a book, and collects their scenes and mistakes along the way.

use std::fmt;
use std::fs;

use kvs_lesson::library::Library;
use serde_json::Value;

use super::include::has_include;
use super::markdown::{SceneBlock, TAG_START, Tag, continuation_prefix, find_blocks, find_tags};
use super::settings::{SETUP, Settings};
use super::tag::{self, Opened};
use super::written_blocks::{WrittenBlocks, with_includes};
use super::{at_first_line, html, line_breaks};
use crate::command::output::warn;
use crate::command::source::{LocatedMistake, ScheduleSource};
use crate::{Result, error};

#[derive(Default)]
pub(super) struct Findings {
    /// The scenes whose tasks, puzzles and holes are yet to be checked.
    pub(super) scenes: Vec<ScheduleSource>,
    pub(super) mistakes: Vec<LocatedMistake>,
    pub(super) coverage: Coverage,
}

/// How many blocks and tags of a book were played.
#[derive(Default)]
pub(super) struct Coverage {
    blocks: usize,
    tags: usize,
    unplayed_tags: usize,
}

impl fmt::Display for Coverage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "blocks played: {}; tags played: {}", self.blocks, self.tags)?;
        if self.unplayed_tags > 0 {
            write!(f, "; tags not played: {}", self.unplayed_tags)?;
        }
        Ok(())
    }
}

pub(super) struct Preprocessor<'a> {
    library: &'a Library,
    settings: &'a Settings,
    findings: Findings,
}

impl<'a> Preprocessor<'a> {
    pub(super) fn new(library: &'a Library, settings: &'a Settings) -> Self {
        Self {
            library,
            settings,
            findings: Findings::default(),
        }
    }

    pub(super) fn into_findings(self) -> Findings {
        self.findings
    }

    /// Rewrites the chapters in a list of book items, including all their subchapters.
    pub(super) fn visit(&mut self, items: &mut Value) -> Result<()> {
        let items = items.as_array_mut().into_iter().flatten();
        for chapter in items.filter_map(|item| item.get_mut("Chapter")) {
            let Some(content) = chapter["content"].as_str() else {
                return Err(error("a chapter of this book has no text; use mdBook 0.4 or 0.5"));
            };
            let path = chapter["source_path"].as_str().or(chapter["path"].as_str());
            let file = self.settings.folder.join(path.unwrap_or_default());
            // mdBook has already expanded includes in `content`, so take line numbers from the file on disk. There may
            // be no such file if another preprocessor has generated the chapter.
            let original = ScheduleSource::new(&file, fs::read_to_string(&file).unwrap_or_else(|_| content.into()));

            chapter["content"] = self.rewrite(content, &original)?.into();
            self.visit(&mut chapter["sub_items"])?;
        }
        Ok(())
    }

    /// Returns the new text of a chapter. `original` is the chapter as it is on disk.
    fn rewrite(&mut self, markdown: &str, original: &ScheduleSource) -> Result<String> {
        if !self.settings.are_includes_expanded && has_include(markdown) {
            return Err(error(format!(
                "{} includes a file, whose scenes would be missed; put this into book.toml:{SETUP}",
                original.file.display()
            )));
        }

        let tags = find_tags(markdown);
        let markdown = self.complete_tags(markdown, &tags, original);
        let blocks = find_blocks(&markdown);
        let mut rewritten = self.replace_blocks(&markdown, &blocks, original);

        let has_element = !tags.is_empty() || blocks.iter().any(SceneBlock::is_scene);
        // A book with mistakes isn't built, and those are what its author wants to hear of first.
        if has_element
            && self.findings.mistakes.is_empty()
            && let Some(script) = self.settings.script()?
        {
            rewritten.push_str(&html::script_tag(script));
        }
        Ok(rewritten)
    }

    /// Plays the handwritten tags of a chapter, and adds the files that each one needs to it.
    fn complete_tags(&mut self, markdown: &str, tags: &[Tag], original: &ScheduleSource) -> String {
        let mut completed = String::new();
        let mut copied_up_to = 0;
        let tags_on_disk = find_tags(&original.text);
        for (index, tag) in tags.iter().enumerate() {
            let mut place = if tags_on_disk.len() == tags.len() {
                line_of(original, &original.text[..tags_on_disk[index].start])
            } else {
                expanded_line_of(original, &markdown[..tag.start])
            };
            // `<kvs-zoo>` tries the book's top folder first.
            place.folders.insert(0, self.settings.folder.clone());

            match tag::open(tag, &place, self.library) {
                Ok(Opened::Played { scene, files }) => {
                    let end_of_name = tag.start + TAG_START.len();
                    completed.push_str(&markdown[copied_up_to..end_of_name]);
                    completed.push_str(&html::files_attribute(&files));
                    copied_up_to = end_of_name;
                    self.findings.scenes.extend(scene);
                    self.findings.coverage.tags += 1;
                }
                Ok(Opened::Elsewhere { address }) => {
                    warn(place.locate(at_first_line(format!(
                        "{address} isn't a file of this book, so it was not played"
                    ))));
                    self.findings.coverage.unplayed_tags += 1;
                }
                Err(mistake) => self.findings.mistakes.push(mistake),
            }
        }
        completed.push_str(&markdown[copied_up_to..]);
        completed
    }

    /// Replaces the `kvs` blocks of a chapter with HTML.
    fn replace_blocks(&mut self, markdown: &str, blocks: &[SceneBlock], original: &ScheduleSource) -> String {
        let mut written = WrittenBlocks::new(original, self.library);
        self.findings.mistakes.append(&mut written.mistakes);
        let mut replaced = String::new();
        let mut copied_up_to = 0;
        for block in blocks {
            let SceneBlock { range, words, schedule } = block;
            // Errors should point to a line that the author can edit, so look for the same block in the files on disk.
            // If it isn't there, another preprocessor has changed it.
            let source = written.take(schedule).unwrap_or_else(|| ScheduleSource {
                text: schedule.clone(),
                lines_above: line_breaks(&markdown[..range.start]) + 1,
                ..with_includes(original)
            });
            replaced.push_str(&markdown[copied_up_to..range.start]);
            copied_up_to = range.end;

            match html::render_block(&source, words, self.library) {
                Ok(mut html) => {
                    if *range == blocks[0].range {
                        html.insert_str(0, &html::style_tag());
                    }
                    // Markdown needs an empty line to end a block of HTML.
                    html.push('\n');
                    let new_line = format!("\n{}", continuation_prefix(&markdown[..range.start]));
                    replaced.push_str(&html.replace('\n', &new_line));
                    self.findings.coverage.blocks += 1;
                    if block.is_scene() {
                        self.findings.scenes.push(source);
                    }
                }
                Err(mistake) => self.findings.mistakes.push(source.locate(mistake)),
            }
        }
        replaced.push_str(&markdown[copied_up_to..]);
        replaced
    }
}

/// Returns an empty source at the line of `chapter` in which the text `before` ends.
fn line_of(chapter: &ScheduleSource, before: &str) -> ScheduleSource {
    ScheduleSource {
        lines_above: line_breaks(before),
        ..ScheduleSource::new(&chapter.file, String::new())
    }
}

/// Like [`line_of`], but `before` is a part of the chapter with its includes expanded.
fn expanded_line_of(chapter: &ScheduleSource, before: &str) -> ScheduleSource {
    ScheduleSource {
        lines_above: line_breaks(before),
        ..with_includes(chapter)
    }
}
