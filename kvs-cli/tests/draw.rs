//! `kvs draw` turns a schedule into a picture. The stage shows the cluster at one moment, and a figure, such as the
//! time diagram, shows the whole run.

use crate::program::{CommandExt, ERROR, FAILURE, Printed, SUCCESS, assert_contains, assert_lacks, folder_with, kvs};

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
    kvs(&format!("draw - {options}"))
        .input(schedule)
        .exits_with(SUCCESS)
        .stdout
        .replace(" </text>", "</text>")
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
    let figure = draw("", STORY);

    assert_contains(&figure, "data-figure=\"time\"");
    assert_lacks(&figure, "class=\"cluster");
}

#[test]
fn picture_has_the_requested_width() {
    assert_contains(&draw("--width 375", STORY), "viewBox=\"0 0 375 ");
}

#[test]
fn stage_and_figure_can_be_combined() {
    let both = draw("--show stage,time", STORY);

    assert_contains(&both, "class=\"cluster");
    assert_contains(&both, "data-figure=\"time\"");
}

#[test]
fn stage_at_an_earlier_moment_omits_later_notes() {
    assert_lacks(&draw("--show stage --at 500ms", STORY), ">late<");
}

#[test]
fn second_part_is_drawn_only_on_request() {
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
fn failed_expectation_gives_no_picture() {
    let Printed { stdout, stderr } = kvs("draw -").input("get x expect 1").exits_with(FAILURE);

    assert_eq!(stdout, "");
    assert_contains(&stderr, "line 1: expected 1, found none");
}

#[test]
fn missing_part_is_refused() {
    let errors = kvs("draw - --part 2").input("run 1s").exits_with(ERROR).stderr;

    assert_contains(&errors, "there is no part 2");
}

#[test]
fn control_characters_are_drawn_as_escapes() {
    for character in ['\u{1}', '\u{1b}', '\u{ffff}'] {
        let escaped = format!("a{}b", character.escape_unicode());
        let schedule = format!(
            r#"zoo gossip replicas=2
               put k="{escaped}"
               run 200ms"#
        );

        let svg = draw("--show stage,time", &schedule);

        assert!(!svg.contains(character), "{character:?} in {svg}");
        assert_contains(&svg, &escaped);
    }
}

#[test]
fn scene_of_the_book_is_drawn_outside_the_repository() {
    let folder = folder_with(&[("a.kvs", include_str!("../../book/src/scenes/raft/two_votes.kvs"))]);

    let svg = kvs("draw a.kvs").current_dir(&folder).exits_with(SUCCESS).stdout;

    assert_contains(&svg, "<svg");
}
