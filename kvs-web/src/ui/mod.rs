//! The user interface: Yew components, the painter, and everything else that uses web APIs. It shows the
//! [`model`](crate::model).
//!
//! `app` shows one run, on its page or in a chapter, and `panels` has a file for each of its panels. `painter` puts a
//! picture into the page, and changes only what differs. `worker` starts web workers, and `js` is the API for scripts.
//!
//! **A component's message never contains a DOM event.** While Yew is busy, it handles messages later. By then, an
//! event can't be stopped, and has lost a target that was in a shadow root. So the listener itself reads and stops it.

pub mod app;
mod canvas;
pub mod compare;
pub mod element;
pub mod fetch;
pub mod focus;
pub mod frame;
pub mod front;
pub mod js;
mod nav;
pub mod painter;
mod panels;
mod panic;
pub mod root;
pub mod saved;
pub mod shared_player;
pub mod worker;

use std::sync::OnceLock;

use kvs_lesson::library::Library;

/// JavaScript calls into the program after `main` has returned, and can't bring the library along.
static LIBRARY: OnceLock<Library> = OnceLock::new();

/// Returns the library that the program was [started](start) with, or else the built-in stores.
pub(crate) fn library() -> &'static Library {
    LIBRARY.get_or_init(|| Library::from(kvs_core::catalog::built_in()).with_plain_names())
}

/// Starts the program with these stores, and shows the playground if this is its own page. In a chapter, in a worker
/// and in Node.js, nothing more happens until JavaScript calls in.
pub fn start(library: impl Into<Library>) {
    panic::report_panics();
    LIBRARY.get_or_init(|| library.into().with_plain_names());
    let page = web_sys::window().and_then(|window| window.document());
    if let Some(root) = page.and_then(|page| page.get_element_by_id("kvs-zoo-page")) {
        yew::Renderer::<root::Root>::with_root(root).render();
    }
}
