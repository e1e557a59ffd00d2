//! The user interface: Yew components, the painter, and everything else that uses web APIs. It shows the
//! [`model`](crate::model).
//!
//! There are two entry points. On the playground's own page, [`start`] renders [`root`], which picks a page by the URL.
//! In a chapter of a book, a script creates a run through the [`js`] API, and mounts it with [`element`]. Either way,
//! [`app`] shows the run, with the help of the components in `panels`. Pictures change in every frame, so they bypass
//! Yew and go through the [`painter`]. Long computations run in a [`worker`].
//!
//! **A component's message must never contain a DOM event.** While Yew is busy, it queues messages. By the time it
//! handles them, it is too late to stop the event, and an event from a shadow root has lost its target. So each
//! listener reads and stops the event itself.

mod address;
pub mod app;
mod canvas;
pub mod element;
pub mod fetch;
pub mod focus;
pub mod frame;
pub mod front;
mod gesture;
pub mod js;
mod nav;
pub mod painter;
mod panels;
mod panic;
mod pointer;
pub mod root;
pub mod saved;
pub mod shared_player;
pub mod worker;

use std::sync::OnceLock;

use kvs_lesson::library::Library;

/// The available stores. This is a global because JavaScript calls into the program after `main` has returned.
static LIBRARY: OnceLock<Library> = OnceLock::new();

/// Returns the library that the program was [started](start) with, or else the built-in stores.
pub(crate) fn library() -> &'static Library {
    LIBRARY.get_or_init(|| Library::from(kvs_core::catalog::built_in()).with_plain_names())
}

/// Starts the program with the stores in `library`. If the document has an element with the ID `kvs-zoo-page`, renders
/// the playground there. Otherwise (in a chapter, a worker or Node.js), the program just waits for calls from
/// JavaScript.
pub fn start(library: impl Into<Library>) {
    panic::report_panics();
    LIBRARY.get_or_init(|| library.into().with_plain_names());

    if let Some(root) = document().and_then(|document| document.get_element_by_id("kvs-zoo-page")) {
        yew::Renderer::<root::Root>::with_root(root).render();
    }
}

/// Returns the document, or `None` in a worker and in Node.js.
fn document() -> Option<web_sys::Document> {
    web_sys::window()?.document()
}
