//! Schedules that expect a violation, as the playground opens them.

use kvs_lesson::scene::Scene;
use kvs_search::explore::CheckTarget;
use kvs_search::search::{Search, SearchVerdict};

use crate::library;
use crate::support::parse_schedule;

#[test]
fn invariant_that_is_expected_to_break_must_break() {
    let text = r#"zoo raft
        expect invariant "election safety" broken"#;
    let schedule = parse_schedule(text).unwrap();

    let error = Scene::new(&schedule, library()).expect_err("no invariant breaks");

    assert_eq!(error.line, 2);
    assert!(error.to_string().contains("all invariants hold"), "{error}");
}

#[test]
fn violation_found_by_a_search_opens_as_a_puzzle_with_buttons() {
    let config = parse_schedule("zoo raft vote-once=off pre-vote=off").unwrap().config;
    let verdict = Search::new(config, CheckTarget::Claims, &[]).run(&mut |_| true);
    let SearchVerdict::Failed { run, .. } = verdict else {
        panic!("{verdict:?}");
    };

    let schedule = parse_schedule(&run.schedule().to_string()).unwrap();
    let puzzle = Scene::new(&schedule, library()).unwrap().puzzle.unwrap();

    assert_eq!(puzzle.solution.len(), run.play().unwrap().moves().len());
    let button = puzzle.header.allowed_moves.first().expect("a button");
    let timer = button.timer.as_ref().expect("a timer");
    assert_eq!(&*timer.name, "Election");
}
