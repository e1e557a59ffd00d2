//! `kvs mdbook`: a preprocessor that turns each fenced block `kvs` into a scene with its still picture. It checks those
//! scenes, and the files that tags name.

mod markdown;

use std::fmt::Write;
use std::fs;
use std::path::{Path, PathBuf};

use kvs_lesson::author::{Mistake, check_opening, is_rust, load_store, named_files};
use kvs_lesson::library::Library;
use kvs_lesson::scene::{Moments, PassageText, Scene, Still, StillKind};
use serde_json::{Map, Value};

use self::markdown::{Block, attribute, continuation, find_blocks, find_tags};
use super::draw::parse;
use super::output::{self, Status, report, say};
use super::scenes::Checks;
use super::source::{Located, Source};
use crate::{Result, error};

const SETUP: &str = r#"preprocessor.kvs = { command = "kvs mdbook", after = ["links"] }"#;
/// The element of the same release as this program.
const SCRIPT: &str = concat!("https://cdn.jsdelivr.net/npm/kvs-zoo@", env!("CARGO_PKG_VERSION"), "/kvs-zoo.js");

/// Turn an mdBook's `kvs` code blocks into scenes, and check them; mdBook calls this
#[derive(clap::Args)]
#[command(after_help = format!("Example, as the first line of book.toml:\n  {SETUP}"))]
pub(super) struct Arguments {
    #[command(subcommand)]
    question: Option<Question>,
    #[command(flatten)]
    checks: Checks,
}

#[derive(clap::Subcommand)]
enum Question {
    /// Exit with 0 if the output of this renderer can have scenes
    Supports {
        /// The renderer, such as html
        renderer: String,
    },
}

impl Arguments {
    pub(super) fn execute(self, library: &Library) -> Result<Status> {
        if let Some(Question::Supports { renderer }) = self.question {
            return Ok(Status::success_if(renderer == "html"));
        }
        let (context, mut book): (Value, Value) = serde_json::from_str(&output::read("-")?)
            .map_err(|why| error(format!("expected a book from mdBook ({why}); put this into book.toml: {SETUP}")))?;
        let script = context["config"]["preprocessor"]["kvs"]["script"].as_str().unwrap_or(SCRIPT);
        let root = Path::new(context["root"].as_str().unwrap_or_default());
        let folder = root.join(context["config"]["book"]["src"].as_str().unwrap_or("src"));
        let mut pass = Pass { library, folder, script, scenes: Vec::new(), mistakes: Vec::new() };
        pass.visit(&mut book["items"]);
        pass.mistakes.extend(self.checks.mistakes(&pass.scenes, library));
        pass.mistakes.dedup();
        if let Some(status) = pass.mistakes.iter().map(report).max() {
            return Ok(status);
        }
        say!("{book}")?;
        Ok(Status::Success)
    }
}

/// A walk through the chapters of a book.
struct Pass<'a> {
    library: &'a Library,
    /// The folder that has the chapters.
    folder: PathBuf,
    /// The address of the element's script. Empty if the book loads it by itself.
    script: &'a str,
    /// The scenes that are yet to be checked.
    scenes: Vec<Source>,
    mistakes: Vec<Located>,
}

impl Pass<'_> {
    fn visit(&mut self, items: &mut Value) {
        for item in items.as_array_mut().into_iter().flatten() {
            let Some(chapter) = item.get_mut("Chapter") else { continue };
            let content = chapter["content"].as_str().unwrap_or_default();
            let file =
                self.folder.join(chapter["source_path"].as_str().or(chapter["path"].as_str()).unwrap_or_default());
            // mdBook has included files, which moves lines. Another preprocessor may have made the chapter up.
            let mut written = Source::new(&file, fs::read_to_string(&file).unwrap_or_else(|_| content.into()));
            let replaced = self.replace_blocks(content, &written);
            // The element looks for the file of a tag in the top folder first.
            written.folders.insert(0, self.folder.clone());
            for tag in find_tags(content) {
                if let Err(mistake) = self.follow_tag(tag, &written) {
                    let lines_above = written.text.find(tag).map_or(0, |start| line_breaks(&written.text[..start]));
                    self.mistakes.push(Source { lines_above, ..written.clone() }.locate(mistake));
                }
            }
            chapter["content"] = replaced.into();
            self.visit(&mut chapter["sub_items"]);
        }
    }

    /// Loads the file that a tag names, if that is one of the book.
    fn follow_tag(&mut self, tag: &str, chapter: &Source) -> std::result::Result<(), Mistake> {
        let local =
            |name| attribute(tag, name).filter(|path| !path.starts_with('/') && !path.contains([':', '?', '%']));
        if let Some(path) = local("src") {
            let scene = Source::read(&chapter.resolve(path)).map_err(|why| Mistake::new(1, why))?;
            // With these attributes, readers get another run than that of the file.
            if ["at", "options", "seed"].iter().all(|name| attribute(tag, name).is_none()) {
                self.scenes.push(scene);
            }
        } else if let Some(path) = local("store").filter(|name| is_rust(name)) {
            load_store(path, &chapter.read_named(path).map_err(|why| Mistake::new(1, why))?, self.library)?;
        }
        Ok(())
    }

    /// Replaces the blocks of a chapter. If there are any, adds the script.
    fn replace_blocks(&mut self, markdown: &str, written: &Source) -> String {
        let (blocks, mut origins) = (find_blocks(markdown), sources_of_blocks(written));
        let (mut replaced, mut copied) = (String::new(), 0);
        for Block { place, words, schedule } in &blocks {
            let source = match origins.iter().position(|it| it.text.trim_end().lines().eq(schedule.trim_end().lines()))
            {
                Some(index) => origins.remove(index),
                None => Source {
                    text: schedule.clone(),
                    file: format!("{} (with its includes)", written.file.display()).into(),
                    lines_above: line_breaks(&markdown[..place.start]) + 1,
                    folders: written.folders.clone(),
                },
            };
            replaced.push_str(&markdown[copied..place.start]);
            copied = place.end;
            match to_html(&source, &words.iter().map(String::as_str).collect::<Vec<_>>(), self.library) {
                Ok(html) => {
                    let new_line = format!("\n{}", continuation(&markdown[..place.start]));
                    // An empty line ends a block of HTML.
                    replaced.push_str(&(html + "\n").replace('\n', &new_line));
                    self.scenes.extend(words.is_empty().then_some(source));
                }
                Err(mistake) => self.mistakes.push(source.locate(mistake)),
            }
        }
        replaced.push_str(&markdown[copied..]);
        if !blocks.is_empty() && !self.script.is_empty() {
            replaced.push_str(&format!("\n\n<script type=\"module\" src=\"{}\"></script>\n", escape(self.script)));
        }
        replaced
    }
}

/// Returns the blocks of a chapter as its author has written them. One that only includes a file stands for that.
fn sources_of_blocks(chapter: &Source) -> Vec<Source> {
    let included = |text: &str| {
        let path = text.trim().strip_prefix("{{#include")?.strip_suffix("}}")?;
        Source::read(&chapter.resolve(path.trim())).ok()
    };
    let source = |Block { place, schedule, .. }| {
        let lines_above = line_breaks(&chapter.text[..place.start]) + 1;
        included(&schedule).unwrap_or_else(|| Source { text: schedule, lines_above, ..chapter.clone() })
    };
    find_blocks(&chapter.text).into_iter().map(source).collect()
}

fn line_breaks(text: &str) -> u32 {
    u32::try_from(text.matches('\n').count()).unwrap_or(u32::MAX)
}

/// Returns the HTML for a block with these words after `kvs`.
fn to_html(source: &Source, words: &[&str], library: &Library) -> std::result::Result<String, Mistake> {
    if source.text.contains("{{#include") {
        return Err(Mistake::new(
            1,
            format!("this file is not included; check the path, and that book.toml has: {SETUP}"),
        ));
    }
    let schedule = parse(&source.link(library)?, library)?;
    let scene = Scene::new(&schedule, library)?;
    check_opening(&schedule, &scene, &source.text)?;
    let image = |pictures: &[StillKind], moments| {
        image_attributes(&Still::new(pictures).of_scene(&scene, &scene.parts[0], moments))
    };
    match words {
        [] => {}
        ["still"] => return Ok(format!("<p><img {}></p>", image(&[scene.main_picture()], Moments::Story))),
        ["steps"] => return Ok(format!("<p><img {}></p>", image(&[scene.main_picture()], Moments::Steps))),
        _ => {
            return Err(Mistake::new(
                1,
                format!("expected `kvs`, `kvs still` or `kvs steps`, not `kvs {}`", words.join(" ")),
            ));
        }
    }
    let image = image(&scene.pictures(), Moments::End);
    let asks = scene.parts[0]
        .passages
        .iter()
        .any(|passage| matches!(passage.text, PassageText::Ask(_) | PassageText::Task(_)));
    // The picture shows how the run ends, so it must not appear while the scene is loading.
    let content =
        if asks { format!("<noscript><img {image}></noscript><img hidden {image}>") } else { format!("<img {image}>") };
    Ok(format!(
        "<kvs-zoo schedule=\"{}\"{}>\n{content}\n</kvs-zoo>",
        escape(&source.text),
        files_attribute(source, library)?
    ))
}

/// Returns the attribute with the files of a scene. No path would lead to them from each page that shows the chapter.
fn files_attribute(source: &Source, library: &Library) -> std::result::Result<String, Mistake> {
    let mut files = Map::new();
    for path in named_files(&source.text, library) {
        let text = source.read_named(&path).map_err(|why| Mistake::new(1, why))?;
        files.insert(path, text.into());
    }
    Ok(if files.is_empty() { String::new() } else { format!(" files=\"{}\"", escape(&Value::from(files).to_string())) })
}

/// Returns the attributes of an image that contains this file. A preprocessor can't add files to a book.
fn image_attributes(svg: &str) -> String {
    let mut address = String::from("data:image/svg+xml,");
    for byte in svg.bytes() {
        if byte.is_ascii_alphanumeric() || b"-.,:;=/()".contains(&byte) {
            address.push(byte.into());
        } else {
            let _infallible = write!(address, "%{byte:02X}");
        }
    }
    let label = svg.split("aria-label=\"").nth(1).and_then(|rest| rest.split('"').next()).unwrap_or_default();
    format!("src=\"{address}\" alt=\"{}\"", label.replace('\n', " "))
}

/// Escapes the value of an attribute, and keeps it on one line.
fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('"', "&quot;").replace('<', "&lt;").replace('\r', "").replace('\n', "&#10;")
}
