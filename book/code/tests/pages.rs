//! Helpers that read the book's pages.

use std::fs;

use crate::scenes::ROOT;

/// The text before the name of a scene in a page.
pub(crate) const SCENE: &str = "<kvs-zoo src=\"scenes/";

pub(crate) fn read(path: &str) -> String {
    fs::read_to_string(format!("{ROOT}/book/src/{path}")).unwrap()
}

/// Returns the first file of each chapter, and the text of all its parts.
pub(crate) fn chapters() -> Vec<(String, String)> {
    let mut chapters: Vec<(String, String)> = Vec::new();
    for line in read("SUMMARY.md").lines().filter(|line| !line.contains("reference/")) {
        let Some((_, file)) = line.trim_end_matches(')').split_once("](") else { continue };
        match chapters.last_mut() {
            Some((_, text)) if line.starts_with(' ') => text.push_str(&read(file)),
            _ => chapters.push((file.into(), read(file))),
        }
    }
    chapters
}
