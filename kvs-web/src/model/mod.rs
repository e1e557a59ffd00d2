//! The part of the page that needs no browser: it judges runs, and reads links and scenes.
//!
//! It compiles without the feature `ui`, so it can't use Yew or a web API, and is tested natively.
//!
//! - `guide` has the run that components share, and `scene` the reader's place in a scene, with its task and draft.
//! - `zoo` has the parts of a store's type, and keeps the story when one of them changes.
//! - `work` is the long work of web workers: searches, judging, explanations and load curves.
//! - `author` loads the files that a scene names, and checks scenes.
//! - `workbench` tests a reader's code, and `workshop` has the files that a reader writes from the start.
//! - `route`, `share` and `embed` read addresses, links, and the attributes of `<kvs-zoo>`.

pub mod anomaly;
pub mod author;
pub mod clerk_thoughts;
pub mod code;
pub mod compare;
mod content;
pub mod embed;
pub mod emphasis;
pub mod front;
pub mod guide;
pub mod inspect;
pub mod keymap;
pub mod route;
pub mod scene;
pub mod share;
pub mod snippet;
pub mod stage;
pub mod transcript;
pub mod work;
pub mod workbench;
pub mod workshop;
pub mod zoo;

use kvs_process::model::Outcome;
use kvs_sim::Operation;

/// Sets the list of stores for a program that shows them as the page does: with plain names, such as Alice and Berlin.
pub fn install(stores: Vec<kvs_process::store::Store>) -> Result<(), kvs_core::catalog::InstallError> {
    kvs_core::catalog::install(stores.into_iter().map(|store| store.with_plain_names()).collect())
}

/// Turns a text into a sentence: adds a period unless it is a question, and capitalizes the first word unless it
/// contains anything but letters.
pub fn sentence(text: &str) -> String {
    let text = text.trim_end_matches('.');
    let end = if text.ends_with('?') { "" } else { "." };
    let is_word = |word: &str| word.chars().all(char::is_alphabetic);
    let mut characters = text.chars();
    match characters.next() {
        Some(first) if text.split(' ').next().is_some_and(is_word) => {
            format!("{}{}{end}", first.to_ascii_uppercase(), characters.as_str())
        }
        _ => format!("{text}{end}"),
    }
}

/// Says how a request has ended, as a predicate for its client: "waits", "was refused".
pub fn outcome(operation: &Operation) -> String {
    match operation.ended.as_ref().map(|ended| &ended.outcome) {
        None => "waits".into(),
        Some(outcome) if outcome.is_refused() => "was refused".into(),
        Some(Outcome::Ok(response)) if response.is_confirmation() => "got ok ✓".into(),
        Some(Outcome::Ok(response)) if response.values().is_some_and(<[_]>::is_empty) => "read nothing".into(),
        Some(Outcome::Ok(response)) if response.values().is_some() => format!("read “{response}”"),
        Some(Outcome::Ok(response)) => format!("got {response}"),
        Some(_) => "gave up".into(),
    }
}
