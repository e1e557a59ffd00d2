//! Renders a fenced `kvs` block of a chapter as HTML.
//!
//! The block contains a [`Scene`]: a scripted run of a store, with captions. A plain `kvs` block becomes a `<kvs-zoo>`
//! element, which plays the scene in the browser. `kvs still` and `kvs steps` become static images.

use std::fmt::Write;

use kvs_lesson::author::{Mistake, check_on_open, named_files};
use kvs_lesson::library::Library;
use kvs_lesson::scene::{Moments, PassageText, Scene, Still, StillKind};
use serde_json::{Map, Value};

use super::{SETUP, at_first_line};
use crate::command::schedules::parse_with_plain_names;
use crate::command::source::ScheduleSource;

/// Returns the HTML for a block. `words` are those that follow `kvs` on its opening fence, such as `still`.
pub(super) fn render_block(source: &ScheduleSource, words: &[&str], library: &Library) -> Result<String, Mistake> {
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

/// Returns a `<script>` tag that loads `url`. It starts with a blank line, so that it forms a separate Markdown block
/// when appended to a chapter.
pub(super) fn script_tag(url: &str) -> String {
    format!("\n\n<script type=\"module\" src=\"{}\"></script>\n", escape(url))
}

/// Returns the `<kvs-zoo>` element for an interactive scene, with a picture of the end of the run as its fallback.
fn scene_element(scene: &Scene, source: &ScheduleSource, library: &Library) -> Result<String, Mistake> {
    let image = image_attributes(scene, &scene.pictures(), Moments::End);
    let asks_reader = scene.parts[0]
        .passages
        .iter()
        .any(|passage| matches!(passage.text, PassageText::Ask(_) | PassageText::Task(_)));
    let content = if asks_reader {
        // The scene has a question or task for the reader, and a picture of its end would give away the answer. So hide
        // the picture while the scene is loading.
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

/// Returns the `files` attribute, which embeds the contents of the files that a scene refers to. Linking to them
/// wouldn't work: a chapter can appear on several pages of the book, and no relative path is valid on all of them.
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

/// Draws a scene's first run (before any `fix` or `instead`), and returns the `src` and `alt` attributes for the image.
/// The image is a data URL, because a preprocessor can't add files to a book.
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

    // Reuse the SVG's own description as the alternative text.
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
