//! The playground's JavaScript API: create, change, read and observe a run, with or without a picture of it.
//!
//! Most of the API is the class [`Run`], and [`authoring`] adds functions for authors' tools. `view` defines the plain
//! objects that scripts receive, `pictures` draws SVG images for them, and `convert` carries values across the
//! boundary. The doc comments of exported items end up in the package's TypeScript declarations, together with
//! `types.d.ts`.
//!
//! Times are milliseconds of simulated time. Errors are thrown as an `Error` with a one-sentence message and leave the
//! run unchanged.

pub mod authoring;
mod convert;
mod pictures;
mod run;
mod view;

use convert::{js_error, to_js};
use kvs_lesson::attributes::{RUN_ATTRIBUTES, check_names};
use kvs_lesson::author;
pub use run::Run;
use wasm_bindgen::prelude::*;

use crate::ui::library;

#[wasm_bindgen(typescript_custom_section)]
const TYPES: &str = include_str!("types.d.ts");

/// The paths of the files that `schedule` refers to. Without a schedule, returns `store` if it is the path of a Rust
/// file. To start the run, pass the contents of these files in `Start.files`.
#[wasm_bindgen(js_name = namedFiles)]
pub fn named_files(schedule: Option<String>, store: Option<String>) -> Vec<String> {
    match (schedule, store) {
        (Some(schedule), _) => author::named_files(&schedule, library()),
        (None, Some(store)) if author::is_rust_file(&store) => vec![store],
        (None, _) => Vec::new(),
    }
}

/// The attributes that a `<kvs-zoo>` element accepts.
#[wasm_bindgen(js_name = attributes)]
pub fn attributes() -> Vec<String> {
    RUN_ATTRIBUTES.map(String::from).to_vec()
}

/// Throws if a `<kvs-zoo>` tag can't have attributes with these names. Those of HTML and of frameworks are allowed.
#[wasm_bindgen(js_name = checkAttributeNames)]
#[expect(clippy::needless_pass_by_value, reason = "JavaScript hands the list over")]
pub fn check_attribute_names(names: Vec<String>) -> Result<(), JsError> {
    check_names(names.iter().map(String::as_str), library().catalog()).map_err(js_error)
}

/// The stores that the playground was started with.
#[wasm_bindgen(unchecked_return_type = "{ name: string, title: string, summary: string }[]")]
pub fn stores() -> Result<JsValue, JsError> {
    to_js(&view::stores(library().catalog()))
}
