//! In a comparison of two stores, an action on one side is mirrored on the other. The link `compare` opens gossip
//! beside Paxos. A site is the servers in one city, and a wall is a partition.

use kvs_player::Command;
use kvs_sim::{Fate, Input};
use kvs_web::model::compare::Side;

use super::{FIRST_WALL, Reader};
use crate::page::BOB_PUTS;

#[test]
fn a_mirrored_wall_encloses_the_whole_site_but_not_the_proxy() {
    for (inside, outsider, expected) in [
        (["Tokyo", "Bob"], "Alice", ["Tokyo", "Proposer2", "Acceptor2", "Bob"]),
        (
            ["Berlin", "Alice"],
            "Bob",
            ["Berlin", "Proposer1", "Acceptor1", "Alice"],
        ),
    ] {
        let mut reader = Reader::open("compare/calm");

        reader.draw_wall_around(Side::First, &inside);

        assert_eq!(reader.cut_off_from(Side::Second, outsider), expected, "{inside:?}");
    }
}

/// Crashes a server on one side of a comparison, and checks which servers are then down on the other.
#[track_caller]
fn assert_crash_hits(stores: &str, side: Side, crashed: &str, expected: &[&str]) {
    let mut reader = Reader::open(stores);

    reader.toggle_power(side, crashed);

    assert_eq!(reader.down(side.other()), expected, "{crashed} in {stores}");
}

#[test]
fn a_crash_hits_the_same_site() {
    let stores = "raft/vs/linearizable";
    assert_crash_hits(stores, Side::First, "Berlin", &["Berlin", "Proposer1", "Acceptor1"]);
    assert_crash_hits(stores, Side::Second, "Tokyo", &["Tokyo"]);

    let stores = "replicated/vs/sharded-replicated";
    assert_crash_hits(stores, Side::First, "Lima", &["LimaA", "LimaB", "LimaC"]);
}

#[test]
fn a_crash_hits_the_same_shard() {
    let stores = "sharded/vs/sharded-replicated";
    assert_crash_hits(stores, Side::First, "Lima", &["LimaC"]);
    assert_crash_hits(stores, Side::Second, "BerlinC", &["Lima"]);
}

#[test]
fn healing_one_of_two_walls_leaves_the_other_on_both_sides() {
    let mut reader = Reader::open("compare/calm");
    reader.draw_wall_around(Side::Second, &["Tokyo"]);
    reader.draw_wall_around(Side::First, &["Alice"]);

    reader.click(Side::First, FIRST_WALL);

    for side in Side::BOTH {
        assert_eq!(reader.cut_off_from(side, "Tokyo"), ["Alice"], "{side:?}");
    }
}

#[test]
fn a_crash_without_a_counterpart_is_reported_instead_of_mirrored() {
    let mut reader = Reader::open("compare/calm");

    reader.toggle_power(Side::Second, "Acceptor2");

    let remark = "This only affects Linearizable, because Replicated has no server like Acceptor2.";
    assert_eq!(reader.runs.take_remark().as_deref(), Some(remark));
    assert_eq!(reader.down(Side::First), Vec::<&str>::new());
}

#[test]
fn undoing_a_crash_without_a_counterpart_keeps_the_earlier_actions_on_both_sides() {
    let mut reader = Reader::open("compare/calm");
    reader.press(BOB_PUTS);
    let before = reader.recordings();
    reader.toggle_power(Side::Second, "Acceptor2");

    reader.apply(Side::Second, Command::Undo);

    assert_eq!(reader.recordings(), before);
}

#[test]
fn dropping_a_message_that_has_arrived_takes_both_stores_back_in_time() {
    let mut reader = Reader::open("compare/calm");
    reader.send(BOB_PUTS);
    let flight = reader.player(Side::First).round().unwrap().flights[0].clone();
    let arrival = flight.end.time;
    reader.apply(Side::First, Command::Seek(arrival));

    let fate = Fate::Drop;
    reader.apply(Side::First, Command::input(Input::Message { id: flight.id, fate }));

    let [first, second] = Side::BOTH.map(|side| reader.player(side).now());
    assert!(first < arrival, "{first} isn't before {arrival}");
    assert_eq!(first, second);
}

#[test]
fn a_mirrored_request_that_is_stuck_does_not_hold_up_the_other_side() {
    let mut reader = Reader::open("compare/calm");
    reader.draw_wall_around(Side::First, &["Tokyo", "Bob"]);
    // Both sides now rest at the same instant, for captions of different lengths.
    reader.play_frames(100);

    reader.send(BOB_PUTS);
    reader.play_frames(150);

    let is_answered = |side| {
        let put = reader.player(side).last_operation_of(reader.node(side, "Bob"));
        put.unwrap().is_answered()
    };
    assert_eq!(Side::BOTH.map(is_answered), [true, false]);
    assert!(reader.player(Side::Second).is_playing());
}

#[test]
fn undo_after_a_reload_takes_back_the_readers_actions_but_not_the_opening() {
    for page in ["replicated", "compare/calm"] {
        let mut reader = Reader::open(page);
        let opening = reader.player(Side::First).recording().clone();
        reader.send(BOB_PUTS);
        let mut reloaded = Reader::open(&reader.runs.link());

        reloaded.apply(Side::First, Command::Undo);

        assert_eq!(reloaded.player(Side::First).recording(), &opening, "{page}");
        assert!(!reloaded.player(Side::First).can_undo(), "{page}");
    }
}
