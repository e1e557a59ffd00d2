//! The texts that only some readers need: lessons and challenges, and the measurements of the stores.
//!
//! In a browser they are a file beside the program, fetched when something needs them. Native
//! programs have them compiled in, and the package for JavaScript has them in its script. The build script collects
//! them.

use std::sync::OnceLock;

/// The file's name. It contains a hash of the contents, so that a program never gets the texts of another release.
pub const FILE: &str = env!("KVS_TEXTS");

const COMPILED_IN: Option<&str> = if cfg!(not(target_arch = "wasm32")) {
    Some(include_str!(concat!(env!("OUT_DIR"), "/", env!("KVS_TEXTS"))))
} else {
    None
};

static FETCHED: OnceLock<String> = OnceLock::new();

fn all() -> Option<&'static str> {
    COMPILED_IN.or_else(|| FETCHED.get().map(String::as_str))
}

/// Whether the texts are loaded.
pub fn are_here() -> bool {
    all().is_some()
}

/// The names of all texts, with their contents. Empty until they are loaded.
pub fn entries() -> impl Iterator<Item = (&'static str, &'static str)> {
    all().unwrap_or_default().split("\n=== ").filter_map(|entry| entry.split_once('\n'))
}

/// The text with this name; empty until the texts are loaded.
pub fn text(name: &str) -> &'static str {
    entries().find(|(other, _)| *other == name).map_or("", |(_, text)| text)
}

/// Makes the fetched texts readable. If they were fetched twice at the same time, the first ones stay.
pub fn provide(texts: String) {
    FETCHED.get_or_init(|| texts);
}
