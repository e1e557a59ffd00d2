//! Values saved in the browser: for good in its local storage, and drafts until the tab is closed.

use web_sys::Storage;
use yew::prelude::*;

/// The browser's local storage; None if it is missing or blocked.
pub(super) fn memory() -> Option<Storage> {
    web_sys::window()?.local_storage().ok()?
}

/// Loads a saved switch.
pub fn recall(name: &str) -> Option<bool> {
    Some(memory()?.get_item(&format!("kvs-zoo/setting/{name}")).ok()?? != "0")
}

/// Saves a switch. Does nothing if local storage is blocked or full.
pub fn remember(name: &str, is_on: bool) {
    if let Some(memory) = memory() {
        let _refused = memory.set_item(&format!("kvs-zoo/setting/{name}"), if is_on { "1" } else { "0" });
    }
}

/// Returns a text that the user writes. It is still there when the dialog or the page is opened again.
#[hook]
pub fn use_draft(name: &'static str) -> UseStateHandle<String> {
    let drafts = || web_sys::window()?.session_storage().ok()?;
    let name = format!("kvs-zoo/draft/{name}");
    let text = use_state(|| drafts().and_then(|drafts| drafts.get_item(&name).ok()?).unwrap_or_default());
    use_effect_with((*text).clone(), move |text| {
        if let Some(drafts) = drafts() {
            // Without storage, or if it is full, the draft is lost with the dialog.
            let _refused = drafts.set_item(&name, text);
        }
    });
    text
}
