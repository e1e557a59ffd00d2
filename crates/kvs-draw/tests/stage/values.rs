//! The values on a server's card, each with what a merge or a shard map decides by.

use kvs_draw::markup::Element;

use super::{stage_after, stage_after_a_stale_read};
use crate::picture::{assert_shows, card, texts};

#[test]
fn each_server_shows_its_own_value_and_its_tag() {
    let stage = stage_after_a_stale_read();

    assert_shows(&stage, "R1", "x = 2 tag 2.1");
    assert_shows(&stage, "R2", "x = 2 tag 2.1");
    assert_shows(&stage, "R3", "x = 1 tag 1.1");
}

#[test]
fn value_has_the_color_of_its_writer_until_it_is_outdated() {
    let stage = stage_after_a_stale_read();

    // Hue 0 is the color of the first client.
    assert_eq!(texts(&stage, "R1 f-hue0"), ["2"]);
    assert_eq!(texts(&stage, "R3 f-hue0"), [""; 0]);
}

#[test]
fn gossip_replica_shows_its_vector_clock() {
    let stage = stage_after(
        "
        zoo replicated
        put x=1 -> R2 expect ok
        ",
    );

    assert_shows(&stage, "R2", "x = 1 clock R2:1");
}

#[test]
fn gossip_replica_shows_a_deleted_key() {
    let stage = stage_after(
        "
        zoo replicated
        put x=1 expect ok
        delete x expect ok
        ",
    );

    assert_shows(&stage, "R1", "x = ✕ deleted");
}

#[test]
fn card_has_all_siblings_of_each_key() {
    let stage = stage_after(
        "
        zoo replicated
        C1: put cart=milk -> R1 expect ok
        C2: put cart=eggs -> R1 expect ok
        C1: put x=a -> R1 expect ok
        C2: put x=b -> R1 expect ok
        ",
    );

    assert_shows(&stage, "R1", "x = a dot (R1, 1) and b dot (R1, 2)");
    assert_shows(&stage, "R1", "cart = milk dot (R1, 1) and eggs dot (R1, 2)");
}

/// Lets two replicas on different sides of a wall each take a write, and draws them after the merge.
fn after_merge(options: &str, first: &str, second: &str) -> Element {
    stage_after(&format!(
        "
        zoo replicated replicas=2 {options}
        cut R1 | R2
        C1: {first} -> R1
        run 1s
        C2: {second} -> R2
        run 1s
        heal
        settle
        "
    ))
}

#[test]
fn siblings_show_their_dots_and_that_their_writes_are_concurrent() {
    let stage = after_merge("", "put x=a", "put x=b");

    assert_shows(
        &stage,
        "R1",
        "x = a dot (R1, 1) and b dot (R2, 1) neither writer saw the other",
    );
}

#[test]
fn siblings_from_one_replica_have_dots_and_no_clocks() {
    let stage = stage_after(
        "
        zoo replicated
        C1: put x=a -> R1 expect ok
        C2: put x=b -> R1 expect ok
        ",
    );

    assert_shows(&stage, "R1", "x = a dot (R1, 1) and b dot (R1, 2)");
}

#[test]
fn writes_before_and_after_a_crash_have_different_dots() {
    let stage = stage_after(
        "
        zoo replicated
        C1: put x=a -> R1 expect ok
        settle
        crash R1
        restart R1
        C2: put x=b -> R1 expect ok
        settle
        ",
    );

    assert_shows(&stage, "R2", "x = a dot (R1, 1) and b dot (R1′, 1)");
}

#[test]
fn equal_siblings_name_their_writers() {
    let stage = after_merge("", "put x=1", "put x=1");

    assert_shows(&stage, "R1", "x = 1 by C1, dot (R1,1) and 1 by C2, dot (R2,1)");
}

#[test]
fn a_dom_pair_shows_its_set_and_its_one_clock() {
    let stage = after_merge("values=dom-pair", "put x=a", "put x=b");

    assert_shows(&stage, "R1", "x = a, b clock R1:1 R2:1");
}

#[test]
fn a_deleted_dom_pair_keeps_its_clock() {
    let stage = after_merge("values=dom-pair", "delete x", "delete x");

    assert_shows(&stage, "R1", "x = ✕ deleted clock R1:1 R2:1");
}

#[test]
fn a_counter_shows_the_count_of_each_replica() {
    let stage = after_merge("values=counter", "add 1", "add 1");

    assert_shows(&stage, "R1", "counter = 2 R1 +1, R2 +1");
}

#[test]
fn the_last_write_shows_its_timestamp() {
    let stage = after_merge("values=lww", "put x=a", "put x=b");

    let shown = card(&stage, "R1");
    assert!(
        shown.contains("x = b written at 1.0"),
        "the second write is from the second second: {shown:?}"
    );
}

#[test]
fn replicas_that_disagree_say_whose_timestamp_is_later() {
    let stage = stage_after(
        "
        zoo replicated replicas=2 values=lww
        cut R1 | R2
        C1: put x=a -> R1 expect ok
        C2: put x=b -> R2 expect ok
        ",
    );

    assert!(card(&stage, "R1").contains("x = a earlier"));
    assert!(card(&stage, "R2").contains("x = b later"));
}

#[test]
fn a_shard_says_why_the_latest_key_is_its_own() {
    let stage = stage_after(
        "
        zoo sharded router=modulo
        put x=1 expect ok
        ",
    );

    let cards = texts(&stage, "server").join(" ");
    assert_eq!(cards.matches("hash mod 3 = ").count(), 1, "{cards}");
}

#[test]
fn a_crashed_shard_says_that_the_latest_key_is_its_own() {
    let stage = stage_after(
        "
        zoo sharded spares=0
        put cart=milk expect ok
        crash S2
        crash S3
        ",
    );

    assert_shows(&stage, "S3", "“cart” hashes here");
    assert!(!card(&stage, "S2").contains("hashes"));
}

#[test]
fn versioned_store_shows_the_version_of_a_value() {
    let stage = stage_after(
        "
        zoo versioned
        put x=1 expect ok
        ",
    );

    assert_shows(&stage, "S1", "x = 1 v1");
}

#[test]
fn a_shard_without_the_latest_key_says_that_it_would_be_there() {
    let stage = stage_after(
        "
        zoo sharded spares=0
        get cart
        run 1s
        ",
    );

    assert_shows(&stage, "S3", "“cart” hashes here");
    assert!(!card(&stage, "S2").contains("hashes"));
}
