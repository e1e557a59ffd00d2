//! A client's card shows her latest request, its result, and buttons for the next request.

use super::{stage_after, stage_after_a_stale_read};
use crate::picture::{card, texts};

#[test]
fn cards_mark_a_saved_write_as_good_and_a_stale_read_as_bad() {
    let stage = stage_after_a_stale_read();

    assert_eq!(card(&stage, "C1"), "C1 set x to 2 confirmed");
    assert_eq!(texts(&stage, "C1 f-good"), ["confirmed"]);
    assert_eq!(card(&stage, "C2"), "C2 read x gets 1 out of date");
    assert_eq!(texts(&stage, "C2 f-bad"), ["1", "out of date"]);
}

#[test]
fn a_read_is_out_of_date_even_if_the_store_allows_that() {
    let stage = stage_after(
        "
        zoo replicated replicas=2 values=lww
        C1: put x=1 -> R1 expect ok
        settle
        cut R1 | R2
        C1: put x=2 -> R1 expect ok
        C2: get x -> R2 expect 1
        ",
    );

    assert_eq!(card(&stage, "C2"), "C2 read x gets 1 out of date");
}

#[test]
fn each_client_offers_to_write_the_next_value_or_to_read() {
    let stage = stage_after_a_stale_read();

    assert_eq!(
        texts(&stage, "action"),
        ["set x to 3", "read x", "set x to 3", "read x"]
    );
}

/// C1 has replaced `x=1` with `x=2`, which R3 has missed. C2 then reads twice.
fn card_of_c2_after(reads: &str) -> String {
    let stage = stage_after(&format!(
        "
        zoo abd read-quorum=1 read-writes-back=off
        put x=1 expect ok
        put y=3 expect ok
        run 1s
        cut R3 | R1 R2
        put x=2 -> R1 expect ok
        {reads}
        "
    ));
    card(&stage, "C2")
}

#[test]
fn a_read_that_goes_back_in_time_recalls_the_previous_one() {
    let card = card_of_c2_after("C2: get x -> R1 expect 2\nC2: get x -> R3 expect 1");

    assert_eq!(card, "C2 read x gets 1 had seen 2");
}

#[test]
fn a_read_does_not_recall_one_of_the_same_value() {
    let card = card_of_c2_after("C2: get x -> R3 expect 1\nC2: get x -> R3 expect 1");

    assert_eq!(card, "C2 read x gets 1 out of date");
}

#[test]
fn a_read_does_not_recall_one_of_another_key() {
    let card = card_of_c2_after("C2: get y -> R1 expect 3\nC2: get x -> R3 expect 1");

    assert_eq!(card, "C2 read x gets 1 out of date");
}

#[test]
fn a_lost_write_stays_lost_after_the_read_that_misses_it() {
    let stage = stage_after("zoo local clients=2\nC1: put x=1 expect ok\ncrash S1\nrestart S1\nC2: get x expect none");

    assert_eq!(card(&stage, "C1"), "C1 set x to 1 lost although confirmed");
}
