//! What the chapter "Load" claims about its store, an overloaded shop. The chapter prints the two snapshots.

use std::ops::Range;

use kvs_book::load::{server, store};
use kvs_sim::History;
use kvs_sim::schedule::Schedule;
use kvs_zoo::prelude::*;
use kvs_zoo::time::Time;

use crate::claims::assert_says;

fn run(options: &str, statements: &str) -> History {
    let mut shop = store().unwrap().config();
    for option in options.split_whitespace().chain(["clients=1"]) {
        let (name, value) = option.split_once('=').unwrap();
        shop.set(name, value).unwrap();
    }
    let outcome = Schedule::parse_for(statements, &shop).unwrap().run(&mut ());
    assert_eq!(outcome.failure, None);
    outcome.history
}

fn traffic(rate: u32, time: &str) -> String {
    format!("open-traffic {rate}/s keys 100 reads 100%\nrun {time}\n")
}

/// Runs the shop for this many seconds. From 2 s to 4 s, a sale brings six times the usual traffic.
fn run_sale(options: &str, seconds: u64) -> History {
    let rest = format!("{}s", seconds - 4);
    run(options, &[traffic(100, "2s"), traffic(600, "2s"), traffic(100, &rest)].concat())
}

/// Returns the replies per second that came in time.
fn goodput(history: &History, seconds: Range<u64>) -> u64 {
    let replies_since = |second| history.latencies_after(Time::ZERO + Span::from_secs(second)).len() as u64;
    (replies_since(seconds.start) - replies_since(seconds.end)) / (seconds.end - seconds.start)
}

/// Sends about 600 requests at once. Returns the share that is served in the end, in percent.
fn percent_served_of_burst(options: &str) -> usize {
    let burst = traffic(20_000, "30ms");
    let history = run(
        &format!("replicas=2 retry-after=10s {options}"),
        &format!(
            "{burst}
            open-traffic off
            run 12s"
        ),
    );
    100 * history.latencies_after(Time::ZERO).len() / history.operations().len()
}

/// Returns how long each request has waited in the queue, in microseconds and in ascending order.
fn sorted_waits(rate: u32) -> Vec<u64> {
    let history = run("work=10ms shed=off deadline=off retry-after=60s", &traffic(rate, "2000s"));
    // A request spends 2 ms in the network, and 10 ms being worked on.
    let mut waits: Vec<u64> =
        history.latencies_after(Time::ZERO).iter().map(|latency| latency.as_us() - 12_000).collect();
    waits.sort_unstable();
    waits
}

fn round_to_ms(us: u64) -> u64 {
    (us + 500) / 1_000
}

const CLIENTS_RETRY: &str = "retry-after=300ms retries=8";
/// A web server in front of the shop retries in place of the clients.
const WEB_RETRIES: &str = "replicas=2 retry-after=10s shed=off deadline=off";

#[test]
fn shop_is_linearizable() {
    for servers in [1, 3] {
        let result = hunt(&server().replicas(servers)).runs(100).check(Guarantee::Linearizability);

        assert_eq!(result.err(), None, "{servers} servers");
    }
}

#[test]
fn shop_is_linearizable_without_its_defenses() {
    assert_says("load.md", "finds nothing wrong with the shop, even with every defense switched off");
    let rules = ["shed", "deadline", "back-off", "budget", "jitter"];
    let defenseless = rules.into_iter().fold(server(), |shop, rule| shop.option(rule, "off"));

    hunt(&defenseless).runs(100).check(Guarantee::Linearizability).unwrap();
}

#[test]
fn mean_wait_is_within_an_eighth_of_queueing_theory() {
    let mut table = String::from("busy   mean wait   99th percentile\n");
    // The shop can serve 100 requests a second, so a rate is also its utilization in percent.
    for rate in [50, 80, 90, 95] {
        let waits = sorted_waits(rate);
        let mean = waits.iter().sum::<u64>() / waits.len() as u64;
        let p99 = waits[waits.len() * 99 / 100];

        // The mean wait of an M/D/1 queue, in microseconds.
        let theory = u64::from(10_000 * rate / (2 * (100 - rate)));
        assert!(mean.abs_diff(theory) * 8 < theory, "{rate}: {mean} µs instead of {theory} µs");
        table += &format!("{rate}%  {:7} ms  {:13} ms\n", round_to_ms(mean), round_to_ms(p99));
    }

    insta::assert_snapshot!("waits", table);
}

#[test]
fn shop_recovers_from_a_sale_only_if_it_drops_work_or_limits_retries() {
    // The goodput long after the sale, of about 100 requests a second.
    const STAYS_DOWN: Range<u64> = 0..1;
    const RECOVERS: Range<u64> = 91..u64::MAX;

    let mut table = format!("{:<27}before   sale  2-6 s after  16-26 s after\n", "replies in time, a second");
    for (name, options, expected) in [
        ("8 retries", format!("{CLIENTS_RETRY} shed=off deadline=off"), STAYS_DOWN),
        ("8 retries, shedding", format!("{CLIENTS_RETRY} deadline=off"), RECOVERS),
        ("8 retries, deadlines", format!("{CLIENTS_RETRY} shed=off"), RECOVERS),
        ("8 retries, backoff", format!("{WEB_RETRIES} budget=off jitter=off"), STAYS_DOWN),
        ("8 retries, backoff, jitter", format!("{WEB_RETRIES} budget=off"), STAYS_DOWN),
        ("8 retries, budget", format!("{WEB_RETRIES} back-off=off jitter=off"), RECOVERS),
        ("no retries", "retry-after=300ms shed=off deadline=off".into(), RECOVERS),
    ] {
        let history = run_sale(&options, 30);

        let [before, during, soon, late] = [0..2, 2..4, 6..10, 20..30].map(|seconds| goodput(&history, seconds));
        assert!(expected.contains(&late), "{name}: the goodput ends at {late}");
        table += &format!("{name:<27}{before:6}{during:7}{soon:13}{late:15}\n");
    }

    insta::assert_snapshot!("goodput", table);
}

#[test]
fn one_retry_or_a_generous_limit_keeps_the_shop_down() {
    assert_says("load.md", "A limit of 1,000 is as bad as none");
    assert_says("load.md", "Skipping requests after 3 s leaves the shop down");
    for options in [
        "retry-after=300ms retries=1 shed=off deadline=off".into(),
        format!("{CLIENTS_RETRY} deadline=off room=1000"),
        format!("{CLIENTS_RETRY} shed=off longest-wait=3s"),
    ] {
        let history = run_sale(&options, 20);

        assert_eq!(goodput(&history, 15..20), 0, "{options}");
    }
}

#[test]
fn jitter_serves_nearly_all_of_a_burst() {
    assert_says("load.md", "a patient caller gets nearly everyone served");

    let without_jitter = percent_served_of_burst("budget=off jitter=off");
    let with_jitter = percent_served_of_burst("budget=off jitter=on");

    assert!(without_jitter < 50, "{without_jitter}% are served");
    assert!(with_jitter > 95, "{with_jitter}% are served");
}

#[test]
fn a_budget_gives_up_on_most_of_a_burst() {
    assert_says("load.md", "A tight budget would have given up on most of this crowd");

    let served = percent_served_of_burst("budget=on");

    assert!((1..50).contains(&served), "{served}% are served");
}
