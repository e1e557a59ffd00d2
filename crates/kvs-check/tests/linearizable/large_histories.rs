//! What the checker reports on histories that are too large for brute force. A *proof* is a set of operations that
//! contradict each other.

use kvs_check::linearizable::{Linearizability, OperationNumber};
use kvs_check::model::{Counter, CounterOp, Model, StoreModel, StoreOp};
use kvs_check::{Budget, Verdict};

use super::PART;

const KEY: u64 = 0;

/// Adds an operation that returns before the next one is called.
fn complete<M: Model>(check: &mut Linearizability<M>, op: M::Op) -> OperationNumber {
    let number = check.call(PART, op.clone());
    check.returned(number, op);
    number
}

/// An addition whose reply doesn't reveal the sum.
fn add(amount: i64) -> CounterOp {
    CounterOp::Add(amount, None)
}

#[test]
fn proof_of_a_stale_read_has_only_three_operations() {
    let mut check = Linearizability::new(StoreModel { has_one_key: true });
    for value in 10..500 {
        complete(&mut check, StoreOp::write(KEY, Some(value)));
        complete(&mut check, StoreOp::read(KEY, Some(value)));
    }
    let old = complete(&mut check, StoreOp::write(KEY, Some(1)));
    let new = complete(&mut check, StoreOp::write(KEY, Some(2)));
    let stale = complete(&mut check, StoreOp::read(KEY, Some(1)));

    let verdict = check.judge(Budget::LIVE);

    let Verdict::Broken(proof) = verdict else {
        panic!("expected a violation, not {verdict:?}")
    };
    assert_eq!(proof.operations, [old, new, stale]);
    assert_eq!(proof.cannot_be_placed, stale);
}

#[test]
fn proof_that_is_too_hard_to_shrink_is_not_marked_as_minimal() {
    // Shrinking this proof is a subset-sum problem, which is too hard to solve within the budget.
    let mut check = Linearizability::new(Counter);
    for bit in 0..40 {
        complete(&mut check, add((1 << bit) + 1));
    }
    let impossible_sum = 1 << 50;
    complete(&mut check, CounterOp::Read(impossible_sum));

    let verdict = check.judge(Budget::PATIENT);

    let Verdict::Broken(proof) = verdict else {
        panic!("expected a violation, not {verdict:?}")
    };
    assert!(!proof.is_minimal, "{proof:?}");
    assert!(proof.operations.len() > 1, "{proof:?}");
}

#[test]
fn search_that_exceeds_its_budget_is_undecided() {
    // All operations overlap. Each of the 2^40 subsets of the additions has another sum, and none explains the read.
    let mut ops: Vec<CounterOp> = (0..40).map(|bit| add(1 << bit)).collect();
    ops.push(CounterOp::Read(-1));
    let mut check = Linearizability::new(Counter);
    let numbers: Vec<_> = ops.iter().map(|op| check.call(PART, *op)).collect();
    for (number, op) in numbers.into_iter().zip(ops) {
        check.returned(number, op);
    }

    let verdict = check.judge(Budget::LIVE);

    assert!(
        matches!(verdict, Verdict::Undecided(why) if why.is_out_of_budget()),
        "{verdict:?}"
    );
}
