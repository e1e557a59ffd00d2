//! The interpreter has its own versions of `std` and of the simulator's types. Each of their public functions is
//! compared with the original.

mod characters;
mod comparisons;
mod derives;
mod formats;
mod iterators;
mod lists;
mod maps;
mod model;
mod numbers;
mod options;
mod ownership;
mod results;
mod sets;
mod slices;
mod std_traits;
mod strings;
mod time;

use std::collections::BTreeSet;

const TEST_SOURCES: &str = concat!(
    include_str!("characters.rs"),
    include_str!("comparisons.rs"),
    include_str!("derives.rs"),
    include_str!("formats.rs"),
    include_str!("iterators.rs"),
    include_str!("lists.rs"),
    include_str!("maps.rs"),
    include_str!("model.rs"),
    include_str!("numbers.rs"),
    include_str!("options.rs"),
    include_str!("ownership.rs"),
    include_str!("results.rs"),
    include_str!("sets.rs"),
    include_str!("slices.rs"),
    include_str!("std_traits.rs"),
    include_str!("strings.rs"),
    include_str!("time.rs"),
    include_str!("../language/traits.rs"),
);

#[test]
fn each_public_function_is_named_in_a_test() {
    let is_separator = |character: char| !character.is_alphanumeric() && character != '_';
    let words: BTreeSet<&str> = TEST_SOURCES.split(is_separator).collect();
    let files = crate::check::library().unwrap();

    let mut untested = vec![];
    for function in files.into_iter().flat_map(|file| file.functions) {
        // The book's tests use these types in stores, and the operator `!` calls `not`.
        let is_tested_elsewhere =
            matches!(function.owner_name(), Some("Context" | "Disk" | "RuleSet")) || function.name == "not";
        let name = function.name.strip_prefix("array_").unwrap_or(&function.name);
        if function.is_public && !is_tested_elsewhere && !words.contains(name) {
            untested.push(function.name);
        }
    }

    assert!(untested.is_empty(), "{untested:?}");
}
