//! What a scene shows while a reader works on its task. In the scene `QUORUMS`, the task is to cause a stale read.

use kvs_lesson::author::SimulatedReader;
use kvs_lesson::playthrough::{Feedback, Pane, SceneAction};
use kvs_process::store::Figure;

use super::{GET, QUORUMS, ROUNDS_MS, open, win_quorum_task};

const FIGURE: Pane = Pane::Figure(Figure::Time);

/// Returns the pane that is visible, given the tab that the reader has chosen.
fn front_pane(reader: &SimulatedReader, chosen: Option<Pane>) -> Pane {
    let shows_code = false;
    let panes = reader.playthrough().panes(Some(Figure::Time), shows_code);
    reader.playthrough().front_pane(&panes, chosen)
}

#[test]
fn a_task_begins_playing_with_its_note_on_the_stage() {
    let reader = open(QUORUMS);

    assert!(reader.player.is_playing());
    assert_eq!(reader.playthrough().stage_options(&reader.player).notes.len(), 1);
}

#[test]
fn a_win_shows_the_next_question_without_pausing() {
    let reader = win_quorum_task();

    assert!(
        reader.playthrough().text_below().question.is_some(),
        "no question is shown"
    );
    assert!(reader.player.is_playing());
}

#[test]
fn an_open_task_shows_the_stage_unless_the_reader_chooses_the_figure() {
    let reader = open(QUORUMS);

    assert_eq!(front_pane(&reader, None), Pane::Stage);
    assert_eq!(front_pane(&reader, Some(FIGURE)), FIGURE);
}

#[test]
fn a_finished_task_shows_a_figure_that_says_more_than_the_stage() {
    let mut reader = open(QUORUMS);

    reader.perform(SceneAction::ShowMe).unwrap();
    reader.perform(SceneAction::Next).unwrap();

    let versions = Pane::Figure(Figure::Versions);
    assert_eq!(
        reader.playthrough().front_pane(&[Pane::Stage, versions], None),
        versions
    );
    assert_eq!(front_pane(&reader, None), Pane::Stage);
}

#[test]
fn the_author_can_choose_the_first_view() {
    let with_figure = |line| open(&QUORUMS.replace("button C1", &format!("{line}\nbutton C1")));
    let story = |line| open(&format!("zoo raft\n{line}\nsay \"A write.\"\nput x=1 expect ok"));

    assert_eq!(front_pane(&with_figure("figure time first"), None), FIGURE);
    assert_eq!(front_pane(&story("figure time"), None), FIGURE);
    assert_eq!(front_pane(&story("figure time second"), None), Pane::Stage);
}

/// Opens the task with a first goal that always holds, and this second one. Lets a second pass.
fn task_with_goal(goal: &str) -> SimulatedReader {
    let mut reader = open(&QUORUMS.replace("goal linearizable broken", &format!("goal R1 up\ngoal {goal}")));
    reader.wait(1_000).unwrap();
    reader
}

/// The attempt is a read by the client C2, which finds `x = 1`.
#[track_caller]
fn assert_hint_only_after_a_failed_attempt(goal: &str, hint: &str) {
    let mut reader = task_with_goal(goal);
    assert_eq!(reader.playthrough().text_below().feedback, None, "before the attempt");

    reader.perform(GET).unwrap();
    reader.wait(ROUNDS_MS).unwrap();
    assert_eq!(
        reader.playthrough().text_below().feedback,
        Some(&Feedback::Miss(hint.into()))
    );

    reader.perform(SceneAction::ShowMe).unwrap();
    assert_eq!(reader.playthrough().text_below().feedback, None, "during the solution");
}

#[test]
fn a_hint_names_a_client_that_has_sent_nothing() {
    assert_hint_only_after_a_failed_attempt("C1 refused", "C1 hasn't sent a request.");
}

#[test]
fn a_hint_compares_a_reply_with_the_goal() {
    assert_hint_only_after_a_failed_attempt("C2 none", "C2 got “1”, but the goal is a read that returns no value.");
}

#[test]
fn a_hint_names_a_server_that_should_be_down() {
    assert_hint_only_after_a_failed_attempt("R2 down", "R2 is still running.");
}

#[test]
fn a_hint_compares_a_stored_value_with_the_goal() {
    assert_hint_only_after_a_failed_attempt("R1 x = 2", "R1 has `x = 1`, but the goal is `x = 2`.");
}

#[test]
fn a_hint_says_that_the_goal_needs_a_write() {
    assert_hint_only_after_a_failed_attempt(
        "C2 ok",
        "C2's last request was a read, but the goal is to end with a confirmed write.",
    );
}

#[test]
fn a_hint_says_that_a_guarantee_still_holds() {
    assert_hint_only_after_a_failed_attempt("durable broken", "No confirmed write has been lost so far.");
}
