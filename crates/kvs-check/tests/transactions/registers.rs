//! The checker names the known anomalies of transactions on registers.
//!
//! The transaction `0-3 r x 1, w y 5` runs from time 0 to 3, reads 1 from `x`, and writes 5 to `y`. Without a value, a
//! read finds nothing, and a write deletes its key.

use kvs_check::transactions::Phenomenon;

use super::anomalies;
use super::notation::Data;

fn first_anomaly(history: &[&str]) -> Option<Phenomenon> {
    anomalies(Data::Register, history).first().copied()
}

#[test]
fn reading_a_rolled_back_write_is_an_aborted_read() {
    let history = ["0-aborted w x 1", "1-8 r x 1"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::AbortedRead));
}

#[test]
fn reading_the_first_of_two_writes_is_an_intermediate_read() {
    let history = ["0-9 w x 1, w x 2", "1-8 r x 1"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::IntermediateRead));
}

#[test]
fn reading_each_others_writes_is_a_circular_flow() {
    let history = ["0-9 w x 1, r y 1", "1-8 w y 1, r x 1"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::CircularFlow));
}

#[test]
fn two_writes_after_the_same_read_are_a_lost_update() {
    let history = ["0-1 w x 5", "2-9 r x 5, w x 1", "3-8 r x 5, w x 2"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::LostUpdate));
}

#[test]
fn missing_each_others_writes_is_write_skew() {
    let history = ["0-9 r x, w y 1", "1-8 r y, w x 1"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::WriteSkew));
}

#[test]
fn missing_a_committed_write_is_a_stale_read() {
    let history = ["0-1 w x 1", "2-3 r x"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::StaleRead));
}

#[test]
fn transaction_must_see_its_own_write() {
    let history = ["0-1 w x 1, r x 2", "0-1 w x 2"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::OwnWriteMissed));
}

#[test]
fn reading_a_rolled_back_write_instead_of_ones_own_is_an_aborted_read() {
    let history = ["0-aborted w x 2", "1-3 w x 1, r x 2"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::AbortedRead));
}

#[test]
fn reading_an_overwritten_value_is_a_stale_read() {
    let history = ["0-1 w x 1", "2-3 w x 2", "4-5 r x 1"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::StaleRead));
}

#[test]
fn write_skew_is_found_when_only_reads_reveal_the_order_of_writes() {
    let history = ["0-1 w x 1, w y 1", "2-4 r x 1, w y 2", "3-5 r y 1, w x 2"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::WriteSkew));
}

#[test]
fn later_delete_does_not_excuse_write_skew() {
    let history = ["0-3 r y, w x 1", "1-4 r x, w y 1", "5-6 w x"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::WriteSkew));
}

#[test]
fn later_delete_does_not_excuse_a_stale_read() {
    let history = ["0-1 w x 1", "2-3 r x", "5-6 w x"];

    assert_eq!(first_anomaly(&history), Some(Phenomenon::StaleRead));
}

#[test]
fn delete_without_a_reply_may_take_effect() {
    let history = ["0-1 w x 1", "2-unknown w x", "5-6 r x"];

    assert_eq!(first_anomaly(&history), None);
}

#[test]
fn overwritten_value_may_be_written_again() {
    let history = ["0-1 w x 1", "2-3 w x 2", "4-5 w x 1", "6-7 r x 1"];

    assert_eq!(first_anomaly(&history), None);
}

#[test]
fn read_may_miss_a_concurrent_write() {
    let history = ["0-9 w x 1, r x 1", "1-8 r x", "10-11 r x 1, w x 2, r x 2"];

    assert_eq!(first_anomaly(&history), None);
}
