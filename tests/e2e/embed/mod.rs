//! Embedded playgrounds: a page with a strict content security policy, with the built playground in a folder below it.

mod attributes;
mod fallback;
mod files;
mod frames;
mod hosts;
mod isolation;
mod loading;
mod markdown;
mod mdbook;
mod moving;
mod offline;
mod packed;
mod placeholders;
mod scripts;
mod themes;
mod triggers;

use crate::harness::element::Element;

/// A script that loads the definition of `<kvs-zoo>` into a page that lacks it.
const DEFINE_ELEMENT: &str =
    "document.head.append(Object.assign(document.createElement('script'), { type: 'module', src: 'kvs/kvs-zoo.js' }))";

/// A scene with a hole, as a path in the built page.
const HOLE: &str = "book/scenes/load/full_queue.kvs";

/// Opens the editor of a scene with a hole, and waits for it.
fn open_editor(element: &Element<'_>) {
    element.wait_for("[data-testid=fix-it]");
    element.click("[data-testid=fix-it]");
    let has_hole = "find('kvs-editor')?.shadowRoot?.querySelector('.hole') != null";
    element.wait_until("the editor is shown", has_hole);
}
