//! The outcome of a healed partition says what has become of the writes on its two sides.

use kvs_player::{Command, statements};
use kvs_sim::Input;

use crate::page::Page;

/// Opens a store in which Alice and Bob have both read `x=0`, and are then on different sides of a wall.
fn partitioned(values: &str) -> Page {
    let mut page = Page::open(&format!("replicated?values={values}"));
    page.run.preferences.stops_at_anomalies = false;
    page.apply(Command::Restart);
    play(&mut page, "Alice: put x=0 -> Berlin; run 10s");
    play(
        &mut page,
        "Alice: get x -> Berlin expect 0; Bob: get x -> Tokyo expect 0",
    );
    play(&mut page, "cut Berlin Lima Alice | Tokyo Bob");
    page
}

fn play(page: &mut Page, statements: &str) {
    let command = statements::parse_command(&page.run.player, statements).unwrap();
    page.apply(command);
}

/// Returns the words above the stage after both writes, one second apart, and the healing.
fn after_healing(page: &mut Page, first: &str, second: &str) -> String {
    play(page, &format!("{first} expect ok; run 1s; {second} expect ok; run 1s"));
    page.act(Input::HealAll);
    outcome(page)
}

fn after_request(page: &mut Page, request: &str) -> String {
    play(page, &format!("{request}; run 5s"));
    outcome(page)
}

fn outcome(page: &mut Page) -> String {
    page.apply(Command::SkipRounds);
    let caption = page.run.caption();
    format!("{} {}", caption.headline, caption.reason)
}

const PUT: &str = "Alice: put x=1 -> Berlin";
const DELETE: &str = "Bob: delete x -> Tokyo";
const SAME_PUT: &str = "Bob: put x=1 -> Tokyo";

#[test]
fn a_value_survives_a_concurrent_delete_if_the_store_keeps_siblings() {
    for (values, why) in [
        ("mv-register", "it removes only the writes that Bob had seen."),
        ("dom-pair", "it is only an empty set"),
    ] {
        for [first, second] in [[PUT, DELETE], [DELETE, PUT]] {
            let outcome = after_healing(&mut partitioned(values), first, second);

            let expected = format!("The replicas agree that `x` is `1`. Bob's delete of `x` was confirmed, but {why}");
            assert!(outcome.starts_with(&expected), "{values}: {outcome}");
        }
    }
}

#[test]
fn a_later_timestamp_wins_whether_it_is_of_the_put_or_of_the_delete() {
    let put_is_later = after_healing(&mut partitioned("lww"), DELETE, PUT);
    let delete_is_later = after_healing(&mut partitioned("lww"), PUT, DELETE);

    let expected = "A confirmed write is lost. Bob's delete of `x` was confirmed, but a write with a later timestamp \
                    has won. The replicas agree that `x` is `1`.";
    assert!(put_is_later.starts_with(expected), "{put_is_later}");
    let expected = "A confirmed write is lost. Alice's `x = 1` was confirmed, but Bob's delete has won with a later \
                    timestamp. The replicas agree that `x` is deleted.";
    assert!(delete_is_later.starts_with(expected), "{delete_is_later}");
}

#[test]
fn every_kind_of_register_tells_the_fate_of_the_delete_that_a_read_then_finds() {
    for values in ["mv-register", "dom-pair", "lww", "causal", "lww-wrapper"] {
        for [first, second] in [[PUT, DELETE], [DELETE, PUT]] {
            let mut page = partitioned(values);

            let outcome = after_healing(&mut page, first, second);

            let has_won = outcome.contains("but Bob's delete has won");
            let has_lost = outcome.contains("Bob's delete of `x` was confirmed, but");
            assert_ne!(has_won, has_lost, "{values}: {outcome}");
            let found = if has_won { "none" } else { "1" };
            play(&mut page, &format!("Alice: get x -> Lima expect {found}"));
        }
    }
}

#[test]
fn a_read_of_the_value_that_has_survived_a_delete_is_not_called_stale() {
    let mut page = partitioned("mv-register");
    after_healing(&mut page, PUT, DELETE);

    let outcome = after_request(&mut page, "Bob: get x -> Tokyo");

    let expected = "Bob reads `1`. Bob's delete of `x` was confirmed, but it removes only";
    assert!(outcome.starts_with(expected), "{outcome}");
}

#[test]
fn equal_siblings_are_told_as_two_writes_that_a_read_returns_once() {
    let mut page = partitioned("mv-register");
    let cause = "Alice and Bob each wrote `1` concurrently.";

    let healed = after_healing(&mut page, PUT, SAME_PUT);
    let read = after_request(&mut page, "Alice: get x -> Berlin");

    assert!(healed.contains(cause), "{healed}");
    assert!(read.starts_with(&format!("Alice reads `1`. {cause}")), "{read}");
}

#[test]
fn a_write_that_has_seen_equal_siblings_ends_their_story() {
    let mut page = partitioned("mv-register");
    after_healing(&mut page, PUT, SAME_PUT);
    play(&mut page, "Alice: get x -> Berlin expect 1");

    let outcome = after_request(&mut page, PUT);

    assert!(!outcome.contains("each wrote"), "{outcome}");
}

#[test]
fn the_other_registers_say_that_they_keep_one_of_two_equal_writes() {
    for values in ["dom-pair", "lww", "causal", "lww-wrapper"] {
        let outcome = after_healing(&mut partitioned(values), PUT, SAME_PUT);

        let cause = "Alice and Bob each wrote `1`, but the store keeps a single `1`";
        assert!(outcome.contains(cause), "{values}: {outcome}");
    }
}

#[test]
fn a_dom_pair_explains_its_values_by_its_clocks() {
    let outcome = after_healing(&mut partitioned("dom-pair"), PUT, "Bob: put x=2 -> Tokyo");

    let expected = "The replicas agree that `x` is `1` and `2`. Neither clock was ahead of the other";
    assert!(outcome.starts_with(expected), "{outcome}");
}
