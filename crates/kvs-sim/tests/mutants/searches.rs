//! How soon the default search detects a safety option that is switched off.
//!
//! `searches.txt` records the first failing run for each option. The hint beside the web page's search quotes from it
//! how many mistakes are found within [`PROMISED_RUNS`].

use super::search_list::{self, Checks, PROMISED_RUNS, RUNS};
use crate::known_seed::find_from;

#[test]
fn default_search_detects_each_disabled_option() {
    search_list::update_if_requested();
    let mut entries = search_list::entries();
    entries.retain(|entry| !entry.is_too_rare());

    let mut missed = Vec::new();
    for entry in entries {
        let runs = entry.search(Checks::WithInvariants).settings;
        let known_seed = entry.by_invariants.unwrap_or(1).into();
        if find_from(&entry.store, known_seed, 1..=RUNS.into(), |seed| runs.run(seed)).is_none() {
            missed.push(entry.store);
        }
    }

    assert!(missed.is_empty(), "not detected in {RUNS} runs: {missed:#?}");
}

fn percent_within_promised_runs(first_failures: &[Option<u32>]) -> usize {
    let early = first_failures.iter().flatten().filter(|run| **run <= PROMISED_RUNS);
    early.count() * 100 / first_failures.len()
}

#[test]
fn clients_notice_about_two_thirds_of_the_mistakes_within_the_promised_runs() {
    let first_failures: Vec<_> = search_list::entries().iter().map(|entry| entry.by_clients).collect();

    let percent = percent_within_promised_runs(&first_failures);

    assert!((58..=75).contains(&percent), "clients notice {percent}%");
}

#[test]
fn invariants_detect_at_least_three_quarters_of_the_mistakes_within_the_promised_runs() {
    let first_failures: Vec<_> = search_list::entries().iter().map(|entry| entry.by_invariants).collect();

    let percent = percent_within_promised_runs(&first_failures);

    assert!(percent >= 75, "invariants detect only {percent}%");
}
