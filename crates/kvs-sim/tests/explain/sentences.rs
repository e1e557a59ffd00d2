//! Snapshots of the reports that explain an anomaly (a broken guarantee) to a reader.

use std::fmt::Write;

use kvs_explain::anomaly::is_small;
use kvs_sim::schedule::Schedule;

use super::{any_anomaly, cases, first_anomaly, named_schedules, shrunk, verified_report};
use crate::support::catalog;

/// `cases.txt` has each kind of anomaly, and runs whose explanations were once misleading.
#[test]
fn reports_on_known_anomalies_keep_their_wording() {
    let mut text = String::new();
    for (name, schedule) in cases() {
        let found = first_anomaly(schedule);
        writeln!(text, "== {name}\n{}\n", verified_report(&found, name)).unwrap();

        // Only a small run is described step by step, so a long one is also shown after shrinking.
        let is_long = !is_small(&found.recording, found.anomaly.at);
        if is_long && let Some(small) = shrunk(&found) {
            writeln!(text, "-- shrunk\n{}", Schedule::from_recording(&small.recording)).unwrap();
            writeln!(text, "{}\n", verified_report(&small, name)).unwrap();
        }
    }

    insta::assert_snapshot!(text);
}

/// Returns the names and schedules of the runs that follow a store's "Try it" suggestion.
fn suggested_runs(store: &str) -> Vec<(&'static str, &'static str)> {
    named_schedules(include_str!("try_it.txt"))
        .filter(|(name, _)| name.split(' ').next() == Some(store))
        .collect()
}

#[test]
fn reports_on_suggested_runs_keep_their_wording() {
    let mut text = String::new();
    for store in catalog().stores() {
        let runs = suggested_runs(store.name);
        assert!(!runs.is_empty(), "try_it.txt has no run of {}", store.name);

        writeln!(text, "# {}\n", store.name).unwrap();
        for (name, schedule) in runs {
            let report = match any_anomaly(schedule) {
                Some(found) => verified_report(&found, name),
                None => "No anomaly.".to_owned(),
            };
            writeln!(text, "== {name}\n{report}\n").unwrap();
        }
    }

    insta::assert_snapshot!(text);
}
