//! Hints and praise follow from where the reader is.

use kvs_lesson::author::SimulatedReader;
use kvs_lesson::playthrough::SceneAction;
use kvs_lesson::scene_words::Mood;

use super::{at_task, at_task_of, play, two_buttons, words};

const FRONT_PAGE: &str = include_str!("../../../../kvs-web/src/model/front/puzzle.kvs");
const DEAD_END: &str = "The usual way won't work now. Go back, or start over.";

fn hint(reader: &mut SimulatedReader) -> String {
    assert!(reader.playthrough().has_hint());
    reader.perform(SceneAction::Hint).unwrap();
    words(reader).reason
}

#[test]
fn a_cut_after_the_copy_has_arrived_is_not_praised() {
    let mut reader = at_task_of(FRONT_PAGE);

    play(&mut reader, "Bob: get meet -> Tokyo; cut Berlin | Tokyo");

    assert_eq!(words(&reader).mood, Mood::Missed);
    assert_eq!(words(&reader).label, "The usual way won't work now.");
}

#[test]
fn a_hint_says_to_start_over_once_the_seat_is_sold_for_good() {
    let mut reader = at_task("paxos/sold_twice");

    play(&mut reader, "Alice: put seat=Alice -> Berlin; Bob: put seat=Bob -> Tokyo");

    assert_eq!(hint(&mut reader), DEAD_END);
}

#[test]
fn a_hint_says_to_wait_where_the_solution_does() {
    let mut reader = at_task_of(&two_buttons(
        r#"task "Crash Berlin after Alice's write, and let Bob still read it."
        goal Bob 1
        Alice: put x=1 -> Berlin  expect ok
        run 2s
        crash Berlin
        Bob: get x -> Tokyo  expect 1"#,
    ));
    reader.wants_reduced_motion = true;

    reader.perform(SceneAction::Press(0)).unwrap();
    reader.wait(1_000).unwrap();

    assert_eq!(hint(&mut reader), "Let the run play on.");
}

#[test]
fn a_hint_names_the_button_after_a_wrong_move() {
    let mut reader = at_task("one_server/lost_reply");

    play(&mut reader, "Alice: put city=Rome");

    assert_eq!(hint(&mut reader), "Press “Lose the next reply”.");
}

#[test]
fn a_hint_asks_to_repair_a_fault_that_is_in_the_way() {
    let mut reader = at_task("five-stores/new_leader");

    play(&mut reader, "crash Tokyo; crash Berlin");

    assert_eq!(hint(&mut reader), "Restart Berlin.");
}

#[test]
fn a_hint_skips_a_partition_that_the_reader_has_made_link_by_link() {
    let mut reader = at_task("stale_read");

    play(&mut reader, "cut Berlin | Tokyo; cut Berlin | Lima");

    assert_eq!(hint(&mut reader), "Let Alice put 25.");
}

#[test]
fn a_paused_run_does_not_fall_back_to_the_words_before_the_readers_moves() {
    let mut reader = at_task("chosen_value_survives");
    reader.wants_reduced_motion = true;

    play(&mut reader, "crash Berlin; crash Oslo");

    assert!(!reader.has_won());
    assert_eq!(words(&reader).reason, "Now let the run play on.");
}

#[test]
fn a_hint_does_not_repeat_a_step_that_still_counts() {
    let mut reader = at_task("lock_granted_twice");

    play(&mut reader, "cut Berlin | Tokyo; Alice: put lock=Alice -> Berlin; crash Lima; Bob: put lock=Bob -> Tokyo");
    play(&mut reader, "cut Tokyo | Lima; Alice: put lock=Alice -> Berlin");

    assert_eq!(hint(&mut reader), "Press Bob's button “take the lock”.");
}

#[test]
fn without_motion_a_click_leaves_a_client_time_to_retry() {
    let mut reader = at_task("one_server/forgotten_ids");
    reader.wants_reduced_motion = true;

    reader.perform(SceneAction::Press(0)).unwrap();
    reader.wait(1_000).unwrap();

    assert_eq!(hint(&mut reader), "Heal the wall.");
}
