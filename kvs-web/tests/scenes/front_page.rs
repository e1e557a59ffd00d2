//! The puzzle on the front page. Berlin has confirmed Alice's write, and its copies are still in flight. The reader
//! wins if Bob, who reads from Tokyo, misses the write.

use kvs_lesson::author::{FRAME_MS, SimulatedReader};
use kvs_lesson::playthrough::{Feedback, PassageState, SceneAction};
use kvs_process::process::NodeId;
use kvs_sim::{Input, Links};
use kvs_web::model::front;

const BERLIN: NodeId = NodeId(0);
const TOKYO: NodeId = NodeId(1);
const LIMA: NodeId = NodeId(2);
const BOB_READS: SceneAction = SceneAction::Press(0);

fn open_puzzle() -> SimulatedReader {
    SimulatedReader::new(front::puzzle(crate::library()).scene.unwrap()).unwrap()
}

/// Returns a reader who has watched the introduction, and then thought for five seconds.
fn hesitant_reader() -> SimulatedReader {
    let mut reader = open_puzzle();
    reader.watch_passages().unwrap();
    reader.wait(5_000).unwrap();
    reader
}

#[test]
fn time_stands_still_until_the_first_action() {
    let reader = hesitant_reader();

    assert!(reader.playthrough().waits_for_action(&reader.player));
}

#[test]
fn cutting_the_link_to_tokyo_wins() {
    let mut reader = hesitant_reader();

    reader.act(Input::Cut(Links::pair(BERLIN, TOKYO))).unwrap();
    reader.perform(BOB_READS).unwrap();

    assert!(reader.watch(12_000, &mut SimulatedReader::has_won).unwrap());
}

/// Returns the answer to the reader's cut of the link from Berlin to `other`.
fn feedback_on_cut(other: NodeId) -> Option<Feedback> {
    let mut reader = hesitant_reader();
    reader.act(Input::Cut(Links::pair(BERLIN, other))).unwrap();
    let mut has_feedback = |reader: &SimulatedReader| reader.playthrough().text_below().feedback.is_some();
    reader.watch(10_000, &mut has_feedback).unwrap();
    reader.playthrough().text_below().feedback.cloned()
}

#[test]
fn only_the_right_cut_is_acknowledged() {
    assert_eq!(feedback_on_cut(TOKYO), Some(Feedback::NextStep("let Bob read".into())));
    assert_eq!(
        feedback_on_cut(LIMA),
        Some(Feedback::DeadEnd(
            "Bob hasn't sent a request. Go back, or start over.".into()
        ))
    );
}

#[test]
fn cutting_the_link_to_lima_does_not_win() {
    let mut reader = hesitant_reader();

    reader.act(Input::Cut(Links::pair(BERLIN, LIMA))).unwrap();
    reader.perform(BOB_READS).unwrap();

    assert!(!reader.watch(10_000, &mut SimulatedReader::has_won).unwrap());
}

#[test]
fn with_reduced_motion_each_action_takes_one_frame() {
    let mut reader = open_puzzle();
    reader.wants_reduced_motion = true;
    reader.wait(FRAME_MS).unwrap();
    assert_eq!(reader.playthrough().state(), PassageState::ReadersTurn);

    reader.act(Input::Cut(Links::pair(BERLIN, TOKYO))).unwrap();
    reader.wait(FRAME_MS).unwrap();
    reader.perform(BOB_READS).unwrap();
    reader.wait(FRAME_MS).unwrap();

    assert!(reader.has_won());
    assert!(!reader.player.is_playing());
}
