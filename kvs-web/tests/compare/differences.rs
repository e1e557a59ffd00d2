//! How a comparison tells its stores apart: in titles, a table of replies, and one sentence.

use std::fmt::Write;

use kvs_draw::command::Command;
use kvs_draw::stage::StagePart;
use kvs_process::time::Span;
use kvs_web::model::compare::openings::OPENINGS;
use kvs_web::model::compare::{Reply, Side};
use kvs_web::model::embed::with_options;
use kvs_web::model::start::Start;

use super::{Reader, store};
use crate::page::{ALICE_PUTS, ALICE_READS, BOB_PUTS, BOB_READS, library};

#[test]
fn the_table_has_the_reply_times_of_the_history_and_nothing_from_the_future() {
    let mut reader = Reader::open("compare");
    let called = reader.player(Side::First).now();
    reader.press(BOB_PUTS);

    let replies = reader.0.requests().pop().unwrap().replies;
    for (side, reply) in Side::BOTH.into_iter().zip(replies) {
        let operation = reader.player(side).last_operation_of(reader.node(side, "Bob")).unwrap();
        let took = operation.ended.as_ref().unwrap().at.since(called);
        assert!(matches!(reply, Reply::Received(_, time) if time == took), "{reply:?}");
    }

    reader.apply(Side::First, Command::Seek(called + Span::from_ms(1)));
    let waiting = Reply::Waiting(Span::from_ms(1));
    assert_eq!(reader.0.requests().pop().unwrap().replies, [waiting.clone(), waiting]);
}

#[test]
fn an_authors_schedule_opens_a_comparison_with_its_names_buttons_and_caption() {
    let schedule = "zoo replicated\nnames C2=Shop\nbutton \"check\" Shop: get card\nrun 3s\nsay \"Check it.\"";
    let start = Start::parse([("schedule", schedule), ("versus", "raft")], library()).unwrap();
    let mut reader = Reader::visit(&start);
    assert_eq!(reader.0.difference(), "Check it.");

    reader.click(Side::Second, StagePart::Button(0));

    assert_eq!(reader.0.difference(), "Shop's `get card` is on its way.");
    assert!(reader.player(Side::Second).names().node("Shop").is_some());
}

#[test]
fn stores_are_named_by_what_sets_them_apart() {
    for (options, expected) in [
        ("values=lww", ["Siblings", "LastWriteWins"]),
        ("replicas=5", ["3 replicas", "5 replicas"]),
        ("anti-entropy=off", ["anti-entropy=on", "anti-entropy=off"]),
        ("", ["store 1", "store 2"]),
    ] {
        let mut reader = Reader::open("replicated");

        reader.compare_with(with_options(store("replicated"), options).unwrap());

        assert_eq!(reader.0.titles(), expected, "{options}");
    }
}

#[test]
fn the_difference_is_told_after_each_action_in_each_opening() {
    let mut told = String::new();
    for opening in OPENINGS {
        let mut reader = Reader::open(&format!("compare/{}", opening.name));
        let mut tell =
            |action: &str, reader: &mut Reader| writeln!(told, "{action}: {}", reader.0.difference()).unwrap();
        tell(&format!("\n# {}", opening.title), &mut reader);

        for (action, button) in [
            ("Alice reads", ALICE_READS),
            ("Alice puts", ALICE_PUTS),
            ("Bob puts", BOB_PUTS),
        ] {
            reader.press(button);
            tell(action, &mut reader);
        }
        reader.click(Side::First, StagePart::Wall(0));
        let down: Vec<String> = reader.down(Side::First).into_iter().map(String::from).collect();
        for server in down {
            reader.toggle_power(Side::First, &server);
        }
        reader.wait(Span::from_secs(10));
        tell("repaired", &mut reader);
        reader.press(BOB_READS);
        tell("Bob reads", &mut reader);
    }
    insta::assert_snapshot!(told);
}

#[test]
fn a_read_that_misses_a_lost_write_is_explained_by_the_loss() {
    let mut reader = Reader::open("compare/crash");
    reader.press(ALICE_READS);
    reader.wait(Span::from_secs(1));
    reader.toggle_power(Side::First, "Lima");
    reader.wait(Span::from_secs(5));

    let difference = reader.0.difference();
    assert!(
        difference.contains("Sharded had confirmed a put, but none of its running servers"),
        "{difference}"
    );
}
