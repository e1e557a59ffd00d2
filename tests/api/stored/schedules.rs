//! The format of `.kvs` files.

use std::collections::BTreeSet;

use kvs_sim::schedule::{LANGUAGE_VERSION, Schedule};

use super::{NEEDS_NEW_VERSION, SCHEDULES, parse, sample};
use crate::assert_contains;

/// The samples of the lines that each version from 2 on has added.
const ADDITIONS: [&[&str]; LANGUAGE_VERSION as usize - 1] = [&["choices", "lattice", "timeout"], &["words"]];

/// Returns the path of each sample, without its extension.
fn sample_paths() -> Vec<String> {
    let mut paths = Vec::from(SCHEDULES.map(|name| format!("schedule-1/{name}")));
    for (version, names) in (2..).zip(ADDITIONS) {
        paths.extend(names.iter().map(|name| format!("schedule-{version}/{name}")));
    }
    paths
}

/// Returns the keyword of a statement or a header line, which may follow the name of a client.
fn keyword(line: &str) -> Option<&str> {
    line.split(' ').find(|word| !word.ends_with(':'))
}

#[test]
fn schedules_are_read_and_printed_as_their_version_demands() {
    for path in sample_paths() {
        let printed = sample(&format!("{path}.printed"));

        let from_source = parse(&sample(&format!("{path}.kvs"))).to_string();

        assert_eq!(from_source, printed, "{NEEDS_NEW_VERSION}");
        assert_eq!(parse(&printed).to_string(), printed, "{NEEDS_NEW_VERSION}");
    }
}

#[test]
fn samples_have_each_keyword_of_the_reference() {
    let samples: String = sample_paths()
        .iter()
        .map(|path| sample(&format!("{path}.kvs")))
        .collect();
    let sampled: BTreeSet<&str> = samples.lines().filter_map(keyword).collect();
    let reference = include_str!("../../../crates/kvs-sim/src/schedule/language.md").replace("\\|", "|");

    let first_cells = reference
        .lines()
        .filter_map(|row| row.strip_prefix("| `")?.split("` |").next());
    let documented = first_cells.flat_map(|cell| cell.split("`, `")).filter_map(keyword);
    let missing: Vec<&str> = documented.filter(|keyword| !sampled.contains(keyword)).collect();

    assert!(missing.is_empty(), "{missing:?}: {NEEDS_NEW_VERSION}");
}

#[test]
fn later_version_is_named_instead_of_its_unknown_lines() {
    let later = LANGUAGE_VERSION + 1;
    let text = format!("version {later}\nteleport R1");

    let error = Schedule::parse(&text, &kvs_core::catalog::built_in()).unwrap_err();

    assert_contains(
        &error.to_string(),
        &format!("this schedule is in version {later} of the language"),
    );
}
