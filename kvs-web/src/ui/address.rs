//! Access to the browser's address bar, history and tab title.
//!
//! The playground keeps what it shows in the fragment of the URL, so that a reload or a copied address restores it.

use gloo_timers::callback::Timeout;
use wasm_bindgen::JsValue;
use web_sys::History;

use super::document;

/// The delay before the address is updated, so that a burst of changes causes only one update.
const UPDATE_DELAY_MS: u32 = 300;

/// The state of a history entry that has been shown before. A new entry has the state `null`.
const VISITED: JsValue = JsValue::TRUE;

/// Returns the current URL, including its fragment.
pub(super) fn current_url() -> String {
    web_sys::window()
        .and_then(|window| window.location().href().ok())
        .unwrap_or_default()
}

/// Returns the current URL without its fragment.
pub(super) fn page_url() -> String {
    current_url().split('#').next().unwrap_or_default().to_owned()
}

/// Returns the fragment of the current URL, without the `#`.
pub(super) fn current_fragment() -> String {
    let hash = web_sys::window()
        .and_then(|window| window.location().hash().ok())
        .unwrap_or_default();
    hash.strip_prefix('#').unwrap_or_default().to_owned()
}

/// Calls `update` after a short delay, unless the user has navigated by then. Dropping the timer cancels the call.
pub(super) fn update_address(update: impl FnOnce() + 'static) -> Timeout {
    let old_fragment = current_fragment();
    Timeout::new(UPDATE_DELAY_MS, move || {
        // This timer can fire between the click on a link and its `hashchange` event.
        if current_fragment() == old_fragment {
            update();
        }
    })
}

/// Replaces the URL at once, without adding a history entry.
pub(super) fn replace_url(url: &str) {
    if let Some(history) = history() {
        // If the browser refuses the change, the user can still get a link through the share buttons.
        let _refused = history.replace_state_with_url(&VISITED, "", Some(url));
    }
}

/// Adds a history entry with this URL. Unlike a link, this doesn't make the page open it.
pub(super) fn push_url(url: &str) {
    if let Some(history) = history() {
        // If the browser refuses the entry, Undo still leads back.
        let _refused = history.push_state_with_url(&VISITED, "", Some(url));
    }
}

/// Marks the current history entry as visited. Returns true if the entry is new, and false if the user has gone back or
/// forward to it.
pub(super) fn mark_visited() -> bool {
    let Some(history) = history() else { return false };
    let is_new = history.state().is_ok_and(|state| state.is_null());
    // If the browser refuses the change, every visit counts as the first.
    let _refused = history.replace_state(&VISITED, "");
    is_new
}

/// Sets the title of the browser's tab, and appends the name of the site.
pub(super) fn set_title(title: &str) {
    if let Some(document) = document() {
        document.set_title(&format!("{title} – KVS Zoo"));
    }
}

fn history() -> Option<History> {
    web_sys::window()?.history().ok()
}
