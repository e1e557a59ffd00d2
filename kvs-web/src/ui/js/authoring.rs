//! The functions that tools for authors need: the checks of a scene, and the programs of the book.

use kvs_lesson::author::{self, Mistake, Review, SearchEffort};
use serde::Serialize;
use wasm_bindgen::prelude::*;

use super::convert::{read_file, to_js};
use crate::ui::library;

/// When a scene is checked, each suggested answer to its coding exercise that is meant to be correct must pass this
/// many random runs. The command `kvs scenes` does the same.
const SUGGESTION_RUNS: u32 = 200;

/// A [`Mistake`] in the form that is passed to JavaScript.
#[derive(Serialize)]
struct JsMistake {
    file: Option<String>,
    line: u32,
    column: u32,
    message: String,
}

impl From<Mistake> for JsMistake {
    fn from(
        Mistake {
            file,
            line,
            column,
            message,
        }: Mistake,
    ) -> Self {
        Self {
            file,
            line,
            column,
            message,
        }
    }
}

/// Checks a scene as `kvs scenes` does: it must play, and a reader must be able to win it. Returns its mistakes.
///
/// `attacks` are the schedules of other scenes that break stores. If they are given, the suggested answers to the
/// scene's coding exercise are tested against them, which takes a few seconds.
#[wasm_bindgen(js_name = checkScene, unchecked_return_type = "Mistake[]")]
pub fn check_scene(
    schedule: &str,
    #[wasm_bindgen(unchecked_param_type = "Record<string, string>")] files: &JsValue,
    attacks: Option<Vec<String>>,
) -> Result<JsValue, JsError> {
    let mistakes = review_scene(schedule, files, attacks).unwrap_or_else(|fatal| vec![fatal]);
    let mistakes: Vec<_> = mistakes.into_iter().map(JsMistake::from).collect();
    to_js(&mistakes)
}

/// Plays a scene, and returns the mistakes in the suggested answers to its coding exercise. Returns an error if the
/// scene itself doesn't load or play.
fn review_scene(schedule: &str, files: &JsValue, attacks: Option<Vec<String>>) -> Result<Vec<Mistake>, Mistake> {
    let linked = author::link(schedule, &|path| read_file(files, path), library())?;
    let review = Review::new(&linked, library())?;
    review.play()?;

    let Some(scenes) = attacks else { return Ok(Vec::new()) };
    Ok(review.try_suggestions(SearchEffort {
        runs: SUGGESTION_RUNS,
        scenes: &scenes,
    }))
}

/// The finished programs of the book, as pairs of a file's name and its text. Each is a store in one file.
#[wasm_bindgen(unchecked_return_type = "[string, string][]")]
pub fn programs() -> Result<JsValue, JsError> {
    let all = library()
        .programs()
        .map(|programs| (programs.all)())
        .unwrap_or_default();
    let files: Vec<_> = all
        .into_iter()
        .map(|program| (program.file_name, program.text))
        .collect();
    to_js(&files)
}
