//! The controls of a scene: a setting changes an option of the store, and a dial is a slider that applies a statement.
//! In the scene `QUORUMS`, the task is a stale read, which needs a read quorum of 1.

use kvs_lesson::author::{FRAME_MS, SimulatedReader};
use kvs_lesson::playthrough::{Feedback, SceneAction, Success};
use kvs_sim::Input;

use super::{GET, PUT, QUORUMS, R2, ROUNDS_MS, check_scene, cut_off_r3, open, win_quorum_task};

// Controls are numbered in the order of their lines, and their positions from 0.
const SETTING: usize = 0;
const DIAL: usize = 1;
const QUORUM_OF_ONE: usize = 0;
const QUORUM_OF_TWO: usize = 1;

/// The solution, below the goal, uses a dial, a button with two statements, and a setting.
const ALL_CONTROLS: &str = r#"title "Controls"
zoo abd read-quorum=1 read-writes-back=off
setting read-quorum "R" 1 to 3
dial "Clock" 0 to 200 by 100: clock R2 {}ms
button "Reboot" crash R1; restart R1
isolate R3
put x=1 -> R1 expect ok
heal
C2: get x -> R3 expect none
task "Make C2 find it."
goal C2 1
clock R2 100ms
crash R1
restart R1
set read-quorum=2
expect C2 1"#;

fn set_read_quorum(reader: &mut SimulatedReader, position: usize) {
    reader
        .perform(SceneAction::SetControl {
            control: SETTING,
            position,
        })
        .unwrap();
    reader.wait(FRAME_MS).unwrap();
}

fn position_of(reader: &SimulatedReader, control: usize) -> Option<usize> {
    reader.playthrough().control_position(control, &reader.player)
}

#[test]
fn each_change_of_a_setting_decides_anew_whether_the_task_is_won() {
    let mut reader = win_quorum_task();

    set_read_quorum(&mut reader, QUORUM_OF_TWO);
    assert!(!reader.has_won());

    set_read_quorum(&mut reader, QUORUM_OF_ONE);
    assert!(reader.has_won());

    set_read_quorum(&mut reader, QUORUM_OF_TWO);
    assert!(!reader.has_won());
}

#[test]
fn restarting_a_task_keeps_the_readers_setting() {
    let mut reader = win_quorum_task();
    set_read_quorum(&mut reader, QUORUM_OF_TWO);

    reader.perform(SceneAction::Again).unwrap();

    assert_eq!(position_of(&reader, SETTING), Some(QUORUM_OF_TWO));
    assert_eq!(reader.player.inputs_done(), 1, "only the put of the setup is left");
}

#[test]
fn showing_the_solution_restores_the_authors_setting() {
    let mut reader = win_quorum_task();
    set_read_quorum(&mut reader, QUORUM_OF_TWO);
    reader.perform(SceneAction::Again).unwrap();

    reader.perform(SceneAction::ShowMe).unwrap();
    reader.watch_passages().unwrap();
    reader.wait(1_000).unwrap();

    assert_eq!(reader.playthrough().success(), Some(Success::Author));
    assert_eq!(position_of(&reader, SETTING), Some(QUORUM_OF_ONE));
}

fn shows_outcome_of_request(reader: &SimulatedReader) -> bool {
    matches!(reader.playthrough().text_below().feedback, Some(Feedback::Miss(text)) if text.contains("got"))
}

#[test]
fn a_win_is_remembered_after_a_setting_has_undone_it() {
    let mut reader = open(&QUORUMS.replace("goal linearizable broken", "goal C2 1"));
    cut_off_r3(&mut reader);
    reader.perform(PUT).unwrap();
    reader.wait(ROUNDS_MS).unwrap();
    reader.perform(GET).unwrap();
    assert!(reader.watch(ROUNDS_MS, &mut SimulatedReader::has_won).unwrap());

    set_read_quorum(&mut reader, QUORUM_OF_TWO);
    reader.watch(60_000, &mut shows_outcome_of_request).unwrap();

    let text = reader.playthrough().text_below();
    assert!(text.was_won);
    assert_eq!(text.feedback, Some(&Feedback::Miss("C2 got no answer.".into())));
}

#[test]
fn a_solution_may_use_every_kind_of_control() {
    assert_eq!(check_scene(ALL_CONTROLS), Ok(()));
}

#[test]
fn showing_the_solution_moves_the_controls_that_it_uses() {
    let mut reader = open(ALL_CONTROLS);
    assert_eq!(position_of(&reader, DIAL), Some(0));

    reader.perform(SceneAction::ShowMe).unwrap();
    reader.watch_passages().unwrap();

    assert_eq!(position_of(&reader, SETTING), Some(QUORUM_OF_TWO));
    assert_eq!(position_of(&reader, DIAL), Some(1), "one step of 100 ms");
}

#[test]
fn a_dial_moves_to_the_position_nearest_to_a_clock_that_the_reader_has_set() {
    let dial = r#"dial "Behind" 0 to 3 by 1: clock R2 -{}s"#;
    let mut reader = open(&QUORUMS.replace("1 to 3", &format!("1 to 3\n{dial}")));

    for (offset_us, seconds_behind) in [(-1_000_000, 1), (-1_800_000, 2), (500_000, 0)] {
        reader.act(Input::Clock { node: R2, offset_us }).unwrap();

        assert_eq!(position_of(&reader, DIAL), Some(seconds_behind), "{offset_us} µs");
    }
}
