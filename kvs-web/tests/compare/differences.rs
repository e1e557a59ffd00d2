//! How the page describes the difference between two stores that it shows side by side.

use std::fmt::Write;

use kvs_player::Command;
use kvs_process::time::Span;
use kvs_sim::Input;
use kvs_web::model::compare::Side;
use kvs_web::model::compare::openings::OPENINGS;
use kvs_web::model::embed::with_options;
use kvs_web::model::guide::Suggestion;
use kvs_web::model::start::Start;

use super::{FIRST_WALL, Reader, store};
use crate::page::{ALICE_PUTS, ALICE_READS, BOB_PUTS, BOB_READS, library};

/// Skips the rounds of both stores, and returns the caption as one text.
fn result(reader: &mut Reader) -> String {
    reader.apply(Side::First, Command::SkipRounds);
    let caption = reader.runs.caption();
    format!("{}\n{}", caption.headline, caption.reason)
}

#[test]
fn the_first_comparison_sets_a_stale_read_against_a_missing_majority() {
    let mut reader = Reader::open("compare");

    let mut last = String::new();
    while let Suggestion::Step { input, .. } = reader.runs.suggestion() {
        reader.apply(Side::First, Command::input(input));
        last = result(&mut reader);
    }

    assert!(last.starts_with("Replicated: a stale read. Raft: no answer."), "{last}");
    assert!(last.contains("Alice's `cart = tea` was confirmed"), "{last}");
    assert!(last.contains("Tokyo needs 2 of 3 servers"), "{last}");
    assert!(matches!(reader.runs.suggestion(), Suggestion::GoOn(_)));
}

#[test]
fn a_prepared_comparison_keeps_its_task_after_a_reload() {
    for opening in &OPENINGS {
        let mut reader = Reader::open(&format!("compare/{}", opening.name));
        reader.send(ALICE_READS);
        result(&mut reader);

        let mut reloaded = Reader::open(&reader.runs.link());

        result(&mut reloaded);
        assert_eq!(reloaded.runs.suggestion(), reader.runs.suggestion(), "{}", opening.name);
        assert!(reloaded.runs.is_prepared(), "{}", opening.name);
    }
}

#[test]
fn a_store_that_is_added_after_a_request_gets_its_price_told() {
    for name in ["raft", "linearizable", "sharded"] {
        let mut reader = Reader::open("replicated");
        result(&mut reader);
        reader.apply(Side::First, Command::input(Input::HealAll));
        reader.press(ALICE_PUTS);
        result(&mut reader);

        reader.compare_with(store(name));
        reader.runs.finish_seek();

        let [_, title] = reader.runs.titles();
        let headline = reader.runs.caption().headline;
        assert!(headline.contains(&format!("{title}: `ok` after")), "{headline}");
    }
}

#[test]
fn a_crash_that_hits_only_one_leader_is_pointed_out_with_the_next_request() {
    let mut reader = Reader::open("compare/slow");
    reader.toggle_power(Side::First, "Berlin");
    reader.send(ALICE_PUTS);

    let caption = result(&mut reader);

    for words in [
        "had taken over",
        "The fault hit Berlin as primary.",
        "The fault hit Berlin as follower.",
    ] {
        assert!(caption.contains(words), "{caption}");
    }
}

#[test]
fn the_caption_hides_a_later_reply_after_a_rewind() {
    let mut reader = Reader::open("compare/calm");
    let called = reader.player(Side::First).now();
    reader.press(BOB_PUTS);

    reader.apply(Side::First, Command::Seek(called + Span::from_ms(1)));

    assert_eq!(reader.runs.caption().headline, "Watch what each store does.");
}

const CHECK_BUTTON: usize = 0;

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
    assert_eq!(authors_comparison().runs.caption().headline, "Check it.");
}

#[test]
fn a_request_to_the_second_store_is_described_with_the_authors_names() {
    let mut reader = authors_comparison();

    reader.send(CHECK_BUTTON);

    let caption = result(&mut reader);
    assert!(caption.contains("**Raft:** Shop finds no value."), "{caption}");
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
        writeln!(transcript, "\n# {}: {}", opening.title, result(&mut reader)).unwrap();

        for (action, button) in [
            ("Alice reads", ALICE_READS),
            ("Alice puts", ALICE_PUTS),
            ("Bob puts", BOB_PUTS),
        ] {
            reader.send(button);
            writeln!(transcript, "{action}: {}", result(&mut reader)).unwrap();
        }

        repair(&mut reader);
        writeln!(transcript, "repaired: {}", result(&mut reader)).unwrap();

        reader.send(BOB_READS);
        writeln!(transcript, "Bob reads: {}", result(&mut reader)).unwrap();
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

    let difference = result(&mut reader);
    assert!(
        difference.contains("Alice finds no value: a confirmed write is lost. Lima crashed"),
        "{difference}"
    );
}

#[test]
fn an_authors_caption_and_buttons_need_no_setup() {
    let schedule = "zoo replicated\nbutton \"check\" Bob: get card\nsay \"Check it.\"";

    let mut reader = Reader::visit(&Start::parse([("schedule", schedule), ("versus", "raft")], library()).unwrap());

    assert_eq!(reader.runs.caption().headline, "Check it.");
    reader.send(CHECK_BUTTON);
    assert!(result(&mut reader).contains("Bob"));
}
