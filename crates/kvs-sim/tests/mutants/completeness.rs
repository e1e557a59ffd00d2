//! The lists of mutants (stores with a safety option off) match the catalog, so that no new option stays untested.

use std::collections::BTreeSet;

use super::MUTANTS;
use super::rules::OPTIONAL_RULES;
use super::search_list::{self, Entry, option_name};
use crate::support::catalog;

/// Safety options that change costs, and no guarantee.
const HARMLESS: [&str; 1] = ["misrouted"];

fn safety_options() -> BTreeSet<&'static str> {
    catalog()
        .options()
        .into_iter()
        .filter(|option| option.is_safety())
        .map(|option| option.name)
        .collect()
}

/// Returns the options for which some test shows that a store fails without them.
fn tested_options() -> BTreeSet<String> {
    let mut tested = BTreeSet::new();
    for entry in search_list::entries() {
        if entry.by_invariants.is_some() {
            tested.insert(entry.disabled_option().to_owned());
        }
    }
    for mutant in MUTANTS.into_iter().flatten() {
        let (name, _) = mutant.off;
        tested.insert(name.to_owned());
    }
    for (_, setting) in OPTIONAL_RULES {
        tested.insert(option_name(setting).to_owned());
    }
    // Other tests play these schedules, which expect a failure before their `fix` line.
    for schedule in crate::known::schedules().values() {
        let fixes = schedule.lines().filter_map(|line| line.strip_prefix("fix "));
        tested.extend(fixes.map(|setting| option_name(setting).to_owned()));
    }
    tested
}

#[test]
fn every_safety_option_that_affects_a_guarantee_is_tested() {
    let tested = tested_options();

    let mut untested = safety_options();
    untested.retain(|name| !tested.contains(*name));

    assert_eq!(
        untested,
        BTreeSet::from(HARMLESS),
        "add a mutant, or a schedule with the line `fix NAME=on`"
    );
}

#[test]
fn search_list_has_every_safety_option_that_affects_a_guarantee() {
    let entries = search_list::entries();
    let listed: BTreeSet<&str> = entries.iter().flat_map(Entry::option_names).collect();

    let mut missing = safety_options();
    missing.retain(|name| !listed.contains(*name) && !HARMLESS.contains(name));
    // Without a journal, a store claims less, so the search has nothing to find.
    missing.remove("journal");

    assert!(
        missing.is_empty(),
        "add a line to mutants/searches.txt for each of {missing:?}"
    );
}

#[test]
fn search_list_names_only_stores_of_the_catalog() {
    let stores: Vec<&str> = catalog().stores().iter().map(|store| store.name).collect();

    for entry in search_list::entries() {
        let (name, _options) = entry.store.split_once(' ').unwrap();
        assert!(stores.contains(&name), "{name} is not among {stores:?}");
    }
}
