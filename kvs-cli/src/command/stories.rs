//! A short schedule for each store, so that an installed `kvs` has something to run.

use std::path::{Path, PathBuf};

use kvs_core::catalog;
use kvs_process::data::quotes::in_quotes;
use kvs_process::store::Store;
use kvs_sim::schedule::Schedule;
use kvs_web::model::author::is_rust;

use super::output;
use super::source::{self, Source};
use crate::store::store_names;
use crate::{Result, error, find_store, suggestion};

macro_rules! stories {
    ($($name:literal),*) => {
        &[$(($name, include_str!(concat!("../../stories/", $name, ".kvs")))),*]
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
    "raft",
    "sharded-raft",
    "paxos",
    "rabia",
    "versioned",
    "transactions"
];

/// The steps for a store that has no story. They expect nothing, because the store may guarantee nothing.
const PUT_AND_GET: &str = "C1: put x=1\nrun 2s\nC2: get x\nrun 2s\n";

/// Returns the text of a schedule: that of a file, of standard input for `-`, or of the story with this name.
pub(super) fn read(name: &str) -> Result<String> {
    if is_rust(name) {
        source::store(name)?;
        return Ok(format!("zoo {}\n{PUT_AND_GET}", in_quotes(name)));
    }
    if name == "-" || name.contains(['.', '/']) || Path::new(name).is_file() {
        return output::read(name);
    }
    // A user's store may have the name of a story, such as `chain`.
    let store = find_store(name).ok();
    let story = STORIES.iter().find(|(story, text)| match store {
        Some(store) => catalog::find(story) == Some(store) && is_of(text, store),
        None => *story == name,
    });
    match (story, store) {
        (Some((_, text)), _) => Ok((*text).to_owned()),
        (None, Some(store)) => Ok(format!("zoo {}\n{PUT_AND_GET}", store.name)),
        (None, None) => {
            let hint = suggestion(name, STORIES.iter().map(|(story, _)| *story).chain(store_names()));
            let hint = hint.unwrap_or_else(|| "each store of `kvs stores` has a built-in one".into());
            Err(error(format!("there is no file or schedule `{name}`; {hint}")))
        }
    }
}

/// Like [`read`], and loads the files that the schedule names.
pub(super) fn linked(name: &str) -> Result<String> {
    let mut source = Source::new(Path::new(name), read(name)?);
    if is_rust(name) {
        source.folders.clear();
    }
    // A counterexample names its store as the command line did, wherever it is saved.
    source.folders.push(PathBuf::new());
    source.link().map_err(|mistake| error(source.locate(mistake).to_string()))
}

/// Whether a schedule is one of this store.
fn is_of(text: &str, store: &Store) -> bool {
    Schedule::parse(text).is_ok_and(|schedule| schedule.config.name() == store.name)
}
