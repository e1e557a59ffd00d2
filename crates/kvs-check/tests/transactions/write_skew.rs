//! How the checker reports write skew: two transactions each read a key that the other one then changes.
//!
//! The transaction `0-2 r x, w y 1` runs from time 0 to 2, finds nothing in `x`, and writes 1 to `y`.

use kvs_check::transactions::Phenomenon::{LostUpdate, StaleRead, WriteSkew};

use super::notation::{Data, parse};
use super::{anomalies, findings};

const WRITE_SKEW: [&str; 2] = ["0-2 r x, w y 1", "1-3 r y, w x 1"];

#[test]
fn write_skew_is_reported_as_a_single_anomaly() {
    assert_eq!(anomalies(Data::List, &WRITE_SKEW), [WriteSkew]);
    assert_eq!(anomalies(Data::Register, &WRITE_SKEW), [WriteSkew]);
}

#[test]
fn write_skew_does_not_hide_a_stale_read() {
    let history = [WRITE_SKEW, ["4-5 w z 1", "6-7 r z"]].concat();

    assert_eq!(anomalies(Data::List, &history), [WriteSkew, StaleRead]);
    assert_eq!(anomalies(Data::Register, &history), [WriteSkew, StaleRead]);
}

#[test]
fn write_skew_does_not_hide_a_lost_update() {
    let history = [WRITE_SKEW, ["4-6 r z, w z 1", "5-7 r z, w z 2"]].concat();

    assert_eq!(anomalies(Data::List, &history), [LostUpdate, WriteSkew]);
    assert_eq!(anomalies(Data::Register, &history), [LostUpdate, WriteSkew]);
}

#[test]
fn write_skew_is_explained_in_one_sentence_per_dependency() {
    let found = findings(&parse(Data::List, &["0-9 r x, w y 1", "1-8 r y, w x 1"]));
    let write_skew = found.anomalies.first().expect("an anomaly");

    let sentences = write_skew.sentences(
        |transaction| ["Alice", "Bob"][transaction as usize].into(),
        |key| ["x", "y"][key as usize].into(),
    );

    assert_eq!(
        sentences,
        [
            "Alice read x before Bob changed it.",
            "Bob read y before Alice changed it."
        ]
    );
}
