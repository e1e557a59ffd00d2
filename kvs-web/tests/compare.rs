//! Comparisons: lanes advance together, links round-trip, and charts lead to events.

use kvs_process::time::{Span, Time};
use kvs_sim::Input;
use kvs_sim::explore::{FaultScenario, Measure, Measurements, Sample, survey};
use kvs_sim::world::Moment;
use kvs_web::model::compare::chart::{format_sample, interval_at, outline, scale, seek_target};
use kvs_web::model::compare::summary::{Rating, format_span, rows};
use kvs_web::model::compare::{Comparison, ComparisonError, ComparisonLink};
use proptest::prelude::*;

fn ms(ms: u64) -> Time {
    Time::ZERO + Span::from_ms(ms)
}

fn comparison(fragment: &str) -> Comparison {
    let link = ComparisonLink::decode(fragment, crate::library().catalog()).expect("it is valid");
    Comparison::new(link.runs(), link.at, ComparisonLink::horizon())
}

fn computed(fragment: &str) -> Comparison {
    let mut comparison = comparison(fragment);
    while comparison.compute_next() {}
    comparison
}

#[test]
fn all_lanes_always_show_the_same_instant() {
    let mut comparison = computed("compare?scenario=all&store=local&store=raft");
    let nows = |comparison: &Comparison| -> Vec<Time> {
        comparison
            .lanes()
            .iter()
            .map(|lane| lane.player().now())
            .chain([comparison.now()])
            .collect()
    };
    assert_eq!(nows(&comparison), [Time::ZERO; 3]);
    comparison.seek(ms(5_000));
    assert_eq!(nows(&comparison), [ms(5_000); 3]);
    comparison.step_forward();
    let next = comparison.now();
    assert!(next > ms(5_000));
    assert_eq!(nows(&comparison), [next; 3]);
    // No lane has an event between two steps.
    let happens = |comparison: &Comparison, from: Time, until: Time| {
        let traces = comparison.lanes().iter().map(|lane| lane.player().whole_trace());
        traces
            .flatten()
            .filter(|entry| entry.time > from && entry.time < until)
            .count()
    };
    assert_eq!(happens(&comparison, ms(5_000), next), 0);
    comparison.step_back();
    assert!(comparison.now() <= ms(5_000));
    comparison.seek(ms(99_000));
    assert_eq!(nows(&comparison), [ms(20_000); 3]);
}

#[test]
fn all_lanes_play_and_end_together() {
    let mut comparison = comparison("compare?scenario=calm&store=local&store=versioned&at=19.9s");
    assert!(!comparison.advance(16.0), "it is paused");
    comparison.toggle_play();
    assert!(comparison.advance(16.0));
    assert!(comparison.now() > ms(19_900) && comparison.is_playing());
    for _ in 0..200 {
        comparison.advance(250.0);
    }
    assert_eq!((comparison.now(), comparison.is_playing()), (ms(20_000), false));
    comparison.toggle_play();
    assert_eq!(
        (comparison.now(), comparison.is_playing()),
        (Time::ZERO, true),
        "Play at the end starts again"
    );
}

#[test]
fn the_figures_of_each_run_are_computed_once() {
    let mut comparison = comparison("compare?store=local&store=replicated&at=2s");
    assert!(!comparison.is_ready());
    assert!(comparison.compute_next() && !comparison.is_ready());
    assert!(comparison.compute_next() && comparison.is_ready());
    assert!(!comparison.compute_next());
    assert_eq!(comparison.now(), ms(2_000));
    for lane in comparison.lanes() {
        let expected =
            Measurements::from_recording(lane.player().recording(), comparison.horizon(), comparison.interval());
        assert_eq!(lane.measurements(), Some(&expected));
        assert_eq!((lane.player().now(), lane.player().horizon()), (ms(2_000), ms(20_000)));
    }
}

#[test]
fn rows_show_the_figures_of_a_run() {
    let comparison = computed("compare?scenario=partition&seed=1&store=replicated&store=raft");
    let row = |lane: usize, name: &str| {
        let rows = rows(comparison.lanes()[lane].measurements().expect("it is computed"));
        rows.into_iter()
            .find(|row| row.name == name)
            .expect("there is such a row")
    };
    assert_eq!(
        (row(0, "linearizable").value.as_str(), row(0, "linearizable").rating),
        ("✕ no (not guaranteed)", Rating::Neutral)
    );
    assert_eq!(
        (row(1, "linearizable").value.as_str(), row(1, "linearizable").rating),
        ("✓ yes", Rating::Good)
    );
    assert_eq!(row(1, "promises").value, "✓ kept");
    assert!(
        row(1, "stale").value.starts_with("none of "),
        "{}",
        row(1, "stale").value
    );
    assert!(row(0, "stale").value.contains(" old"), "{}", row(0, "stale").value);
    let figures = comparison.lanes()[1].measurements().expect("it is computed");
    assert!(
        row(1, "answered")
            .value
            .starts_with(&format!("{} of {}", figures.answered, figures.requested))
    );
    assert!(figures.unknown == 0 || row(1, "answered").value.contains("unknown"));
    assert!(row(0, "messages").value.ends_with(" per operation"));
    let [median, slow] = figures
        .latency
        .map(|it| [it.p50, it.p99].map(format_span))
        .expect("there are replies");
    assert_eq!(
        row(1, "waited").value,
        format!("half within {median}, 99% within {slow}")
    );
    assert_eq!(
        [0, 999, 1_000, 5_270].map(|of| format_span(Span::from_ms(of))),
        ["0 ms", "999 ms", "1.0 s", "5.2 s"]
    );
}

/// The comparison and `kvs survey` count with the same function, so they tell the same about a partition.
#[test]
fn a_comparison_and_the_survey_agree_on_who_is_served() {
    let comparison = computed("compare?scenario=partition&seed=1&store=replicated&store=raft");
    for lane in comparison.lanes() {
        let store = lane.player().config().store_defaults();
        let surveyed = survey::run_scenario(&store, FaultScenario::Cut, 1).served;
        let compared = &lane.measurements().expect("it is computed").served;
        assert_eq!((surveyed.len(), compared.len()), (2, 2), "a partition has two sides");
        for (one, other) in surveyed.iter().zip(compared) {
            let [one, other] = [one, other].map(|share| share.per_mille().expect("there are clients"));
            // The requests are not the same. A new leader may have to be elected first.
            assert!(
                one.abs_diff(other) < 300,
                "{}: {surveyed:?}, {compared:?}",
                lane.title()
            );
        }
        let rows = rows(lane.measurements().expect("it is computed"));
        let row = rows
            .iter()
            .find(|row| row.name == "served")
            .expect("there is such a row");
        let sides = match store.name() {
            "raft" => format!("the minority side, {} on the majority side", compared[1]),
            _ => "both sides".into(),
        };
        assert_eq!(row.value, format!("{} of the time on {sides}", compared[0]));
    }
}

#[test]
fn a_click_on_a_chart_seeks_to_the_event_behind_the_value() {
    let comparison = computed("compare?scenario=partition&seed=1&store=replicated&store=raft");
    let figures = comparison.lanes()[1].measurements().expect("it is computed");
    let series = figures.series(Measure::Latency);
    let (place, spike) = series
        .iter()
        .enumerate()
        .max_by_key(|(_, point)| point.map(|point| point.value))
        .expect("one");
    let at = seek_target(&comparison, 1, Measure::Latency, place);
    assert_eq!(Some(at), spike.map(|point| point.at));
    // The latency chart leads to the client's call.
    let is_call = |(moment, input): &(Moment, Input)| moment.time == at && matches!(input, Input::Call { .. });
    assert!(comparison.lanes()[1].player().recording().inputs().iter().any(is_call));
    assert_eq!(interval_at(&comparison, at), place);
    // In a gap, a click leads to the beginning of the interval.
    let empty = series
        .iter()
        .rposition(Option::is_none)
        .expect("an interval without requests");
    let begins = Time::ZERO + comparison.interval().saturating_mul(empty as u64);
    assert_eq!(seek_target(&comparison, 1, Measure::Latency, empty), begins);
    assert_eq!(interval_at(&comparison, comparison.horizon()), 39);
}

#[test]
fn charts_of_all_lanes_share_one_scale() {
    let comparison = computed("compare?scenario=partition&seed=1&store=replicated&store=raft");
    let greatest = |lane: usize| {
        let figures = comparison.lanes()[lane].measurements().expect("it is computed");
        figures
            .series(Measure::Latency)
            .iter()
            .flatten()
            .map(|point| point.value)
            .max()
    };
    assert_eq!(
        Some(scale(Measure::Latency, comparison.lanes())),
        greatest(0).max(greatest(1))
    );
    assert_eq!(scale(Measure::Availability, comparison.lanes()), 100);
    let point = |value| Some(Sample { value, at: Time::ZERO });
    assert_eq!(
        outline(Measure::Availability, &[point(100), None, point(50)], 100),
        "M0 100V4.0H1V100ZM2 100V52.0H3V100Z"
    );
    // Convergence counts distinct states, so 1 is the best value.
    assert_eq!(outline(Measure::Convergence, &[point(3)], 3), "M0 100V4.0H1V100Z");
    let said = [
        format_sample(Measure::Availability, point(75)),
        format_sample(Measure::Latency, point(1_250_000)),
        format_sample(Measure::Staleness, point(0)),
        format_sample(Measure::Convergence, point(2)),
        format_sample(Measure::Latency, None),
    ];
    assert_eq!(said, ["75%", "1.2 s", "fresh", "2", "nothing"]);
}

#[test]
fn a_link_restores_the_comparison() {
    let link = ComparisonLink::decode(
        "compare?scenario=lossy&seed=18446744073709551615&store=replicated&replicas=5&loss=2.5%25&store=raft&at=1.25s",
        crate::library().catalog(),
    )
    .expect("it is valid");
    assert_eq!(
        (link.scenario, link.seed, link.at),
        (FaultScenario::Lossy, u64::MAX, ms(1_250))
    );
    assert_eq!((link.stores[0].servers, link.stores.len()), (5, 2));
    assert_eq!(
        ComparisonLink::decode(&link.encode(), crate::library().catalog()),
        Ok(link)
    );
    assert_eq!(
        ComparisonLink::decode("compare", crate::library().catalog()),
        Ok(ComparisonLink::with_defaults(crate::library().catalog()))
    );
    assert_eq!(
        ComparisonLink::decode(
            &ComparisonLink::with_defaults(crate::library().catalog()).encode(),
            crate::library().catalog()
        ),
        Ok(ComparisonLink::with_defaults(crate::library().catalog()))
    );
    assert!(
        ComparisonLink::is_comparison("compare")
            && ComparisonLink::is_comparison("compare?x")
            && !ComparisonLink::is_comparison("compared?x")
    );
    let abd = crate::library().catalog().find("abd").expect("a store").config();
    assert_eq!(
        ComparisonLink::with_store(&abd, crate::library().catalog())
            .stores
            .len(),
        3
    );
    assert_eq!(
        ComparisonLink::with_store(&abd, crate::library().catalog()).stores[0],
        abd
    );
}

#[test]
fn invalid_links_are_rejected_with_a_clear_error() {
    for (fragment, words) in [
        ("compare?scenario=hail", "(hail)"),
        ("compare?store=elephant&store=raft", "(elephant)"),
        ("compare?store=raft", "names 1"),
        (
            "compare?store=raft&store=raft&store=raft&store=raft&store=raft&store=raft&store=raft",
            "names 7",
        ),
        ("compare?seed=many", "`seed=many`"),
        ("compare?at=then", "`at=then`"),
        ("compare?replicas=3&store=raft&store=local", "`replicas=3`"),
        ("compare?store=replicated&replicas=9000&store=raft", "must be a number"),
        (
            "compare?store=replicated&replicas=200&store=raft",
            "this link needs 200",
        ),
        (
            "compare?store=replicated&fanout=9&store=raft",
            "fanout (9) must not exceed",
        ),
        ("compare?nonsense", "`nonsense`"),
    ] {
        let sentence = ComparisonLink::decode(fragment, crate::library().catalog())
            .expect_err(fragment)
            .to_string();
        assert!(
            sentence.contains(words) && sentence.contains("the default comparison"),
            "{sentence}"
        );
    }
    let long = format!("compare?{}", "store=raft&".repeat(100_000));
    assert_eq!(
        ComparisonLink::decode(&long, crate::library().catalog()),
        Err(ComparisonError::TooLong)
    );
}

proptest! {
    #[test]
    fn arbitrary_fragments_do_not_panic(text in "\\PC{0,80}", tail in "[a-z0-9=&?%-]{0,60}") {
        let _decoded = ComparisonLink::decode(&text, crate::library().catalog());
        let link = format!("compare?store=replicated&{tail}&store=raft");
        let _decoded = ComparisonLink::decode(&link, crate::library().catalog());
    }
}

#[test]
fn lanes_are_named_by_their_differences() {
    let called = |fragment: &str| -> Vec<(String, String)> {
        comparison(fragment)
            .lanes()
            .iter()
            .map(|lane| (lane.title().to_owned(), lane.name().to_owned()))
            .collect()
    };
    let both = |name: &str| (name.to_owned(), name.to_owned());
    let engines = called("compare?store=versioned&store=versioned&engine=flat-file&store=versioned&engine=embedded");
    let names = ["Memory", "Flat file", "Embedded database"];
    assert_eq!(
        engines,
        names.map(|name| (format!("Versioned · {name}"), name.to_owned()))
    );
    // Lanes of the same store are named by the options in which they differ. A store that occurs once is named with its
    // own options.
    assert_eq!(
        called("compare?store=replicated&replicas=5&store=replicated&replicas=5&loss=10%25&store=local&retries=9"),
        ["Replicated · loss=0%", "Replicated · loss=10%", "Local · retries=9"].map(both)
    );
    assert_eq!(called("compare?store=local&store=raft"), ["Local", "Raft"].map(both));
}
