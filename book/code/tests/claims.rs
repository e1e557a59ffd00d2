//! Ties a chapter's sentence about a scene to a test. The test quotes the sentence and measures what it says, so it
//! fails if either of them changes.

use std::fs;

use kvs_lesson::playthrough::{ExperimentAction, SceneAction, SearchState};
use kvs_lesson::work::SCENE_SEARCH_RUNS;

use crate::scenes::{ROOT, open, search, text_of};

/// Asserts that a page, such as `quorums.md`, has these words. Line breaks count as spaces.
#[track_caller]
pub(crate) fn assert_says(page: &str, words: &str) {
    let text = fs::read_to_string(format!("{ROOT}/book/src/{page}")).unwrap();
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(text.contains(words), "{page} no longer says “{words}”");
}

/// Switches these rules off in a scene with a listing, and starts the search, as a reader does. Returns the number of
/// the run that fails, or None if all pass.
pub(crate) fn failing_run(scene: &str, rules_off: &[&'static str]) -> Option<u32> {
    let mut reader = open(&text_of(scene));
    for rule in rules_off {
        reader.perform(SceneAction::Experiment(ExperimentAction::Switch(rule, false))).unwrap();
    }
    match search(&mut reader, SCENE_SEARCH_RUNS) {
        SearchState::Found(run) => Some(run),
        SearchState::NoViolation { .. } => None,
        other => panic!("the search of {scene} ends with {other:?}"),
    }
}
