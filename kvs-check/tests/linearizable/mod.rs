//! The linearizability checker: its proofs, and the limits of its search.

mod brute_force;
mod comparison;

use kvs_check::linearizable::Linearizability;
use kvs_check::model::{Counter, CounterOp, StoreModel, StoreOp};
use kvs_check::{Budget, Verdict};

#[test]
fn a_stale_read_is_proved_by_three_operations() {
    let mut check = Linearizability::new(StoreModel { has_one_key: true });
    let mut complete = |op: StoreOp| {
        let number = check.call(0, op.clone());
        check.returned(number, op);
        number
    };
    for value in 10..500 {
        complete(StoreOp::write(0, Some(value)));
        complete(StoreOp::read(0, Some(value)));
    }
    let old = complete(StoreOp::write(0, Some(1)));
    let new = complete(StoreOp::write(0, Some(2)));
    let stale = complete(StoreOp::read(0, Some(1)));

    let Verdict::Broken(proof) = check.judge(Budget::LIVE) else {
        panic!("it is stale")
    };
    assert_eq!(proof.operations, [old, new, stale]);
    assert_eq!(proof.cannot_be_placed, stale);
}

#[test]
fn proof_reports_that_it_may_not_be_minimal() {
    // This is a subset-sum problem, which is too hard to solve within the budget.
    let mut check = Linearizability::new(Counter);
    let mut complete = |op: CounterOp| {
        let number = check.call(0, op);
        check.returned(number, op);
    };
    for place in 0..40 {
        complete(CounterOp::Add((1 << place) + 1, None));
    }
    complete(CounterOp::Read(1 << 50));

    let Verdict::Broken(proof) = check.judge(Budget::PATIENT) else {
        panic!("no sum is that")
    };
    assert!(!proof.is_minimal, "{proof:?}");
    assert!(proof.operations.len() > 1, "{proof:?}");
}

#[test]
fn search_that_exceeds_its_budget_is_undecided() {
    // All operations overlap, and no order is valid.
    let mut check = Linearizability::new(Counter);
    let numbers: Vec<u32> = (0..40)
        .map(|place| check.call(0, CounterOp::Add(1 << place, None)))
        .collect();
    let odd = check.call(0, CounterOp::Read(-1));
    for (place, number) in numbers.into_iter().enumerate() {
        check.returned(number, CounterOp::Add(1 << place, None));
    }

    check.returned(odd, CounterOp::Read(-1));
    assert!(matches!(check.judge(Budget::LIVE), Verdict::Undecided(_)));
}
