//! Renders a fenced `kvs` block of a chapter as HTML.
//!
//! The block contains a [`Scene`]: a scripted run of a store, with captions. A plain `kvs` block becomes a `<kvs-zoo>`
//! element, which plays the scene in the browser. `kvs still` and `kvs steps` become only a [`poster`].

use std::collections::BTreeMap;
use std::rc::Rc;

use kvs_lesson::author::{Mistake, check_on_open, named_files};
use kvs_lesson::library::Library;
use kvs_lesson::poster::{self, BlockKind};
use kvs_lesson::scene::Scene;
use serde_json::json;

use super::at_first_line;
use super::include::has_include;
use super::settings::SETUP;
use crate::command::schedules::parse_with_plain_names;
use crate::command::source::ScheduleSource;

/// Returns the HTML for a block. `words` are those that follow `kvs` on its opening fence, such as `still`.
pub(super) fn render_block(source: &ScheduleSource, words: &[String], library: &Library) -> Result<String, Mistake> {
    if has_include(&source.text) {
        return Err(at_first_line(format!(
            "this file is not included; check the path, and that book.toml has:{SETUP}"
        )));
    }
    let schedule = parse_with_plain_names(&source.link(library)?, library)?;
    let scene = Scene::new(&schedule, library)?;
    check_on_open(&schedule, &scene, &source.text)?;

    let kind = words.join(" ").parse().map_err(at_first_line)?;
    let poster = poster::of_scene(&Rc::new(scene), kind);
    if kind != BlockKind::Scene {
        return Ok(poster);
    }
    let mut files = BTreeMap::new();
    for path in named_files(&source.text, library) {
        let text = source.read_referenced(&path).map_err(at_first_line)?;
        files.insert(path, text);
    }
    let schedule = escape(&source.text);
    let files = files_attribute(&files);
    Ok(format!(
        "<kvs-zoo schedule=\"{schedule}\"{files}>\n{poster}\n</kvs-zoo>"
    ))
}

/// Returns the `<style>` element for posters, as a Markdown block of its own.
pub(super) fn style_tag() -> String {
    format!("<style>{}</style>\n", poster::styles().replace('\n', " "))
}

/// Returns a `<script>` tag that loads `address`, which may be relative to the book's top folder. It starts with a
/// blank line, so that it forms a separate Markdown block when appended to a chapter.
pub(super) fn script_tag(address: &str) -> String {
    let address = json!(address).to_string().replace('<', "\\u003c");
    // A chapter also appears in `index.html` and `print.html`. Only mdBook's `path_to_root` is right on each page.
    let top_folder = r#"new URL(path_to_root + ".", document.baseURI)"#;
    format!("\n\n<script type=\"module\">import(new URL({address}, {top_folder}));</script>\n")
}

/// Returns the `files` attribute, which embeds the texts of these files. Linking to them wouldn't work: a chapter can
/// appear on several pages of the book, and no relative path is valid on all of them.
pub(super) fn files_attribute(files: &BTreeMap<String, String>) -> String {
    if files.is_empty() {
        return String::new();
    }
    format!(" files=\"{}\"", escape(&json!(files).to_string()))
}

/// Escapes the value of an attribute, and the characters that would end a line or a table's cell in Markdown.
fn escape(text: &str) -> String {
    html_escape::encode_double_quoted_attribute(text)
        .replace('\r', "")
        .replace('\n', "&#10;")
        .replace('|', "&#124;")
}
