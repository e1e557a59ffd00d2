//! Converts the arguments, results and errors of the JavaScript API.

use std::fmt::Display;

use js_sys::{Object, Reflect};
use kvs_lesson::words::sentence;
use kvs_process::time::Time;
use serde::Serialize;
use wasm_bindgen::prelude::*;

use crate::model::start::Start;
use crate::ui::library;

pub(super) const US_PER_MS: f64 = 1_000.0;

/// Parses the object that describes how a run starts. Apart from `files`, its properties are treated like the
/// attributes of a `<kvs-zoo>` element. Properties that are null or undefined are skipped.
pub(super) fn parse_start(object: Option<&Object>) -> Result<Start, JsError> {
    let mut attributes = Vec::new();
    let mut files = JsValue::UNDEFINED;
    for entry in object.map(Object::entries).unwrap_or_default().iter() {
        let name = Reflect::get_u32(&entry, 0)
            .unwrap_or_default()
            .as_string()
            .unwrap_or_default();
        let value = Reflect::get_u32(&entry, 1).unwrap_or_default();
        if name == "files" {
            files = value;
        } else if let Some(text) = attribute_text(&value) {
            attributes.push((name, text));
        } else if !value.is_undefined() && !value.is_null() {
            return Err(js_error(format!("`{name}` must be a string, a number or a boolean")));
        }
    }

    let attributes: Vec<_> = attributes
        .iter()
        .map(|(name, value)| (name.as_str(), value.as_str()))
        .collect();
    Start::with_files(&attributes, &|path| read_file(&files, path), library()).map_err(js_error)
}

/// Returns a string, a number or a boolean as text, and `None` for any other value.
fn attribute_text(value: &JsValue) -> Option<String> {
    value
        .as_string()
        .or_else(|| value.as_f64().map(|number| number.to_string()))
        .or_else(|| value.as_bool().map(|flag| flag.to_string()))
}

/// Returns the text of the file at `path`. `files` is a JavaScript object that maps each file's path to its text.
pub(super) fn read_file(files: &JsValue, path: &str) -> Result<String, Box<dyn std::error::Error>> {
    let text = Reflect::get(files, &path.into()).ok().and_then(|text| text.as_string());
    text.ok_or_else(|| format!("`files` lacks the text of {path}").into())
}

/// Converts a value to plain JavaScript: maps become objects, and `None` becomes null. Integers beyond
/// `Number.MAX_SAFE_INTEGER` are an error.
pub(super) fn to_js(value: &impl Serialize) -> Result<JsValue, JsError> {
    let serializer = serde_wasm_bindgen::Serializer::json_compatible();
    value.serialize(&serializer).map_err(js_error)
}

/// Returns the milliseconds since the start of the run.
pub(super) fn to_ms(time: Time) -> f64 {
    time.as_us() as f64 / US_PER_MS
}

/// Creates a JavaScript `Error`, with its message formatted as a full sentence.
pub(super) fn js_error(message: impl Display) -> JsError {
    JsError::new(&sentence(&message.to_string()))
}
