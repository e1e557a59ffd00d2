//! Where a `<kvs-zoo>` element finds the file in its `src`, and how it reads that file.

use serde_json::json;

use super::{HOLE, open_editor};
use crate::harness::element::{Element, open_test_chapter};
use crate::harness::release::Folder;
use crate::harness::{Page, Site, WIDE, browse, built};

const CAPTION: &str = "[data-testid=scene-head]";

fn scene_that_says(caption: &str) -> String {
    format!("say \"{caption}\"\nput x=1")
}

/// Opens a chapter in a subfolder of a book, with an element for `scenes/x.kvs`. The book's root isn't the site's.
fn open_chapter<'a>(page: &'a Page, book: &Folder, script: &str) -> Element<'a> {
    let html = format!("<script type=module src={script}></script><kvs-zoo id=scene src=scenes/x.kvs></kvs-zoo>");
    book.write("my-book/part/chapter.html", html);
    page.go(&format!(
        "{}my-book/part/chapter.html",
        Site::open(book.path.clone()).address
    ));
    page.element("scene")
}

#[test]
fn script_from_a_cdn_finds_the_books_files_and_never_another_package() {
    let cdn = Folder::new("cdn");
    cdn.link("npm/kvs-zoo@0.1", &built());
    cdn.write("npm/scenes/x.kvs", scene_that_says("Another package."));
    let script = format!("{}npm/kvs-zoo@0.1/kvs-zoo.js", Site::open(cdn.path.clone()).address);
    let book = Folder::new("cdn-book");
    let page = browse(WIDE);

    open_chapter(&page, &book, &script).wait_for_error("scenes/x.kvs could not be loaded");

    book.write("my-book/scenes/x.kvs", scene_that_says("This book."));
    book.write("scenes/x.kvs", scene_that_says("Another book."));
    open_chapter(&page, &book, &script).wait_for_text(CAPTION, "This book.");
}

#[test]
fn letters_of_a_file_are_read_as_written_or_refused() {
    let book = Folder::new("encodings");
    book.link("my-book/kvs", &built());
    let scene = scene_that_says("Café.");
    let page = browse(WIDE);

    let utf16 = format!("\u{feff}{scene}")
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect::<Vec<_>>();
    book.write("my-book/scenes/x.kvs", utf16);
    open_chapter(&page, &book, "../kvs/kvs-zoo.js").wait_for_text(CAPTION, "Café.");

    let latin1 = scene.chars().map(|letter| u8::try_from(letter).unwrap());
    book.write("my-book/scenes/x.kvs", Vec::from_iter(latin1));
    open_chapter(&page, &book, "../kvs/kvs-zoo.js").wait_for_error("is not in UTF-8");
}

#[test]
fn files_attribute_comes_before_the_server() {
    let page = browse(WIDE);
    let element = open_test_chapter(&page);
    let files = json!({ "story.kvs": scene_that_says("From the attribute.") }).to_string();

    element.set(&json!({ "store": null, "src": "story.kvs", "files": files }).to_string());
    element.wait_for_text(CAPTION, "From the attribute.");

    element.set("{ files: '[]' }");
    element.wait_for_error("`files` must be an object");
}

#[test]
fn empty_src_is_an_error() {
    let page = browse(WIDE);
    let element = open_test_chapter(&page);

    element.set("{ src: '' }");

    element.wait_for_error("`src` is empty");
}

#[test]
fn hole_gives_no_verdict_without_the_scenes_that_its_test_replays() {
    let site = Folder::new("no-attacks");
    site.link_built_files("kvs", |name| !name.contains("attacks"));
    let html = format!("<script type=module src=kvs/kvs-zoo.js></script><kvs-zoo id=hole src=kvs/{HOLE}></kvs-zoo>");
    site.write("index.html", html);
    let page = browse(WIDE);
    page.go(&Site::open(site.path.clone()).address);
    let element = page.element("hole");
    open_editor(&element);

    element.click("[data-testid=test-code]");

    element.wait_for_text(".workbench", "could not be downloaded");
    assert_eq!(element.eval("find('[data-verdict]').dataset.verdict"), "none");
}
