//! Tests that run as WebAssembly in a real browser.
#![cfg(target_arch = "wasm32")]
#![allow(clippy::expect_used, clippy::panic, clippy::unwrap_used, reason = "tests may panic")]

mod determinism;
mod painter;
#[path = "../support/recordings.rs"]
mod recordings;
mod walls;

use wasm_bindgen_test::wasm_bindgen_test_configure;
use web_sys::{Document, Element};

wasm_bindgen_test_configure!(run_in_browser);

fn document() -> Document {
    web_sys::window()
        .and_then(|window| window.document())
        .expect("a document")
}

/// Creates a new element for each test, so that tests don't affect each other.
fn new_root() -> Element {
    let root = document().create_element("div").expect("an element");
    document()
        .body()
        .expect("a body")
        .append_child(&root)
        .expect("it is added");
    root
}

#[track_caller]
fn find(root: &Element, selector: &str) -> Element {
    root.query_selector(selector).unwrap().expect(selector)
}
