//! A `<kvs-zoo>` keeps its caption in the HTML that site generators make of Markdown.

use serde_json::json;

use crate::harness::release::Folder;
use crate::harness::{Site, WIDE, browse};

/// Each text of HTML, with the caption of its element.
const OUTPUTS: [(&str, &str); 9] = [
    ("<p><kvs-zoo>Mine</kvs-zoo></p>", "Mine"),
    // A tag on one line, from MkDocs, Hugo and MyST, and from mdBook.
    ("<p><kvs-zoo><p>Mine</p></kvs-zoo></p>", "Mine"),
    ("<p><kvs-zoo>\n<p>Mine</p>\n</kvs-zoo></p>", "Mine"),
    ("<p><kvs-zoo><p>Mine</p></kvs-zoo>\n<button>Cut</button></p>", "Mine"),
    // The same, without line breaks.
    ("<p><kvs-zoo><p>Mine</p></kvs-zoo></p><h2>Next</h2>", "Mine"),
    // A tag on several lines, from MkDocs.
    ("<p><kvs-zoo></p>\n<p>Mine</p>\n<p></kvs-zoo></p>", "Mine"),
    ("<p><kvs-zoo></kvs-zoo></p>\n<p>Text</p>", ""),
    ("<p><kvs-zoo></kvs-zoo></p>\n<p>Text</p>\n<p><div>A box</div></p>", ""),
    (
        "<p><kvs-zoo></kvs-zoo></p><p>Text</p><p><kvs-zoo><p>Other</p></kvs-zoo></p>",
        "",
    ),
];

#[test]
fn element_has_its_caption_and_none_of_the_text_after_it() {
    let sections = OUTPUTS.map(|(html, _)| format!("<section>{html}\n<p>More text</p></section>"));
    let folder = Folder::new("markdown");
    folder.link_built_files("kvs", |_| true);
    let script = "<script type=module src=kvs/kvs-zoo.js></script>";
    folder.write("index.html", format!("<!doctype html>{script}{}", sections.concat()));
    let page = browse(WIDE);

    page.go(&Site::open(folder.path.clone()).address);

    page.wait_until("the element is defined", "return !!customElements.get('kvs-zoo')");
    let captions = "const sections = [...document.querySelectorAll('section')];
        return sections.map((section) => section.querySelector('kvs-zoo').textContent.trim())";
    assert_eq!(page.script(captions), json!(OUTPUTS.map(|(_, caption)| caption)));
}
