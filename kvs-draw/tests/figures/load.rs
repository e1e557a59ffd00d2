//! The load chart: rates, latencies and queues.

use kvs_draw::figure::Drawing;
use kvs_process::process::NodeId;
use kvs_process::store::Figure;

use super::{between, roomy, wide};
use crate::drawing::{attribute, parts, texts};
use crate::runs::{played, run, saved};

#[test]
fn the_load_agrees_with_the_history() {
    let store = "zoo local request-time=4ms latency-min=5ms latency-max=5ms retries=0";
    let player = run(&format!("{store}\nopen-traffic 100/s keys 10 reads 100%\nrun 10.001s"));
    let drawing = roomy(Figure::Load, &player);
    let operations: Vec<_> = player.history().latest(player.now()).collect();
    let waits: Vec<u64> = operations
        .iter()
        .filter_map(|operation| Some(operation.ended.as_ref()?.at.since(operation.called).as_us()))
        .collect();

    assert_eq!(between(&drawing, "the server can do ", ""), 250.0);
    assert_eq!(between(&drawing, "", " requests a second"), 100.0);

    let mean_ms = waits.iter().sum::<u64>() / waits.len() as u64 / 1_000;
    assert_eq!(between(&drawing, "replies take ", " ms"), mean_ms as f64);

    // Each request takes 4 ms of the 10 s. The figure rounds to whole percents.
    let expected = operations.len() as f64 * 0.04;
    let busy = between(&drawing, "", "% busy");
    assert!((busy - expected).abs() <= 1.0, "{busy}% busy, not {expected}%");
    assert_eq!(
        between(&drawing, "", "% answered"),
        (100.0 * waits.len() as f64 / operations.len() as f64).round()
    );
}

#[test]
fn the_load_counts_the_replies_to_a_burst() {
    let store = "zoo local request-time=10ms retries=0 retry-after=1s";
    let burst = "open-traffic 10000/s keys 10 reads 100%\nrun 30ms\nopen-traffic off";
    let player = run(&format!("{store}\n{burst}\nrun 5s"));
    let ends: Vec<_> = player
        .history()
        .latest(player.now())
        .map(|operation| operation.ended.as_ref().unwrap())
        .collect();
    let answered = ends.iter().filter(|ended| ended.outcome.is_success()).count();

    assert_eq!(
        between(
            &roomy(Figure::Load, &player),
            "",
            &format!(" of {} answered", ends.len())
        ),
        answered as f64
    );
}

#[test]
fn the_load_names_no_limit_if_servers_also_work_for_each_other() {
    let player = run("zoo abd request-time=4ms message-time=4ms\nopen-traffic 20/s keys 10 reads 50%\nrun 3s");
    let drawing = roomy(Figure::Load, &player);
    assert!(drawing.description.contains("busy"), "{}", drawing.description);
    let said = texts(&drawing, "");
    assert!(!said.iter().any(|text| text.contains("can do")), "{said:?}");
}

#[test]
fn the_load_chart_has_the_retries_and_the_real_length_of_the_queue() {
    let player = played(&saved("stays_down"));
    let drawing = wide(Figure::Load, &player);
    let number = |start: &str| {
        let rest = texts(&drawing, "")
            .into_iter()
            .filter_map(|text| Some(text.split_once(start)?.1));
        rest.map(|rest| rest.parse::<usize>().unwrap()).max().unwrap()
    };

    let new = number("new requests: ");
    assert!((80..=120).contains(&new), "{new} is far from the schedule's 100/s");
    let retries = number("retries: ");
    assert!(retries > 200, "too few retries: {retries}");
    assert_eq!(number("answered in time: "), 0);

    let queue = player.world().queue_length(NodeId(0));
    assert!(queue > 1_000, "too short a queue: {queue}");
    assert_eq!(number("queue: "), queue - 1, "the request in service doesn't count");
}

/// Returns the y coordinate at which the first path of a class ends.
fn end_of_path(drawing: &Drawing, class: &str) -> f64 {
    let path = parts(drawing).find(|part| attribute(part, "class") == class).unwrap();
    attribute(path, "d").rsplit(' ').next().unwrap().parse().unwrap()
}

#[test]
fn a_curve_of_the_load_ends_at_the_value_in_its_label() {
    for name in ["five_are_slower", "almost_full", "slow_leader"] {
        let drawing = wide(Figure::Load, &played(&saved(name)));

        let baseline = end_of_path(&drawing, "f-area f-hue0");
        let new_height = baseline - end_of_path(&drawing, "f-stroke f-hue0");
        let good_height = baseline - end_of_path(&drawing, "f-stroke f-thick f-good");
        let new = between(&drawing, "new requests: ", "");
        let good = between(&drawing, "answered in time: ", "");
        assert!(
            (new * good_height / new_height - good).abs() < 2.0,
            "{name}: {good} of {new}"
        );
    }
}
