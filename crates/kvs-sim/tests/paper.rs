//! Reproduces published measurements of rumor mongering with our own gossip replicas.
//!
//! Demers et al. 1987, tables 1 and 2: a rumor among 1,000 sites that gossip in synchronous cycles. The residue is the
//! fraction of sites that never receive the rumor. The traffic is the number of times it is sent, per site. An
//! independent simulation confirmed the paper's values. They depend on two details: a site counts consecutive contacts,
//! and judges them by what was known when the cycle began.

mod rumor;

use kvs_core::gossip::{Contacts, Cooling};

use self::rumor::{Spread, cluster, mean_spread};

/// A row of a table in the paper.
#[derive(Debug)]
struct Row {
    k: u32,
    residue: f64,
    traffic: f64,
}

/// The paper gives few digits, and our values are means of a few runs.
#[track_caller]
fn assert_close(measured: &Spread, paper: &Row) {
    let residue_tolerance = 0.12 * paper.residue + 0.003;
    let traffic_tolerance = 0.06 * paper.traffic + 0.02;
    assert!(
        (measured.residue - paper.residue).abs() < residue_tolerance,
        "the residue differs: {measured:?}, {paper:?}"
    );
    assert!(
        (measured.traffic - paper.traffic).abs() < traffic_tolerance,
        "the traffic differs: {measured:?}, {paper:?}"
    );
}

const TABLE_1: [Row; 5] = [
    Row {
        k: 1,
        residue: 0.18,
        traffic: 1.74,
    },
    Row {
        k: 2,
        residue: 0.037,
        traffic: 3.30,
    },
    Row {
        k: 3,
        residue: 0.011,
        traffic: 4.53,
    },
    Row {
        k: 4,
        residue: 0.0036,
        traffic: 5.64,
    },
    Row {
        k: 5,
        residue: 0.0012,
        traffic: 6.68,
    },
];

#[test]
fn push_with_feedback_and_a_counter_matches_table_1() {
    const RUNS: u64 = 12;
    for row in TABLE_1 {
        let config = cluster(Contacts::Feedback, Cooling::Counter, row.k);

        let measured = mean_spread(&config, RUNS);

        assert_close(&measured, &row);
    }
}

const TABLE_2: [Row; 5] = [
    Row {
        k: 1,
        residue: 0.96,
        traffic: 0.04,
    },
    Row {
        k: 2,
        residue: 0.20,
        traffic: 1.59,
    },
    Row {
        k: 3,
        residue: 0.060,
        traffic: 2.82,
    },
    Row {
        k: 4,
        residue: 0.021,
        traffic: 3.91,
    },
    Row {
        k: 5,
        residue: 0.008,
        traffic: 4.95,
    },
];

#[test]
fn blind_push_with_a_coin_matches_table_2() {
    /// With k = 1, a site sends the rumor once, so it often dies out early. The mean needs many runs.
    const RUNS: u64 = 40;
    for row in TABLE_2 {
        let config = cluster(Contacts::Blind, Cooling::Coin, row.k);

        let measured = mean_spread(&config, RUNS);

        assert_close(&measured, &row);
    }
}
