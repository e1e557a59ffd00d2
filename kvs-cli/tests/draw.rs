//! `kvs draw` turns a schedule into a picture.

use crate::program::{CommandExt, Printed, assert_contains, assert_lacks, kvs};

/// In a picture, R1 is called Berlin and R3 is called Lima. The line `fix` begins the second part.
const STORY: &str = r#"figure time
hide R3
say "First step."
C1: put x=1 -> R1  expect ok
note R1 "early"
say "Second step."
run 1s
note R2 "late"
fix values=lww
C1: put x=fixed -> R1  expect ok
"#;

fn draw(options: &str, schedule: &str) -> String {
    kvs(&format!("draw - {options}")).input(schedule).exits_with(0).stdout
}

#[test]
fn stage_at_the_end_shows_only_the_visible_servers_and_the_last_note() {
    let stage = draw("--show stage --at end", STORY);
    assert_contains(&stage, ">Berlin<");
    assert_contains(&stage, ">late<");
    assert_lacks(&stage, ">Lima<");
    assert_lacks(&stage, ">early<");
    assert_lacks(&stage, "data-figure=\"time\"");
}

#[test]
fn default_picture_is_the_figure_of_the_schedule() {
    let figure = draw("--width 375", STORY);
    assert_contains(&figure, "viewBox=\"0 0 375 ");
    assert_contains(&figure, "data-figure=\"time\"");
    assert_lacks(&figure, "class=\"cluster");
}

#[test]
fn stage_and_figure_can_be_combined() {
    let both = draw("--show stage,time", STORY);
    assert_contains(&both, "class=\"cluster");
    assert_contains(&both, "data-figure=\"time\"");
}

#[test]
fn moment_can_be_chosen() {
    assert_lacks(&draw("--show stage --at 500ms", STORY), ">late<");
}

#[test]
fn part_can_be_chosen() {
    assert_contains(&draw("--part 2", STORY), "x=fixed");
    assert_lacks(&draw("", STORY), "x=fixed");
}

#[test]
fn stage_is_drawn_step_by_step() {
    let steps = draw("--show stage --steps", STORY);
    let places = [">First step.<", ">early<", ">Second step.<", ">late<"].map(|text| steps.find(text).expect(text));
    assert!(places.is_sorted(), "out of order: {places:?}");
}

#[test]
fn only_the_stage_has_steps_by_default() {
    // The stage shows only the present, and the diagram the whole story.
    assert_eq!(draw("--show stage", STORY), draw("--show stage --steps", STORY));
    assert_lacks(&draw("", STORY), ">First step.<");
}

#[test]
fn wrong_schedule_gives_no_picture() {
    let Printed { stdout, stderr } = kvs("draw -").input("get x expect 1").exits_with(1);

    assert_eq!(stdout, "");
    assert!(stderr.contains("line 1: expected 1, found none"), "{stderr}");
}

#[test]
fn missing_part_is_refused() {
    kvs("draw - --part 2").input("run 1s").exits_with(2);
}

#[test]
fn control_characters_are_drawn_as_escapes() {
    for (code_point, character) in [("1", '\u{1}'), ("1b", '\u{1b}'), ("ffff", '\u{ffff}')] {
        let schedule = format!("zoo gossip replicas=2\nput k=\"a\\u{{{code_point}}}b\"\nrun 200ms\n");

        let svg = draw("--show stage,time", &schedule);

        assert!(!svg.contains(character), "{svg}");
        assert!(svg.contains(&format!("a\\u{{{code_point}}}b")), "{svg}");
    }
}
