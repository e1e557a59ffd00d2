//! `kvs mdbook`: a preprocessor that turns each fenced block `kvs` into a scene with its still picture.

use std::fmt::Write;
use std::ops::Range;

use kvs_draw::scene::{Moments, Picture, Script, Still, Text};
use pulldown_cmark::{CodeBlockKind, Event, Options, Parser, Tag};
use serde_json::Value;

use super::draw::parse;
use super::output::{self, Status, say};
use crate::{Result, error};

const SETUP: &str = r#"preprocessor.kvs = { command = "kvs mdbook", after = ["links"] }"#;
/// The element of the same release as this program.
const SCRIPT: &str = concat!("https://cdn.jsdelivr.net/npm/kvs-zoo@", env!("CARGO_PKG_VERSION"), "/kvs-zoo.js");

/// Turn the fenced blocks `kvs` of an mdBook into scenes; mdBook calls this
#[derive(clap::Args)]
#[command(after_help = format!("Example, as the first line of book.toml:\n  {SETUP}"))]
pub(super) struct Arguments {
    #[command(subcommand)]
    question: Option<Question>,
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
    pub(super) fn execute(self) -> Result<Status> {
        if let Some(Question::Supports { renderer }) = self.question {
            return Ok(Status::success_if(renderer == "html"));
        }
        let (context, mut book): (Value, Value) = serde_json::from_str(&output::read("-")?)
            .map_err(|why| error(format!("expected a book from mdBook ({why}); put this into book.toml: {SETUP}")))?;
        let script = context["config"]["preprocessor"]["kvs"]["script"].as_str().unwrap_or(SCRIPT);
        replace_in_items(&mut book["items"], script)?;
        say!("{book}")?;
        Ok(Status::Success)
    }
}

fn replace_in_items(items: &mut Value, script: &str) -> Result<()> {
    for item in items.as_array_mut().into_iter().flatten() {
        let Some(chapter) = item.get_mut("Chapter") else { continue };
        let replaced = replace_blocks(chapter["content"].as_str().unwrap_or_default(), script);
        let path = chapter["path"].as_str().unwrap_or_default();
        chapter["content"] = replaced.map_err(|why| error(format!("{path}: {why}")))?.into();
        replace_in_items(&mut chapter["sub_items"], script)?;
    }
    Ok(())
}

/// A fenced block `kvs`.
struct Block {
    /// Its bytes in the chapter, from the first mark of its opening fence to the last of its closing one.
    place: Range<usize>,
    /// The words after `kvs`.
    words: Vec<String>,
    /// Its lines, without the indentation and the marks of the lists and block quotes around it.
    schedule: String,
}

/// Finds the blocks of a chapter with the parser that mdBook uses, and with those of its extensions that nest blocks.
fn find_blocks(markdown: &str) -> Vec<Block> {
    let options = Options::ENABLE_FOOTNOTES | Options::ENABLE_TABLES | Options::ENABLE_DEFINITION_LIST;
    let mut events = Parser::new_ext(markdown, options).into_offset_iter();
    let mut blocks = Vec::new();
    while let Some((event, place)) = events.next() {
        let Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(info))) = event else { continue };
        let mut words = info.split([' ', '\t', ',']).filter(|word| !word.is_empty());
        if words.next() != Some("kvs") {
            continue;
        }
        let mut schedule = String::new();
        while let Some((Event::Text(text), _)) = events.next() {
            schedule.push_str(&text);
        }
        let end = place.start + markdown[place.clone()].trim_end().len();
        blocks.push(Block { place: place.start..end, words: words.map(String::from).collect(), schedule });
    }
    blocks
}

/// Returns the text with which a line continues the lists and block quotes that this text ends in.
fn continuation(before: &str) -> String {
    let line = before.rsplit('\n').next().unwrap_or_default();
    line.chars().map(|mark| if matches!(mark, '>' | '\t') { mark } else { ' ' }).collect()
}

/// Replaces the blocks of a chapter. If there are any, adds the script with this address, unless that is empty.
fn replace_blocks(markdown: &str, script: &str) -> Result<String> {
    let blocks = find_blocks(markdown);
    let (mut replaced, mut copied) = (String::new(), 0);
    for (Block { place, words, schedule }, number) in blocks.iter().zip(1..) {
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        let html = to_html(schedule, &words).map_err(|why| error(format!("block {number}: {why}")))?;
        let new_line = format!("\n{}", continuation(&markdown[..place.start]));
        replaced.push_str(&markdown[copied..place.start]);
        // An empty line ends a block of HTML.
        replaced.push_str(&(html + "\n").replace('\n', &new_line));
        copied = place.end;
    }
    replaced.push_str(&markdown[copied..]);
    if !blocks.is_empty() && !script.is_empty() {
        replaced.push_str(&format!("\n\n<script type=\"module\" src=\"{}\"></script>\n", escape(script)));
    }
    Ok(replaced)
}

/// Returns the HTML for a block with these words after `kvs`.
fn to_html(text: &str, words: &[&str]) -> Result<String> {
    if text.contains("{{#include") {
        return Err(error(format!("its file is not included; check the path, and that book.toml has: {SETUP}")));
    }
    let schedule = parse(text).map_err(|why| error(why.to_string()))?;
    let script = Script::new(&schedule).map_err(|why| error(why.to_string()))?;
    let image = |pictures: &[Picture], moments| {
        image_attributes(&Still::new(pictures).of_script(&script, &script.parts[0], moments))
    };
    match words {
        [] => {}
        ["still"] => return Ok(format!("<p><img {}></p>", image(&[script.main_picture()], Moments::Story))),
        ["steps"] => return Ok(format!("<p><img {}></p>", image(&[script.main_picture()], Moments::Steps))),
        _ => return Err(error(format!("expected `kvs`, `kvs still` or `kvs steps`, not `kvs {}`", words.join(" ")))),
    }
    let image = image(&script.pictures(), Moments::End);
    let asks = script.parts[0].passages.iter().any(|passage| matches!(passage.text, Text::Ask(_) | Text::Task(_)));
    // The picture shows how the run ends, so it must not appear while the scene is loading.
    let content =
        if asks { format!("<noscript><img {image}></noscript><img hidden {image}>") } else { format!("<img {image}>") };
    Ok(format!("<kvs-zoo schedule=\"{}\">\n{content}\n</kvs-zoo>", escape(text)))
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
