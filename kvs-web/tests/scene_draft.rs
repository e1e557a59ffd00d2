//! The page turns a run that was played by hand into the draft of a scene: a schedule with captions and expectations,
//! which an author can edit and embed in a book.

pub(crate) mod author;
mod edits;
mod words;

use std::fmt::Write;

use kvs_lesson::scene::{Passage, Scene};
use kvs_player::{Command, Player};
use kvs_process::process::Server;
use kvs_process::random::{Stream, StreamPurpose};
use kvs_process::store::Figure;
use kvs_sim::schedule::Schedule;
use kvs_web::model::scene_draft::preview;
use kvs_web::model::zoo::PRESETS;

use self::author::Author;
use crate::page::published_library;

/// Describes each server as its card does, and each request with its reply.
fn picture(player: &Player) -> String {
    let mut text = String::new();
    for server in player.config().server_ids() {
        let node = player.world().node(server);
        let status = node.status();
        let head = (player.world().is_up(server), status.role, status.term);
        let log: Vec<_> = status.log.into_iter().flatten().collect();
        let values = node.as_server().map(Server::lines);
        writeln!(text, "{head:?} {log:?} {values:?} {:?}", node.status().into_fields()).unwrap();
    }
    for request in player.history().latest(player.now()) {
        let ended = request.ended.as_ref().filter(|ended| ended.at <= player.now());
        writeln!(text, "{} → {:?}", request.op(), ended.map(|ended| &ended.outcome)).unwrap();
    }
    text
}

/// Returns the picture at the end of each of a scene's steps.
fn pictures_of(scene: &str) -> Vec<String> {
    let schedule = Schedule::parse(scene, published_library().catalog()).unwrap();
    let scene = Scene::new(&schedule, published_library()).unwrap();
    let picture_of = |passage: &Passage| {
        let mut player = Player::at(passage.recording.clone(), passage.to);
        player.finish_seek();
        picture(&player)
    };
    scene.parts[0].passages[1..].iter().map(picture_of).collect()
}

/// Lets an author act a few times, and checks that her scene shows what she has seen after each action.
fn check_random_play(store: &str, seed: u64, act: fn(&mut Author, &mut Stream)) {
    let mut author = Author::open(store);
    let mut random = Stream::new(seed, StreamPurpose::Workload);
    let mut seen: Vec<String> = Vec::new();
    for _ in 0..6 {
        let inputs = author.run.player.inputs_done();
        act(&mut author, &mut random);
        if author.run.player.inputs_done() == inputs {
            seen.pop();
        }
        seen.push(picture(&author.run.player));
    }
    author.apply(Command::Pause);

    // Without a caption, a step would have no stop of its own.
    let mut draft = author.draft();
    for step in &mut draft.storyboard.steps {
        step.caption.push('.');
    }
    let text = draft.text();

    assert_eq!(preview(&text, published_library()).err(), None, "{text}");
    // A round may add a step in between, and waits in which nothing changes share one.
    seen.dedup();
    let shown = pictures_of(&text);
    let mut remaining = shown.iter();
    assert!(seen.iter().all(|seen| remaining.any(|shown| shown == seen)), "{text}");
    assert_eq!(shown.last(), seen.last(), "{text}");
}

#[test]
fn a_scene_shows_what_its_author_has_seen_after_each_action() {
    for (seed, store) in (0..).zip(PRESETS.repeat(3)) {
        check_random_play(store, seed, Author::act_at_random);
    }
}

#[test]
fn a_scene_shows_what_its_author_has_seen_between_two_rounds() {
    for (seed, store) in (0..).zip(["small-paxos", "raft", "primary-backup", "abd"].repeat(2)) {
        check_random_play(store, seed, Author::act_between_rounds);
    }
}

#[test]
fn a_scene_shows_what_its_author_has_seen_after_each_move() {
    for (seed, store) in (0..).zip(["small-paxos", "raft", "replicated", "two-phase"].repeat(2)) {
        check_random_play(store, seed, Author::move_at_random);
    }
}

#[test]
fn a_cut_between_two_rounds_waits_for_a_message_and_the_scene_ends_at_the_pause() {
    let mut author = Author::open("small-paxos");
    author.apply(Command::Restart);
    author.start("Alice: put x=1");
    author.play_rounds(3);
    author.start("isolate Berlin");
    author.play_rounds(2);

    let text = author.draft().text();

    assert_eq!(pictures_of(&text).pop(), Some(picture(&author.run.player)));
    insta::assert_snapshot!(text);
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

        assert_eq!(preview(&edited, published_library()).err(), None, "{edited}");
    }
}

#[test]
fn an_election_and_a_leader_that_steps_down_get_steps_of_their_own() {
    let mut author = Author::open("small-raft");
    author.play("isolate leader; heal");

    let text = author.draft().text();

    for event in ["times out, and becomes a candidate", "has taken over", "steps down"] {
        assert!(text.contains(event), "{text}");
    }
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

#[test]
fn by_hand_a_write_that_is_answered_at_once_is_one_step() {
    let mut author = Author::open("replicated");
    author.apply(Command::Restart);
    author.apply(Command::BeTheNetwork);
    author.start("Alice: put cart=milk");
    author.apply(Command::StepForward);
    author.apply(Command::StepForward);

    let text = author.draft().text();

    let captions: Vec<&str> = text.lines().filter(|line| line.starts_with("say ")).collect();
    let arrival = "say \"Berlin gets “put milk” from Alice, and answers “ok”. Berlin now has `cart = milk`.\"";
    assert_eq!(captions, ["say \"The store is still empty.\"", arrival]);
    assert!(text.ends_with("expect Alice ok\n"), "{text}");
}

#[test]
fn the_write_that_warms_up_an_empty_store_belongs_to_the_setup() {
    let mut author = Author::open("small-raft");
    author.play("crash Lima");

    let text = author.draft().text();

    let (setup, story) = text.split_once("say ").unwrap();
    assert!(setup.contains("put x=1"), "{text}");
    assert!(story.contains("crash Lima"), "{text}");
}

#[test]
fn a_client_who_takes_no_part_is_hidden() {
    let mut author = Author::open("replicated");
    author.apply(Command::Restart);
    author.play("Alice: put cart=milk");
    let without_bob = author.draft().text();

    author.play("Bob: get cart");
    let with_bob = author.draft().text();

    assert!(without_bob.contains("\nhide Bob\n"), "{without_bob}");
    assert!(!with_bob.contains("\nhide"), "{with_bob}");
}

#[test]
fn the_logs_are_shown_once_an_entry_is_overwritten() {
    let mut author = Author::open("raft");
    author.play("Alice: put cart=milk");
    author.start("isolate leader");
    author.play("Alice: put cart=tea; Bob: put cart=eggs");
    let before = author.draft().header.figure;

    author.play("heal");

    assert_eq!(before, None);
    let after = author.draft();
    assert_eq!(after.header.figure, Some(Figure::Logs), "{}", after.text());
}

#[test]
fn a_scene_ends_with_the_write_that_replaces_both_siblings() {
    let mut author = Author::open("replicated");
    author.play("heal; Bob: get cart; Bob: put cart=both");

    let last = last_caption(&author);

    assert!(
        last.contains("had read `eggs` and `milk`, so the new value replaces them"),
        "{last}"
    );
}

#[test]
fn a_scene_ends_with_the_participant_that_stays_locked() {
    let mut author = Author::open("two-phase");
    author.start("Alice: put cart=tea");
    author.play_rounds(2);
    author.play("crash Berlin");

    let last = last_caption(&author);

    assert!(
        last.contains("To unlock `cart`, Tokyo needs the coordinator's decision"),
        "{last}"
    );
}

#[test]
fn a_short_run_is_told_round_by_round() {
    let mut author = Author::open("two-phase");
    author.play("Alice: put cart=tea");

    let text = author.draft().text();

    for round in ["can write tea", "votes yes", "tells the participants to commit"] {
        assert!(text.contains(round), "{text}");
    }
}

#[test]
fn by_hand_time_passes_under_the_caption_that_says_so() {
    let mut author = Author::open("small-paxos");
    author.apply(Command::BeTheNetwork);
    author.start("Alice: put x=7");
    author.apply(Command::Wait);

    let text = author.draft().text();

    let (_, after_caption) = text.split_once("say \"After ").unwrap();
    assert!(after_caption.lines().nth(1).unwrap().starts_with("run "), "{text}");
}

#[test]
fn a_scene_expects_what_its_author_has_broken() {
    let mut author = Author::open("abd");
    author.apply(Command::SetOption {
        name: "read-writes-back",
        value: "off".into(),
    });
    author.play("hold Update; Alice: put cart=tea -> Berlin; Bob: get cart -> Berlin");

    let text = author.draft().text();

    assert!(text.ends_with(" broken\n"), "{text}");
    assert_eq!(preview(&text, published_library()).err(), None, "{text}");
}

fn last_caption(author: &Author) -> String {
    let steps = author.draft().storyboard.steps;
    let mut captions = steps.into_iter().map(|step| step.caption);
    captions.rfind(|caption| !caption.is_empty()).unwrap()
}
