//! Values saved in the browser: for good in its local storage, and drafts until the tab is closed.

use web_sys::Storage;
use yew::prelude::*;

use crate::model::progress::{Remembered, parsed, written};

/// The browser's local storage; None if it is missing or blocked.
fn memory() -> Option<Storage> {
    web_sys::window()?.local_storage().ok()?
}

/// Loads a saved value.
pub fn recall<Mark: Remembered>(name: &str) -> Option<Mark> {
    let text = memory()?.get_item(&format!("{}{name}", Mark::SHELF)).ok()??;
    parsed(&text)
}

/// Saves a value. Does nothing if local storage is blocked or full.
pub fn remember<Mark: Remembered>(name: &str, mark: Mark) {
    if let Some(memory) = memory() {
        let _refused = memory.set_item(&format!("{}{name}", Mark::SHELF), &written(mark));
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
