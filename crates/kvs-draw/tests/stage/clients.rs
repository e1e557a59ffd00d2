//! What clients show on the stage, the animated picture of the cluster: a speech bubble with their latest result, and
//! buttons for the next request.

use super::{stage_after, stage_after_a_stale_read};
use crate::picture::texts;

#[test]
fn bubbles_mark_a_saved_write_as_good_and_a_stale_read_as_bad() {
    let stage = stage_after_a_stale_read();

    assert_eq!(texts(&stage, "C1 bubble good").join(" "), "x=2 confirmed ✓");
    assert_eq!(texts(&stage, "C2 bubble bad"), ["x is 1"]);
}

#[test]
fn each_client_offers_to_write_the_next_value_or_to_read() {
    let stage = stage_after_a_stale_read();

    assert_eq!(texts(&stage, "action"), ["write x=3", "read x", "write x=3", "read x"]);
}

const C2_HAS_READ_X: &str = "
    zoo local clients=2
    put x=1 expect ok
    put y=3 expect ok
    C2: get x expect 1
";

#[test]
fn bubble_recalls_the_previous_read_if_the_value_has_changed() {
    let stage = stage_after(&format!(
        "
        {C2_HAS_READ_X}
        C1: put x=2 expect ok
        C2: get x expect 2
        "
    ));

    assert_eq!(texts(&stage, "C2 bubble"), ["x is 2, was 1"]);
}

#[test]
fn bubble_does_not_recall_a_read_of_the_same_value() {
    let stage = stage_after(&format!(
        "
        {C2_HAS_READ_X}
        C2: get x expect 1
        "
    ));

    assert_eq!(texts(&stage, "C2 bubble"), ["x is 1"]);
}

#[test]
fn bubble_does_not_recall_a_read_of_another_key() {
    let stage = stage_after(&format!(
        "
        {C2_HAS_READ_X}
        C2: get y expect 3
        "
    ));

    assert_eq!(texts(&stage, "C2 bubble"), ["y is 3"]);
}
