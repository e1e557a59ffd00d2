//! The load chart: rates, latencies and queues.

use kvs_draw::figure::Drawing;
use kvs_draw::stage::{StageOptions, words_of_client};
use kvs_player::Player;
use kvs_process::process::NodeId;
use kvs_process::store::Figure;

use super::{all_texts, draw_large, draw_medium, number_in};
use crate::drawing::{attribute, parts};
use crate::runs::{played, run, saved};
use crate::support::parse_schedule;

fn request_count(player: &Player) -> usize {
    player.history().latest(player.now()).count()
}

/// Returns how long each finished request took.
fn latencies_us(player: &Player) -> Vec<u64> {
    let mut latencies = Vec::new();
    for operation in player.history().latest(player.now()) {
        if let Some(ended) = &operation.ended {
            latencies.push(ended.at.since(operation.called).as_us());
        }
    }
    latencies
}

#[test]
fn summary_agrees_with_the_history_of_the_run() {
    let player = run("
        zoo local request-time=4ms latency-min=5ms latency-max=5ms retries=0
        open-traffic 100/s keys 10 reads 100%
        run 10.001s
    ");

    let drawing = draw_large(Figure::Load, &player);
    let requests = request_count(&player) as f64;
    let latencies = latencies_us(&player);

    // At 4 ms each, 250 requests fit into a second.
    assert_eq!(number_in(&drawing, "the server can do #"), 250.0);
    assert_eq!(number_in(&drawing, "# requests a second"), 100.0);

    let mean_ms = latencies.iter().sum::<u64>() / latencies.len() as u64 / 1_000;
    assert_eq!(number_in(&drawing, "replies take # ms"), mean_ms as f64);

    // Each request takes 4 ms of the 10 s. The figure rounds to whole percents.
    let expected = requests * 0.04;
    let busy = number_in(&drawing, "#% busy");
    assert!((busy - expected).abs() <= 1.0, "{busy}% busy, not {expected}%");

    let answered_percent = 100.0 * latencies.len() as f64 / requests;
    assert_eq!(number_in(&drawing, "#% of them answered"), answered_percent.round());
}

#[test]
fn late_replies_do_not_count_for_the_next_phase() {
    // The first phase leaves work for ten seconds.
    let player = run("
        zoo local request-time=10ms retries=0 retry-after=30s
        open-traffic 600/s keys 10 reads 100%
        run 2s
        open-traffic 50/s keys 10 reads 100%
        run 3.001s
    ");

    let drawing = draw_large(Figure::Load, &player);

    let labels = all_texts(&drawing);
    assert!(labels.contains(&"0% of them answered"), "{labels:?}");
}

#[test]
fn summary_covers_requests_that_the_player_has_forgotten() {
    let schedule = "
        zoo local request-time=5ms
        open-traffic 600/s keys 10 reads 100%
        run 2s
        open-traffic 100/s keys 10 reads 100%
        run 30.001s
    ";
    let player = run(schedule);
    assert!(player.history().whole().is_none());
    let history = parse_schedule(schedule).unwrap().run(&mut ()).history;
    let mut later = history.operations().to_vec();
    later.retain(|operation| (2_000_000..32_000_000).contains(&operation.called.as_us()));
    let answered = later.iter().filter(|operation| operation.is_answered()).count();

    let drawing = draw_large(Figure::Load, &player);

    let percent = (100.0 * answered as f64 / later.len() as f64).round();
    assert_eq!(number_in(&drawing, "#% of them answered"), percent);
}

#[test]
fn client_keeps_her_answer_however_much_traffic_follows() {
    let player = run("
        zoo local clients=1
        C1: put x=1 expect ok
        open-traffic 2000/s
        run 10s
    ");

    let words = words_of_client(&player, &StageOptions::default(), NodeId(1));

    assert_eq!(words.as_deref(), Some("set x to 1: confirmed"));
}

#[test]
fn summary_counts_the_replies_to_a_burst() {
    let player = run("
        zoo local request-time=10ms retries=0 retry-after=1s
        open-traffic 10000/s keys 10 reads 100%
        run 30ms
        open-traffic off
        run 5s
    ");
    let mut answered = 0;
    for operation in player.history().latest(player.now()) {
        let ended = operation.ended.as_ref().expect("the burst is over");
        answered += u32::from(ended.outcome.is_success());
    }

    let drawing = draw_large(Figure::Load, &player);

    let pattern = format!("# of {} answered", request_count(&player));
    assert_eq!(number_in(&drawing, &pattern), f64::from(answered));
}

#[test]
fn no_capacity_is_shown_if_servers_also_spend_time_on_their_own_messages() {
    let player = run("
        zoo abd request-time=4ms message-time=4ms
        open-traffic 20/s keys 10 reads 50%
        run 3s
    ");

    let drawing = draw_large(Figure::Load, &player);

    assert!(drawing.description.contains("busy"), "{}", drawing.description);
    let labels = all_texts(&drawing);
    assert!(!labels.iter().any(|text| text.contains("can do")), "{labels:?}");
}

/// Returns the highest number that follows `label` in any text.
fn highest_after(drawing: &Drawing, label: &str) -> usize {
    let labeled = all_texts(drawing).into_iter().filter_map(|text| text.split_once(label));
    labeled
        .map(|(_, number)| number.trim_end_matches("/s").parse::<usize>().unwrap())
        .max()
        .expect(label)
}

#[test]
fn chart_shows_that_retries_keep_a_server_overloaded() {
    let player = played(&saved("stays_down"));
    let drawing = draw_medium(Figure::Load, &player);

    let new = highest_after(&drawing, "new requests ");
    assert!((80..=120).contains(&new), "{new} is far from the schedule's 100/s");
    let retries = highest_after(&drawing, "retries ");
    assert!(retries > 200, "too few retries: {retries}");
    assert_eq!(highest_after(&drawing, "answered in time "), 0);

    let queue = player.world().queue_length(NodeId(0));
    assert!(queue > 1_000, "too short a queue: {queue}");
    assert_eq!(
        highest_after(&drawing, "queue: "),
        queue - 1,
        "the request in service doesn't count"
    );
}

/// Returns the y coordinate at which the first path of a class ends.
fn end_of_path(drawing: &Drawing, class: &str) -> f64 {
    let path = parts(drawing).find(|part| attribute(part, "class") == class).unwrap();
    attribute(path, "d").rsplit(' ').next().unwrap().parse().unwrap()
}

#[test]
fn a_curve_of_the_load_ends_at_the_value_in_its_label() {
    for name in ["five_are_slower", "almost_full", "slow_leader"] {
        let drawing = draw_medium(Figure::Load, &played(&saved(name)));

        let baseline = end_of_path(&drawing, "f-area f-hue0");
        let new_height = baseline - end_of_path(&drawing, "f-stroke f-hue0");
        let good_height = baseline - end_of_path(&drawing, "f-stroke f-thick f-good");
        let new = number_in(&drawing, "new requests #/s");
        let good = number_in(&drawing, "answered in time #/s");

        // Both curves have the same scale.
        let good_by_height = new * good_height / new_height;
        assert!(
            (good_by_height - good).abs() < 2.0,
            "{name}: the curve ends at {good_by_height}, but its label says {good}"
        );
    }
}
