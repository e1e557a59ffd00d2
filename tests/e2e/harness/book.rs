//! Opens the pages of our book, and has the scripts in `pages/reader` play their scenes.

use serde_json::json;

use super::browser::{LAPTOP, browse};
use super::element::Element;
use super::page::Page;
use super::server::{built, site};

const SUMMARY: &str = include_str!("../../../book/src/SUMMARY.md");

/// Returns the files of all pages of the book, such as `reference/cli.html`.
pub(crate) fn pages() -> Vec<String> {
    let files = SUMMARY.lines().filter_map(|line| line.split_once("]("));
    files.map(|(_, file)| file.replace(".md)", ".html")).collect()
}

pub(crate) fn chapters() -> Vec<String> {
    let mut chapters = pages();
    chapters.retain(|page| !page.contains('/') && page != "index.html");
    assert!(!chapters.is_empty(), "SUMMARY.md lists no chapter");
    chapters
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
    page.wait_until(
        "the element is defined",
        "return customElements.get('kvs-zoo') !== undefined",
    );
}

/// Scrolls to a scene of the open chapter.
pub(crate) fn go_to_scene<'a>(page: &'a Page, name: &str) -> Element<'a> {
    let scene = page.assign_id(&format!("[src$='/{name}.kvs']"), "scene");
    scene.scroll_into_view();
    scene
}

/// The size of the viewport, in pixels.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PageSize {
    pub(crate) width: u32,
    pub(crate) height: u32,
}

pub(crate) const SCREENS: [PageSize; 2] = [LAPTOP_PAGE, PHONE_PAGE];
pub(crate) const LAPTOP_PAGE: PageSize = PageSize {
    width: 1366,
    height: 768,
};
pub(crate) const PHONE_PAGE: PageSize = PageSize {
    width: 390,
    height: 700,
};

/// A JavaScript expression for the promise of the reader's module.
pub(crate) const READER: &str = "import('/a/chapter/reader/main.js')";

/// Gives pages a size, and the virtual clock that the [`READER`] needs.
pub(crate) fn prepare_reader(page: &Page, PageSize { width, height }: PageSize) {
    page.prepare_pages(include_str!("../pages/reader/clock.js"));
    page.resize(width, height);
    if width < height {
        page.with_touch();
    }
}

pub(crate) const ALL_SCENES: &str = ".kvs";

/// Solves the tasks of some scenes with the mouse, and returns what went wrong.
pub(crate) fn solve_tasks(selection: &str, size: PageSize) -> Vec<String> {
    check_scenes("solve", selection, size)
}

/// Plays some scenes to their ends, and returns the flaws of their layout wherever they stop.
pub(crate) fn layout_flaws(selection: &str, size: PageSize) -> Vec<String> {
    check_scenes("look", selection, size)
}

/// Makes the code of some scenes fail, and returns the flaws of the layout that shows the failure.
pub(crate) fn layout_flaws_of_failures(selection: &str, size: PageSize) -> Vec<String> {
    check_scenes("fail", selection, size)
}

/// Runs a check of the reader on scenes, and moves the mouse for it. A selection such as `two_quorums,raft` has those
/// whose paths contain one of its words. `KVS_SCENES` replaces it.
fn check_scenes(check: &'static str, selection: &str, size: PageSize) -> Vec<String> {
    let selection = std::env::var("KVS_SCENES").unwrap_or_else(|_| selection.into());
    let page = browse(LAPTOP);
    prepare_reader(&page, size);

    let words: Vec<&str> = selection.split(',').collect();
    let mut checked = 0;
    let mut findings = Vec::new();
    let is_selected = |html: &str| html.contains("<kvs-zoo") && words.iter().any(|word| html.contains(word));
    for file in pages().iter().filter(|file| is_selected(&html(file))) {
        open_book(&page, file);
        let start = format!("(reader) => void (window.check = reader.{check}({}))", json!(words));
        page.script(&format!("return {READER}.then({start})"));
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
    findings
}
