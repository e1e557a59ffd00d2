//! The functions that tools for authors need: the checks of a scene, and the programs of the book.

use kvs_lesson::author::{self, Mistake, Review, SearchEffort};
use serde::Serialize;
use wasm_bindgen::prelude::*;

use super::{js, read_file};
use crate::ui::library;

/// The number of random runs that a right suggestion must pass, as in `kvs scenes`.
const RUNS: u32 = 200;

/// A [`Mistake`], as scripts get it.
#[derive(Serialize)]
struct MistakeView {
    file: Option<String>,
    line: u32,
    column: u32,
    message: String,
}

/// Checks a scene as `kvs scenes` does: it must play, and a reader must be able to win it. Returns its mistakes.
///
/// With `attacks`, the suggestions of its hole are tested, too, which takes some seconds. They are the texts of further
/// scenes with which the book's stores are attacked.
#[wasm_bindgen(js_name = checkScene, unchecked_return_type = "Mistake[]")]
pub fn check_scene(
    schedule: &str,
    #[wasm_bindgen(unchecked_param_type = "Record<string, string>")] files: &JsValue,
    attacks: Option<Vec<String>>,
) -> Result<JsValue, JsError> {
    let check = || {
        let linked = author::link(schedule, &|path| read_file(files, path), library())?;
        let review = Review::new(&linked, library())?;
        review.play()?;
        Ok(attacks
            .map(|scenes| review.try_suggestions(SearchEffort { runs: RUNS, scenes: &scenes }))
            .unwrap_or_default())
    };
    let mistakes = check().unwrap_or_else(|first| vec![first]);
    let view = |Mistake { file, line, column, message }| MistakeView { file, line, column, message };
    js(&mistakes.into_iter().map(view).collect::<Vec<_>>())
}

/// The finished programs of the book, as pairs of a file's name and its text. Each is a store in one file.
#[wasm_bindgen(unchecked_return_type = "[string, string][]")]
pub fn programs() -> Result<JsValue, JsError> {
    let all = library().programs().map(|programs| (programs.all)()).unwrap_or_default();
    js(&all.into_iter().map(|(name, _, text)| (name, text)).collect::<Vec<_>>())
}
