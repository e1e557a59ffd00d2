//! Mutation testing of the holes, the gaps in a store's code that the reader fills in: each small change of the book's
//! answer fails, unless `near_misses.txt` says why it is right.
//!
//! A new mutant that passes is either right, and gets a line there, or it needs a scene that breaks it.
//! `KVS_SCENES=raft/` selects holes, and `KVS_EFFORT=long` tries all of them.

use std::collections::BTreeSet;

use kvs_lesson::workbench::TestVerdict;

use crate::effort::effort;
use crate::scenes::{assert_book_has, scenes_with};
use crate::workbench::Page;

/// The number of random runs for a mutant that acts differently from the book's answer.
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

/// Whether `near_misses.txt` lists a mutant for this hole. A line has a part of the code, or `;` for no code at all.
fn is_listed_as_right(name: &str, code: &str) -> bool {
    let text = include_str!("near_misses.txt");
    let section = text.split(&format!("[{}]\n", name.trim_end_matches(".kvs"))).nth(1).unwrap_or_default();
    let lines = section.lines().take_while(|line| !line.is_empty());
    let mut entries = lines.filter(|line| !line.starts_with('#'));
    entries.any(|entry| if entry == ";" { code.is_empty() } else { code.contains(entry) })
}

/// Whether the page accepts some code. `None` if it isn't valid Rust.
fn passes(page: &mut Page, code: &str) -> Option<bool> {
    match page.write(code).test_with_search(RUNS) {
        TestVerdict::Error(_) => None,
        TestVerdict::Fails(_) => Some(false),
        TestVerdict::Judged(lattice) => Some(lattice.counterexample.is_none()),
        TestVerdict::Differs(_) | TestVerdict::MatchesReference(_) => Some(true),
    }
}

#[test]
fn each_small_change_of_an_answer_fails_unless_it_is_right() {
    let name_filter = effort("who_wins", "");
    let mut holes = scenes_with("hole");
    holes.retain(|(name, _)| name.contains(name_filter));
    assert_book_has(&holes, "hole to mutate");

    let mut surprises = Vec::new();
    for (name, _) in holes {
        let mut page = Page::open(&name);
        let exercise = page.bench.exercise();
        for code in mutants(&exercise.hole.suggestions[exercise.solution].code) {
            let Some(has_passed) = passes(&mut page, &code) else { continue };
            if has_passed != is_listed_as_right(&name, &code) {
                let outcome = if has_passed { "passes" } else { "is right, but fails" };
                surprises.push(format!("{name}: this {outcome}: {code}"));
            }
        }
    }

    assert!(surprises.is_empty(), "{}", surprises.join("\n"));
}
