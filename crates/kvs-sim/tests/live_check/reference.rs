//! Compares `LiveCheck`, which keeps only recent operations, with a linearizability check of the whole history.

use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::WorldEvent;
use kvs_process::time::Time;
use kvs_search::explore::RandomRuns;
use kvs_sim::History;
use kvs_sim::check::{Anomaly, AnomalyKind, LiveCheck};
use kvs_sim::world::Observer;

use super::whole_history::first_wrong_reply;
use crate::helpers::config;

/// The history of a run, and what a `LiveCheck` has reported during it.
struct WatchedRun {
    history: History,
    live: LiveCheck,
    reports: Vec<Report>,
}

struct Report {
    anomaly: Anomaly,
    reported_at: Time,
}

impl Observer for WatchedRun {
    fn on_event(&mut self, now: Time, event: WorldEvent<'_>) {
        self.history.on_event(now, event);
        self.live.on_event(now, event);
        if let Some(anomaly) = self.live.take() {
            self.reports.push(Report {
                anomaly,
                reported_at: now,
            });
        }
    }
}

/// Makes one random run for each seed.
fn watch_random_runs(config: ClusterConfig) -> impl Iterator<Item = (u64, WatchedRun)> {
    const RUNS: u64 = 300;
    let search = RandomRuns {
        checks_invariants: false,
        ..RandomRuns::new(config.clone())
    };
    (1..=RUNS).map(move |seed| {
        let mut watched = WatchedRun {
            history: History::default(),
            live: LiveCheck::new(&config),
            reports: Vec::new(),
        };
        let _finding = search.run_with_observer(seed, &mut watched);
        (seed, watched)
    })
}

fn assert_each_report_is_about_the_current_reply(reports: &[Report], case: &str) {
    for Report { anomaly, reported_at } in reports {
        assert_eq!(anomaly.kind, AnomalyKind::WrongAnswer, "{case}");
        assert_eq!(anomaly.at, *reported_at, "{case}");
        assert!(anomaly.operations.contains(&anomaly.subject), "{case}: {anomaly:?}");
    }
}

#[test]
fn live_check_finds_the_same_first_wrong_reply_as_the_reference() {
    let mut broken = 0;
    for (store, options) in [
        ("local", &[][..]),
        ("replicated", &[]),
        ("replicated", &[("values", "lww")]),
        (
            "replicated",
            &[("values", "lww"), ("replicas", "2"), ("latency-max", "400ms")],
        ),
    ] {
        for (seed, watched) in watch_random_runs(config(store, options)) {
            let case = format!("{store} {options:?}, seed {seed}");
            let first_reported = watched.reports.first().map(|report| report.anomaly.subject);

            assert_eq!(first_reported, first_wrong_reply(&watched.history), "{case}");
            assert_each_report_is_about_the_current_reply(&watched.reports, &case);
            broken += usize::from(first_reported.is_some());
        }
    }
    assert!(broken > 50, "only {broken} runs had a wrong reply");
}
