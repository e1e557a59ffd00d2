//! The wording of explanations, as snapshots.

use std::fmt::Write;

use kvs_sim::check::explain::is_small;
use kvs_sim::schedule::Schedule;

use super::{any_anomaly, cases, checked_report, first_anomaly, named, small};
use crate::support::catalog;

#[test]
fn sentences_of_the_cases() {
    let mut text = String::new();
    for (name, schedule) in cases() {
        let found = first_anomaly(schedule);
        writeln!(text, "== {name}\n{}\n", checked_report(&found, name)).unwrap();
        if !is_small(&found.recording, found.anomaly.at)
            && let Some(found) = small(found)
        {
            let schedule = Schedule::from_recording(&found.recording);
            writeln!(text, "-- shrunk\n{schedule}\n{}\n", checked_report(&found, name)).unwrap();
        }
    }
    insta::assert_snapshot!(text);
}

#[test]
fn sentences_of_what_each_store_tells_readers_to_try() {
    let mut text = String::new();
    for store in catalog().stores() {
        writeln!(text, "# {}: {}\n", store.name, store.try_this).unwrap();
        let is_own = |(name, _): &(&str, &str)| name.split(' ').next() == Some(store.name);
        let own = Vec::from_iter(named(include_str!("try_it.txt")).filter(is_own));
        assert!(!own.is_empty(), "try_it.txt has no run of {}", store.name);
        for (name, schedule) in own {
            let sentences =
                any_anomaly(schedule).map_or("No anomaly.".into(), |found| checked_report(&found, name).to_string());
            writeln!(text, "== {name}\n{sentences}\n").unwrap();
        }
    }
    insta::assert_snapshot!(text);
}
