//! A scene with a listing shows a store's code, and lets the reader search for a run that breaks it. That search must
//! soon succeed. Comments in the scene can say otherwise, or more:
//!
//! - `# passes` says that the search doesn't break the store.
//! - `# breaks: election safety` names the invariant or guarantee that the search finds broken in that store.

use std::fs;
use std::path::Path;

use kvs_lesson::author::SimulatedReader;
use kvs_lesson::playthrough::SearchState;
use kvs_lesson::work::SCENE_SEARCH_RUNS;

use super::{Checked, ROOT, RUNS_TO_FAIL, experiment_of, line_after, open, search, server_scenes_with, text_of};
use crate::effort::effort;
use crate::sweep::sweep;

/// Returns a scene whose listing has switches in place of its hole, the gap that the reader fills in.
fn without_hole(text: &str) -> String {
    let words = ["hole ", "fold ", "suggestion ", "also ", "carry ", "servers ", "|"];
    let is_of_hole = |line: &&str| words.iter().any(|word| line.starts_with(word));
    text.split_inclusive('\n').filter(|line| !is_of_hole(line)).collect()
}

/// Returns a scene that lists only functions. Structs need a hole.
fn without_structs(text: &str) -> String {
    let listing = line_after(text, "listing ").expect("a listing");
    let words: Vec<&str> = listing.split(' ').filter(|word| !word.starts_with(char::is_uppercase)).collect();
    text.replace(listing, &words.join(" "))
}

/// Reads the source file itself, because `kvs scenes` has only the texts that a reader can edit.
fn check_listed_functions_exist(reader: &SimulatedReader) -> Checked {
    let listing = reader.scene().header.listing.clone().expect("a listing");
    let code = fs::read_to_string(Path::new(ROOT).join(&listing.file));
    let code = code.map_err(|error| format!("{}: {error}", listing.file))?;

    for function in &listing.functions {
        if !code.contains(&format!("fn {function}(")) {
            return Err(format!("{} has no function `{function}`", listing.file));
        }
    }
    Ok(())
}

fn check_search_passes(reader: &mut SimulatedReader, name: &str) -> Checked {
    let outcome = search(reader, effort(30, SCENE_SEARCH_RUNS));

    match (outcome, experiment_of(reader).failure()) {
        (SearchState::NoViolation { .. }, None) => Ok(()),
        (outcome, Some((failure, _))) => Err(format!("{name} fails, {outcome:?}: {}", failure.headline)),
        (outcome, None) => Err(format!("the search ends with {outcome:?}")),
    }
}

fn check_search_fails(reader: &mut SimulatedReader, name: &str, broken_property: Option<&str>) -> Checked {
    let outcome = search(reader, RUNS_TO_FAIL);

    let Some((failure, diagram)) = experiment_of(reader).failure() else {
        return Err(format!("the search ends with {outcome:?}"));
    };
    println!("{name}: {outcome:?} breaks {}: {}", failure.name, failure.headline);
    diagram.captions().iter().for_each(|caption| println!("    {caption}"));

    if diagram.attempt().is_some_and(|attempt| !attempt.is_won()) {
        return Err("the moves in the diagram of the failure break nothing".into());
    }
    if broken_property.is_some_and(|expected| expected != failure.name) {
        return Err(format!("the search breaks something else: {}", failure.name));
    }
    Ok(())
}

fn check_listing(name: &str, text: &str) -> Checked {
    let mut reader = open(&without_structs(&without_hole(text)));
    check_listed_functions_exist(&reader)?;

    if line_after(text, "# passes").is_some() {
        check_search_passes(&mut reader, name)
    } else {
        check_search_fails(&mut reader, name, line_after(text, "# breaks:"))
    }
}

#[test]
fn search_of_each_listing_ends_as_its_scene_declares() {
    sweep(server_scenes_with("listing"), |name, text| check_listing(name, &text).unwrap());
}

/// Returns the chapter's search in noraft 0.4.0, for the next release and another first seed.
fn search_in_noraft_0_5(seed: u64) -> String {
    text_of("libraries/search_0_4").replace("zoo noraft-0-4\n", &format!("zoo noraft-0-5\nseed {seed}\n"))
}

#[test]
fn search_from_seed_1001_passes_noraft_0_5() {
    crate::claims::assert_says("libraries.md", "With the same adapter and noraft 0.5.0, the search finds no failure");
    crate::claims::assert_says("libraries.md", "the search's seeds, which start at 1,001");

    assert_eq!(check_search_passes(&mut open(&search_in_noraft_0_5(1001)), "noraft 0.5.0"), Ok(()));
}

#[test]
fn search_from_seed_1_finds_the_bug_in_noraft_0_5() {
    crate::claims::assert_says("libraries.md", "Starting from seed 1, the search finds this bug within 300 runs");
    let mut reader = open(&search_in_noraft_0_5(1));

    search(&mut reader, 300);

    let (found, _) = experiment_of(&reader).failure().expect("the chapter promises a failure");
    assert_eq!(found.name, "state machine safety");
}

#[test]
fn check_listing_rejects_a_scene_that_declares_something_false() {
    let text = r#"
zoo small-raft majority-elects=off
listing "book/code/src/raft.rs" on_vote
run 1s"#;
    assert_eq!(check_listing("raft", text), Ok(()));

    for (text, words) in [
        (text.replace("raft.rs", "lock.rs"), "no function `on_vote`"),
        (format!("# passes\n{text}"), "raft fails"),
        (format!("# breaks: the bank\n{text}"), "something else"),
    ] {
        let problem = check_listing("raft", &text).expect_err(words);
        assert!(problem.contains(words), "{problem}");
    }
}
