//! Mutation testing of the holes: each small change of the book's answer fails, unless `near_misses.txt` says why it
//! is right.
//!
//! A new one that passes is either right, and gets a line there, or it needs an attack. `KVS_SCENES=raft/` selects
//! holes, and `KVS_EFFORT=long` tries all of them.

use std::collections::BTreeSet;

use kvs_lesson::workbench::TestVerdict;

use crate::effort::effort;
use crate::scenes::{check_all, scenes_with};
use crate::workbench::Page;

/// The random runs after a difference.
const RUNS: u32 = 60;

/// Words of the code, each with what a reader might write instead.
const SLIPS: [(&str, &[&str]); 24] = [
    (" < ", &[" <= ", " > ", " != "]),
    (" <= ", &[" < ", " >= ", " == "]),
    (" > ", &[" >= ", " < ", " != "]),
    (" >= ", &[" > ", " == "]),
    (" == ", &[" <= ", " >= ", " != "]),
    (" != ", &[" < ", " > ", " == "]),
    (" && ", &[" || ", " && true || ", " || true && "]),
    (" || ", &[" && ", " && false || ", " || false && "]),
    (" + 1", &["", " + 2"]),
    (" += 1", &[" += 2", " = 1"]),
    (" / 2", &[" / 3"]),
    (" + ", &[" - "]),
    (".max(", &[".min("]),
    (".max_by_key(", &[".min_by_key("]),
    (".is_some()", &[".is_none()"]),
    (".is_empty()", &[".len() == 1"]),
    ("!", &[""]),
    ("true", &["false"]),
    (".durably()", &[""]),
    ("while ", &["if "]),
    (".term", &[".length"]),
    (".stored", &[".guessed"]),
    ("(1)", &["(0)", "(2)"]),
    ("majority(cx)", &["majority(cx) - 1", "majority(cx) + 1", "2"]),
];

/// Returns the texts that differ from an answer in one word, or that lack one of its statements.
fn mutants(lines: &[String]) -> BTreeSet<String> {
    let code: Vec<&str> = lines.iter().map(|line| line.trim()).filter(|line| !line.starts_with("//")).collect();
    let whole = code.join(" ");
    let mut mutants = BTreeSet::new();
    for (word, slips) in SLIPS {
        for (start, _) in whole.match_indices(word) {
            let rest = &whole[start + word.len()..];
            mutants.extend(slips.iter().map(|slip| [&whole[..start], slip, rest].concat()));
        }
    }
    for index in (0..code.len()).filter(|&index| code[index].ends_with(';')) {
        mutants.insert([&code[..index], &code[index + 1..]].concat().join(" "));
    }
    mutants
}

/// Returns the lines that `near_misses.txt` has for a hole.
fn right_changes(name: &str) -> Vec<&'static str> {
    let text = include_str!("near_misses.txt");
    let section = text.split(&format!("[{}]\n", name.trim_end_matches(".kvs"))).nth(1).unwrap_or_default();
    let lines = section.lines().take_while(|line| !line.is_empty());
    lines.filter(|line| !line.starts_with('#')).collect()
}

#[test]
fn each_small_change_of_an_answer_fails_unless_it_is_right() {
    let mut holes = scenes_with("hole");
    holes.retain(|(name, _)| effort(name.contains("who_wins"), true));
    check_all(&holes, &|name, _| {
        let mut page = Page::open(name);
        let exercise = page.bench.exercise();
        let right = right_changes(name);
        let mut problems = Vec::new();
        for code in mutants(&exercise.hole.suggestions[exercise.solution].code) {
            let fails = match page.write(&code).test(RUNS) {
                // It isn't valid Rust.
                TestVerdict::Error(_) => continue,
                TestVerdict::Fails(_) => true,
                TestVerdict::Judged(judgment) => judgment.counterexample.is_some(),
                TestVerdict::Differs(_) | TestVerdict::MatchesReference(_) => false,
            };
            let is_right = right.iter().any(|words| if *words == ";" { code.is_empty() } else { code.contains(words) });
            match (fails, is_right) {
                (true, true) => problems.push(format!("this is right, but fails: {code}")),
                (false, false) => problems.push(format!("this passes: {code}")),
                _ => {}
            }
        }
        if problems.is_empty() { Ok(()) } else { Err(problems.join("\n")) }
    });
}
