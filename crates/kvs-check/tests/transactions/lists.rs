//! The checker names the known anomalies of transactions on lists, after the examples of Adya, Liskov and O'Neil, and
//! of Kingsbury and Alvaro.
//!
//! The transaction `0-3 r x 1 2, w y 5` runs from time 0 to 3, reads the list `[1, 2]` from `x`, and appends 5 to `y`.

use kvs_check::transactions::Phenomenon;

use super::anomalies;
use super::notation::Data;

fn first_anomaly(history: &[&str]) -> Option<Phenomenon> {
    anomalies(Data::List, history).first().copied()
}

#[test]
fn appends_to_two_keys_in_opposite_orders_are_a_dirty_write() {
    let history = ["0-9 w x 1, w y 1", "1-8 w x 2, w y 2", "10-11 r x 1 2, r y 2 1"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::DirtyWrite));
}

#[test]
fn reading_a_rolled_back_append_is_an_aborted_read() {
    let history = ["0-aborted w x 1", "1-8 r x 1"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::AbortedRead));
}

#[test]
fn reading_only_the_first_of_two_appends_is_an_intermediate_read() {
    let history = ["0-9 w x 1, w x 2", "1-8 r x 1", "10-11 r x 1 2"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::IntermediateRead));
}

#[test]
fn reading_each_others_appends_is_a_circular_flow() {
    let history = ["0-9 w x 1, r y 1", "1-8 w y 1, r x 1"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::CircularFlow));
}

#[test]
fn two_appends_after_the_same_read_are_a_lost_update() {
    let history = ["0-9 r x, w x 1", "1-8 r x, w x 2", "10-11 r x 1 2"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::LostUpdate));
}

#[test]
fn seeing_a_transaction_on_only_one_of_its_keys_is_read_skew() {
    let history = ["0-9 r x, r y 1", "1-8 w x 1, w y 1", "10-11 r x 1, r y 1"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::ReadSkew));
}

#[test]
fn seeing_two_appends_in_opposite_orders_is_a_long_fork() {
    let history = [
        "0-9 w x 1",
        "1-8 w y 1",
        "2-7 r x 1, r y",
        "3-6 r x, r y 1",
        "10-11 r x 1, r y 1",
    ];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::LongFork));
}

#[test]
fn missing_each_others_appends_is_write_skew() {
    let history = ["0-9 r x, w y 1", "1-8 r y, w x 1"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::WriteSkew));
}

#[test]
fn missing_a_committed_append_once_is_a_stale_read() {
    let history = ["0-1 w x 1", "2-3 r x", "4-5 r x 1"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::StaleRead));
}

#[test]
fn value_that_nobody_appended_is_invented() {
    let history = ["0-1 r x 7"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::Invented));
}

#[test]
fn transaction_must_see_its_own_append() {
    let history = ["0-1 w x 1, r x"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::OwnWriteMissed));
}

#[test]
fn seeing_another_append_after_ones_own_is_a_circular_flow() {
    let history = ["0-9 w x 1, r x 1 2", "1-8 w x 2"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::CircularFlow));
}

#[test]
fn list_that_swaps_the_readers_own_appends_is_garbled() {
    let history = ["0-1 w x 1, w x 2, r x 2 1"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::Garbled));
}

#[test]
fn list_that_swaps_the_appends_of_another_transaction_is_garbled() {
    let history = ["0-1 w x 1, w x 2", "2-3 w x 3", "4-5 r x 2 1 3"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::Garbled));
}

#[test]
fn list_that_repeats_a_value_is_garbled() {
    let history = ["0-1 w x 1", "4-5 r x 1 1"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::Garbled));
}

#[test]
fn two_reads_must_show_appends_in_the_same_order() {
    let history = ["0-9 w x 1", "1-8 w x 2", "10-11 r x 1 2", "12-13 r x 2 1"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::Disordered));
}

#[test]
fn append_without_a_reply_may_take_effect() {
    let history = ["0-9 w x 1, r x 1", "1-8 r x", "2-unknown w x 2", "10-11 r x 1 2"];

    assert_eq!(first_anomaly(&history), None);
}

#[test]
fn missing_a_committed_append_forever_is_a_stale_read() {
    let history = ["0-1 w x 1", "2-3 r x", "4-5 r x"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::StaleRead));
}
