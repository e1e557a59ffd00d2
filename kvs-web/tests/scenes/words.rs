//! The words at the top of a scene's frame, and the move that its stage marks.

use kvs_lesson::author::SimulatedReader;
use kvs_lesson::playthrough::SceneAction;
use kvs_lesson::scene_words::{Mood, SceneWords};
use kvs_sim::Input;

use super::{PUT, QUORUMS, R1, R2, R3, check_scene, open};

/// A task that is won by healing, whatever the store does with the two writes.
const MERGE: &str = r#"zoo replicated
setting values "Values" mv-register: "Keep both" lww: "Keep the later one" causal
cut R1 | R2 R3
C1: put x=1 -> R1 expect ok
C2: put x=2 -> R2 expect ok
run 1s
task "Heal the partition."
goal agree
done "Both writes survive."
done "One write is lost." if values=lww
heal
settle
"#;

/// A task that is won by a write, with or without a crash.
const CRASH: &str = r#"zoo raft
button C1: put x=1
run 1s
task "Write while a server is down."
goal C1 ok
goal S1 up
done "Two servers are enough."
done "S2 was not needed." if S2 down
done "S3 was not needed." if S3 down
C1: put x=1 expect ok
"#;

fn words(reader: &SimulatedReader) -> SceneWords {
    SceneWords::of_story(reader.playthrough(), &reader.player)
}

fn result(reader: &mut SimulatedReader) -> String {
    assert!(reader.watch(60_000, &mut |reader| reader.has_won()).unwrap());
    words(reader).headline
}

#[test]
fn a_hint_asks_for_a_setting_if_the_solution_needs_one() {
    let text = MERGE
        .replace("goal agree", "goal R1 x = 2")
        .replace("heal\n", "set values=lww\nheal\n");
    let mut reader = open(&text);

    reader.perform(SceneAction::Hint).unwrap();

    assert_eq!(reader.playthrough().hint(&reader.player).unwrap(), "Change a setting.");
    assert_eq!(reader.playthrough().next_step(&reader.player), None);
}

#[test]
fn a_result_is_that_of_the_readers_setting() {
    for (position, expected) in [
        (0, "Both writes survive."),
        (1, "One write is lost."),
        (2, "That works with your setting, too."),
    ] {
        let mut reader = open(MERGE);

        reader
            .perform(SceneAction::SetControl { control: 0, position })
            .unwrap();
        reader.wait(1_000).unwrap();
        reader.act(Input::HealAll).unwrap();

        assert_eq!(result(&mut reader), expected);
    }
}

#[test]
fn a_result_is_dated_once_the_reader_plays_on() {
    let mut reader = open(MERGE);
    reader.act(Input::HealAll).unwrap();
    result(&mut reader);
    assert_eq!(words(&reader).label, "✓ You did it.");

    reader.act(Input::Crash(R1)).unwrap();
    reader.wait(30_000).unwrap();
    assert_eq!(words(&reader).label, "✓ You did it. Before your last change:");
}

#[test]
fn a_result_is_that_of_the_readers_run() {
    for (crashed, expected) in [
        (None, "Two servers are enough."),
        (Some(R2), "S2 was not needed."),
        (Some(R3), "S3 was not needed."),
    ] {
        let mut reader = open(CRASH);

        if let Some(server) = crashed {
            reader.act(Input::Crash(server)).unwrap();
        }
        reader.perform(PUT).unwrap();

        assert_eq!(result(&mut reader), expected);
    }
}

#[test]
fn a_result_for_a_value_that_no_setting_offers_is_refused() {
    let mistake = check_scene(&MERGE.replace("if values=lww", "if values=lw")).unwrap_err();

    assert!(mistake.contains("a value that the `setting` offers"), "{mistake}");
}

#[test]
fn the_readers_request_plays_in_rounds_below_her_goal() {
    let mut reader = open(QUORUMS);
    let goal = words(&reader).headline;

    reader.perform(PUT).unwrap();
    reader.wait(500).unwrap();
    let during = words(&reader);
    reader.wait(20_000).unwrap();
    let after = words(&reader);

    assert_eq!(during.label, goal);
    assert_eq!(during.headline, "C1 sends x = 2 to R1.");
    assert_eq!((after.mood, after.headline), (Mood::Missed, goal));
}

#[test]
fn the_stage_marks_the_first_request_and_the_trick_only_after_a_hint() {
    let mut reader = open(QUORUMS);
    let options = |reader: &SimulatedReader| reader.playthrough().stage_options(&reader.player);

    let at_first = options(&reader);
    reader.perform(SceneAction::Hint).unwrap();
    let after_hint = options(&reader);

    assert_eq!(at_first.marked_button, Some(0));
    assert_eq!(after_hint.marked_button, None);
    let Some(Input::Cut(links)) = after_hint.marked_move else {
        panic!("the hint marks no cut");
    };
    assert!(links.directions().contains(&(R1, R3)));
    assert_eq!(words(&reader).reason, "Cut off R3.");
}
