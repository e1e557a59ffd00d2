//! The schedules and saved runs in `tests/stored` still open, and no encoding changes without a new version.

mod runs;
mod schedules;

use std::fs;

use kvs_sim::schedule::Schedule;

/// The names of the samples in a folder `schedule-N`.
const SCHEDULES: [&str; 8] = [
    "faults",
    "lattice",
    "machine",
    "puzzle",
    "scene",
    "shards",
    "transactions",
    "versions",
];

const NEEDS_NEW_VERSION: &str =
    "the encoding has changed: raise the version, keep reading the old one, and freeze samples of the new one";

#[track_caller]
fn sample(path: &str) -> String {
    fs::read_to_string(format!("tests/stored/{path}")).unwrap_or_else(|why| panic!("{path}: {why}"))
}

#[track_caller]
fn parse(text: &str) -> Schedule {
    Schedule::parse(text, &kvs_core::catalog::built_in()).unwrap_or_else(|why| panic!("{why}\n{text}"))
}
