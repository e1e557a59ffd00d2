//! Compares the checker with brute force on random histories. A *proof* is the set of operations that the checker
//! blames for a violation.

use kvs_check::model::{Counter, StoreModel, TextModel};
use kvs_check::{Budget, Verdict};
use proptest::prelude::*;

use super::brute_force::{Executable, Interval, has_order};
use super::driver::{Checker, Findings, events, judge, prefix, relaxed};
use super::histories::{counter_op, history, single_key_op, store_op, text_op};
use crate::random::fixed_cases;

proptest! {
    #![proptest_config(fixed_cases(6_000))]

    #[test]
    fn single_keys_agree_with_brute_force(history in history(single_key_op())) {
        let findings = judge(StoreModel { has_one_key: true }, &history);

        assert_verdicts_match_brute_force(&findings, &history);
        assert_violation_is_reported_as_it_happens(&findings, &history);
        assert_proof_is_a_minimal_contradiction(&findings, &history);
    }

    #[test]
    fn texts_agree_with_brute_force(history in history(text_op())) {
        let findings = judge(TextModel, &history);

        assert_verdicts_match_brute_force(&findings, &history);
        assert_violation_is_reported_as_it_happens(&findings, &history);
        assert_proof_is_a_minimal_contradiction(&findings, &history);
    }

    #[test]
    fn counters_agree_with_brute_force(history in history(counter_op())) {
        let findings = judge(Counter, &history);

        assert_verdicts_match_brute_force(&findings, &history);
        assert_violation_is_reported_as_it_happens(&findings, &history);
        assert_proof_is_a_minimal_contradiction(&findings, &history);
    }

    #[test]
    fn whole_stores_agree_with_brute_force(history in history(store_op())) {
        let findings = judge(StoreModel::default(), &history);

        assert_verdicts_match_brute_force(&findings, &history);
        assert_violation_is_reported_as_it_happens(&findings, &history);
        assert_proof_is_a_minimal_contradiction(&findings, &history);
    }

    #[test]
    fn search_that_is_interrupted_every_two_steps_agrees_with_brute_force(history in history(single_key_op())) {
        let two_steps = Budget { steps: 2, ..Budget::LIVE };
        let mut checker = Checker::new(StoreModel { has_one_key: true });

        for event in events(&history) {
            checker.feed(event, &history);
            checker.judge(two_steps);
        }
        let mut attempts = (0..10_000).map(|_| checker.judge(two_steps));
        let decided = attempts.find(|verdict| !matches!(verdict, Verdict::Undecided(_)));

        let verdict = decided.expect("the search makes progress");
        prop_assert_eq!(verdict.is_broken(), !has_order(&history));
    }
}

fn assert_verdicts_match_brute_force<Op: Executable>(findings: &Findings, history: &[Interval<Op>]) {
    let is_broken = !has_order(history);
    assert_eq!(findings.verdict.is_broken(), is_broken, "at the end: {findings:?}");
    assert_eq!(
        findings.broken_after.is_some(),
        is_broken,
        "event by event: {findings:?}"
    );
}

fn assert_violation_is_reported_as_it_happens<Op: Executable>(findings: &Findings, history: &[Interval<Op>]) {
    let Some(length) = findings.broken_after else { return };
    assert!(!has_order(&prefix(history, length)), "too early: {findings:?}");
    assert!(has_order(&prefix(history, length - 1)), "too late: {findings:?}");
}

/// The proof must hold no matter what the other operations did, and it must need each of its own operations.
fn assert_proof_is_a_minimal_contradiction<Op: Executable>(findings: &Findings, history: &[Interval<Op>]) {
    let Some(length) = findings.broken_after else { return };
    let Verdict::Broken(proof) = &findings.verdict else {
        return;
    };
    assert!(!has_order(&relaxed(history, length, proof)), "{proof:?} is no proof");

    for omitted in proof {
        let rest: Vec<usize> = proof.iter().copied().filter(|index| index != omitted).collect();
        assert!(
            has_order(&relaxed(history, length, &rest)),
            "{proof:?} doesn't need {omitted}"
        );
    }
}
