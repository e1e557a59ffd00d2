//! The settings and dials of a scene.

use kvs_lesson::author::{FRAME_MS, SimulatedReader};
use kvs_lesson::playthrough::{SceneAction, Success};
use kvs_process::process::NodeId;
use kvs_sim::{Input, Links};

use super::{QUORUMS, check_scene, open};

/// The buttons of [`QUORUMS`].
const PUT: usize = 0;
const GET: usize = 1;

fn cut_off_r3(reader: &mut SimulatedReader) {
    let wall = Links::Between(vec![vec![NodeId(0), NodeId(1)], vec![NodeId(2)]]);
    reader.act(Input::Cut(wall)).unwrap();
}

#[test]
fn a_setting_judges_the_goals_anew_and_again_keeps_it() {
    let mut reader = open(QUORUMS);
    assert!(reader.player.is_playing());
    assert_eq!(reader.playthrough().stage_options(&reader.player).notes.len(), 1);

    cut_off_r3(&mut reader);
    for button in [PUT, GET] {
        reader.perform(SceneAction::Press(button)).unwrap();
        reader.wait(5_000).unwrap();
    }
    assert!(reader.has_won());
    assert!(reader.player.is_playing());
    assert!(reader.playthrough().text_below().question.is_some());

    // Position 0 is a read quorum of 1, and position 1 a quorum of 2.
    for (position, has_won) in [(1, false), (0, true), (1, false)] {
        reader
            .perform(SceneAction::SetControl { control: 0, position })
            .unwrap();
        reader.wait(FRAME_MS).unwrap();

        assert_eq!(reader.has_won(), has_won, "position {position}");
    }

    reader.perform(SceneAction::Again).unwrap();
    assert_eq!(reader.playthrough().control_position(0, &reader.player), Some(1));
    assert_eq!(reader.player.inputs_done(), 1, "only the put of the setup is left");

    // The author's solution goes back to the author's setting.
    reader.perform(SceneAction::ShowMe).unwrap();
    reader.watch_passages().unwrap();
    reader.wait(1_000).unwrap();
    assert_eq!(reader.playthrough().success(), Some(Success::Author));
    assert_eq!(reader.playthrough().control_position(0, &reader.player), Some(0));
}

#[test]
fn a_setting_that_undoes_a_win_is_not_told_as_a_failure() {
    let mut reader = open(&QUORUMS.replace("goal linearizable broken", "goal C2 1"));
    cut_off_r3(&mut reader);
    reader.perform(SceneAction::Press(GET)).unwrap();
    assert!(reader.watch(5_000, &mut SimulatedReader::has_won).unwrap());

    reader
        .perform(SceneAction::SetControl {
            control: 0,
            position: 1,
        })
        .unwrap();
    let has_given_up = &mut |reader: &SimulatedReader| {
        reader
            .playthrough()
            .text_below()
            .miss
            .is_some_and(|miss| miss.contains("got"))
    };
    reader.watch(60_000, has_given_up).unwrap();
    let foot = reader.playthrough().text_below();
    assert!(foot.was_won);
    assert_eq!(foot.miss, Some("C2 got no answer."));
}

#[test]
fn a_solution_can_move_a_setting_and_a_dial_and_press_a_button_with_several_statements() {
    let text = r#"title "Controls"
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
    assert_eq!(check_scene(text), Ok(()));

    let mut reader = open(text);
    assert_eq!(reader.playthrough().control_position(1, &reader.player), Some(0));

    reader.perform(SceneAction::ShowMe).unwrap();
    reader.watch_passages().unwrap();
    assert_eq!(
        [0, 1].map(|control| reader.playthrough().control_position(control, &reader.player)),
        [Some(1), Some(1)]
    );
}

#[test]
fn a_dial_follows_the_clock_that_the_reader_turns_on_the_stage() {
    let dial = "dial \"Behind\" 0 to 3 by 1: clock R2 -{}s\nsetting";
    let mut reader = open(&QUORUMS.replace("setting", dial));

    for (offset_us, position) in [(-1_000_000, 1), (-1_800_000, 2), (500_000, 0)] {
        reader
            .act(Input::Clock {
                node: NodeId(1),
                offset_us,
            })
            .unwrap();
        assert_eq!(
            reader.playthrough().control_position(0, &reader.player),
            Some(position),
            "{offset_us} µs"
        );
    }
}
