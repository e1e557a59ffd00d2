//! A short schedule for each store, so that an installed `kvs` has something to run.

use std::path::Path;

use kvs_cli::{Result, error, suggestion};
use kvs_core::catalog;

use crate::output;

macro_rules! stories {
    ($($name:literal),*) => {
        &[$(($name, include_str!(concat!("../../../stories/", $name, ".kvs")))),*]
    };
}

/// The names and texts. Most are named after their store.
const STORIES: &[(&str, &str)] = stories![
    "local",
    "replicated",
    "sharded",
    "sharded-replicated",
    "sharded-causal",
    "primary-backup",
    "chain",
    "abd",
    "vr",
    "raft",
    "sharded-raft",
    "paxos",
    "rabia",
    "versioned",
    "transactions",
    "followers",
    "dynamo"
];

/// Returns the text of a schedule: that of a file, of standard input for `-`, or of the story with this name.
pub(crate) fn read(name: &str) -> Result<String> {
    if name == "-" || name.contains(['.', '/']) || Path::new(name).is_file() {
        return output::read(name);
    }
    let store = |name| catalog::find(name).map(|store| store.name);
    let found =
        STORIES.iter().find(|(story, _)| *story == name || (store(name).is_some() && store(name) == store(story)));
    found.map(|(_, text)| (*text).to_owned()).ok_or_else(|| {
        let names: Vec<&str> = STORIES.iter().map(|(story, _)| *story).collect();
        let stores = catalog::stores().iter().flat_map(|store| store.other_names.iter().copied());
        let hint = suggestion(name, names.iter().copied().chain(stores));
        let hint = hint.unwrap_or_else(|| format!("the built-in ones are {}", names.join(", ")));
        error(format!("there is no file or schedule `{name}`; {hint}"))
    })
}
