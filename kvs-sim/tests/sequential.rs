//! Tests the checker for sequential consistency against a brute-force search over all orders.

use kvs_check::model::{Model, ModelState, StoreModel, StoreOp};
use kvs_check::sequential::SequentialConsistency;
use kvs_check::{Budget, Verdict};
use kvs_sim::check::play;
use proptest::collection::vec;
use proptest::prelude::*;

use crate::support::parse_schedule;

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

fn operation(processes: u32) -> impl Strategy<Value = Operation> {
    (0..processes, 0..2_u32, 0..3_u64, 0..3).prop_map(|(process, key, value, kind)| {
        let value = (value > 0).then_some(value);
        let op = if kind == 0 {
            StoreOp::write(key.into(), value)
        } else {
            StoreOp::read(key.into(), value)
        };
        Operation { process, key, op }
    })
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(5_000) })]

    #[test]
    fn matches_a_brute_force_search(
        operations in vec(operation(3), 1..9),
        open in vec(operation(3), 0..2),
        is_asked_often in any::<bool>(),
    ) {
        let mut check = SequentialConsistency::new(StoreModel { has_one_key: true });
        let nothing = StoreModel::default().initial();
        for (fed, Operation { process, key, op }) in (1..).zip(&operations) {
            let number = check.call(*process, *key, op.clone());
            check.returned(number, op.clone());
            if is_asked_often {
                let last = check.judge(Budget::LIVE);
                prop_assert_eq!(last.is_broken(), !has_order(&nothing, &operations[..fed], &[]));
            }
        }
        let mut open = open;
        open.dedup_by_key(|operation| operation.process);
        for Operation { process, key, op } in &open {
            check.call(*process, *key, op.clone());
        }

        let last = check.judge(Budget::LIVE);

        prop_assert_eq!(last.is_broken(), !has_order(&nothing, &operations, &open), "{:?} {:?}", operations, open);
        if let Verdict::Broken(proof) = last {
            prop_assert!(is_valid_proof(&proof, &operations, &open), "{:?} of {:?}", proof, operations);
        }
    }
}

#[test]
fn sequential_consistency_is_not_composable() {
    let mut check = SequentialConsistency::new(StoreModel { has_one_key: true });
    for (process, key) in [(0, 0), (1, 1)] {
        for (key, op) in [
            (key, StoreOp::write(key.into(), Some(1))),
            (1 - key, StoreOp::read((1 - key).into(), None)),
        ] {
            let number = check.call(process, key, op.clone());
            check.returned(number, op);
        }
    }
    assert_eq!(check.judge(Budget::LIVE), Verdict::Broken(vec![0, 1, 2, 3]));
}

#[test]
fn an_unanswered_read_does_not_block_later_operations() {
    let schedule = parse_schedule(
        "zoo raft reads=local
         fire Election S1
         run 250ms
         C1: put x=1 -> S1 expect ok
         run 200ms
         cut C2 | S1 S2 S3
         C2: get x expect unavailable
         heal
         run 100ms
         isolate S1
         run 2s
         C1: put x=2 -> S2 expect ok
         C2: get x -> S1 expect 1
         expect linearizable broken
         expect sequentially-consistent holds",
    );
    assert_eq!(play(&schedule.expect("a schedule"), &mut ()).failure, None);
}
