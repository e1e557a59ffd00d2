//! Files from the user: dropped on a dialog, or chosen in its file field.

use wasm_bindgen::JsCast;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{File, FileList, HtmlInputElement};
use yew::prelude::*;

/// The event handlers through which a dialog gets a file.
pub(super) struct FileInput {
    /// Handles `dragover`. Without it, browsers don't allow a drop.
    pub(super) ondragover: Callback<DragEvent>,
    pub(super) ondrop: Callback<DragEvent>,
    /// Handles a choice in the file field.
    pub(super) onchange: Callback<Event>,
}

impl FileInput {
    /// Passes the first file to `take`.
    pub(super) fn new(take: impl Fn(File) + Clone + 'static) -> Self {
        let first = move |files: Option<FileList>| {
            if let Some(file) = files.and_then(|files| files.get(0)) {
                take(file);
            }
        };
        let dropped = first.clone();
        Self {
            ondragover: Callback::from(|event: DragEvent| event.prevent_default()),
            ondrop: Callback::from(move |event: DragEvent| {
                event.prevent_default();
                dropped(event.data_transfer().and_then(|transfer| transfer.files()));
            }),
            onchange: Callback::from(move |event: Event| {
                let input = event.target().and_then(|target| target.dyn_into::<HtmlInputElement>().ok());
                first(input.and_then(|input| input.files()));
            }),
        }
    }
}

/// Reads a file as text. Passes None to `then` if that fails.
pub(super) fn read_text(file: &File, then: impl FnOnce(Option<String>) + 'static) {
    let reading = JsFuture::from(file.text());
    spawn_local(async move { then(reading.await.ok().and_then(|read| read.as_string())) });
}
