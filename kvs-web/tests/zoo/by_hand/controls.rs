//! A part that is played by hand belongs to the one recording, so the other controls keep working.

use kvs_draw::Selection;
use kvs_draw::stage::menu::Menu;
use kvs_lesson::share;
use kvs_player::{Command, Player};
use kvs_process::time::{Span, Time};
use kvs_sim::{Fate, Input, Pattern};
use kvs_web::model::guide::Suggestion;
use kvs_web::model::scene_draft::SceneDraft;

use super::Student;
use crate::page::{ALICE_PUTS, BOB_PUTS, BOB_READS, Page};

/// Leaves a value chosen, and two messages waiting.
fn chosen_value() -> Student {
    let mut student = Student::start_empty("small-paxos");
    student.play("Alice: put x=1; round; round; round; tap Berlin->Lima");
    student
}

/// Returns all that the student can see.
fn screen(student: &Student) -> (String, Vec<String>, String) {
    (student.headline(), student.waiting(), student.insight())
}

fn choose(page: &mut Page, server: &str, id: &str) {
    let menu = Menu::of(Selection::Node(page.node(server)), &page.run.player).unwrap();
    let item = menu.items.into_iter().find(|item| item.id == id).unwrap();
    page.apply(item.command);
}

#[test]
fn undo_and_redo_take_one_move_back_and_forth() {
    for words in ["round", "wait", "crash Lima", "timeout Berlin"] {
        let mut student = chosen_value();
        let before = screen(&student);
        student.play(words);
        let after = screen(&student);

        student.page.apply(Command::Undo);
        assert_eq!(screen(&student), before, "{words}");

        student.page.apply(Command::Redo);
        assert_eq!(screen(&student), after, "{words}");
    }
}

#[test]
fn back_and_next_go_through_the_recorded_moves() {
    let mut student = chosen_value();
    let before = screen(&student);
    student.play("crash Lima");
    let after = screen(&student);

    student.page.apply(Command::StepBack);
    assert_eq!(screen(&student), before);

    student.page.apply(Command::StepForward);
    assert_eq!(screen(&student), after);
}

#[test]
fn a_crash_says_what_becomes_of_the_messages_that_wait_for_its_server() {
    let mut student = Student::start_empty("small-paxos");
    student.play("Alice: put x=1; round");
    let waiting = student.waiting();
    assert!(waiting.iter().any(|message| message.ends_with("->Lima")));

    student.play("crash Lima");
    let reason = student.page.run.caption().reason;
    student.play("restart Lima");

    assert!(reason.contains("You can deliver them once it restarts."), "{reason}");
    assert_eq!(student.waiting(), waiting);
}

#[test]
fn a_link_opens_at_the_same_position() {
    let student = chosen_value();

    let other = Student {
        page: Page::open_published(&student.page.run.link()),
        transcript: String::new(),
    };

    assert_eq!(screen(&other), screen(&student));
}

#[test]
fn play_hands_the_run_back_to_the_clock() {
    let mut student = chosen_value();

    student.page.apply(Command::Play);
    assert_eq!(student.headline(), "Time runs again.");
    student.page.apply(Command::SkipRounds);

    assert_eq!(student.headline(), "Alice's write is confirmed.");
}

#[test]
fn playing_from_the_start_stops_where_time_stood_still() {
    let mut student = Student::open("raft");
    let began = student.page.run.player.now();
    student.page.apply(Command::Seek(Time::ZERO));

    student.page.apply(Command::Play);
    student.page.play_until_pause(100.0);

    assert!(student.page.run.player.is_by_hand());
    assert_eq!(student.page.run.player.now(), began);
}

#[test]
fn an_embedded_scene_ends_in_the_position_of_its_author_and_has_her_captions() {
    let mut student = chosen_value();
    student.play("drop yes; wait");

    let draft = SceneDraft::new(&student.page.run).unwrap();

    let outcome = draft.storyboard.schedule(0, "").run(&mut ());
    let mut embedded = Player::at(outcome.recording, outcome.end);
    embedded.finish_seek();
    assert_eq!(embedded.recording(), student.page.run.player.recording());
    assert_eq!(embedded.now(), student.page.run.player.now());
    assert!(
        draft.text().contains("Lima gets “accept x=1?” from Berlin"),
        "{}",
        draft.text()
    );
    assert!(draft.text().contains("`x=1` is chosen for slot 1"), "{}", draft.text());
}

#[test]
fn catching_a_message_that_has_just_arrived_makes_its_whole_round_wait() {
    let mut page = Page::open_published("small-paxos");
    page.send(ALICE_PUTS);
    page.apply(Command::ShowRound(1));
    page.play_until_pause(100.0);
    let first = page.run.player.round().unwrap().flights[0].clone();

    page.apply(Command::Catch(first.id, Some(Fate::Drop)));

    let waiting = page.run.player.sim().waiting_messages();
    assert_eq!(waiting.len(), 1);
    assert_eq!(waiting[0].envelope.message, first.message);
    assert!(page.run.caption().headline.starts_with("The network loses “ballot"));
}

#[test]
fn a_puzzle_opens_in_the_zoo_with_its_waiting_messages_and_its_key() {
    let puzzle = "zoo small-paxos\nAlice: put seat=Alice\npuzzle \"Book it.\"\ngoal Alice ok\n\
                  exchange Prepare from Berlin to Lima\nexchange Accept from Berlin to Lima";
    let scene = Page::open_published(&share::encode_schedule(puzzle));

    let student = Student {
        page: Page::open_published(&scene.run.link()),
        transcript: String::new(),
    };

    assert_eq!(student.headline(), "You are the network, and time stands still.");
    assert_eq!(
        student.waiting(),
        ["ballot 1.1? Berlin->Tokyo", "ballot 1.1? Berlin->Lima"]
    );
    let read = student.page.run.request_buttons()[1].call.op.to_string();
    assert_eq!(read, "get seat");
}

#[test]
fn the_reader_stays_the_network_with_another_number_of_servers() {
    let mut student = Student::open("raft");

    student.page.apply(Command::SetOption {
        name: "replicas",
        value: "5".into(),
    });

    assert_eq!(student.page.run.player.config().servers, 5);
    assert_eq!(student.headline(), "You are the network, and time stands still.");
}

#[test]
fn a_wall_loses_the_messages_that_wait_on_its_links() {
    let mut student = chosen_value();

    student.play("cut Berlin | Tokyo");

    assert_eq!(student.waiting(), ["yes Lima->Berlin"]);
}

#[test]
fn a_rule_that_holds_messages_is_offered_for_removal() {
    let mut page = Page::open("local");
    page.act(Input::Hold(Pattern::default()));
    page.follow(ALICE_PUTS);

    let Suggestion::Release(text, pattern) = page.run.suggestion() else {
        panic!("{:?}", page.run.suggestion())
    };
    assert_eq!(text, "The network holds back each message.");

    page.act(Input::Release(pattern));
    assert_eq!(page.run.player.sim().hold_rules().count(), 0);
}

#[test]
fn the_keys_of_a_dead_shard_can_be_given_up() {
    let mut page = Page::open("sharded");
    page.act(Input::Crash(page.node("Lima")));

    choose(&mut page, "Lima", "give-up");
    page.wait(Span::from_secs(1));
    page.press(BOB_READS);

    let headline = page.run.caption().headline;
    assert!(headline.starts_with("Bob finds no value"), "{headline}");
}

#[test]
fn a_shard_map_that_passes_a_wall_names_its_messenger() {
    let mut page = Page::open("sharded");
    choose(&mut page, "Lima", "isolate");

    choose(&mut page, "Lima", "membership");
    page.apply(Command::SkipRounds);

    let reason = page.run.caption().reason;
    assert!(
        reason.contains("administrator") && reason.contains("no wall stops"),
        "{reason}"
    );
}

#[test]
fn a_request_for_a_server_that_has_left_names_the_outdated_map() {
    let mut page = Page::open("sharded");
    choose(&mut page, "Lima", "isolate");
    choose(&mut page, "Lima", "remove");
    page.wait(Span::from_secs(1));

    page.press(BOB_READS);

    let reason = page.run.caption().reason;
    assert!(reason.starts_with("Bob still uses shard map 1"), "{reason}");
}

#[test]
fn moves_that_a_change_of_options_makes_impossible_are_counted() {
    let mut student = chosen_value();

    student.page.apply(Command::SetOption {
        name: "replicas",
        value: "5".into(),
    });

    let remark = "This store has no counterpart for 4 moves of yours. Undo goes back.";
    assert_eq!(student.page.run.suggestion(), Suggestion::Remark(remark.into()));
}

#[test]
fn two_chosen_values_are_told_while_the_clock_runs() {
    let mut page = Page::open_published("small-paxos?save-accepted=off");
    page.run.preferences.stops_at_anomalies = false;
    page.apply(Command::SkipRounds);
    for name in ["Tokyo", "Lima"] {
        page.act(Input::Crash(page.node(name)));
        page.act(Input::Restart(page.node(name)));
    }
    page.act(Input::Crash(page.node("Berlin")));

    page.press(BOB_PUTS);

    let headline = page.run.caption().headline;
    assert!(headline.starts_with("Both `x=1` and"), "{headline}");
}
