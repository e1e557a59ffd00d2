//! The outlines that the stage draws around the servers of a quorum.

use kvs_draw::stage::StageOptions;

use super::drawn;
use crate::picture::texts;
use crate::runs::run;

/// Plays some steps on five replicas, two of which are cut off. Returns the labels of the quorums.
fn quorum_labels(steps: &str) -> Vec<String> {
    let player = run(&format!(
        "
        zoo abd replicas=5 write-quorum=3 read-quorum=2 read-writes-back=off
        cut R1 R4 R5 | R2 R3
        {steps}
        "
    ));
    let options = StageOptions {
        shows_quorums: true,
        ..StageOptions::default()
    };
    texts(&drawn(&player, &options), "ground")
}

#[test]
fn quorums_count_the_servers_that_answered() {
    let steps = "
        put x=1 -> R1 expect ok
        C2: get x -> R2 expect none
    ";

    assert_eq!(quorum_labels(steps), ["write quorum: 3", "read quorum: 2"]);
}

#[test]
fn incomplete_quorum_counts_the_servers_so_far() {
    let steps = "
        put x=1 -> R2
        run 500ms
    ";

    assert_eq!(quorum_labels(steps), ["write: 2 so far"]);
}

#[test]
fn quorum_does_not_count_a_server_whose_update_is_in_flight() {
    let steps = "
        hold Update R2->R3
        put x=1 -> R2
        run 500ms
    ";

    assert_eq!(quorum_labels(steps), ["write: 1 so far"]);
}
