//! Reads files that the user picks, and saves files as downloads.

use js_sys::Array;
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{Blob, File, HtmlAnchorElement, HtmlInputElement, Url};
use yew::prelude::*;

/// Returns the `onchange` handler of a file input. If the user picks several files, only the first is used.
pub(super) fn on_file_picked(on_file: impl Fn(File) + 'static) -> Callback<Event> {
    Callback::from(move |event: Event| {
        let input = event.target_dyn_into::<HtmlInputElement>();
        if let Some(file) = input.and_then(|input| input.files()?.get(0)) {
            on_file(file);
        }
    })
}

/// Reads a file as text. Passes `None` to `on_done` if that fails.
pub(super) fn read_text(file: &File, on_done: impl FnOnce(Option<String>) + 'static) {
    let future = JsFuture::from(file.text());
    spawn_local(async move { on_done(future.await.ok().and_then(|text| text.as_string())) });
}

/// Saves a text as a file.
pub(super) fn download(name: &str, text: &str) {
    let save = || {
        let blob = Blob::new_with_str_sequence(&Array::of1(&JsValue::from_str(text)))?;
        let url = Url::create_object_url_with_blob(&blob)?;
        download_from(name, &url)?;
        Url::revoke_object_url(&url)
    };
    warn_unless_saved(save());
}

/// Saves the contents of a URL as a file, by clicking a temporary download link.
pub(super) fn download_from(name: &str, url: &str) -> Result<(), JsValue> {
    let document = web_sys::window()
        .and_then(|window| window.document())
        .ok_or(JsValue::NULL)?;
    let link: HtmlAnchorElement = document.create_element("a")?.unchecked_into();
    link.set_href(url);
    link.set_download(name);
    link.click();
    Ok(())
}

/// Logs a failed download to the browser's console.
pub(super) fn warn_unless_saved(result: Result<(), JsValue>) {
    if let Err(error) = result {
        web_sys::console::warn_2(&JsValue::from_str("The file could not be saved."), &error);
    }
}
