//! The stage shows the state of servers and clients.

use kvs_draw::stage::{Interaction, Stage, StageOptions};
use kvs_process::process::NodeId;

use super::drawn;
use crate::drawing::attribute;
use crate::picture::{find, misfits_in, texts};
use crate::runs::{run, run_on_page};

#[test]
fn servers_show_their_values_and_people_what_they_were_told() {
    let player = run(
        "zoo abd read-quorum=1 read-writes-back=off\nput x=1 expect ok\nrun 1s\n\
         cut R3 | R1 R2\nput x=2 -> R1 expect ok\nC2: get x -> R3 expect 1",
    );
    let stage = drawn(&player, &StageOptions::for_free_play(&player));

    assert_eq!(
        ["R1", "R2", "R3"].map(|server| texts(&stage, &format!("{server} token"))),
        [["x=2"], ["x=2"], ["x=1"]]
    );
    assert_eq!(texts(&stage, "R1 f-hue0 token solid"), ["x=2"]);
    assert_eq!(texts(&stage, "R3 values f-muted"), ["x=1"], "Alice has replaced it");
    assert_eq!(texts(&stage, "C1 bubble good").join(" "), "x=2 is saved ✓");
    assert_eq!(texts(&stage, "C2 bubble bad"), ["x is 1"]);
    assert_eq!(texts(&stage, "action"), ["write x=3", "read x", "write x=3", "read x"]);
}

#[test]
fn a_card_has_no_fields_by_default() {
    let player = run("zoo raft\nfire Election S2\nrun 500ms\ncrash S3");
    assert_eq!(texts(&drawn(&player, &StageOptions::default()), "field"), [""; 0]);
}

#[test]
fn a_running_server_has_a_card_with_the_chosen_fields_even_if_it_has_a_note() {
    let player = run("zoo raft\nfire Election S2\nrun 500ms\ncrash S3");
    let notes = vec![(NodeId(0), "follows".into())];
    let options = StageOptions {
        card_fields: vec!["voted-for".into()],
        notes,
        ..StageOptions::default()
    };
    assert_eq!(
        texts(&drawn(&player, &options), "field"),
        ["voted for:", "S2", "voted for:", "S2"]
    );
    assert_eq!(misfits_in(&drawn(&player, &options)), [""; 0]);
}

#[test]
fn a_queue_is_a_pile_with_a_dot_for_each_request() {
    let player = run("zoo local request-time=10ms\nopen-traffic 200/s keys 10 reads 100%\nrun 400ms");
    let stage = drawn(&player, &StageOptions::default());
    // The request in service doesn't wait.
    let waiting = player.world().queue_length(NodeId(0)) - 1;

    assert_eq!(texts(&stage, "activity"), [format!("{waiting} waiting")]);
    assert_eq!(
        attribute(find(&stage, "path", "queued")[0].element, "d")
            .matches('M')
            .count(),
        waiting
    );
}

#[test]
fn a_person_recalls_her_previous_read_only_if_its_key_has_changed() {
    let start = "zoo local clients=2\nput x=1 expect ok\nput y=3 expect ok\nC2: get x expect 1";
    for (rest, told) in [
        ("C2: get x expect 1", "x is 1"),
        ("C2: get y expect 3", "y is 3"),
        ("C1: put x=2 expect ok\nC2: get x expect 2", "x is 2, was 1"),
    ] {
        assert_eq!(
            texts(
                &drawn(&run(&format!("{start}\n{rest}")), &StageOptions::default()),
                "C2 bubble"
            ),
            [told],
            "{rest}"
        );
    }
}

#[test]
fn dots_are_counted_and_take_notes_as_people_do() {
    let player = run("zoo replicated replicas=40 values=lww\nput x=1 -> R1 expect ok\nsettle");
    let notes = vec![
        (player.names().node("R7").unwrap(), "is slow".into()),
        (player.names().node("C1").unwrap(), "is in a hurry".into()),
    ];
    let options = StageOptions {
        notes,
        ..StageOptions::default()
    };

    assert_eq!(
        texts(&drawn(&player, &options), "labels"),
        ["40 of 40 have it", "is slow", "is in a hurry"]
    );
}

#[test]
fn dots_that_are_cut_off_or_down_do_not_count_as_having_a_write() {
    let player = run("zoo replicated replicas=40 values=lww\nisolate R2\nput x=1 -> R1 expect ok\nrun 30s\ncrash R3");
    assert_eq!(
        texts(&drawn(&player, &StageOptions::default()), "labels"),
        ["38 of 40 have it"]
    );
}

#[test]
fn quorums_count_the_servers_that_answered() {
    let store = "zoo abd replicas=5 write-quorum=3 read-quorum=2 read-writes-back=off\ncut R1 R4 R5 | R2 R3";
    let options = StageOptions {
        shows_quorums: true,
        ..StageOptions::default()
    };
    let labels = |text: &str| texts(&drawn(&run(&format!("{store}\n{text}")), &options), "labels");

    assert_eq!(
        labels("put x=1 -> R1 expect ok\nC2: get x -> R2 expect none"),
        ["3 stored x=1", "2 answered C2"]
    );
    assert_eq!(
        labels("put x=1 -> R2\nrun 500ms"),
        ["2 stored x=1"],
        "a write that still waits for its quorum"
    );
    assert_eq!(labels("hold Update R2->R3\nput x=1 -> R2\nrun 500ms"), ["1 stored x=1"]);
}

#[test]
fn a_card_shows_the_state_that_its_protocol_is_about() {
    for (schedule, row, expected) in [
        ("zoo replicated\nput x=1 -> R2 expect ok", "R2 clock", "clock: [0,1,0]"),
        (
            "zoo replicated\nput x=1 expect ok\ndelete x expect ok",
            "R1 values",
            "x deleted",
        ),
        ("zoo versioned\nput x=1 expect ok", "values", "x=1 v1"),
        ("zoo raft\nfire Election S1\nrun 500ms", "S1 role", "leader, term 1"),
        (
            "zoo raft\nfire Election S1\nrun 500ms\nisolate S1\nput x=1 -> S1\nrun 90ms",
            "S1 log hollow",
            "2: x=1",
        ),
        (
            "zoo raft\nfire Election S1\nrun 500ms\nisolate S1\nput x=1 -> S1\nrun 90ms",
            "S1 wait",
            "needs 2 1✓ 2✕ 3✕",
        ),
    ] {
        let stage = drawn(&run(schedule), &StageOptions::default());
        assert_eq!(texts(&stage, row).join(" "), expected, "{schedule}");
    }
}

#[test]
fn twelve_servers_keep_their_names_on_a_phone() {
    for store in [
        "replicated replicas=12",
        "sharded-replicated shards=4",
        "linearizable replicas=5",
    ] {
        let player = run_on_page(&format!("zoo {store}"));
        let stage =
            Stage::new(&player, &StageOptions::for_free_play(&player), 368.0, 440.0).draw(&Interaction::default());

        assert_eq!(texts(&stage, "server name").len(), 12, "{store}");
        assert_eq!(misfits_in(&stage), [""; 0], "{store}");
    }
}
