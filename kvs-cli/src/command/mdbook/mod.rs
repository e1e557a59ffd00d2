//! `kvs mdbook`: an mdBook preprocessor that embeds scenes in a book.
//!
//! mdBook passes the book as JSON on standard input, and reads the changed book from standard output. Each fenced `kvs`
//! block becomes a `<kvs-zoo>` element, with a poster as its fallback. These scenes, and the files that
//! handwritten `<kvs-zoo>` tags refer to, are checked as in `kvs scenes`. Any mistake fails the build.

mod html;
mod markdown;

use std::fmt::Display;
use std::fs;
use std::path::{Path, PathBuf};

use kvs_lesson::author::{Mistake, is_rust_file, load_store};
use kvs_lesson::library::Library;
use serde_json::Value;

use self::markdown::{SceneBlock, attribute, continuation_prefix, find_blocks, find_tags};
use super::input;
use super::output::{Status, print_error, say};
use super::scenes::SceneChecks;
use super::source::{LocatedMistake, ScheduleSource};
use crate::{Result, error};

/// The line in `book.toml` that enables this preprocessor.
const SETUP: &str = r#"preprocessor.kvs = { command = "kvs mdbook", after = ["links"] }"#;
/// The default URL of the script that defines `<kvs-zoo>`, pinned to the version of this program.
const SCRIPT: &str = concat!(
    "https://cdn.jsdelivr.net/npm/kvs-zoo@",
    env!("CARGO_PKG_VERSION"),
    "/kvs-zoo.js"
);

/// Turn an mdBook's `kvs` code blocks into scenes, and check them; mdBook calls this
#[derive(clap::Args)]
#[command(after_help = format!("Example, as the first line of book.toml:\n  {SETUP}"))]
pub(super) struct Arguments {
    #[command(subcommand)]
    query: Option<MdbookQuery>,
    #[command(flatten)]
    checks: SceneChecks,
}

#[derive(clap::Subcommand)]
enum MdbookQuery {
    /// Exit with 0 if the output of this renderer can have scenes
    Supports {
        /// The renderer, such as html
        renderer: String,
    },
}

impl Arguments {
    pub(super) fn execute(self, library: &Library) -> Result<Status> {
        if let Some(MdbookQuery::Supports { renderer }) = self.query {
            return Ok(Status::success_if(renderer == "html"));
        }

        let (context, mut book): (Value, Value) = serde_json::from_str(&input::read("-")?).map_err(|why| {
            error(format!(
                "expected a book from mdBook ({why}); put this into book.toml: {SETUP}"
            ))
        })?;
        let script = context["config"]["preprocessor"]["kvs"]["script"]
            .as_str()
            .unwrap_or(SCRIPT);
        let root = Path::new(context["root"].as_str().unwrap_or_default());
        let folder = root.join(context["config"]["book"]["src"].as_str().unwrap_or("src"));

        let mut preprocessor = Preprocessor {
            library,
            folder,
            script: (!script.is_empty()).then_some(script),
            scenes: Vec::new(),
            mistakes: Vec::new(),
        };
        preprocessor.visit(&mut book["items"]);
        preprocessor
            .mistakes
            .extend(self.checks.mistakes(&preprocessor.scenes, library));
        preprocessor.mistakes.dedup();

        if !preprocessor.mistakes.is_empty() {
            preprocessor.mistakes.iter().for_each(print_error);
            return Ok(Status::Error);
        }
        say!("{book}")?;
        Ok(Status::Success)
    }
}

/// Rewrites the chapters of a book, and collects their scenes and mistakes along the way.
struct Preprocessor<'a> {
    library: &'a Library,
    /// The folder that has the chapters.
    folder: PathBuf,
    /// The URL of the script that defines `<kvs-zoo>`, or `None` if the book loads that script by itself.
    script: Option<&'a str>,
    /// The scenes that are yet to be checked.
    scenes: Vec<ScheduleSource>,
    mistakes: Vec<LocatedMistake>,
}

impl Preprocessor<'_> {
    /// Rewrites the chapters in a list of book items, including all their subchapters.
    fn visit(&mut self, items: &mut Value) {
        let Some(items) = items.as_array_mut() else { return };
        for chapter in items.iter_mut().filter_map(|item| item.get_mut("Chapter")) {
            let content = chapter["content"].as_str().unwrap_or_default();
            let path = chapter["source_path"]
                .as_str()
                .or(chapter["path"].as_str())
                .unwrap_or_default();
            let file = self.folder.join(path);
            // mdBook has already expanded includes in `content`, so take line numbers from the file on disk. There may
            // be no such file if another preprocessor has generated the chapter.
            let original = ScheduleSource::new(&file, fs::read_to_string(&file).unwrap_or_else(|_| content.into()));

            let replaced = self.replace_blocks(content, &original);
            self.load_tags(content, original);
            chapter["content"] = replaced.into();
            self.visit(&mut chapter["sub_items"]);
        }
    }

    /// Loads the files that the handwritten `<kvs-zoo>` tags in `content` refer to, and records any mistakes.
    /// `original` is the chapter as it is on disk, which provides the line numbers.
    fn load_tags(&mut self, content: &str, mut original: ScheduleSource) {
        // Resolve paths as `<kvs-zoo>` does in the browser, where it tries the book's top folder first.
        original.folders.insert(0, self.folder.clone());
        for tag in find_tags(content) {
            if let Err(mistake) = self.load_tag(tag, &original) {
                let lines_above = original
                    .text
                    .find(tag)
                    .map_or(0, |start| line_breaks(&original.text[..start]));
                let source = ScheduleSource {
                    lines_above,
                    ..original.clone()
                };
                self.mistakes.push(source.locate(mistake));
            }
        }
    }

    /// Loads the scene or store that a tag refers to, unless its path is absolute or a URL.
    fn load_tag(&mut self, tag: &str, chapter: &ScheduleSource) -> Result<(), Mistake> {
        let local_path =
            |name| attribute(tag, name).filter(|path| !path.starts_with('/') && !path.contains([':', '?', '%']));
        if let Some(path) = local_path("src") {
            let scene = ScheduleSource::read(&chapter.resolve(path)).map_err(at_first_line)?;
            // If the tag has one of these attributes, readers see a different run than the file describes, so there is
            // no point in checking the file.
            let changes_run = ["at", "options", "seed"]
                .iter()
                .any(|name| attribute(tag, name).is_some());
            if !changes_run {
                self.scenes.push(scene);
            }
        } else if let Some(path) = local_path("store")
            && is_rust_file(path)
        {
            let code = chapter.read_referenced(path).map_err(at_first_line)?;
            load_store(path, &code, self.library)?;
        }
        Ok(())
    }

    /// Replaces the `kvs` blocks of a chapter with HTML, and appends the script tag if there are any.
    fn replace_blocks(&mut self, markdown: &str, original: &ScheduleSource) -> String {
        let blocks = find_blocks(markdown);
        let mut sources = sources_of_blocks(original);
        let mut replaced = String::new();
        let mut copied_up_to = 0;
        for SceneBlock { range, words, schedule } in &blocks {
            // Errors should point to a line that the author can edit, so look for the same block in the files on disk.
            // If it isn't there, an `{{#include}}` has changed it, and we fall back to line numbers in the expanded
            // chapter.
            let source = match sources.iter().position(|source| has_same_lines(&source.text, schedule)) {
                Some(index) => sources.remove(index),
                None => ScheduleSource {
                    text: schedule.clone(),
                    file: format!("{} (with its includes)", original.file.display()).into(),
                    lines_above: line_breaks(&markdown[..range.start]) + 1,
                    folders: original.folders.clone(),
                },
            };
            replaced.push_str(&markdown[copied_up_to..range.start]);
            copied_up_to = range.end;

            let words: Vec<&str> = words.iter().map(String::as_str).collect();
            match html::render_block(&source, &words, self.library) {
                Ok(mut html) => {
                    if *range == blocks[0].range {
                        html.insert_str(0, &html::style_tag());
                    }
                    // Markdown needs an empty line to end a block of HTML.
                    html.push('\n');
                    let new_line = format!("\n{}", continuation_prefix(&markdown[..range.start]));
                    replaced.push_str(&html.replace('\n', &new_line));
                    // `kvs still` and `kvs steps` are only pictures, so they need no further checks.
                    if words.is_empty() {
                        self.scenes.push(source);
                    }
                }
                Err(mistake) => self.mistakes.push(source.locate(mistake)),
            }
        }
        replaced.push_str(&markdown[copied_up_to..]);

        if !blocks.is_empty()
            && let Some(script) = self.script
        {
            replaced.push_str(&html::script_tag(script));
        }
        replaced
    }
}

/// Returns the text and location of each `kvs` block in `chapter`, which is the file as it is on disk, before includes
/// are expanded. For a block that consists of a single `{{#include}}`, returns the included file instead.
fn sources_of_blocks(chapter: &ScheduleSource) -> Vec<ScheduleSource> {
    let mut sources = Vec::new();
    for SceneBlock { range, schedule, .. } in find_blocks(&chapter.text) {
        let lines_above = line_breaks(&chapter.text[..range.start]) + 1;
        let included = read_include(&schedule, chapter);
        sources.push(included.unwrap_or_else(|| ScheduleSource {
            text: schedule,
            lines_above,
            ..chapter.clone()
        }));
    }
    sources
}

fn read_include(block: &str, chapter: &ScheduleSource) -> Option<ScheduleSource> {
    let path = block.trim().strip_prefix("{{#include")?.strip_suffix("}}")?;
    ScheduleSource::read(&chapter.resolve(path.trim())).ok()
}

fn has_same_lines(left: &str, right: &str) -> bool {
    left.trim_end().lines().eq(right.trim_end().lines())
}

/// Creates an error about a whole code block or `<kvs-zoo>` tag, located at its first line.
fn at_first_line(message: impl Display) -> Mistake {
    Mistake::new(1, message)
}

fn line_breaks(text: &str) -> u32 {
    u32::try_from(text.matches('\n').count()).unwrap_or(u32::MAX)
}
