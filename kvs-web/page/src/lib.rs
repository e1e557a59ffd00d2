//! The program of the page: the playground on its own page, and the API for scripts and for `<kvs-zoo>`.
//!
//! It is a crate of its own because a program keeps all exports to JavaScript of the crates that it uses. In `kvs-web`,
//! these would bring the user interface into the workers' program.

#![cfg(feature = "ui")]

pub mod js;

use kvs_core::zoo::Store;

/// Starts the page with this list of stores. In a book's chapter, nothing happens until JavaScript calls in.
///
/// The workers must get the same list, from `kvs_worker::start`.
pub fn start(stores: Vec<Store>) {
    kvs_web::ui::prepare(stores);
    let page = web_sys::window().and_then(|window| window.document());
    if let Some(root) = page.and_then(|page| page.get_element_by_id("kvs-zoo-page")) {
        yew::Renderer::<kvs_web::ui::root::Root>::with_root(root).render();
    }
}
