//! The figure of versions: the vector clock or timestamp of each write.

use kvs_process::store::Figure;

use super::{column, roomy};
use crate::drawing::texts;
use crate::runs::run;

#[test]
fn versions_count_the_writes_at_each_replica() {
    let writes = "C1: put x=a -> R1 expect ok\nC1: put x=b -> R1 expect ok\nC2: put x=c -> R2 expect ok";
    let drawing = roomy(
        Figure::Versions,
        &run(&format!("zoo replicated\ncut R1 | R2 | R3\n{writes}\nheal\nsettle")),
    );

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
    let description = roomy(Figure::Versions, &player).description;

    assert!(
        description.contains("“c” [0,1] and “a” [1,0] are concurrent"),
        "{description}"
    );
}

#[test]
fn versions_show_the_time_of_the_clock_that_stamped_a_write_and_take_no_text_for_siblings() {
    let store = "zoo replicated values=lww timestamps=wall-clock latency-min=10ms latency-max=10ms";
    let drawing = roomy(
        Figure::Versions,
        &run(&format!(
            "{store}\nclock R1 -2s\nrun 5s\nput x=\"{{a, b}}\" -> R1\nrun 50ms"
        )),
    );

    // The put is sent at 5 s and travels for 10 ms, and R1's clock is 2 s behind.
    assert_eq!(column(&drawing, "stamp").first(), Some(&"3.01 s"));
    assert!(
        texts(&drawing, "").iter().any(|text| text.contains("{a, b}")),
        "{:?}",
        texts(&drawing, "")
    );
}
