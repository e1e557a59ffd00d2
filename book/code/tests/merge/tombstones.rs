//! How long a gossip store keeps a tombstone: the marker of a delete, which keeps an old copy from bringing a key back.

use kvs_lesson::scene::{Moments, Still, StillKind};

use crate::claims::assert_says;
use crate::scenes::{linked_in, parse_scene, words_in};

/// Plays a schedule, in which each `expect` must hold. Returns the words in its last picture.
fn play(text: &str) -> String {
    let scene = parse_scene(text);
    words_in(&Still::new(&[StillKind::Stage]).draw_scene(&scene, &scene.parts[0], Moments::End))
}

/// How a picture shows the tombstone of the key `photo`.
const TOMBSTONE: &str = "no photo";

/// Returns the beginning of a run in the chapter's store, with all its rules.
fn delete_while_lima_is_down() -> String {
    linked_in(
        "merge",
        r#"
        zoo "tombstones.rs" clients=1
        names C1=Alice S1=Berlin S2=Tokyo S3=Lima
        card values tombstone seen-by
        Alice: put photo=party -> Berlin  expect ok
        run 1200ms
        crash Lima
        Alice: delete photo -> Berlin  expect ok
        run 4s
        expect Tokyo photo = none"#,
    )
}

#[test]
fn tombstones_stay_while_a_replica_is_down() {
    assert_says("merge-tombstones.md", "Berlin and Tokyo have both seen the delete, and both keep the tombstone.");
    let delete_while_lima_is_down = delete_while_lima_is_down();

    let picture = play(&format!(
        "{delete_while_lima_is_down}
        run 30s"
    ));

    assert_eq!(picture.matches(TOMBSTONE).count(), 2, "{picture}");
    assert_eq!(picture.matches("Berlin, Tokyo").count(), 2, "both should know who has seen the delete: {picture}");
}

#[test]
fn tombstones_are_dropped_once_the_last_replica_has_seen_the_delete() {
    let delete_while_lima_is_down = delete_while_lima_is_down();

    let picture = play(&format!(
        "{delete_while_lima_is_down}
        restart Lima
        run 5s
        expect Lima photo = none"
    ));

    assert!(!picture.contains(TOMBSTONE), "{picture}");
}

/// R3 misses a delete, and stays away for longer than a tombstone with a limited lifetime lasts.
const DELETE_DURING_LONG_OUTAGE: &str = "
    put photo=party -> R1  expect ok
    settle
    isolate R3
    delete photo -> R1  expect ok
    run 400s
    heal
    settle";

#[test]
fn built_in_store_keeps_its_tombstones_by_default() {
    assert_says("merge-tombstones.md", "gossip store keeps its tombstones forever by default");

    play(&format!(
        "zoo replicated values=lww anti-entropy-interval=5s
        {DELETE_DURING_LONG_OUTAGE}
        expect R1 photo = none"
    ));
}

#[test]
fn deleted_value_comes_back_after_its_tombstone_has_expired() {
    play(&format!(
        "zoo replicated values=lww anti-entropy-interval=5s certificates=limited
        {DELETE_DURING_LONG_OUTAGE}
        expect R1 photo = party"
    ));
}
