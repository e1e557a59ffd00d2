//! Each answer in `answers.txt` gets the verdict that is listed there. An answer is the code that a reader types into a
//! hole, which is a gap in a store's code.
//!
//! `KVS_SCENES=raft/,promise` selects scenes by their paths. With `--nocapture`, the tests print each failing run.
//! `KVS_RUNS=1000` searches as long as the page does.

mod typed;

use self::typed::{Verdict, for_each_answer, lattice_answers, server_answers, submit};
use super::Page;

/// The radius of the circle that marks the mistake in a picture.
const CIRCLE: &str = r#"r="22""#;

/// Asserts that the page blames a panic, or else a step in which the answer does `action` and the book's doesn't.
#[track_caller]
fn assert_blames(page: &Page, action: &str) {
    if page.replay().panic.is_none() {
        let difference = page.blamed_step().difference.as_ref().expect("a difference in the blamed step");
        assert_ne!(difference.own, difference.reference);
        assert!(difference.own.contains(action), "the blamed step has {difference:?}");
    }
}

#[test]
fn wrong_answer_fails_with_its_mistake_marked() {
    for_each_answer(&server_answers(Verdict::Fails), |page, answer| {
        let verdicts = submit(page, answer);

        assert_eq!(verdicts.after_search, Verdict::Fails);
        assert_ne!(verdicts.quick, Verdict::Alike, "it counts as solved until the search refutes it");
        assert_blames(page, &answer.blamed_action);
        assert!(page.picture().contains(CIRCLE), "the picture has no circle");
    });
}

#[test]
fn different_but_correct_answer_passes_with_its_difference_marked() {
    for_each_answer(&server_answers(Verdict::Differs), |page, answer| {
        let verdicts = submit(page, answer);

        assert_eq!(verdicts.after_search, Verdict::Differs);
        assert_blames(page, &answer.blamed_action);
        assert!(page.picture().contains(CIRCLE), "the picture has no circle");
    });
}

#[test]
fn equivalent_answer_always_acts_like_the_books() {
    for_each_answer(&server_answers(Verdict::Alike), |page, answer| {
        assert_eq!(submit(page, answer).after_search, Verdict::Alike);
    });
}

/// A lattice is judged by its laws instead of being compared with the book's, so no step is blamed.
#[test]
fn answer_for_a_lattice_gets_its_listed_verdict() {
    for_each_answer(&lattice_answers(), |page, answer| {
        assert_eq!(submit(page, answer).after_search, answer.verdict);
    });
}
