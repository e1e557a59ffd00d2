//! What servers show on the stage, the animated picture of the cluster. A server is a card, or just a dot in a large
//! cluster.
//!
//! `texts` selects by node names and CSS classes.

use kvs_draw::stage::StageOptions;
use kvs_process::process::NodeId;
use kvs_sim::schedule::CardChoices;

use super::{drawn, drawn_on_phone};
use crate::drawing::attribute;
use crate::picture::{assert_shows, card, find, misfits_in, texts};
use crate::runs::{run, run_on_page};

#[test]
fn a_card_has_no_fields_by_default() {
    let player = run("
        zoo raft
        fire Election S2
        run 500ms
        crash S3
    ");

    let card = card(&drawn(&player, &StageOptions::default()), "S1");
    assert!(!card.contains("voted for:"), "{card}");
}

#[test]
fn a_running_server_has_a_card_with_the_chosen_fields_even_if_it_has_a_note() {
    let player = run("
        zoo raft
        fire Election S2
        run 500ms
        crash S3
    ");
    let notes = vec![(NodeId(0), "follows".into())];
    let options = StageOptions {
        cards: CardChoices {
            fields: vec!["voted-for".into()],
            ..CardChoices::default()
        },
        notes,
        ..StageOptions::default()
    };

    let stage = drawn(&player, &options);

    assert_shows(&stage, "S1", "voted for: S2");
    assert_shows(&stage, "S2", "voted for: S2");
    assert_eq!(misfits_in(&stage), [""; 0]);
}

#[test]
fn a_queue_is_a_pile_with_a_dot_for_each_request() {
    let player = run("
        zoo local request-time=10ms
        open-traffic 200/s keys 10 reads 100%
        run 120ms
    ");

    let stage = drawn(&player, &StageOptions::default());
    // The request in service doesn't wait.
    let waiting = player.world().queue_length(NodeId(0)) - 1;

    assert_shows(&stage, "S1", &format!("{waiting} waiting"));
    // Each dot begins with the path command `M`.
    let queue = find(&stage, "path", "queued").first().unwrap().element;
    assert_eq!(attribute(queue, "d").matches('M').count(), waiting);
}

#[test]
fn notes_are_shown_beside_the_count_of_dots_that_have_a_write() {
    let player = run("
        zoo replicated replicas=40 values=lww
        put x=1 -> R1 expect ok
        settle
    ");
    let notes = vec![
        (player.names().node("R7").unwrap(), "is slow".into()),
        (player.names().node("C1").unwrap(), "is in a hurry".into()),
    ];
    let options = StageOptions {
        notes,
        ..StageOptions::default()
    };

    let stage = drawn(&player, &options);

    assert_eq!(texts(&stage, "ground")[6..], ["40 of 40 have x = 1", "R7: is slow"]);
    assert_eq!(texts(&stage, "labels"), ["is in a hurry", "R7"]);
}

#[test]
fn dots_that_are_cut_off_or_down_do_not_count_as_having_a_write() {
    let player = run("
        zoo replicated replicas=40 values=lww
        isolate R2
        put x=1 -> R1 expect ok
        run 30s
        crash R3
    ");

    assert_eq!(
        texts(&drawn(&player, &StageOptions::default()), "ground")
            .last()
            .unwrap(),
        "38 of 40 have x = 1"
    );
}

#[test]
fn twelve_servers_keep_their_names_on_a_phone() {
    for store in [
        "replicated replicas=12",
        "sharded-replicated shards=4",
        "linearizable replicas=5",
    ] {
        let player = run_on_page(&format!("zoo {store}"));
        let stage = drawn_on_phone(&player);

        assert_eq!(texts(&stage, "server name").len(), 12, "{store}");
        assert_eq!(misfits_in(&stage), [""; 0], "{store}");
    }
}

#[test]
fn dots_with_another_value_do_not_count_as_having_the_latest_write() {
    let player = run("
        zoo replicated replicas=40 values=lww
        isolate R2
        C1: put x=1 -> R1 expect ok
        run 30s
        C2: put x=2 -> R2 expect ok
    ");

    assert_eq!(
        texts(&drawn(&player, &StageOptions::default()), "ground")
            .last()
            .unwrap(),
        "1 of 40 have x = 2"
    );
}

#[test]
fn a_dot_with_siblings_has_the_color_of_the_latest_write() {
    let player = run("
        zoo replicated replicas=40
        C1: put x=1 -> R1 expect ok
        run 30s
        isolate R2
        C2: put x=2 -> R2 expect ok
    ");

    let stage = drawn(&player, &StageOptions::default());

    assert_eq!(find(&stage, "circle", "dot hollow f-hue0").len(), 39);
    assert_eq!(find(&stage, "circle", "R2 dot solid f-hue1").len(), 1);
}
