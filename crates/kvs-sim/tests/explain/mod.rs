//! Tests explanations: their sentences as a snapshot, and their facts by properties that need no English.
//!
//! `KVS_EFFORT` says how many runs, and `KVS_SEED` is their first seed.

mod evidence;
mod facts;
mod irrelevant_changes;
mod rule_marks;
mod runs;
mod sentences;

use kvs_explain::anomaly::{Explanation, is_small};
use kvs_search::Report;
use kvs_search::explore::{search_after_fix, shrink_anomaly};
use runs::Found;

use crate::support::{catalog, parse_schedule};

/// Returns the names and schedules in a file.
fn named_schedules(file: &str) -> impl Iterator<Item = (&str, &str)> {
    file.split("\n== ")
        .skip(1)
        .map(|case| case.split_once('\n').expect("a name"))
}

fn cases() -> impl Iterator<Item = (&'static str, &'static str)> {
    crate::file_stores::load();
    named_schedules(include_str!("cases.txt"))
}

fn any_anomaly(schedule: &str) -> Option<Found> {
    let outcome = parse_schedule(&format!("{schedule}\nrun 1s"))
        .expect("a schedule")
        .run(&mut ());
    assert_eq!(outcome.failure, None, "{schedule}");
    let anomaly = runs::first_anomaly(&outcome.recording, outcome.end)?;
    Some(Found {
        recording: outcome.recording,
        anomaly,
    })
}

fn first_anomaly(schedule: &str) -> Found {
    any_anomaly(schedule).unwrap_or_else(|| panic!("no anomaly in:\n{schedule}"))
}

fn outline(found: &Found) -> Explanation {
    Explanation::outline(&found.recording, &found.anomaly).expect("the run has the anomaly")
}

fn explain(found: &Found) -> Explanation {
    outline(found).with_fix(search_after_fix)
}

/// Returns the run itself if it is small, and otherwise tries to shrink it.
fn shrunk(found: &Found) -> Option<Found> {
    if is_small(&found.recording, found.anomaly.at) {
        return Some(found.clone());
    }
    let small = shrink_anomaly(&found.recording, &found.anomaly)?;
    Some(Found {
        anomaly: small.anomaly()?,
        recording: small.recording,
    })
}

/// Returns random runs that have an anomaly, with their seeds: of each store in turn.
fn random_runs(count: usize) -> impl Iterator<Item = (u64, Found)> {
    let first: u64 = std::env::var("KVS_SEED").map_or(1, |seed| seed.parse().expect("a number"));
    let mut seeds = first..;
    let next_of = move |store| {
        seeds
            .find_map(|seed| Some((seed, runs::run(store, seed)?)))
            .expect("seeds don't end")
    };
    catalog().stores().iter().cycle().take(count).map(next_of)
}

/// Returns the text that a reader gets about the anomaly. Panics if its facts are false, so that they can't be accepted
/// into a snapshot.
fn verified_report(found: &Found, name: &str) -> String {
    let mut report = Report::from_anomaly(&found.recording, &found.anomaly);
    assert_eq!(
        report.counterexample.recording, found.recording,
        "{name}: the report is about another run"
    );
    let mut explanation = outline(found);
    explanation.fix.clone_from(&report.fix);
    evidence::assert_matches_run(&explanation, found, name);

    // The lines of rules move with each edit of a store.
    for step in report.story.iter_mut().flat_map(|story| &mut story.steps) {
        step.missed_rule_line = None;
    }
    report.to_string()
}
