//! If a scene has a listing, the search breaks its store. Comments in the scene can say otherwise, or more:
//!
//! - `# passes` says that the search doesn't break the store.
//! - `# breaks: election safety` names the invariant or guarantee that the search finds broken in that store.

use std::fs;
use std::path::Path;

use kvs_lesson::author::SimulatedReader;
use kvs_lesson::playthrough::{ExperimentAction, SceneAction, SearchState};
use kvs_lesson::work::SCENE_SEARCH_RUNS;

use super::{Checked, ROOT, check_all, comment, open, search, server_scenes_with, text_of, trial_of};
use crate::effort::effort;

/// A browser tries this many runs in a few seconds.
const RUNS_TO_FAIL: u32 = 150;

/// Returns a scene whose listing has switches in place of its hole.
fn without_hole(text: &str) -> String {
    let words = ["hole ", "fold ", "suggestion ", "also ", "carry ", "servers ", "|"];
    let is_of_hole = |line: &&str| words.iter().any(|word| line.starts_with(word));
    text.split_inclusive('\n').filter(|line| !is_of_hole(line)).collect()
}

/// Returns a scene that lists only functions. Structs need a hole.
fn without_structs(text: &str) -> String {
    let listing = comment(text, "listing ").expect("a listing");
    let words: Vec<&str> = listing.split(' ').filter(|word| !word.starts_with(char::is_uppercase)).collect();
    text.replace(listing, &words.join(" "))
}

/// Checks that the search has passed the store, or that it shows a run which breaks it.
fn check_verdict(reader: &SimulatedReader, what: &str, should_pass: bool) -> Checked {
    let trial = trial_of(reader);
    match (trial.search_state(), trial.failure()) {
        (Some(SearchState::NoViolation { .. }), None) if should_pass => Ok(()),
        (outcome, Some((failure, _))) if should_pass => Err(format!("{what} fails, {outcome:?}: {}", failure.headline)),
        (outcome, Some((failure, diagram))) => {
            println!("{what}: {outcome:?} breaks {}: {}", failure.name, failure.headline);
            diagram.captions().iter().for_each(|caption| println!("    {caption}"));
            if diagram.attempt().is_some_and(|attempt| !attempt.is_won()) {
                return Err(format!("the moves of the failure of {what} break nothing"));
            }
            Ok(())
        }
        (outcome, None) => Err(format!("the search of {what} ends with {outcome:?}")),
    }
}

/// Checks the functions of a listing, and the verdict on the store with which its scene begins.
fn check_listing(name: &str, text: &str) -> Checked {
    let mut reader = open(&without_structs(&without_hole(text)));
    let listing = reader.scene().header.listing.clone().expect("a listing");
    // `kvs scenes` has only the texts that a reader can edit.
    let code = fs::read_to_string(Path::new(ROOT).join(&listing.file));
    let code = code.map_err(|error| format!("{}: {error}", listing.file))?;
    if let Some(function) = listing.functions.iter().find(|function| !code.contains(&format!("fn {function}("))) {
        return Err(format!("{} has no function `{function}`", listing.file));
    }

    let should_pass = comment(text, "# passes").is_some();
    search(&mut reader, if should_pass { effort(30, SCENE_SEARCH_RUNS) } else { RUNS_TO_FAIL });
    check_verdict(&reader, name, should_pass)?;
    match (comment(text, "# breaks:"), trial_of(&reader).failure()) {
        (Some(expected), Some((found, _))) if expected != found.name => {
            Err(format!("the search breaks something else: {}", found.name))
        }
        _ => Ok(()),
    }
}

#[test]
fn the_search_soon_refutes_each_listing_unless_it_passes() {
    check_all(&server_scenes_with("listing"), &check_listing);
}

#[test]
fn luckier_runs_break_the_next_release_of_noraft() {
    crate::claims::assert_says("libraries.md", "Starting from seed 1, the search finds this bug within 300 runs");
    let text = text_of("libraries/search_0_5");
    let mut reader = open(&text.replace("\nseed 1001\n", "\nseed 1\n"));

    search(&mut reader, 300);

    let (found, _) = trial_of(&reader).failure().expect("the chapter promises a failure");
    assert_eq!(found.name, "state machine safety");
}

#[test]
fn the_check_of_listings_finds_false_claims() {
    let text = "zoo small-raft majority-elects=off\nlisting \"book/code/src/raft.rs\" on_vote\nrun 1s\n";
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

#[test]
fn a_failure_is_a_solved_puzzle_and_a_switch_reaches_the_scenes_own() {
    let listing = "\nseed 30\nlisting \"book/code/src/raft.rs\" on_ask_vote\ncard ";
    let mut reader = open(&text_of("raft/who_may_lead").replace("\ncard ", listing));

    search(&mut reader, RUNS_TO_FAIL);

    let (_, failure) = trial_of(&reader).failure().expect("a failure");
    let captions = failure.captions();
    assert!((8..=16).contains(&captions.len()), "{captions:#?}");
    assert!(captions.iter().all(|caption| !caption.contains("x=")), "it is in the chapter's words: {captions:#?}");
    assert!(captions[captions.len() - 1].contains("finds no value"), "it ends with the harm: {captions:#?}");
    assert!(failure.status().contains("voted for a candidate whose log was behind"), "{}", failure.status());
    assert!(failure.missing_rule().is_some_and(|line| line.contains("raft.rs:")));

    reader.perform(SceneAction::Experiment(ExperimentAction::Switch("compare-logs", true))).unwrap();
    reader.perform(SceneAction::Experiment(ExperimentAction::Switch("vote-once", false))).unwrap();
    assert_eq!(trial_of(&reader).search_state(), None);
    assert_eq!(reader.attempt().unwrap().play().runner().config().option("vote-once").unwrap().to_string(), "off");
    assert!(matches!(search(&mut reader, RUNS_TO_FAIL), SearchState::Found(_)));
}
