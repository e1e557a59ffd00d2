//! The playground's logic: everything that needs no browser.
//!
//! It compiles without the feature `ui`, so it can't use Yew or a web API, and is tested natively.
//!
//! - [`route`] and [`embed`] parse URLs and the attributes of `<kvs-zoo>` into the [`start`] of a run.
//! - [`guide`] has the run that all panels share, with the reader's progress through its scene.
//! - [`compare`] has the one or two runs that a page shows, and repeats in one what the reader does in the other.
//!   [`difference`] says what each has paid.
//! - [`front`] and [`zoo`] back the front page and the page for composing a store. [`examples`] has runs that
//!   violate a guarantee that a store lacks.
//! - [`work`] has the jobs that run in web workers: checking guarantees and explaining anomalies.
//! - Most other modules compute the contents of one panel, such as [`inspect`] or [`transcript`].
//!
//! Scenes, puzzles, the workbench and the Workshop are in `kvs-lesson`.

pub mod anomaly;
pub mod clerk_thoughts;
pub mod code;
pub mod compare;
pub mod difference;
pub mod embed;
pub mod examples;
pub mod front;
pub mod glossary;
pub mod guide;
pub mod inspect;
pub mod keymap;
pub mod problem_report;
pub mod route;
pub mod scene_draft;
mod serde_value;
pub mod shown_code;
pub mod snippet;
pub mod start;
pub mod transcript;
pub mod work;
pub mod zoo;

/// Returns the built-in stores.
#[cfg(test)]
fn test_library() -> &'static kvs_lesson::library::Library {
    static LIBRARY: std::sync::OnceLock<kvs_lesson::library::Library> = std::sync::OnceLock::new();
    LIBRARY.get_or_init(|| kvs_core::catalog::built_in().into())
}
