//! The page turns a run that was played by hand into the draft of a scene: a schedule with captions and expectations,
//! which an author can edit and embed in a book.

mod author;

use std::fmt::Write;

use kvs_player::statements::parse_command;
use kvs_player::{Command, Player};
use kvs_process::random::{Stream, StreamPurpose};
use kvs_process::time::Span;
use kvs_sim::Operation;
use kvs_sim::schedule::Schedule;
use kvs_web::model::scene_draft::preview;
use kvs_web::model::zoo::PRESETS;

use self::author::Author;
use crate::page::library;

/// Describes what a client has asked and got, without any times.
fn reply(request: &Operation) -> Option<String> {
    let outcome = &request.ended.as_ref()?.outcome;
    Some(format!("{:?}: {} → {outcome}", request.client(), request.op()))
}

#[test]
fn a_random_run_becomes_a_valid_scene_with_the_same_replies() {
    for (seed, store) in (0..).zip(PRESETS.repeat(3)) {
        let mut author = Author::open(store);
        let mut random = Stream::new(seed, StreamPurpose::Workload);
        for _ in 0..5 {
            author.act_at_random(&mut random);
        }

        let text = author.draft().text();

        assert!(!text.contains("\nat "), "it has an absolute time:\n{text}");
        assert_eq!(preview(&text, library()).err(), None, "{text}");
        assert_same_replies(&text, &author.run.player);
    }
}

fn assert_same_replies(scene: &str, original: &Player) {
    let schedule = Schedule::parse(scene, library().catalog()).unwrap();
    let replayed = schedule.run(&mut ()).history;
    let operations = original.history().numbered();
    for (number, operation) in operations.filter(|(_, operation)| operation.ended.is_some()) {
        assert_eq!(reply(&replayed.operations()[number]), reply(operation), "{scene}");
    }
}

/// Stores, each with what an author does in it.
const STORIES: [(&str, &str); 4] = [
    ("replicated", "heal; Bob: get cart"),
    (
        "linearizable",
        "crash Proposer1; Bob: get cart; cut Alice | Proxy; Alice: put cart=tea; heal",
    ),
    ("sharded", "crash Lima; Alice: get cart; restart Lima"),
    ("sharded", "join Oslo"),
];

#[test]
fn each_step_gets_a_caption_and_its_expectations() {
    let mut drafts = String::new();
    for (store, statements) in STORIES {
        let mut author = Author::open(store);
        author.play(statements);
        writeln!(drafts, "{}", author.draft().text()).unwrap();
    }

    insta::assert_snapshot!(drafts);
}

#[test]
fn a_draft_stays_valid_after_small_edits() {
    for (store, statements) in STORIES {
        let mut author = Author::open(store);
        author.play(statements);
        let text = author.draft().text();

        let edited = text.replace("milk", "oats").replacen("\nsay ", "\nrun 50ms\nsay ", 1);

        assert_eq!(preview(&edited, library()).err(), None, "{edited}");
    }
}

#[test]
fn gossip_that_arrives_after_a_stale_read_gets_a_step_of_its_own() {
    let mut author = Author::open("replicated");
    // Bob reads right after the healing, without a pause.
    author.apply(parse_command(&author.run.player, "heal").unwrap());
    author.play("Bob: get cart");
    author.wait(Span::from_secs(10));

    let text = author.draft().text();

    assert!(
        text.contains("Bob: get cart expect eggs\nsay \"Time passes. "),
        "{text}"
    );
    assert!(
        text.contains("Berlin, Tokyo and Lima now have `cart = {eggs, milk}`."),
        "{text}"
    );
}

#[test]
fn a_read_that_ends_during_a_heal_is_told_before_the_gossip() {
    let mut author = Author::open("replicated");
    author.apply(parse_command(&author.run.player, "Bob: get cart").unwrap());
    author.wait(Span::from_ms(1));
    author.play("heal");

    let text = author.draft().text();

    let (_, after_read) = text.split_once("reads `eggs`.").expect(&text);
    assert!(after_read.contains("now have `cart = {eggs, milk}`."), "{text}");
}

#[test]
fn an_election_gets_several_steps() {
    let mut author = Author::open("linearizable");
    author.play("crash leader");

    let draft = author.draft();

    let steps = &draft.storyboard.steps[draft.first_step..];
    let [crash, _, victory, ..] = steps else {
        panic!("too few steps: {steps:#?}")
    };
    assert_eq!(crash.caption, "Proposer1 crashes. It was the leader.");
    assert!(victory.caption.contains("wins the election"), "{steps:#?}");
}

#[test]
fn after_a_restart_the_scene_begins_with_the_first_action() {
    let mut author = Author::open("replicated");
    author.apply(Command::Restart);
    author.play("put a=1; put b=2; put c=3; put d=4");

    let draft = author.draft();

    assert_eq!(draft.first_step, 0);
    assert_eq!(draft.introduction, "The store is still empty.");
}
