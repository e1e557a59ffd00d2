//! A scene plays its author's run in passages, each of which ends at a caption (`say`) or a question (`ask`). The line
//! `fix` begins a second run with other options.

use kvs_lesson::author::{FRAME_MS, SimulatedReader};
use kvs_lesson::playthrough::{PassageState, SceneAction};
use kvs_lesson::scene_words::SceneWords;
use kvs_process::time::Time;
use kvs_sim::Input;

use super::{R1, open};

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

const WRONG_ANSWER: usize = 0;
const RIGHT_ANSWER: usize = 1;

fn play_next_passage(reader: &mut SimulatedReader) -> PassageState {
    reader.perform(SceneAction::Next).unwrap();
    reader.watch_passages().unwrap()
}

fn story_at_its_question() -> SimulatedReader {
    let mut reader = open(STORY);
    reader.watch_passages().unwrap();
    assert_eq!(play_next_passage(&mut reader), PassageState::Asking);
    reader
}

fn story_after_its_first_run() -> SimulatedReader {
    let mut reader = story_at_its_question();
    reader.perform(SceneAction::Answer(WRONG_ANSWER)).unwrap();
    assert_eq!(reader.watch_passages().unwrap(), PassageState::End);
    reader
}

#[test]
fn a_story_skips_the_setup_before_its_first_caption() {
    let reader = open(STORY);

    assert_ne!(reader.player.now(), Time::ZERO);
}

#[test]
fn a_passage_plays_up_to_the_next_caption_whatever_the_reader_does() {
    let mut reader = open(STORY);

    reader.act(Input::Crash(R1)).unwrap();

    assert_eq!(reader.watch_passages().unwrap(), PassageState::Waiting);
    assert_eq!(reader.player.inputs_done(), 2, "the first two puts");
}

#[test]
fn a_question_appears_before_the_read_that_answers_it() {
    let reader = story_at_its_question();

    let text = reader.playthrough().text_above();
    assert_eq!(text.caption, Some("Two."));
    assert_eq!(text.question, Some("What does C2 read?"));
    assert_eq!(reader.player.recording().inputs().len(), 4, "three puts and the cut");
}

#[test]
fn a_question_cannot_be_skipped() {
    let mut reader = story_at_its_question();

    assert_eq!(play_next_passage(&mut reader), PassageState::Asking);
}

#[test]
fn only_the_first_answer_counts() {
    let mut reader = story_at_its_question();

    reader.perform(SceneAction::Answer(WRONG_ANSWER)).unwrap();
    reader.perform(SceneAction::Answer(RIGHT_ANSWER)).unwrap();
    reader.watch_passages().unwrap();

    assert_eq!(reader.playthrough().text_below().chosen, Some(WRONG_ANSWER));
}

#[test]
fn answers_are_explained_only_after_the_outcome_has_played() {
    let mut reader = story_at_its_question();

    reader.perform(SceneAction::Answer(WRONG_ANSWER)).unwrap();
    assert!(!reader.playthrough().text_below().shows_explanations);

    reader.watch_passages().unwrap();
    assert!(reader.playthrough().text_below().shows_explanations);
}

#[test]
fn the_layout_reserves_room_for_the_words_of_a_caption() {
    let reader = open(STORY);

    let reserved = SceneWords::all_of(&reader.scene());

    let shown = SceneWords::of_story(reader.playthrough(), &reader.player);
    assert!(reserved.contains(&shown), "{shown:?} is not in {reserved:?}");
}

#[test]
fn an_action_after_the_end_of_a_run_starts_the_clock() {
    let mut reader = story_after_its_first_run();

    reader.act(Input::HealAll).unwrap();

    assert!(reader.player.is_playing());
}

#[test]
fn the_conclusion_appears_only_after_the_second_run() {
    let mut reader = story_after_its_first_run();
    assert_eq!(reader.playthrough().text_below().conclusion, None);

    assert_eq!(play_next_passage(&mut reader), PassageState::End);

    assert_eq!(reader.player.config().servers, 4);
    assert!(reader.playthrough().is_finished());
    assert_ne!(reader.playthrough().text_below().conclusion, None);
}

#[test]
fn a_schedule_without_texts_plays_once_from_its_first_input() {
    let mut reader = open(
        "zoo raft
         run 2s
         put x=1 expect ok",
    );

    assert_eq!(reader.playthrough().state(), PassageState::Playing);
    assert_eq!(reader.player.now(), Time::from_us(2_000_000));
    assert_eq!(reader.watch_passages().unwrap(), PassageState::End);
    assert!(!reader.player.is_playing());
    assert!(!reader.scene().has_stops());
}

const CRASH_TASK: &str = r#"zoo replicated
    task "Crash it."
    goal R1 down
    crash R1
    fix replicas=4
    say "More."
    run 1s"#;

fn win_crash_task() -> SimulatedReader {
    let mut reader = open(CRASH_TASK);
    reader.act(Input::Crash(R1)).unwrap();
    assert!(reader.watch(1_000, &mut SimulatedReader::has_won).unwrap());
    reader
}

fn watch_solution(reader: &mut SimulatedReader) {
    reader.perform(SceneAction::ShowMe).unwrap();
    reader.watch_passages().unwrap();
}

/// The book has a caption for each scene, which describes how the author's first run ends.
#[test]
fn the_books_caption_is_hidden_for_the_readers_own_solution() {
    let reader = win_crash_task();

    assert!(!reader.playthrough().may_show_book_caption());
}

#[test]
fn the_books_caption_is_shown_for_the_authors_solution_until_the_reader_acts() {
    let mut reader = win_crash_task();

    watch_solution(&mut reader);
    assert!(reader.playthrough().may_show_book_caption());

    reader.act(Input::Restart(R1)).unwrap();
    assert!(!reader.playthrough().may_show_book_caption());
}

#[test]
fn the_books_caption_is_hidden_in_the_second_run() {
    let mut reader = win_crash_task();
    watch_solution(&mut reader);

    assert_eq!(play_next_passage(&mut reader), PassageState::End);

    assert!(!reader.playthrough().may_show_book_caption());
}

const READING_TASK: &str = r#"zoo local
    show path
    button get x
    put x=1 expect ok
    task "Read."
    goal C1 1
    get x expect 1
    run 1s"#;

/// Plays the author's solution, and returns the indices of the steps through which the stage follows a request.
fn followed_steps(text: &str) -> Vec<usize> {
    let mut reader = open(text);
    reader.perform(SceneAction::ShowMe).unwrap();
    let mut steps = Vec::new();
    while reader.playthrough().state() == PassageState::Playing {
        reader.wait(FRAME_MS).unwrap();
        steps.extend(reader.player.followed().map(|followed| followed.round_index));
    }
    steps.dedup();
    steps
}

#[test]
fn show_path_ignores_the_request_of_the_setup() {
    let reader = open(READING_TASK);

    assert_eq!(reader.player.followed().map(|followed| followed.round_index), None);
}

#[test]
fn show_path_follows_the_request_of_the_solution() {
    // The request, the reply, and the conclusion.
    assert_eq!(followed_steps(READING_TASK), [0, 1, 2]);
}

#[test]
fn without_show_path_no_request_is_followed() {
    let steps = followed_steps(&READING_TASK.replace("show path", ""));

    assert!(steps.is_empty(), "{steps:?}");
}
