//! The line of code beside the picture. These tests read the source files themselves.

use std::collections::BTreeSet;
use std::fs;
use std::panic::Location;

use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_process::message::Traffic;
use kvs_process::process::SourceLine;
use kvs_process::store::ClusterConfig;
use kvs_process::time::{Span, Time};
use kvs_sim::{Input, Recording, TraceEvent};
use kvs_web::model::code;
use kvs_web::model::guide::GuidedPlayer;
use kvs_web::model::start::Start;

/// A line of source code, and the function that it is in.
#[derive(Debug)]
struct Code {
    function: String,
    text: String,
}

fn read(line: SourceLine) -> Code {
    let SourceLine::Compiled(place) = line else {
        panic!("the line is unknown")
    };
    let source = fs::read_to_string(format!("{}/../{}", env!("CARGO_MANIFEST_DIR"), place.file())).unwrap();
    let lines: Vec<&str> = source.lines().take(place.line() as usize).collect();
    let (_, signature) = lines.iter().rev().find_map(|line| line.split_once("fn ")).unwrap();
    Code {
        function: signature.split(['(', '<']).next().unwrap().into(),
        text: lines.last().unwrap().trim().into(),
    }
}

fn at_end_of(schedule: &str) -> GuidedPlayer {
    let Start { recording, at, .. } = Start::parse([("schedule", schedule)], crate::library()).unwrap();
    GuidedPlayer::new(Player::at(recording, at), crate::library().catalog())
}

fn function_of(run: &GuidedPlayer) -> String {
    read(code::latest(run).unwrap().line).function
}

/// The calls that send a message.
const SENDING: [&str; 14] = [
    ".transmit(",
    ".send(",
    ".send_common(",
    ".send_to_all(",
    ".send_durably(",
    ".send_append_reply(",
    ".broadcast(",
    "ask(",
    ".execute(",
    ".read(",
    ".answer(",
    ".reply(",
    ".redirect(",
    ".refuse(",
];

fn run_with_a_restart(config: ClusterConfig) -> Player {
    let first = config.server_ids().next().unwrap();
    let mut player = Player::new(Recording::new(config, 1));
    let traffic = Traffic {
        every: Span::from_ms(200),
        keys: 3,
        reads_percent: 50,
    };
    for input in [
        Input::Traffic(Some(traffic)),
        Input::Crash(first),
        Input::Restart(first),
    ] {
        let _changes = player.apply(Command::input(input)).unwrap();
        let _changes = player.apply(Command::Seek(player.now() + Span::from_secs(3))).unwrap();
        player.finish_seek();
    }
    player
}

fn assert_sends(place: &'static Location<'static>, kind: &str) {
    let Code { function, text } = read(SourceLine::Compiled(place));
    assert!(
        SENDING.iter().any(|call| text.contains(call)),
        "{place} doesn't send {kind}: {text}"
    );
    assert!(!place.file().contains("context"), "{place} only forwards");
    assert!(
        !["send_to_all", "reply", "redirect"].contains(&&*function),
        "{place} only forwards"
    );
    // The messages of clerks, and those of examples, have other names on the page.
    if let Some((_, named)) = text.split_once(" Message::")
        && kind != "Message"
    {
        assert!(named.starts_with(kind), "{place} doesn't send {kind}: {text}");
    }
}

#[test]
fn every_message_of_every_store_has_a_line_that_sends_it() {
    for store in crate::library().catalog().stores() {
        let player = run_with_a_restart(store.config());

        let mut seen = BTreeSet::new();
        for entry in player.trace() {
            let TraceEvent::Sent { message, .. } = &entry.event else {
                continue;
            };
            let kind = message.kind();
            let SourceLine::Compiled(place) = entry.line else {
                panic!("{}: {message:?} has no line", store.name)
            };
            if seen.insert((kind.clone(), place)) {
                assert_sends(place, &kind);
            }
        }
        assert!(seen.len() >= 2, "{} has sent too few messages: {seen:?}", store.name);
    }
}

#[test]
fn code_follows_a_merge_and_skips_the_gossip_after_it() {
    let run = at_end_of("zoo replicated values=set\nadd milk -> R1 expect ok\nrun 5s");
    let ran = code::latest(&run).unwrap();
    assert!(read(ran.line).text.contains("store.merge("), "{:?}", read(ran.line));
    assert!(ran.description.contains(" gets "), "{}", ran.description);
    assert!(ran.description.contains("milk"), "{}", ran.description);
    assert!(!ran.is_upcoming, "{}", ran.description);
}

#[test]
fn code_shows_the_upcoming_handler_while_a_request_is_on_its_way() {
    let mut run = at_end_of("zoo replicated values=set\nadd milk -> R1 expect ok\nrun 5s");
    let _changes = run.apply(Command::Seek(Time::ZERO)).unwrap();
    let _changes = run.apply(Command::Play).unwrap();
    let ran = code::latest(&run).unwrap();
    assert!(ran.is_upcoming, "{}", ran.description);
    assert_eq!(read(ran.line).function, "serve");
}

#[test]
fn a_figure_ends_with_the_code_of_its_last_reply() {
    let mut run = at_end_of("zoo abd\nput x=1 expect ok");
    run.shows_code = true;
    assert_eq!(function_of(&run), "on_update_ack");
}

#[test]
fn heartbeats_are_skipped_unless_the_user_steps_to_them() {
    let mut run = at_end_of("zoo raft\nput x=1 expect ok\nrun 3s");
    assert_eq!(function_of(&run), "apply");

    let mut stepped = BTreeSet::new();
    for _ in 0..20 {
        let _changes = run.apply(Command::StepForward).unwrap();
        stepped.insert(function_of(&run));
    }
    assert!(stepped.contains("send_entries"), "{stepped:?}");
    assert!(stepped.contains("on_append_entries"), "{stepped:?}");
}

#[test]
fn a_selected_message_has_its_line_until_it_arrives() {
    let mut run = at_end_of("zoo raft");
    let candidate = |run: &GuidedPlayer| {
        let in_flight = run.player.world().in_flight();
        in_flight
            .iter()
            .find(|(_, _, envelope)| envelope.message.kind() == "RequestVote")
            .map(|(id, ..)| *id)
    };
    let _changes = run.apply(Command::Seek(Time::ZERO)).unwrap();
    let id = (0..100)
        .find_map(|_| run.apply(Command::StepForward).ok().and_then(|_| candidate(&run)))
        .unwrap();

    assert_eq!(
        read(code::sending_line(&run.player, id).unwrap().line).function,
        "start_election"
    );

    let _changes = run.apply(Command::Seek(run.player.now() + Span::from_secs(1))).unwrap();
    assert!(code::sending_line(&run.player, id).is_none());
}

#[test]
fn only_safety_rules_that_are_off_are_named() {
    assert_eq!(code::rules_off(&at_end_of("zoo replicated journal=on replicas=5")), "");
    let rules = code::rules_off(&at_end_of("zoo raft vote-once=off"));
    assert!(rules.starts_with("vote-once=off "), "{rules}");
    assert_eq!(rules.lines().count(), 1, "{rules}");
}
