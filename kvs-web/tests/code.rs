//! The code pane shows the line of a store's source that belongs to the current step. These tests read the source files
//! themselves.

mod source;

use std::collections::BTreeSet;
use std::panic::Location;

use kvs_lesson::share;
use kvs_player::{Command, Player};
use kvs_process::message::Traffic;
use kvs_process::process::SourceLine;
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::{Span, Time};
use kvs_sim::{Input, Recording, TraceEvent};
use kvs_web::model::code;
use kvs_web::model::guide::GuidedPlayer;
use kvs_web::model::shown_code;
use kvs_web::model::start::Start;

use self::source::read;
use crate::page::Page;

fn at_end_of(schedule: &str) -> GuidedPlayer {
    let Start { recording, at, .. } = Start::parse([("schedule", schedule)], crate::library()).unwrap();
    GuidedPlayer::new(Player::at(recording, at), crate::library().catalog())
}

fn shown_function(run: &GuidedPlayer) -> String {
    read(shown_code::latest(run).unwrap().line).function
}

const GOSSIPED_WRITE: &str = "\
zoo replicated values=set
add milk -> R1 expect ok
run 5s";

#[test]
fn the_pane_stays_at_the_last_merge_during_idle_gossip() {
    let run = at_end_of(GOSSIPED_WRITE);

    let shown = shown_code::latest(&run).unwrap();

    let text = read(shown.line).text;
    assert!(text.contains("store.merge("), "{text}");
    assert!(shown.description.contains(" gets "), "{}", shown.description);
    assert!(shown.description.contains("milk"), "{}", shown.description);
    assert!(!shown.is_upcoming, "{}", shown.description);
}

#[test]
fn the_pane_shows_the_upcoming_handler_while_a_request_is_on_its_way() {
    let mut run = at_end_of(GOSSIPED_WRITE);
    let _changes = run.apply(Command::Seek(Time::ZERO)).unwrap();
    let _changes = run.apply(Command::Play).unwrap();

    let shown = shown_code::latest(&run).unwrap();

    assert!(shown.is_upcoming, "{}", shown.description);
    assert_eq!(read(shown.line).function, "serve");
}

#[test]
fn a_run_that_ends_with_a_reply_shows_the_function_that_sent_it() {
    let mut run = at_end_of("zoo abd\nput x=1 expect ok");
    run.display.shows_code = true;

    assert_eq!(shown_function(&run), "on_update_ack");
}

const PAXOS_WRITE: &str = "zoo linearizable\nrun 3s\nsay \"A write.\"\nput x=1 expect ok";

#[test]
fn the_pane_does_not_come_to_rest_on_a_proxy() {
    let mut run = at_end_of(PAXOS_WRITE);
    run.display.shows_code = true;

    let (file, _) = shown_code::latest(&run).unwrap().line.location().unwrap();

    assert!(file.starts_with("kvs-core/src/stores/paxos/"), "{file}");
    assert!(!file.contains("proxy"), "{file}");
}

#[test]
fn a_scene_shows_the_handler_that_its_author_has_chosen_from_beginning_to_end() {
    let schedule = PAXOS_WRITE.replacen('\n', "\ncode P2a\n", 1);
    let mut page = Page::open(&share::encode_schedule(&schedule));
    assert_eq!(shown_function(&page.run), "on_p2a");

    let (playthrough, player) = page.run.scene_mut().unwrap();
    let _changes = playthrough.skip_to_end(player).unwrap();

    assert_eq!(shown_function(&page.run), "on_p2a");
}

#[test]
fn heartbeats_are_skipped_unless_the_user_steps_to_them() {
    let mut run = at_end_of(
        "zoo raft
         put x=1 expect ok
         run 3s",
    );
    assert_eq!(shown_function(&run), "apply");

    let mut stepped = BTreeSet::new();
    for _ in 0..20 {
        let _changes = run.apply(Command::StepForward).unwrap();
        stepped.insert(shown_function(&run));
    }

    assert!(stepped.contains("send_entries"), "{stepped:?}");
    assert!(stepped.contains("on_append_entries"), "{stepped:?}");
}

/// Steps from the beginning of the run until a `RequestVote` is in flight, and returns its ID.
fn step_to_first_vote_request(run: &mut GuidedPlayer) -> Sequence {
    let _changes = run.apply(Command::Seek(Time::ZERO)).unwrap();
    for _ in 0..100 {
        let _changes = run.apply(Command::StepForward).unwrap();
        let in_flight = run.player.world().in_flight();
        let request = in_flight
            .iter()
            .find(|(_, _, envelope)| envelope.message.kind() == "RequestVote");
        if let Some((id, ..)) = request {
            return *id;
        }
    }
    panic!("no election has begun")
}

#[test]
fn a_selected_message_has_its_line_until_it_arrives() {
    let mut run = at_end_of("zoo raft");
    let message = step_to_first_vote_request(&mut run);

    let in_flight = code::sending_line(&run.player, message).unwrap();
    assert_eq!(read(in_flight.line).function, "start_election");

    let _changes = run.apply(Command::Seek(run.player.now() + Span::from_secs(1))).unwrap();
    let after_arrival = code::sending_line(&run.player, message);
    assert_eq!(after_arrival.map(|shown| shown.description), None);
}

#[test]
fn the_pane_names_a_safety_rule_that_is_turned_off() {
    let rules = shown_code::rules_off(&at_end_of("zoo raft vote-once=off"));

    assert!(rules.starts_with("vote-once=off "), "{rules}");
    assert_eq!(rules.lines().count(), 1, "{rules}");
}

#[test]
fn the_pane_does_not_name_ordinary_options() {
    let rules = shown_code::rules_off(&at_end_of("zoo replicated journal=on replicas=5"));

    assert_eq!(rules, "");
}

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

/// Returns each kind of message in a run, with each line that the trace gives as its origin.
fn origins_of_messages(player: &Player) -> BTreeSet<(String, &'static Location<'static>)> {
    let mut origins = BTreeSet::new();
    for entry in player.trace() {
        let TraceEvent::Sent { message, .. } = &entry.event else {
            continue;
        };
        let SourceLine::Compiled(place) = entry.line else {
            panic!("{}: {message:?} has no line", player.config().name())
        };
        origins.insert((message.kind().into(), place));
    }
    origins
}

#[test]
fn every_message_of_every_store_has_a_line_that_sends_it() {
    for store in crate::library().catalog().stores() {
        let player = run_with_a_restart(store.config());

        let origins = origins_of_messages(&player);

        assert!(origins.len() >= 2, "{}: only {origins:?}", store.name);
        for (kind, place) in origins {
            let code = read(SourceLine::Compiled(place));
            assert!(code.sends(&kind), "{kind} at {place}: {code:?}");
            assert!(!code.only_forwards(), "{kind} at {place}: {code:?}");
        }
    }
}
