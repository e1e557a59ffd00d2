//! Tests the checker for sequential consistency against a brute-force search over all orders.

use kvs_check::model::{Model, ModelState, StoreModel, StoreOp};
use kvs_check::sequential::SequentialConsistency;
use kvs_check::{Budget, Verdict};
use kvs_sim::check::play;
use proptest::collection::vec;
use proptest::prelude::*;

use crate::support::parse_schedule;

/// One operation: process, key, and what it does.
type Operation = (u32, u32, StoreOp);

fn has_order(kept: &ModelState, left: &[Operation], open: &[Operation]) -> bool {
    if left.is_empty() {
        return true;
    }
    let step = |at: usize, from: &[Operation]| StoreModel::default().step(kept, &from[at].2);
    let without = |at: usize, from: &[Operation]| [&from[..at], &from[at + 1..]].concat();
    (0..left.len()).any(|at| {
        let is_first = left[..at].iter().all(|(process, _, _)| *process != left[at].0);
        is_first && step(at, left).is_some_and(|kept| has_order(&kept, &without(at, left), open))
    }) || (0..open.len()).any(|at| {
        // An open operation is the last of its process, so all others of that process must have happened.
        let is_next = left.iter().all(|(process, _, _)| *process != open[at].0);
        is_next && step(at, open).is_some_and(|kept| has_order(&kept, left, &without(at, open)))
    })
}

fn operation(processes: u32) -> impl Strategy<Value = Operation> {
    (0..processes, 0..2_u32, 0..3_u64, 0..3).prop_map(|(process, key, value, kind)| {
        let value = (value > 0).then_some(value);
        let op = if kind == 0 {
            StoreOp::write(key.into(), value)
        } else {
            StoreOp::read(key.into(), value)
        };
        (process, key, op)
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
        let mut last = Verdict::Holds;
        let nothing = StoreModel::default().initial();
        for (fed, (process, key, op)) in (1..).zip(&operations) {
            let number = check.call(*process, *key, op.clone());
            check.returned(number, op.clone());
            if is_asked_often {
                last = check.judge(Budget::LIVE);
                prop_assert_eq!(last.is_broken(), !has_order(&nothing, &operations[..fed], &[]));
            }
        }
        let mut open = open;
        open.dedup_by_key(|(process, _, _)| *process);
        for (process, key, op) in &open {
            check.call(*process, *key, op.clone());
        }
        last = if operations.is_empty() { last } else { check.judge(Budget::LIVE) };
        prop_assert_eq!(last.is_broken(), !has_order(&nothing, &operations, &open), "{:?} {:?}", operations, open);
        if let Verdict::Broken(proof) = last {
            // The proof must hold even if the other operations happen at any time or never.
            let name = |at: usize| u32::try_from(at).expect("few");
            let kept: Vec<_> = (0..operations.len())
                .filter(|at| proof.contains(&name(*at)))
                .map(|at| operations[at].clone())
                .collect();
            let mut others: Vec<_> = Vec::new();
            for (at, (_, key, op)) in operations.iter().enumerate() {
                if !proof.contains(&name(at)) && !StoreModel::default().is_read(op) {
                    others.push((100 + name(at), *key, op.clone()));
                }
            }
            for (at, (process, key, op)) in open.iter().enumerate() {
                let process = if proof.contains(&name(operations.len() + at)) { *process } else { 200 + name(at) };
                others.push((process, *key, op.clone()));
            }
            prop_assert!(!has_order(&nothing, &kept, &others), "{:?} of {:?}", proof, operations);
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
