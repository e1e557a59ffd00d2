//! Measures how far and how fast a rumor spreads, and compares that with the chapter on gossip. The fan-out is the
//! number of peers that a replica tells in each round.

use kvs_book::merge::server;
use kvs_zoo::backend::Gossip;
use kvs_zoo::prelude::*;
use kvs_zoo::values::Siblings;

use super::spread::{Spread, count_informed, measure};
use crate::claims::assert_says;
use crate::scenes::{line_after, text_of};

#[derive(Clone, Copy)]
struct Setup {
    replicas: u32,
    fanout: u32,
}

/// Measures the store of the chapter's first scene.
fn measure_built_in(Setup { replicas, fanout }: Setup) -> Spread {
    let store = KVSServer::<Siblings, _, _>::new(Gossip::default(), Sticky)
        .replicas(replicas)
        .option("counter-limit", 1)
        .option("anti-entropy", "off")
        .option("gossip-interval", "100ms")
        .option("fanout", fanout);
    measure(|seed| {
        let mut cluster = Cluster::new(&store, seed).unwrap();
        cluster.client("Alice").put("news", "1").unwrap();
        cluster
    })
}

fn table_row(setup: Setup) -> String {
    let Spread { rounds, missed_percent, complete } = measure_built_in(setup);
    format!("| {} | {} | {rounds} | {missed_percent:.1}% | {complete} |", setup.replicas, setup.fanout)
}

#[test]
fn chapter_has_the_measured_rows_for_40_replicas() {
    let rows = [1, 2, 3, 4].map(|fanout| table_row(Setup { replicas: 40, fanout }));

    assert_says("merge.md", &rows.join(" "));
}

#[test]
fn chapter_has_the_measured_row_for_400_replicas() {
    let row = table_row(Setup { replicas: 400, fanout: 1 });

    assert_says("merge.md", &row);
}

#[test]
fn store_printed_in_the_chapter_spreads_a_rumor_like_the_built_in_one() {
    let store = server().replicas(25).option("anti-entropy", "off");

    let printed = measure(|seed| {
        let mut cluster = Cluster::new(&store, seed).unwrap();
        cluster.client("Alice").put("news", "1").unwrap();
        cluster
    });
    let built_in = measure_built_in(Setup { replicas: 25, fanout: 1 });

    assert!(printed.rounds.abs_diff(built_in.rounds) <= 1, "{printed:?}, {built_in:?}");
    assert!((printed.missed_percent - built_in.missed_percent).abs() < 4.0, "{printed:?}, {built_in:?}");
}

#[test]
fn higher_fanout_reaches_more_of_the_40_replicas_in_the_first_scene() {
    let scene = text_of("merge/rumor");
    let seed = Seed(line_after(&scene, "seed ").unwrap().parse().unwrap());
    let mut store = KVSServer::<Siblings, _, _>::new(Gossip::default(), Sticky);
    for option in line_after(&scene, "zoo replicated ").unwrap().split(' ') {
        let (name, value) = option.split_once('=').unwrap();
        store = store.option(name, value);
    }

    let reached = [1, 2, 3, 4, 5, 6].map(|fanout| {
        let mut cluster = Cluster::new(&store.clone().option("fanout", fanout), seed).unwrap();
        cluster.client("Alice").at(NodeId(0)).put("news", "1").unwrap();
        cluster.run_for(Duration::from_secs(3)).unwrap();
        count_informed(&cluster)
    });

    assert_eq!(reached, [31, 38, 39, 40, 40, 40]);
}
