//! Until a `<kvs-zoo>` element has loaded, a still picture holds its place.
//!
//! In the test chapter, the element `far` is too far below the viewport to load.

use crate::harness::book::PHONE_PAGE;
use crate::harness::element::{Element, open_test_chapter};
use crate::harness::release::{Folder, release};
use crate::harness::{Site, WIDE, browse};

fn wait_for_still_picture(element: &Element<'_>) {
    element.wait_until(
        "the still picture is shown",
        "find('.still .node')?.checkVisibility() === true",
    );
}

/// The height of the element, and the middle of each node, relative to the element.
fn measure(element: &Element<'_>) -> Vec<f64> {
    let measures = "(() => {
        const box = element.getBoundingClientRect();
        const nodes = [...element.shadowRoot.querySelectorAll('.server > .body, .person .body')]
            .filter((body) => body.checkVisibility());
        return [box.height, ...nodes.flatMap((body) => {
            const { left, right, top, bottom } = body.getBoundingClientRect();
            return [(left + right) / 2 - box.left, (top + bottom) / 2 - box.top];
        })];
    })()";
    serde_json::from_value(element.eval(measures)).expect("a list of numbers")
}

fn release_without_wasm() -> Folder {
    let folder = Folder::new("no_program");
    release(b'a', &folder.path);
    for entry in std::fs::read_dir(&folder.path).unwrap() {
        let file = entry.unwrap().path();
        if file.extension().is_some_and(|extension| extension == "wasm") {
            std::fs::remove_file(file).unwrap();
        }
    }
    folder
}

#[test]
fn live_cluster_replaces_the_still_picture_in_place() {
    const TOLERANCE_PX: f64 = 10.0;
    let page = browse(WIDE);
    open_test_chapter(&page);
    let far = page.element("far");
    wait_for_still_picture(&far);
    assert!(!far.has_run());
    let before = measure(&far);

    far.scroll_into_view();
    far.wait_until_live();

    let after = measure(&far);
    assert_eq!(before.len(), after.len(), "{before:?} became {after:?}");
    for (still, live) in before.iter().zip(&after) {
        assert!((still - live).abs() < TOLERANCE_PX, "{before:?} became {after:?}");
    }
}

#[test]
fn still_picture_is_shown_even_if_the_program_is_missing() {
    let page = browse(WIDE);
    let folder = release_without_wasm();
    let server = Site::open(folder.path.clone());

    page.go(&format!("{}a/chapter/chapter.html", server.address));

    page.element("first").wait_for("[data-testid=trouble]:not([hidden])");
    wait_for_still_picture(&page.element("far"));
}

#[test]
fn placeholder_reserves_about_the_final_height_in_chromium() {
    const TOLERANCE_PX: f64 = 60.0;
    let page = browse(WIDE);
    open_test_chapter(&page);

    for width in [WIDE.width, PHONE_PAGE.width] {
        page.resize(width, 800);
        for name in ["story", "task"] {
            let id = format!("{name}{width}");
            let tag = format!("<kvs-zoo id={id} src={name}.kvs></kvs-zoo>");
            page.script(&format!("far.insertAdjacentHTML('beforebegin', '{tag}')"));
            let element = page.element(&id);
            element.wait_until("the placeholder is shown", "find('.still > .stage').offsetHeight > 400");
            let reserved = element.height();

            element.eval("element.load().then(() => true)");
            element.wait_until_live();

            let needed = element.height();
            assert!(
                (reserved - needed).abs() < TOLERANCE_PX,
                "{id} reserves {reserved} px and needs {needed}"
            );
        }
    }
}
