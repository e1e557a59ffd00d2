//! How the page describes the difference between two stores that it shows side by side.

use std::fmt::Write;

use kvs_draw::stage::StagePart;
use kvs_player::Command;
use kvs_process::time::Span;
use kvs_web::model::compare::openings::OPENINGS;
use kvs_web::model::compare::{Reply, Side};
use kvs_web::model::embed::with_options;
use kvs_web::model::start::Start;

use super::{FIRST_WALL, Reader, store};
use crate::page::{ALICE_PUTS, ALICE_READS, BOB_PUTS, BOB_READS, library};

#[test]
fn the_table_shows_how_long_each_store_took_to_reply() {
    let mut reader = Reader::open("compare");
    let called = reader.player(Side::First).now();

    reader.press(BOB_PUTS);

    let replies = reader.runs.requests().pop().unwrap().replies;
    for (side, reply) in Side::BOTH.into_iter().zip(replies) {
        let operation = reader.player(side).last_operation_of(reader.node(side, "Bob")).unwrap();
        let latency = operation.ended.as_ref().unwrap().at.since(called);
        let Reply::Received(_, shown) = reply else {
            panic!("{side:?}: {reply:?}")
        };
        assert_eq!(shown, latency, "{side:?}");
    }
}

#[test]
fn the_table_hides_later_replies_after_a_rewind() {
    let mut reader = Reader::open("compare");
    let called = reader.player(Side::First).now();
    reader.press(BOB_PUTS);

    let elapsed = Span::from_ms(1);
    reader.apply(Side::First, Command::Seek(called + elapsed));

    let replies = reader.runs.requests().pop().unwrap().replies;
    assert_eq!(replies, [Reply::Waiting(elapsed), Reply::Waiting(elapsed)]);
}

const CHECK_BUTTON: StagePart = StagePart::Button(0);

fn authors_comparison() -> Reader {
    let schedule = r#"zoo replicated
        names C2=Shop
        button "check" Shop: get card
        run 3s
        say "Check it.""#;
    Reader::visit(&Start::parse([("schedule", schedule), ("versus", "raft")], library()).unwrap())
}

#[test]
fn an_authors_caption_is_the_first_description() {
    assert_eq!(authors_comparison().runs.difference(), "Check it.");
}

#[test]
fn a_request_to_the_second_store_is_described_with_the_authors_names() {
    let mut reader = authors_comparison();

    reader.click(Side::Second, CHECK_BUTTON);

    assert_eq!(reader.runs.difference(), "Shop's `get card` is on its way.");
    let names: Vec<&str> = reader.player(Side::Second).names().iter().collect();
    assert!(names.contains(&"Shop"), "{names:?}");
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

        assert_eq!(reader.runs.titles(), expected, "{options}");
    }
}

/// Heals the partition, restarts the crashed servers, and lets both stores recover.
fn repair(reader: &mut Reader) {
    reader.click(Side::First, FIRST_WALL);
    let down: Vec<String> = reader.down(Side::First).into_iter().map(String::from).collect();
    for server in down {
        reader.toggle_power(Side::First, &server);
    }
    reader.wait(Span::from_secs(10));
}

#[test]
fn each_built_in_comparison_describes_each_action() {
    let mut transcript = String::new();
    for opening in OPENINGS {
        let mut reader = Reader::open(&format!("compare/{}", opening.name));
        writeln!(transcript, "\n# {}: {}", opening.title, reader.runs.difference()).unwrap();

        for (action, button) in [
            ("Alice reads", ALICE_READS),
            ("Alice puts", ALICE_PUTS),
            ("Bob puts", BOB_PUTS),
        ] {
            reader.press(button);
            writeln!(transcript, "{action}: {}", reader.runs.difference()).unwrap();
        }

        repair(&mut reader);
        writeln!(transcript, "repaired: {}", reader.runs.difference()).unwrap();

        reader.press(BOB_READS);
        writeln!(transcript, "Bob reads: {}", reader.runs.difference()).unwrap();
    }

    insta::assert_snapshot!(transcript);
}

#[test]
fn a_read_that_misses_a_lost_write_is_explained_by_the_loss() {
    let mut reader = Reader::open("compare/crash");
    reader.press(ALICE_READS);
    reader.wait(Span::from_secs(1));
    reader.toggle_power(Side::First, "Lima");
    reader.wait(Span::from_secs(5));

    let difference = reader.runs.difference();
    assert!(
        difference.contains("Sharded had confirmed a put, but none of its running servers"),
        "{difference}"
    );
}
