//! `kvs draw` turns a schedule into a picture.

use crate::program::{CommandExt, Printed, kvs};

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
fn picture_has_the_direction_and_the_names_of_the_page() {
    let stage = draw("--show stage --at end", STORY);
    assert!(stage.contains(">Berlin<"));
    assert!(stage.contains(">late<"));
    assert!(!stage.contains(">Lima<"));
    assert!(!stage.contains(">early<"));
    assert!(!stage.contains("data-figure=\"time\""));
}

#[test]
fn default_picture_is_the_figure_of_the_schedule() {
    let figure = draw("--width 375", STORY);
    assert!(figure.contains("viewBox=\"0 0 375 "));
    assert!(figure.contains("data-figure=\"time\""));
    assert!(!figure.contains("class=\"cluster"));
}

#[test]
fn stage_and_figure_can_be_combined() {
    let both = draw("--show stage,time", STORY);
    assert!(both.contains("class=\"cluster"));
    assert!(both.contains("data-figure=\"time\""));
}

#[test]
fn moments_and_parts_can_be_chosen() {
    assert!(!draw("--show stage --at 500ms", STORY).contains(">late<"));
    assert!(draw("--part 2", STORY).contains("x=fixed"));
    assert!(!draw("", STORY).contains("x=fixed"));
}

#[test]
fn stage_is_drawn_step_by_step() {
    let steps = draw("--show stage --steps", STORY);
    let places = [">First step.<", ">early<", ">Second step.<", ">late<"].map(|text| steps.find(text).expect(text));
    assert!(places.is_sorted());
    // The stage shows only the present, and the diagram the whole story.
    assert_eq!(draw("--show stage", STORY), steps);
    assert!(!draw("", STORY).contains(">First step.<"));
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
