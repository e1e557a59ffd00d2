//! Opens the pages of our book, and has `reader.js` play their scenes.

use serde_json::json;

use super::browser::{LAPTOP, browse};
use super::page::Page;
use super::server::{built, site};

const SUMMARY: &str = include_str!("../../../book/src/SUMMARY.md");

/// Returns the files of all pages of the book, such as `reference/cli.html`.
pub(crate) fn pages() -> Vec<String> {
    let files = SUMMARY.lines().filter_map(|line| line.split_once("]("));
    files.map(|(_, file)| file.replace(".md)", ".html")).collect()
}

pub(crate) fn chapters() -> Vec<String> {
    pages()
        .into_iter()
        .filter(|page| !page.contains('/') && page != "index.html")
        .collect()
}

pub(crate) fn is_later_part(page: &str) -> bool {
    let link = format!("({})", page.replace(".html", ".md"));
    SUMMARY
        .lines()
        .any(|line| line.starts_with(' ') && line.ends_with(&link))
}

pub(crate) fn html(page: &str) -> String {
    std::fs::read_to_string(built().join("book").join(page)).unwrap_or_else(|error| panic!("{page}: {error}"))
}

pub(crate) fn open_book(page: &Page, file: &str) {
    page.go(&format!("{}book/{file}", site()));
    page.until(
        "the element is defined",
        "return customElements.get('kvs-zoo') !== undefined",
    );
}

/// The sizes of a laptop's and a phone's page.
pub(crate) const SCREENS: [(u32, u32); 2] = [LAPTOP_PAGE, PHONE_PAGE];
pub(crate) const LAPTOP_PAGE: (u32, u32) = (1366, 768);
pub(crate) const PHONE_PAGE: (u32, u32) = (390, 700);

/// Gives pages a size, a virtual clock, and the reader of `reader.js`.
pub(crate) fn prepare_reader(page: &Page, (width, height): (u32, u32)) {
    let source = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/reader.js")).expect("the reader");
    page.prepare_pages(&source);
    page.resize(width, height);
    if width < height {
        page.with_touch();
    }
}

pub(crate) const ALL_SCENES: &str = ".kvs";

/// Runs a check of `reader.js` on scenes, and moves the mouse for it. A selection such as `two_quorums,raft` has those
/// whose paths contain one of its words. `KVS_SCENES` replaces it.
pub(crate) fn check_scenes(check: &'static str, selection: &str, size: (u32, u32)) {
    let selection = std::env::var("KVS_SCENES").unwrap_or_else(|_| selection.into());
    let page = browse(LAPTOP);
    prepare_reader(&page, size);

    let words: Vec<&str> = selection.split(',').collect();
    let mut checked = 0;
    let mut findings = Vec::new();
    let is_selected = |html: &str| html.contains("<kvs-zoo") && words.iter().any(|word| html.contains(word));
    for file in pages().iter().filter(|file| is_selected(&html(file))) {
        open_book(&page, file);
        page.script(&format!("window.check = reader.{check}({})", json!(words)));
        let (count, found): (usize, Vec<String>) = loop {
            let mut step = page.script("return check.next()");
            if step["done"] == true {
                break serde_json::from_value(step["value"].take()).expect("a number and findings");
            }
            let points: Vec<[f64; 2]> = serde_json::from_value(step["value"].take()).expect("points");
            if !points.is_empty() {
                page.drag(&points);
            }
        };
        checked += count;
        findings.extend(found);
    }

    assert!(checked > 0, "no scene matches `{selection}`");
    assert!(
        findings.is_empty(),
        "in {checked} scenes at {size:?}:\n{}",
        findings.join("\n")
    );
}
