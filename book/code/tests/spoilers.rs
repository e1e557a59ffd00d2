//! No chapter shows an answer before the reader has solved its scene, or has asked for it.
//!
//! In a scene with a hole, the reader writes a missing rule. In a puzzle, the reader breaks a store that lacks one.

use kvs_interpreter::without_switches;
use kvs_lesson::workbench::Exercise;

use crate::pages::{SCENE, chapters, read};
use crate::scenes::{parse_scene, text_of};

const FOLD: &str = "<details class=\"answer\"><summary>Show the answer</summary>";
const RULE: &str = "> **Rule";
/// Shorter lines of code, such as `return false;`, give nothing away.
const REVEALING_LENGTH: usize = 16;

/// A scene, with the text of its chapter around it.
struct Placement {
    scene: String,
    above: String,
    below: String,
}

/// Finds the scenes that have a line with this keyword. Leaves out the exercises, which may repeat their chapter.
fn placements_of(keyword: &str) -> Vec<Placement> {
    let mut placements = Vec::new();
    for (_, text) in chapters() {
        for (start, _) in text.match_indices(SCENE) {
            let (above, rest) = text.split_at(start);
            let (name, _) = rest[SCENE.len()..].split_once(".kvs").unwrap();
            let (_, below) = rest.split_once("</kvs-zoo>").unwrap();
            let section = above.lines().rfind(|line| line.starts_with("# ") || line.starts_with("## ")).unwrap();
            if !section.ends_with("Exercises") && text_of(name).contains(&format!("\n{keyword} ")) {
                placements.push(Placement { scene: name.into(), above: above.into(), below: below.into() });
            }
        }
    }
    assert!(!placements.is_empty(), "no scene has a {keyword}");
    placements
}

fn first_line_with<'a>(beginnings: &[&str], text: &'a str) -> Option<&'a str> {
    text.lines().find(|line| beginnings.iter().any(|beginning| line.starts_with(beginning)))
}

/// Returns the code that a line of a chapter includes, as a workbench would show it.
fn included_by(line: &str) -> Option<String> {
    let (path, anchor) = line.strip_prefix("{{#include ")?.strip_suffix("}}")?.split_once(':')?;
    let file = read(path);
    let (_, rest) = file.split_once(&format!("// ANCHOR: {anchor}\n"))?;
    let (code, _) = rest.split_once(&format!("// ANCHOR_END: {anchor}\n"))?;
    Some(without_switches(code))
}

/// Returns the lines of a hole's answer that are neither in the rest of its file nor in a wrong suggestion.
fn revealing_lines(name: &str) -> Vec<String> {
    let scene = parse_scene(&text_of(name));
    let Exercise { hole, start, solution, .. } = Exercise::new(&scene).expect(name);
    let wrong = hole
        .suggestions
        .iter()
        .filter(|suggestion| !suggestion.answer.is_right)
        .map(|suggestion| suggestion.code.concat());
    let known: String = wrong.chain([start.text()]).collect();
    let lines = hole.suggestions[solution].code.iter().map(|line| line.trim().to_owned());
    lines.filter(|line| line.len() >= REVEALING_LENGTH && !known.contains(line)).collect()
}

#[test]
fn each_hole_is_followed_by_its_folded_answer() {
    for Placement { scene, below, .. } in placements_of("hole") {
        let next_block = first_line_with(&[FOLD, SCENE, "#", ">", "```"], &below);

        assert_eq!(next_block, Some(FOLD), "{scene}");
    }
}

#[test]
fn no_puzzle_is_followed_by_an_unfolded_rule() {
    for Placement { scene, below, .. } in placements_of("puzzle") {
        let next_block = first_line_with(&[FOLD, SCENE, "#", RULE], &below).unwrap_or_default();

        assert!(!next_block.starts_with(RULE), "{scene} is followed by: {next_block}");
    }
}

#[test]
fn no_listing_above_a_hole_has_its_answer() {
    for Placement { scene, above, .. } in placements_of("hole") {
        let printed: String = above.lines().filter_map(included_by).collect();

        let spoiler = revealing_lines(&scene).into_iter().find(|line| printed.contains(line));

        assert_eq!(spoiler, None, "{scene}");
    }
}

#[test]
fn folded_answer_ends_before_the_next_scene_or_heading() {
    let mut folds = 0;
    for (file, text) in chapters() {
        for rest in text.split(FOLD).skip(1) {
            folds += 1;
            assert_eq!(first_line_with(&["</details>", SCENE, "##"], rest), Some("</details>"), "{file}");
        }
    }
    assert!(folds > 0, "no chapter has a folded answer");
}
