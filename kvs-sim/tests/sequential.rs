//! The checker for sequential consistency, tested against a brute-force search and a textbook history.

use kvs_check::model::{Model, ModelState, StoreModel, StoreOp};
use kvs_check::sequential::SequentialConsistency;
use kvs_check::{Budget, Verdict};
use proptest::collection::vec;
use proptest::prelude::*;

#[derive(Clone, Debug)]
struct Operation {
    process: u32,
    key: u32,
    op: StoreOp,
}

/// Whether all operations of `left`, and any of `open`, can follow `state` in the order of their processes.
fn has_order(state: &ModelState, left: &[Operation], open: &[Operation]) -> bool {
    if left.is_empty() {
        return true;
    }
    for (at, next) in left.iter().enumerate() {
        if let Some(state) = step(state, next, &left[..at])
            && has_order(&state, &without(left, at), open)
        {
            return true;
        }
    }
    // An open operation is the last of its process, so all others of that process must have happened.
    open.iter()
        .enumerate()
        .any(|(at, next)| step(state, next, left).is_some_and(|state| has_order(&state, left, &without(open, at))))
}

/// Applies `next`, unless the model forbids it or its process has an operation in `earlier`.
fn step(state: &ModelState, next: &Operation, earlier: &[Operation]) -> Option<ModelState> {
    if earlier.iter().any(|other| other.process == next.process) {
        return None;
    }
    StoreModel::default().step(state, &next.op)
}

fn without(operations: &[Operation], at: usize) -> Vec<Operation> {
    [&operations[..at], &operations[at + 1..]].concat()
}

/// Whether the operations of `proof` have no order, even if the others happen at any time or never.
fn is_valid_proof(proof: &[u32], finished: &[Operation], open: &[Operation]) -> bool {
    const FIRST_UNUSED_PROCESS: u32 = 100;
    let mut required = Vec::new();
    let mut optional = Vec::new();
    for (number, operation) in (0..).zip(finished.iter().chain(open)) {
        let is_open = number as usize >= finished.len();
        match (proof.contains(&number), is_open) {
            (true, false) => required.push(operation.clone()),
            (true, true) => optional.push(operation.clone()),
            (false, false) if StoreModel::default().is_read(&operation.op) => {}
            // In a process of its own, it can happen at any time.
            (false, _) => optional.push(Operation {
                process: FIRST_UNUSED_PROCESS + number,
                ..operation.clone()
            }),
        }
    }
    !has_order(&StoreModel::default().initial(), &required, &optional)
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
    (0..3_u32, 0..2_u32, 0..3_u64, 0..3).prop_map(|(process, key, value, kind)| {
        let value = (value > 0).then_some(value);
        if kind == 0 {
            write(process, key, value)
        } else {
            read(process, key, value)
        }
    })
}

/// Judges a history. If `is_asked_often`, the checker also judges each prefix, and can reuse what it has found.
fn judge(finished: &[Operation], open: &[Operation], is_asked_often: bool) -> Verdict<Vec<u32>> {
    let mut check = SequentialConsistency::new(StoreModel { has_one_key: true });
    for Operation { process, key, op } in finished {
        let number = check.call(*process, *key, op.clone());
        check.returned(number, op.clone());
        if is_asked_often {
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
    fn matches_a_brute_force_search(
        finished in vec(operation(), 1..9),
        open in vec(operation(), 0..=1),
        is_asked_often in any::<bool>(),
    ) {
        let verdict = judge(&finished, &open, is_asked_often);

        prop_assert_eq!(verdict.is_broken(), !has_order(&StoreModel::default().initial(), &finished, &open));
    }

    #[test]
    fn matches_a_brute_force_search_after_each_operation(finished in vec(operation(), 1..9)) {
        let mut check = SequentialConsistency::new(StoreModel { has_one_key: true });
        for (fed, Operation { process, key, op }) in (1..).zip(&finished) {
            let number = check.call(*process, *key, op.clone());
            check.returned(number, op.clone());

            let is_broken = !has_order(&StoreModel::default().initial(), &finished[..fed], &[]);
            prop_assert_eq!(check.judge(Budget::LIVE).is_broken(), is_broken, "after {} operations", fed);
        }
    }

    #[test]
    fn operations_of_a_proof_have_no_order(
        finished in vec(operation(), 1..9),
        open in vec(operation(), 0..=1),
        is_asked_often in any::<bool>(),
    ) {
        if let Verdict::Broken(proof) = judge(&finished, &open, is_asked_often) {
            prop_assert!(is_valid_proof(&proof, &finished, &open), "{:?}", proof);
        }
    }
}

/// Each process writes one key, and then misses the other's write.
#[test]
fn sequential_consistency_is_not_composable() {
    const X: u32 = 0;
    const Y: u32 = 1;
    let verdict = |history: &[Operation]| judge(history, &[], false);
    let history = [
        write(0, X, Some(1)),
        read(0, Y, None),
        write(1, Y, Some(1)),
        read(1, X, None),
    ];
    let (of_x, of_y): (Vec<_>, Vec<_>) = history.iter().cloned().partition(|operation| operation.key == X);

    assert_eq!(verdict(&of_x), Verdict::Holds);
    assert_eq!(verdict(&of_y), Verdict::Holds);
    assert_eq!(verdict(&history), Verdict::Broken(vec![0, 1, 2, 3]));
}
