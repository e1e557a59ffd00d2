//! The built pages have their full content for every reader. A *scene* is an interactive run in a chapter.

use crate::harness::axe::assert_accessible;
use crate::harness::book::{chapters, html, open_book};
use crate::harness::element::Element;
use crate::harness::{NARROW, Page, browse};

/// Returns the code of each listing in a page.
fn listings(html: &str) -> Vec<&str> {
    let blocks = html.split("<pre").skip(1).filter_map(|rest| rest.split_once("</code>"));
    // The code follows the tags `<pre>` and `<code>`.
    blocks
        .map(|(block, _)| block.splitn(3, '>').nth(2).unwrap_or_default())
        .collect()
}

/// Opens a chapter, and waits until its first scene runs.
fn open_first_scene(page: &Page) -> Element<'_> {
    open_book(page, "quorums.html");
    let scene = page.assign_id("kvs-zoo", "first");
    scene.scroll_into_view();
    scene.wait_until_live();
    scene
}

/// A server sends it for addresses at any depth, where no relative address works.
#[test]
fn not_found_page_needs_no_other_file() {
    for page in [html("404.html"), html("../404.html")] {
        assert!(page.contains("<style>"), "{page}");
        assert!(!page.contains("stylesheet"), "{page}");
        assert!(!page.contains(" src="), "{page}");
    }
}

/// For an anchor that doesn't exist, mdBook silently includes nothing.
#[test]
fn every_listing_has_code() {
    for chapter in chapters() {
        let html = html(&chapter);
        let listings = listings(&html);

        assert_eq!(
            listings.is_empty(),
            chapter == "five-stores.html",
            "{chapter}: only the tour has no listing"
        );
        for code in listings {
            assert!(!code.trim().is_empty(), "{chapter} has an empty listing");
        }
    }
}

#[test]
fn chapter_passes_the_accessibility_audit() {
    let page = browse(NARROW);

    open_first_scene(&page);

    assert_accessible(&page, "a chapter");
}

#[test]
fn pictures_of_the_solutions_replace_the_scenes_only_in_print() {
    let page = browse(NARROW);
    let scene = open_first_scene(&page);
    let count_pictures = "return [...document.querySelectorAll('kvs-zoo:not(details *)')]
        .filter((scene) => scene.querySelector('.kvs-story').checkVisibility()).length";
    assert_eq!(page.script(count_pictures), 0);

    page.use_print_styles();

    let scene_count = page.count("kvs-zoo:not(details *)");
    assert_ne!(scene_count, 0, "the chapter has no scenes");
    assert_eq!(page.script(count_pictures), scene_count);
    assert!(!scene.is_visible(".scene"));
}

#[test]
fn html_of_a_puzzle_contains_its_solved_diagram() {
    let chapter = html("raft-log.html");
    let (_, rest) = chapter.split_once("old_vote.kvs").expect("the scene");
    let (scene, _) = rest.split_once("</kvs-zoo>").expect("its end");

    assert!(scene.contains("Berlin counted a reply of an earlier term"), "{scene}");
}
