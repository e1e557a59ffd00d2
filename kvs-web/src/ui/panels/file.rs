//! Reads files that the user drops or picks, and saves files as downloads.

use js_sys::Array;
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{Blob, File, FileList, HtmlAnchorElement, HtmlInputElement, Url};
use yew::prelude::*;

/// The event handlers through which a dialog gets a file.
pub(super) struct FileInput {
    /// Handles `dragover`. Without it, browsers don't allow a drop.
    pub(super) ondragover: Callback<DragEvent>,
    pub(super) ondrop: Callback<DragEvent>,
    /// Called when the user picks a file with the file input.
    pub(super) onchange: Callback<Event>,
}

impl FileInput {
    /// Creates handlers that call `on_file`. If there are several files, only the first is used.
    pub(super) fn new(on_file: impl Fn(File) + Clone + 'static) -> Self {
        let on_pick = move |files: Option<FileList>| {
            if let Some(file) = files.and_then(|files| files.get(0)) {
                on_file(file);
            }
        };
        let on_drop = on_pick.clone();
        Self {
            ondragover: Callback::from(|event: DragEvent| event.prevent_default()),
            ondrop: Callback::from(move |event: DragEvent| {
                event.prevent_default();
                on_drop(event.data_transfer().and_then(|transfer| transfer.files()));
            }),
            onchange: Callback::from(move |event: Event| {
                let input = event
                    .target()
                    .and_then(|target| target.dyn_into::<HtmlInputElement>().ok());
                on_pick(input.and_then(|input| input.files()));
            }),
        }
    }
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
