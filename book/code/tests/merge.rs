//! The small gossip converges, its wrong merges break the laws that the chapter says, and its table is measured.

use kvs_book::merge::server;
use kvs_lesson::scene::{Moments, Still, StillKind};
use kvs_zoo::backend::Gossip;
use kvs_zoo::prelude::*;
use kvs_zoo::values::Siblings;

use crate::claims::assert_says;
use crate::scenes::{parse_scene, text_of, words_in};

const CHAPTER: &str = include_str!("../../src/merge.md");

#[test]
fn it_converges() {
    // ANCHOR: hunt
    hunt(&server()).runs(100).check(Guarantee::Convergence).unwrap();
    // ANCHOR_END: hunt
}

#[test]
fn rumors_alone_do_not_converge() {
    let error = hunt(&server().option("anti-entropy", "off")).check(Guarantee::Convergence).unwrap_err();
    assert!(error.failure().is_some(), "{error}");
}

#[test]
fn a_removal_stays_and_beats_a_concurrent_raise() {
    let mut cluster = Cluster::new(&server(), Seed(1)).unwrap();
    let settle = |cluster: &mut Cluster<KeyValue, _>| cluster.run_for(Duration::from_secs(3)).unwrap();
    cluster.client("Alice").at(NodeId(0)).put("milk", "2").unwrap();
    settle(&mut cluster);
    cluster.cut([NodeId(0)], [NodeId(1), NodeId(2)]).unwrap();
    cluster.client("Alice").at(NodeId(0)).delete("milk").unwrap();
    cluster.client("Bob").at(NodeId(1)).put("milk", "3").unwrap();
    cluster.heal().unwrap();
    settle(&mut cluster);
    assert_eq!(cluster.client("Bob").at(NodeId(1)).get("milk").unwrap(), None);

    cluster.client("Bob").at(NodeId(1)).put("milk", "1").unwrap();
    settle(&mut cluster);
    assert_eq!(cluster.client("Alice").at(NodeId(0)).get("milk").unwrap().as_deref(), Some("1"));
}

/// The results of many runs with one rumor each.
#[derive(Debug)]
struct Spread {
    /// The median time until half of the replicas have heard it, in rounds of 100 ms.
    rounds: usize,
    /// The share of all replicas that never hear it.
    missed_percent: f64,
    /// The number of runs in which all hear it.
    complete: u64,
}

/// `start` returns a cluster in which one replica has just got the news.
fn measure<V, P>(runs: u64, start: impl Fn(Seed) -> Cluster<V, P>) -> Spread {
    let mut rounds = Vec::new();
    let mut missed = 0.0;
    let mut complete = 0;
    for seed in 1..=runs {
        let mut cluster = start(Seed(seed));
        let servers = cluster.servers();
        let mut heard = Vec::new();
        // Ten rounds without a new listener: the rumor is dead.
        while heard.len() < 10 || heard[heard.len() - 10] != heard[heard.len() - 1] {
            let has_heard = |server: &&NodeId| cluster.contents(**server).unwrap().concat().contains("news");
            heard.push(servers.iter().filter(has_heard).count());
            cluster.run_for(Duration::from_millis(100)).unwrap();
        }
        let last = heard[heard.len() - 1];
        rounds.push(heard.iter().position(|count| 2 * count >= servers.len()).unwrap_or(usize::MAX));
        missed += (servers.len() - last) as f64 / servers.len() as f64;
        complete += u64::from(last == servers.len());
    }
    rounds.sort_unstable();
    Spread { rounds: rounds[rounds.len() / 2], missed_percent: 100.0 * missed / runs as f64, complete }
}

/// Measures the store of the chapter's first scene.
fn built_in(replicas: u32, fanout: u32, runs: u64) -> Spread {
    let store = KVSServer::<Siblings, _, _>::new(Gossip::default(), Sticky).replicas(replicas);
    let store = store.option("counter-limit", 1).option("anti-entropy", "off").option("gossip-interval", "100ms");
    let store = store.option("fanout", fanout);
    measure(runs, |seed| {
        let mut cluster = Cluster::new(&store, seed).unwrap();
        cluster.client("Alice").put("news", "1").unwrap();
        cluster
    })
}

fn check_rows(rows: &[(u32, u32)]) {
    let row = |&(replicas, fanout): &(u32, u32)| {
        let Spread { rounds, missed_percent, complete } = built_in(replicas, fanout, 100);
        format!("| {replicas} | {fanout} | {rounds} | {missed_percent:.1}% | {complete} |\n")
    };
    let table: String = rows.iter().map(row).collect();
    assert!(CHAPTER.contains(&table), "the chapter should say:\n{table}");
}

#[test]
fn the_table_has_the_numbers_of_40_replicas() {
    check_rows(&[(40, 1), (40, 2), (40, 3), (40, 4)]);
}

#[test]
fn the_table_has_the_numbers_of_400_replicas() {
    check_rows(&[(400, 1)]);
}

#[test]
fn the_printed_rumor_spreads_like_the_built_in_one() {
    let store = server().replicas(25).option("anti-entropy", "off");
    let printed = measure(100, |seed| {
        let mut cluster = Cluster::new(&store, seed).unwrap();
        cluster.client("Alice").put("news", "1").unwrap();
        cluster
    });
    let built_in = built_in(25, 1, 100);
    assert!(printed.rounds.abs_diff(built_in.rounds) <= 1, "{printed:?}, {built_in:?}");
    assert!((printed.missed_percent - built_in.missed_percent).abs() < 4.0, "{printed:?}, {built_in:?}");
}

#[test]
fn each_higher_fanout_of_the_first_scene_reaches_more_replicas() {
    let scene = text_of("merge/rumor");
    let line = |start| scene.lines().find_map(|line| line.strip_prefix(start)).unwrap();
    let mut store = KVSServer::<Siblings, _, _>::new(Gossip::default(), Sticky);
    for option in line("zoo replicated ").split(' ') {
        let (name, value) = option.split_once('=').unwrap();
        store = store.option(name, value);
    }
    let seed = Seed(line("seed ").parse().unwrap());
    let reached = [1, 2, 3, 4, 5, 6].map(|fanout| {
        let mut cluster = Cluster::new(&store.clone().option("fanout", fanout), seed).unwrap();
        cluster.client("Alice").at(NodeId(0)).put("news", "1").unwrap();
        cluster.run_for(Duration::from_secs(3)).unwrap();
        let has_heard = |server: &&NodeId| cluster.contents(**server).unwrap().concat().contains("news");
        cluster.servers().iter().filter(has_heard).count()
    });
    assert_eq!(reached, [31, 38, 39, 40, 40, 40]);
}

/// Plays a schedule, which checks its expectations. Returns its last picture as SVG.
fn play(text: &str) -> String {
    let scene = parse_scene(text);
    Still::new(&[StillKind::Stage]).draw_scene(&scene, &scene.parts[0], Moments::End)
}

#[test]
fn the_tombstones_stay_until_lima_is_back() {
    assert_says("merge-tombstones.md", "Berlin and Tokyo have both seen the delete, and both keep the tombstone.");
    let scene = text_of("merge/tombstone_waits");
    let waiting = words_in(&play(&format!("{scene}\nrun 30s")));
    assert_eq!(waiting.matches("Berlin, Tokyo").count(), 2);
    assert_eq!(waiting.matches("no photo").count(), 2);
    let restarted = play(&format!("{scene}\nrestart Lima\nrun 5s\nexpect Lima photo = none"));
    assert!(!words_in(&restarted).contains("no photo"));
}

#[test]
fn the_built_in_gossip_keeps_its_tombstones_by_default() {
    assert_says("merge-tombstones.md", "gossip store keeps its tombstones forever by default");
    // The outage is longer than a dormant tombstone lasts.
    for (option, photo) in [("", "none"), ("certificates=limited", "party")] {
        play(&format!(
            "zoo replicated values=lww anti-entropy-interval=5s {option}
            put photo=party -> R1  expect ok
            settle
            isolate R3
            delete photo -> R1  expect ok
            run 400s
            heal
            settle
            expect R1 photo = {photo}"
        ));
    }
}
