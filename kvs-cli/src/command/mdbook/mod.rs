//! `kvs mdbook`: an mdBook preprocessor that embeds scenes in a book.
//!
//! mdBook passes the book as JSON on standard input, and reads the changed book from standard output. Each fenced `kvs`
//! block becomes a `<kvs-zoo>` element, with a still picture as its fallback. These scenes, and the files that
//! handwritten `<kvs-zoo>` tags refer to, are checked as in `kvs scenes`. Any mistake fails the build.

mod markdown;

use std::fmt::{Display, Write};
use std::fs;
use std::path::{Path, PathBuf};

use kvs_lesson::author::{Mistake, check_on_open, is_rust_file, load_store, named_files};
use kvs_lesson::library::Library;
use kvs_lesson::scene::{Moments, PassageText, Scene, Still, StillKind};
use serde_json::{Map, Value};

use self::markdown::{SceneBlock, attribute, continuation_prefix, find_blocks, find_tags};
use super::input;
use super::output::{Status, print_error, say};
use super::scenes::SceneChecks;
use super::schedules::parse_with_plain_names;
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
            script,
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

/// A walk through the chapters of a book.
struct Preprocessor<'a> {
    library: &'a Library,
    /// The folder that has the chapters.
    folder: PathBuf,
    /// The address of the element's script. Empty if the book loads it by itself.
    script: &'a str,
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
            self.follow_tags(content, original);
            chapter["content"] = replaced.into();
            self.visit(&mut chapter["sub_items"]);
        }
    }

    fn follow_tags(&mut self, content: &str, mut original: ScheduleSource) {
        // Resolve paths as `<kvs-zoo>` does in the browser, where it tries the book's top folder first.
        original.folders.insert(0, self.folder.clone());
        for tag in find_tags(content) {
            if let Err(mistake) = self.follow_tag(tag, &original) {
                let lines_above = original
                    .text
                    .find(tag)
                    .map_or(0, |start| line_breaks(&original.text[..start]));
                self.mistakes.push(
                    ScheduleSource {
                        lines_above,
                        ..original.clone()
                    }
                    .locate(mistake),
                );
            }
        }
    }

    /// Loads the scene or store that a tag refers to, unless its path is absolute or a URL.
    fn follow_tag(&mut self, tag: &str, chapter: &ScheduleSource) -> Result<(), Mistake> {
        let local_path =
            |name| attribute(tag, name).filter(|path| !path.starts_with('/') && !path.contains([':', '?', '%']));
        if let Some(path) = local_path("src") {
            let scene = ScheduleSource::read(&chapter.resolve(path)).map_err(at_first_line)?;
            // These attributes change the run, so checking the file would say nothing about what readers see.
            if ["at", "options", "seed"]
                .iter()
                .all(|name| attribute(tag, name).is_none())
            {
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
            match to_html(&source, &words, self.library) {
                Ok(mut html) => {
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

        if !blocks.is_empty() && !self.script.is_empty() {
            replaced.push_str(&format!(
                "\n\n<script type=\"module\" src=\"{}\"></script>\n",
                escape(self.script)
            ));
        }
        replaced
    }
}

/// Returns the source of each `kvs` block in a chapter whose includes aren't expanded. If a block consists of a single
/// `{{#include}}`, its source is the included file.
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

/// Creates a mistake that concerns a block or a tag as a whole.
fn at_first_line(message: impl Display) -> Mistake {
    Mistake::new(1, message)
}

fn line_breaks(text: &str) -> u32 {
    u32::try_from(text.matches('\n').count()).unwrap_or(u32::MAX)
}

/// Returns the HTML for a block with these words after `kvs`.
fn to_html(source: &ScheduleSource, words: &[&str], library: &Library) -> Result<String, Mistake> {
    if source.text.contains("{{#include") {
        return Err(at_first_line(format!(
            "this file is not included; check the path, and that book.toml has: {SETUP}"
        )));
    }
    let schedule = parse_with_plain_names(&source.link(library)?, library)?;
    let scene = Scene::new(&schedule, library)?;
    check_on_open(&schedule, &scene, &source.text)?;

    let moments = match words {
        [] => return scene_element(&scene, source, library),
        ["still"] => Moments::Story,
        ["steps"] => Moments::Steps,
        _ => {
            let message = format!(
                "expected `kvs`, `kvs still` or `kvs steps`, not `kvs {}`",
                words.join(" ")
            );
            return Err(at_first_line(message));
        }
    };
    Ok(format!(
        "<p><img {}></p>",
        image_attributes(&scene, &[scene.main_picture()], moments)
    ))
}

/// Returns the `<kvs-zoo>` element for an interactive scene, with a picture of the end of the run as its fallback.
fn scene_element(scene: &Scene, source: &ScheduleSource, library: &Library) -> Result<String, Mistake> {
    let image = image_attributes(scene, &scene.pictures(), Moments::End);
    let asks_reader = scene.parts[0]
        .passages
        .iter()
        .any(|passage| matches!(passage.text, PassageText::Ask(_) | PassageText::Task(_)));
    let content = if asks_reader {
        // The picture would give away the answer, so it must not appear while the scene is loading.
        format!("<noscript><img {image}></noscript><img hidden {image}>")
    } else {
        format!("<img {image}>")
    };

    let files = files_attribute(source, library)?;
    Ok(format!(
        "<kvs-zoo schedule=\"{}\"{files}>\n{content}\n</kvs-zoo>",
        escape(&source.text)
    ))
}

/// Returns an attribute that embeds the files that a scene refers to. A chapter can appear on several pages of the
/// book, and no relative path would work from all of them.
fn files_attribute(source: &ScheduleSource, library: &Library) -> Result<String, Mistake> {
    let mut files = Map::new();
    for path in named_files(&source.text, library) {
        let text = source.read_referenced(&path).map_err(at_first_line)?;
        files.insert(path, text.into());
    }
    if files.is_empty() {
        return Ok(String::new());
    }
    Ok(format!(" files=\"{}\"", escape(&Value::from(files).to_string())))
}

/// Draws the first part of a scene, and returns the `src` and `alt` attributes for the image. The image is a data URL,
/// because a preprocessor can't add files to a book.
fn image_attributes(scene: &Scene, pictures: &[StillKind], moments: Moments) -> String {
    let svg = Still::new(pictures).draw_scene(scene, &scene.parts[0], moments);

    let mut url = String::from("data:image/svg+xml,");
    for byte in svg.bytes() {
        if byte.is_ascii_alphanumeric() || b"-.,:;=/()".contains(&byte) {
            url.push(byte.into());
        } else {
            let _infallible = write!(url, "%{byte:02X}");
        }
    }

    let label = svg
        .split("aria-label=\"")
        .nth(1)
        .and_then(|rest| rest.split('"').next())
        .unwrap_or_default();
    format!("src=\"{url}\" alt=\"{}\"", label.replace('\n', " "))
}

/// Escapes the value of an attribute, and keeps it on one line.
fn escape(text: &str) -> String {
    text.replace('&', "&amp;")
        .replace('"', "&quot;")
        .replace('<', "&lt;")
        .replace('\r', "")
        .replace('\n', "&#10;")
}
