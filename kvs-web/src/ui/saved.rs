//! Saves values in the browser. Settings go to local storage and last across visits. Drafts go to session storage and
//! last until the tab is closed. Either storage may be blocked or full, which is never treated as an error.

use web_sys::Storage;
use yew::prelude::*;

/// Loads an on/off setting. Returns `None` if it was never saved.
pub fn load_setting(name: &str) -> Option<bool> {
    let value = local_storage()?.get_item(&setting_key(name)).ok()??;
    Some(value != "0")
}

/// Saves an on/off setting, if the browser allows it.
pub fn save_setting(name: &str, is_on: bool) {
    if let Some(storage) = local_storage() {
        let _refused = storage.set_item(&setting_key(name), if is_on { "1" } else { "0" });
    }
}

fn setting_key(name: &str) -> String {
    format!("kvs-zoo/setting/{name}")
}

/// Like `use_state`, for text that the user types. The text survives closing its dialog and reloading the page.
#[hook]
pub fn use_draft(name: &'static str) -> UseStateHandle<String> {
    let key = format!("kvs-zoo/draft/{name}");
    let text = use_state(|| {
        session_storage()
            .and_then(|storage| storage.get_item(&key).ok()?)
            .unwrap_or_default()
    });
    use_effect_with((*text).clone(), move |text| {
        if let Some(storage) = session_storage() {
            // If the storage is full, the draft only lasts until the dialog closes.
            let _refused = storage.set_item(&key, text);
        }
    });
    text
}

/// Returns the browser's local storage, or `None` if it is missing or blocked.
pub(super) fn local_storage() -> Option<Storage> {
    web_sys::window()?.local_storage().ok()?
}

fn session_storage() -> Option<Storage> {
    web_sys::window()?.session_storage().ok()?
}
