//! The measurements of the chapter "Load". It prints the two snapshots.

use kvs_book::load::{server, store};
use kvs_sim::History;
use kvs_sim::explore::load_curve::latencies;
use kvs_sim::schedule::Schedule;
use kvs_zoo::prelude::*;
use kvs_zoo::time::Time;

use crate::claims::assert_says;

fn run(options: &str, statements: &str) -> History {
    let mut shop = store().unwrap().config();
    for option in options.split(' ').chain(["clients=1"]) {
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

/// Holds the sale from 2 s to 4 s. Returns the goodput in these periods, which are in seconds.
fn sale<const N: usize>(options: &str, periods: [(u64, u64); N]) -> [u64; N] {
    let after = format!("{}s", periods[N - 1].1 - 4);
    let history = run(options, &[traffic(100, "2s"), traffic(600, "2s"), traffic(100, &after)].concat());
    let since = |second| latencies(&history, Time::ZERO + Span::from_secs(second)).len() as u64;
    periods.map(|(from, until)| (since(from) - since(until)) / (until - from))
}

const CLIENTS_RETRY: &str = "retry-after=300ms retries=8";
const WEB_RETRIES: &str = "replicas=2 retry-after=10s shed=off deadline=off";

#[test]
fn it_is_linearizable() {
    for servers in [1, 3] {
        hunt(&server().replicas(servers)).runs(100).check(Guarantee::Linearizability).unwrap();
    }
}

#[test]
fn it_is_linearizable_without_its_defenses() {
    assert_says("load.md", "finds nothing wrong with the shop, even with every defense switched off");
    let rules = ["shed", "deadline", "back-off", "budget", "jitter"];
    let defenseless = rules.into_iter().fold(server(), |shop, rule| shop.option(rule, "off"));
    hunt(&defenseless).runs(100).check(Guarantee::Linearizability).unwrap();
}

#[test]
fn waits() {
    let mut table = String::from("busy   mean wait   99th percentile\n");
    for rate in [50, 80, 90, 95] {
        let history = run("work=10ms shed=off deadline=off retry-after=60s", &traffic(rate, "2000s"));
        // A request spends 2 ms in the network, and 10 ms being worked on.
        let mut waits: Vec<u64> =
            latencies(&history, Time::ZERO).iter().map(|latency| latency.as_us() - 12_000).collect();
        waits.sort_unstable();
        let mean = waits.iter().sum::<u64>() / waits.len() as u64;
        let p99 = waits[waits.len() * 99 / 100];

        // The mean wait of an M/D/1 queue, in microseconds.
        let theory = u64::from(10_000 * rate / (2 * (100 - rate)));
        assert!(mean.abs_diff(theory) * 8 < theory, "{rate}: {mean} µs");
        table += &format!("{rate}%  {:7} ms  {:13} ms\n", (mean + 500) / 1_000, (p99 + 500) / 1_000);
    }
    insta::assert_snapshot!(table);
}

#[test]
fn goodput() {
    let mut table = format!("{:<27}before   sale  2-6 s after  16-26 s after\n", "replies in time, a second");
    for (name, options, recovers) in [
        ("8 retries", format!("{CLIENTS_RETRY} shed=off deadline=off"), false),
        ("8 retries, shedding", format!("{CLIENTS_RETRY} deadline=off"), true),
        ("8 retries, deadlines", format!("{CLIENTS_RETRY} shed=off"), true),
        ("8 retries, backoff", format!("{WEB_RETRIES} budget=off jitter=off"), false),
        ("8 retries, backoff, jitter", format!("{WEB_RETRIES} budget=off"), false),
        ("8 retries, budget", format!("{WEB_RETRIES} back-off=off jitter=off"), true),
        ("no retries", "retry-after=300ms shed=off deadline=off".into(), true),
    ] {
        let [before, during, soon, late] = sale(&options, [(0, 2), (2, 4), (6, 10), (20, 30)]);
        assert!(if recovers { late > 90 } else { late == 0 }, "{name}: {late}");
        table += &format!("{name:<27}{before:6}{during:7}{soon:13}{late:15}\n");
    }
    insta::assert_snapshot!(table);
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
        assert_eq!(sale(&options, [(15, 20)]), [0], "{options}");
    }
}

#[test]
fn jitter_serves_nearly_all_of_a_burst() {
    assert_says("load.md", "a patient caller gets nearly everyone served");
    let served_percent = |jitter: &str| {
        let options = format!("replicas=2 retry-after=10s budget=off jitter={jitter}");
        let history = run(&options, &(traffic(20_000, "30ms") + "open-traffic off\nrun 12s"));
        100 * latencies(&history, Time::ZERO).len() / history.operations().len()
    };
    let without = served_percent("off");
    let with = served_percent("on");
    assert!(without < 50, "{without} %, and with jitter {with} %");
    assert!(with > 95, "{without} %, and with jitter {with} %");
}

#[test]
fn a_budget_gives_up_on_most_of_a_burst() {
    assert_says("load.md", "A tight budget would have given up on most of this crowd");
    let history = run("replicas=2 retry-after=10s", &(traffic(20_000, "30ms") + "open-traffic off\nrun 12s"));
    let served = latencies(&history, Time::ZERO).len();
    assert!(served > 0, "nobody is served");
    assert!(2 * served < history.operations().len(), "{served} of {} are served", history.operations().len());
}
