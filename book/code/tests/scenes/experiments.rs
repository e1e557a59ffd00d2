//! An experiment in a scene: the reader switches a store's safety rules on or off, and searches for a run that fails.

use kvs_lesson::author::SimulatedReader;
use kvs_lesson::playthrough::{ExperimentAction, SceneAction, SearchState};

use super::{RUNS_TO_FAIL, experiment_of, open, search, text_of};

/// Searches a Raft whose voters don't compare logs. Its scene needs a listing for that.
fn reader_after_search() -> SimulatedReader {
    let listing = r#"listing "book/code/src/raft.rs" on_ask_vote"#;
    let text = text_of("raft/who_may_lead").replace("\ncard ", &format!("\nseed 30\n{listing}\ncard "));
    let mut reader = open(&text);
    search(&mut reader, RUNS_TO_FAIL);
    reader
}

#[test]
fn failure_is_explained_briefly_in_the_words_of_the_chapter() {
    let reader = reader_after_search();

    let (_, diagram) = experiment_of(&reader).failure().expect("a failure");
    let captions = diagram.captions();
    assert!((8..=16).contains(&captions.len()), "{captions:#?}");
    assert!(captions.iter().all(|caption| !caption.contains("x=")), "the key should be `seat`: {captions:#?}");
    assert!(captions.last().unwrap().contains("finds no value"), "the harm should come last: {captions:#?}");

    assert!(diagram.status().contains("voted for a candidate whose log was behind"), "{}", diagram.status());
    let missing_rule = diagram.missing_rule().expect("a missing rule");
    assert!(missing_rule.contains("raft.rs:"), "{missing_rule}");
}

#[test]
fn switching_rules_restarts_the_experiment_with_the_new_store() {
    let mut reader = reader_after_search();

    for (rule, is_on) in [("compare-logs", true), ("vote-once", false)] {
        reader.perform(SceneAction::Experiment(ExperimentAction::Switch(rule, is_on))).unwrap();
    }

    assert_eq!(experiment_of(&reader).search_state(), None, "the old result should be gone");
    let store_of_puzzle = reader.attempt().unwrap().play().runner().config();
    assert_eq!(store_of_puzzle.option("vote-once").unwrap().to_string(), "off");
    let outcome = search(&mut reader, RUNS_TO_FAIL);
    assert!(matches!(outcome, SearchState::Found(_)), "{outcome:?}");
}
