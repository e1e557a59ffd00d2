//! Reads and parses the schedule that a command-line argument names.
//!
//! The argument is a file, `-` for standard input, or a store. A store stands for its *opening*: the built-in schedule
//! that the playground plays when the store is selected.

use std::path::{Path, PathBuf};

use kvs_lesson::author::is_rust_file;
use kvs_lesson::library::Library;
use kvs_process::data::quotes::in_quotes;
use kvs_process::data::spelling::did_you_mean;
use kvs_process::store::{ClusterConfig, Names, Store};
use kvs_sim::schedule::{ParseError, Schedule};

use super::input;
use super::source::{self, ScheduleSource};
use crate::{Result, error, set_options};

/// The steps for a store without a built-in schedule. They have no `expect`, because the store may guarantee nothing.
const PUT_AND_GET: &str = "C1: put x=1\nrun 2s\nC2: get x\nrun 2s\n";

/// Reads and parses a schedule, and applies `NAME=VALUE` options to its store.
pub(super) fn load(name: &str, options: &[String], library: &Library) -> Result<Schedule> {
    let text = read_and_link(name, library)?;
    let invalid = |why| error(format!("{name}: {why}"));

    // Parse twice: first to learn which store the schedule runs, and then again with the adjusted configuration.
    let mut config = Schedule::parse(&text, library.catalog()).map_err(invalid)?.config;
    if store_named(name, library).is_some_and(|store| !store.opening.is_empty()) {
        // The captions of a built-in schedule say "Berlin" instead of `S1`, so the printed events must do the same.
        config.store = config.store.map(|store| store.with_plain_names());
        config.name_by_site();
    } else if uses_plain_names(&text, &config) {
        config.store = config.store.map(|store| store.with_plain_names());
    }
    if !options.is_empty() {
        config = set_options(config, options)?;
    }
    Schedule::parse_for(&text, &config).map_err(invalid)
}

/// Whether a schedule calls some node by a name such as Alice or Berlin, in place of `C1` or `S1`.
fn uses_plain_names(text: &str, config: &ClusterConfig) -> bool {
    let names = Names::new(config);
    let statements = text.lines().filter_map(|line| line.split(['#', '"']).next());
    // In `seat=Alice` and `expect Alice`, the name may be a value.
    let subjects = statements.filter_map(|statement| statement.split("expect").next());
    subjects
        .flat_map(|part| part.split([' ', ':', '|', '-', '>']))
        .any(|word| {
            let is_other_name = |node| {
                ![names.name(node), names.standard(node)]
                    .iter()
                    .any(|name| name.eq_ignore_ascii_case(word))
            };
            word.starts_with(char::is_uppercase) && names.node(word).is_some_and(is_other_name)
        })
}

/// Parses a schedule as the playground does, with names such as Alice and Berlin in place of `C1` and `S1`.
pub(super) fn parse_with_plain_names(text: &str, library: &Library) -> Result<Schedule, ParseError> {
    let mut config = Schedule::parse(text, library.catalog())?.config;
    config.store = config.store.map(|store| store.with_plain_names());
    Schedule::parse_for(text, &config)
}

/// Returns the store that an argument names, unless there is a file with the same name.
fn store_named(name: &str, library: &Library) -> Option<Store> {
    if is_file(name) {
        None
    } else {
        library.catalog().find(name)
    }
}

fn is_file(name: &str) -> bool {
    name == "-" || name.contains(['.', '/']) || Path::new(name).is_file()
}

/// Returns the text of the schedule that an argument names.
pub(super) fn read(name: &str, library: &Library) -> Result<String> {
    if is_rust_file(name) {
        // Fail right away if the store can't be loaded.
        source::store(name, library)?;
        return Ok(format!("zoo {}\n{PUT_AND_GET}", in_quotes(name)));
    }
    if is_file(name) {
        return input::read(name);
    }
    match store_named(name, library) {
        Some(store) if store.opening.is_empty() => Ok(format!("zoo {}\n{PUT_AND_GET}", store.name)),
        Some(store) => Ok(for_terminal(store.opening)),
        None => {
            let hint = did_you_mean(name, library.catalog().names())
                .unwrap_or_else(|| "each store in `kvs stores` has a built-in one".into());
            Err(error(format!("there is no file or schedule `{name}`; {hint}")))
        }
    }
}

/// Adapts a store's built-in schedule for the terminal by removing what only makes sense in the playground: buttons,
/// and the lines that turn the last statements into a task.
fn for_terminal(opening: &str) -> String {
    let is_for_playground = |line: &&str| {
        ["button ", "task ", "goal ", "done "]
            .iter()
            .any(|word| line.starts_with(word))
    };
    opening
        .split_inclusive('\n')
        .filter(|line| !is_for_playground(line))
        .collect()
}

/// Like [`read`], but also loads the files that the schedule refers to, so that the result can be parsed.
pub(super) fn read_and_link(name: &str, library: &Library) -> Result<String> {
    let mut source = ScheduleSource::new(Path::new(name), read(name, library)?);
    if is_rust_file(name) {
        // For a Rust file, `read` generates a schedule that contains the path exactly as the user gave it. That path
        // already includes the file's folder, so don't resolve it against that folder again.
        source.folders.clear();
    }
    // Also look in the working directory: a schedule from `kvs hunt` refers to its store by the path that was given on
    // the command line, no matter where the schedule is saved.
    source.folders.push(PathBuf::new());
    source
        .link(library)
        .map_err(|mistake| error(source.locate(mistake).to_string()))
}
