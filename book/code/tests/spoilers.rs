//! No chapter shows an answer before the reader has solved its scene, or has asked for it.

use kvs_interpreter::without_switches;
use kvs_lesson::workbench::Exercise;

use crate::pages::{SCENE, chapters, read};
use crate::scenes::{Checked, check_all, parse_scene, text_of};

const FOLD: &str = "<details class=\"answer\"><summary>Show the answer</summary>";
/// Shorter lines of code, such as `return false;`, give nothing away.
const TELLING_LENGTH: usize = 16;

/// Checks each scene that has a line with this keyword, given its name and its chapter's text above and below it.
/// Leaves out the exercises, which may repeat their chapter.
fn check_scenes(keyword: &str, check: fn(&str, &str, &str) -> Checked) {
    let mut results = Vec::new();
    for (_, text) in chapters() {
        for (start, _) in text.match_indices(SCENE) {
            let (above, rest) = text.split_at(start);
            let (name, _) = rest[SCENE.len()..].split_once(".kvs").unwrap();
            let (_, below) = rest.split_once("</kvs-zoo>").unwrap();
            let section = above.lines().rfind(|line| line.starts_with("# ") || line.starts_with("## ")).unwrap();
            if !section.ends_with("Exercises") && text_of(name).contains(&format!("\n{keyword} ")) {
                results.push(check(name, above, below).map_err(|problem| format!("{name}: {problem}")));
            }
        }
    }
    assert!(!results.is_empty(), "no scene has a {keyword}");
    let problems: Vec<String> = results.into_iter().filter_map(Result::err).collect();
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

fn first_line_with<'a>(beginnings: &[&str], text: &'a str) -> Option<&'a str> {
    text.lines().find(|line| beginnings.iter().any(|beginning| line.starts_with(beginning)))
}

/// Returns the code that a line of a chapter includes, as a workbench would show it.
fn included_by(line: &str) -> Option<String> {
    let (path, anchor) = line.strip_prefix("{{#include ")?.strip_suffix("}}")?.split_once(':')?;
    let file = read(path);
    let (_, rest) = file.split_once(&format!("// ANCHOR: {anchor}\n"))?;
    Some(without_switches(rest.split_once(&format!("// ANCHOR_END: {anchor}\n"))?.0))
}

/// Returns the lines of a hole's answer that are neither in the rest of its file nor in a wrong suggestion.
fn telling_lines(name: &str) -> Result<Vec<String>, String> {
    let scene = parse_scene(&text_of(name));
    let Exercise { hole, start, solution, .. } = Exercise::new(&scene).map_err(|error| error.to_string())?;
    let wrong = hole
        .suggestions
        .iter()
        .filter(|suggestion| !suggestion.answer.is_right)
        .map(|suggestion| suggestion.code.concat());
    let known: String = wrong.chain([start.text()]).collect();
    let lines = hole.suggestions[solution].code.iter().map(|line| line.trim().to_owned());
    Ok(lines.filter(|line| line.len() >= TELLING_LENGTH && !known.contains(line)).collect())
}

#[test]
fn each_hole_is_followed_by_its_folded_answer() {
    check_scenes("hole", |_, _, below| match first_line_with(&[FOLD, SCENE, "#", ">", "```"], below) {
        Some(FOLD) => Ok(()),
        other => Err(format!("it is followed by {other:?}")),
    });
}

#[test]
fn no_puzzle_is_followed_by_an_open_rule() {
    check_scenes("puzzle", |_, _, below| match first_line_with(&[FOLD, SCENE, "#", "> **Rule"], below) {
        Some(rule) if rule.starts_with('>') => Err(rule.into()),
        _ => Ok(()),
    });
}

#[test]
fn no_listing_above_a_hole_has_its_answer() {
    check_scenes("hole", |scene, above, _| {
        let printed: String = above.lines().filter_map(included_by).collect();
        match telling_lines(scene)?.into_iter().find(|line| printed.contains(line)) {
            Some(line) => Err(format!("its chapter has already printed `{line}`")),
            None => Ok(()),
        }
    });
}

#[test]
fn no_folded_answer_hides_a_scene_or_a_heading() {
    check_all(&chapters(), &|_, text| {
        text.split(FOLD).skip(1).try_for_each(|rest| match first_line_with(&["</details>", SCENE, "##"], rest) {
            Some("</details>") => Ok(()),
            other => Err(format!("an answer has {other:?}")),
        })
    });
}
