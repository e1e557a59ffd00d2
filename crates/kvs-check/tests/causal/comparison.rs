//! Compares the verdicts on random histories with brute force, or with what is known by construction.

use std::collections::BTreeMap;

use kvs_check::causal::CausalNotion::{self, Consistency, Convergence, Memory};
use kvs_check::causal::CausalOp;
use kvs_check::causal::SessionGuarantee::{self, MonotonicReads, MonotonicWrites, ReadYourWrites, WritesFollowReads};
use kvs_check::{Budget, Verdict};
use proptest::prelude::*;

use super::brute_force::{Operation, SmallHistory, has_matching};
use super::histories::{Deletes, random_case, sessions, single_copy_histories};
use super::{history, pattern};
use crate::random::{Random, fixed_cases, seeds};
use crate::tally::Tally;

/// The variants of causal consistency.
const NOTIONS: [CausalNotion; 3] = [Consistency, Convergence, Memory];
const GUARANTEES: [SessionGuarantee; 4] = [ReadYourWrites, MonotonicReads, MonotonicWrites, WritesFollowReads];

/// Whether brute force can match the reads with writes so that the guarantee holds.
fn may_hold(guarantee: SessionGuarantee, operations: &[Operation]) -> bool {
    has_matching(operations, &|matched| matched.keeps(guarantee))
}

/// Like [`may_hold`], but without the matchings that the checker is free to ignore.
///
/// A read of nothing can have seen a delete, or can have missed all writes. If its session knows of a write, the
/// checker may assume the former, and then blames another guarantee than the latter would break.
fn must_hold(guarantee: SessionGuarantee, operations: &[Operation]) -> bool {
    let has_deletes = operations.iter().any(|operation| operation.op == CausalOp::Write(None));
    has_matching(operations, &|matched| {
        matched.keeps(guarantee) && !(has_deletes && matched.misses_all_writes())
    })
}

#[test]
fn session_guarantees_agree_with_brute_force() {
    let mut tallies = BTreeMap::from(GUARANTEES.map(|guarantee| (guarantee, Tally::default())));
    for seed in seeds() {
        let random = &mut Random::new(seed);
        let deletes = if seed % 2 == 0 { Deletes::Often } else { Deletes::Never };
        let case = random_case(random, deletes);
        let operations = &case.operations;
        let guarantee = random.pick(&GUARANTEES);

        let verdict = case.history.judge_sessions(guarantee);

        if let Verdict::Undecided(why) = verdict {
            assert!(case.may_repeat_values, "seed {seed}: {why}");
            continue;
        }
        let holds = may_hold(guarantee, operations);
        if verdict.is_broken() {
            assert!(
                !must_hold(guarantee, operations),
                "seed {seed}: false alarm for {guarantee:?} in {operations:?}"
            );
        } else {
            assert!(holds, "seed {seed}: {guarantee:?} is broken in {operations:?}");
        }
        tallies.entry(guarantee).or_default().record(holds);
    }

    // Only about one history in 10,000 breaks writes-follow-reads.
    for (guarantee, tally) in tallies {
        assert!(
            tally.rarer_count() > 10,
            "one verdict is rare for {guarantee:?}: {tally:?}"
        );
    }
}

#[test]
fn histories_with_deletes_agree_with_brute_force() {
    let mut tally = Tally::default();
    // The violations that `find_patterns` misses, because they depend on which delete a read saw.
    let mut subtle_violations = 0;
    for seed in seeds() {
        let random = &mut Random::new(seed);
        let case = random_case(random, Deletes::Often);
        let notion = random.pick(&NOTIONS);

        let verdict = case.history.judge(notion, Budget::LIVE);

        if let Verdict::Undecided(why) = verdict {
            assert!(case.may_repeat_values, "seed {seed}: {why}");
            continue;
        }
        let holds = has_matching(&case.operations, &|matched| matched.satisfies(notion));
        assert_eq!(
            verdict == Verdict::Holds,
            holds,
            "seed {seed}, {notion:?}: {:?}",
            case.operations
        );

        tally.record(holds);
        if !holds && !case.history.find_patterns(notion, Budget::LIVE).is_broken() {
            subtle_violations += 1;
        }
    }

    assert!(tally.rarer_count() > 10, "one verdict is rare: {tally:?}");
    assert!(subtle_violations > 10, "only {subtle_violations} subtle violations");
}

proptest! {
    #![proptest_config(fixed_cases(40_000))]

    #[test]
    fn histories_with_unique_values_agree_with_brute_force(sessions in sessions()) {
        let Some(brute_force) = SmallHistory::new(&sessions) else {
            prop_assert!(history(&sessions).is_none(), "only brute force finds a cycle of causes");
            return Ok(());
        };

        for notion in NOTIONS {
            let found = pattern(&sessions, notion);
            prop_assert_eq!(found.is_none(), brute_force.satisfies(notion), "{:?}: {:?}", notion, found);
        }
    }

    #[test]
    fn single_copy_of_the_data_satisfies_every_notion(history in single_copy_histories()) {
        for notion in NOTIONS {
            prop_assert_eq!(history.judge(notion, Budget::PATIENT), Verdict::Holds, "{:?}", notion);
        }
    }
}
