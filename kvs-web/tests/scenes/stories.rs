//! How the author's run is played and told.

use kvs_lesson::author::{FRAME_MS, SimulatedReader};
use kvs_lesson::playthrough::{PassageState, SceneAction, reserved_texts_above};
use kvs_process::process::NodeId;
use kvs_process::time::Time;
use kvs_sim::Input;

use super::open;

const STORY: &str = r#"title "Story"
rule "Reads can be stale."
zoo replicated
put x=0 expect ok
settle
say "One."
put x=1 -> R1 expect ok
settle
say "Two."
isolate R1
put x=2 -> R1 expect ok
ask "What does C2 read?"
wrong "2": "No."
right "1": "Yes."
C2: get x -> R3 expect 1
fix replicas=4
say "Three."
run 1s
"#;

#[test]
fn a_story_stops_before_captions_and_at_questions_and_shows_nothing_early() {
    let mut reader = open(STORY);
    assert!(reader.player.now() > Time::ZERO, "the set-up is over");

    // The story ignores the crash, and stops before the second caption.
    reader.act(Input::Crash(NodeId(0))).unwrap();
    assert_eq!(reader.watch_passages().unwrap(), PassageState::Waiting);
    assert_eq!(reader.player.inputs_done(), 2, "the first two puts");

    // It stops again at the question.
    reader.perform(SceneAction::Next).unwrap();
    assert_eq!(reader.watch_passages().unwrap(), PassageState::Asking);
    assert_eq!(reader.player.recording().inputs().len(), 4, "three puts and the cut");
    let head = reader.playthrough().text_above();
    assert_eq!(head.caption, Some("Two."));
    assert_eq!(head.question, Some("What does C2 read?"));

    // The question can't be skipped, and only the first answer counts.
    reader.perform(SceneAction::Next).unwrap();
    reader.perform(SceneAction::Answer(0)).unwrap();
    reader.perform(SceneAction::Answer(1)).unwrap();
    assert!(
        !reader.playthrough().text_below().shows_explanations,
        "the outcome plays first"
    );
    assert_eq!(reader.watch_passages().unwrap(), PassageState::End);
    let foot = reader.playthrough().text_below();
    assert_eq!(foot.chosen, Some(0));
    assert!(foot.shows_explanations);
    assert_eq!(foot.conclusion, None);
    assert!(reserved_texts_above(&reader.scene()).contains(&reader.playthrough().text_above()));

    // The conclusion only comes after the part with the fix.
    reader.act(Input::HealAll).unwrap();
    assert!(reader.player.is_playing(), "an action starts the clock");
    reader.perform(SceneAction::Next).unwrap();
    assert_eq!(reader.watch_passages().unwrap(), PassageState::End);
    assert_eq!(reader.player.config().servers, 4);
    assert!(reader.playthrough().is_finished());
    assert!(reader.playthrough().text_below().conclusion.is_some());
}

#[test]
fn a_schedule_without_texts_plays_once_from_its_first_input() {
    let mut reader = open("zoo raft\nrun 2s\nput x=1 expect ok");

    assert_eq!(reader.playthrough().state(), PassageState::Playing);
    assert_eq!(reader.player.now(), Time::from_us(2_000_000));
    assert_eq!(reader.watch_passages().unwrap(), PassageState::End);
    assert!(!reader.player.is_playing());
    assert!(!reader.scene().has_stops());
}

#[test]
fn the_caption_fits_only_the_first_run_of_the_author() {
    let mut reader =
        open("zoo replicated\ntask \"Crash it.\"\ngoal R1 down\ncrash R1\nfix replicas=4\nsay \"More.\"\nrun 1s");
    reader.act(Input::Crash(NodeId(0))).unwrap();
    assert!(reader.watch(1_000, &mut SimulatedReader::has_won).unwrap());
    assert!(!reader.playthrough().may_show_book_caption());

    reader.perform(SceneAction::ShowMe).unwrap();
    reader.watch_passages().unwrap();
    assert!(reader.playthrough().may_show_book_caption());

    reader.act(Input::Restart(NodeId(0))).unwrap();
    assert!(!reader.playthrough().may_show_book_caption());

    reader.perform(SceneAction::Next).unwrap();
    assert_eq!(reader.watch_passages().unwrap(), PassageState::End);
    assert!(!reader.playthrough().may_show_book_caption());
}

const READING_TASK: &str =
    "zoo local\nshow path\nbutton get x\nput x=1 expect ok\ntask \"Read.\"\ngoal C1 1\nget x expect 1\nrun 1s";

fn positions_in_solution(text: &str) -> Vec<usize> {
    let mut reader = open(text);
    assert!(reader.player.followed().is_none());
    reader.perform(SceneAction::ShowMe).unwrap();
    let mut positions = Vec::new();
    while reader.playthrough().state() == PassageState::Playing {
        reader.wait(FRAME_MS).unwrap();
        positions.extend(reader.player.followed().map(|followed| followed.step_index));
    }
    positions.dedup();
    positions
}

#[test]
fn show_path_follows_the_authors_request_and_not_that_of_the_setup() {
    // The request, the reply, and the conclusion.
    assert_eq!(positions_in_solution(READING_TASK), [0, 1, 2]);
}

#[test]
fn without_show_path_no_request_is_followed() {
    assert_eq!(
        positions_in_solution(&READING_TASK.replace("show path\n", "")),
        [0_usize; 0]
    );
}
