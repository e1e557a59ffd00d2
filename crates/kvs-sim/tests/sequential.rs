//! The checker for sequential consistency, mostly tested against a brute-force search. An *open* operation has been
//! called but has not returned, so it may or may not have taken effect.

mod brute_force;

use kvs_check::model::{Model, StoreModel, StoreOp};
use kvs_check::sequential::SequentialConsistency;
use kvs_check::{Budget, Verdict};
use proptest::collection::vec;
use proptest::prelude::*;

use self::brute_force::{has_order, is_valid_proof};

#[derive(Clone, Debug)]
struct Operation {
    process: u32,
    key: u32,
    op: StoreOp,
}

fn write(process: u32, key: u32, value: Option<u64>) -> Operation {
    let op = StoreOp::write(key.into(), value);
    Operation { process, key, op }
}

fn read(process: u32, key: u32, value: Option<u64>) -> Operation {
    let op = StoreOp::read(key.into(), value);
    Operation { process, key, op }
}

/// Operations of three processes on two keys. A third of them are writes.
fn operation() -> impl Strategy<Value = Operation> {
    let is_write = prop::bool::weighted(1.0 / 3.0);
    (0..3_u32, 0..2_u32, 0..3_u64, is_write).prop_map(|(process, key, value, is_write)| {
        let value = (value > 0).then_some(value);
        if is_write {
            write(process, key, value)
        } else {
            read(process, key, value)
        }
    })
}

/// When the checker is asked for a verdict.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Judging {
    AtTheEnd,
    /// The checker can reuse what it has found for each prefix.
    AfterEachOperation,
}

fn any_judging() -> impl Strategy<Value = Judging> {
    prop_oneof![Just(Judging::AtTheEnd), Just(Judging::AfterEachOperation)]
}

/// Returns the verdict on a history. A proof of a violation lists operations by their positions.
fn judge(finished: &[Operation], open: &[Operation], judging: Judging) -> Verdict<Vec<u32>> {
    let mut check = SequentialConsistency::new(StoreModel { has_one_key: true });
    for Operation { process, key, op } in finished {
        let number = check.call(*process, *key, op.clone());
        check.returned(number, op.clone());
        if judging == Judging::AfterEachOperation {
            let _so_far = check.judge(Budget::LIVE);
        }
    }
    for Operation { process, key, op } in open {
        check.call(*process, *key, op.clone());
    }
    check.judge(Budget::LIVE)
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(5_000) })]

    #[test]
    fn verdict_matches_a_brute_force_search(
        finished in vec(operation(), 1..9),
        open in vec(operation(), 0..=1),
        judging in any_judging(),
    ) {
        let verdict = judge(&finished, &open, judging);

        let is_broken = !has_order(&StoreModel::default().initial(), &finished, &open);
        prop_assert_eq!(verdict.is_broken(), is_broken);
    }

    #[test]
    fn verdict_matches_a_brute_force_search_after_each_operation(finished in vec(operation(), 1..9)) {
        let mut check = SequentialConsistency::new(StoreModel { has_one_key: true });
        for (fed, Operation { process, key, op }) in (1..).zip(&finished) {
            let number = check.call(*process, *key, op.clone());
            check.returned(number, op.clone());

            let is_broken = !has_order(&StoreModel::default().initial(), &finished[..fed], &[]);
            prop_assert_eq!(check.judge(Budget::LIVE).is_broken(), is_broken, "after {} operations", fed);
        }
    }

    #[test]
    fn operations_in_a_proof_suffice_for_the_violation(
        finished in vec(operation(), 1..9),
        open in vec(operation(), 0..=1),
        judging in any_judging(),
    ) {
        if let Verdict::Broken(proof) = judge(&finished, &open, judging) {
            prop_assert!(is_valid_proof(&proof, &finished, &open), "{:?}", proof);
        }
    }
}

/// Each process writes one key, and then misses the other's write.
#[test]
fn sequential_consistency_is_not_composable() {
    const ALICE: u32 = 0;
    const BOB: u32 = 1;
    const X: u32 = 0;
    const Y: u32 = 1;
    let verdict = |history: &[Operation]| judge(history, &[], Judging::AtTheEnd);
    let history = [
        write(ALICE, X, Some(1)),
        read(ALICE, Y, None),
        write(BOB, Y, Some(1)),
        read(BOB, X, None),
    ];
    let (of_x, of_y): (Vec<_>, Vec<_>) = history.iter().cloned().partition(|operation| operation.key == X);

    assert_eq!(verdict(&of_x), Verdict::Holds);
    assert_eq!(verdict(&of_y), Verdict::Holds);
    assert_eq!(verdict(&history), Verdict::Broken(vec![0, 1, 2, 3]));
}
