//! The figure of versions: the vector clock or timestamp of each write.

use kvs_process::store::Figure;

use super::{all_texts, column, draw_large};
use crate::runs::run;

#[test]
fn versions_count_the_writes_at_each_replica() {
    let player = run("
        zoo replicated
        cut R1 | R2 | R3
        C1: put x=a -> R1 expect ok
        C1: put x=b -> R1 expect ok
        C2: put x=c -> R2 expect ok
        heal
        settle
    ");

    let drawing = draw_large(Figure::Versions, &player);

    assert!(drawing.description.contains("“b” [2,0,0]"), "{}", drawing.description);
    assert!(drawing.description.contains("“c” [0,1,0]"), "{}", drawing.description);
}

#[test]
fn versions_show_the_version_that_was_sent_and_not_the_latest_of_its_sender() {
    // When "a" reaches R2, R1 has already replaced it with "b".
    let player = run("
        zoo replicated replicas=2
        links R1 -> R2 latency-min=2s latency-max=2s
        links R2 -> R1 loss=100%
        C2: put x=c -> R2 expect ok
        C1: put x=a -> R1 expect ok
        run 1500ms
        C1: put x=b -> R1 expect ok
        run 1500ms
    ");
    let description = draw_large(Figure::Versions, &player).description;

    assert!(
        description.contains("“c” [0,1] and “a” [1,0] are concurrent"),
        "{description}"
    );
}

/// R1, whose clock is 2 s behind, receives a write at 5.01 s.
const WRITE_WITH_A_TIMESTAMP: &str = r#"
    zoo replicated values=lww timestamps=wall-clock latency-min=10ms latency-max=10ms
    clock R1 -2s
    run 5s
    put x="{a, b}" -> R1
    run 50ms
"#;

#[test]
fn timestamp_comes_from_the_clock_of_the_replica() {
    let drawing = draw_large(Figure::Versions, &run(WRITE_WITH_A_TIMESTAMP));

    assert_eq!(column(&drawing, "stamp").first(), Some(&"3.01 s"));
}

#[test]
fn value_that_looks_like_a_set_of_concurrent_values_is_not_split() {
    let drawing = draw_large(Figure::Versions, &run(WRITE_WITH_A_TIMESTAMP));

    let labels = all_texts(&drawing);
    assert!(labels.iter().any(|text| text.contains("{a, b}")), "{labels:?}");
}
