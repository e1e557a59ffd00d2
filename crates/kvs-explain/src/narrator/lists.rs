//! Lists that may be long. Each is complete, or counts what it leaves out.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::model::Key;
use kvs_sim::words::list;

/// The most items in a list. A longer one names two, and counts the rest.
const LISTED_MAX: usize = 4;

/// Joins items as in "a, b and c", or as in "a, b and 5 more keys". `plural` is the word for the items.
pub(super) fn all_of(items: Vec<String>, plural: &str) -> String {
    list(abridge(items, plural))
}

/// Like [`all_of`], for a sentence with a negation: "a, b or c".
pub(super) fn none_of(items: Vec<String>, plural: &str) -> String {
    let items = abridge(items, plural);
    match &items[..] {
        [others @ .., last] if !others.is_empty() => format!("{} or {last}", others.join(", ")),
        _ => items.concat(),
    }
}

pub(super) fn quote_keys<'a>(keys: impl IntoIterator<Item = &'a Key>) -> Vec<String> {
    keys.into_iter().map(|key| format!("`{key}`")).collect()
}

fn abridge(mut items: Vec<String>, plural: &str) -> Vec<String> {
    if items.len() > LISTED_MAX {
        let others = items.split_off(LISTED_MAX - 2);
        items.push(format!("{} more {plural}", others.len()));
    }
    items
}
