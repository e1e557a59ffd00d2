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

use kvs_process::store::Store;

/// Starts the program with this list of stores, and shows the playground if this is its own page. In a chapter, in a
/// worker and in Node.js, nothing more happens until JavaScript calls in.
#[expect(clippy::panic, reason = "the author of the page has to mend the list, and a panic shows its message there")]
pub fn start(stores: Vec<Store>) {
    panic::report_panics();
    if let Err(why) = crate::model::install(stores) {
        panic!("{why}");
    }
    let page = web_sys::window().and_then(|window| window.document());
    if let Some(root) = page.and_then(|page| page.get_element_by_id("kvs-zoo-page")) {
        yew::Renderer::<root::Root>::with_root(root).render();
    }
}
