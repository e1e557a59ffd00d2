//! The guarantees that a gossip store breaks if a write doesn't replace the earlier writes of its client
//! (`own-writes=off`).

use kvs_check::Verdict;
use kvs_process::store::Guarantee;
use kvs_sim::schedule::ScheduleOutcome;

use crate::helpers::{judgment, run};

/// If the run breaks the guarantee, returns the operations that prove it, numbered from 0 in the order of their calls.
fn proof(outcome: &ScheduleOutcome, guarantee: Guarantee) -> Option<Vec<usize>> {
    match judgment(outcome, guarantee).verdict {
        Verdict::Broken(proof) => Some(proof.operations),
        _ => None,
    }
}

#[test]
fn reading_a_value_after_deleting_it_breaks_durability_as_well_as_consistency() {
    let outcome = run("zoo replicated own-writes=off
        C2: put j=1 -> R1 expect ok
        C1: put k=1 -> R1 expect ok
        C1: delete k -> R1 expect ok
        C1: get k -> R1 expect 1");

    let put_delete_get = Some(vec![1, 2, 3]);
    let put_delete = Some(vec![1, 2]);
    assert_eq!(proof(&outcome, Guarantee::ReadYourWrites), put_delete_get);
    assert_eq!(proof(&outcome, Guarantee::CausalConsistency), put_delete_get);
    assert_eq!(proof(&outcome, Guarantee::Durability), put_delete);
}

#[test]
fn reading_a_value_after_overwriting_it_breaks_consistency_but_not_durability() {
    let outcome = run("zoo replicated own-writes=off
        C1: put k=1 -> R1 expect ok
        C1: put k=2 -> R1 expect ok
        C1: get k -> R1 expect {1, 2}");

    let put_put_get = Some(vec![0, 1, 2]);
    assert_eq!(proof(&outcome, Guarantee::ReadYourWrites), put_put_get);
    assert_eq!(proof(&outcome, Guarantee::CausalConsistency), put_put_get);
    assert_eq!(proof(&outcome, Guarantee::Durability), None);
}

#[test]
fn reading_a_value_that_another_client_has_overwritten_breaks_monotonic_writes() {
    let outcome = run("zoo replicated own-writes=off
        C1: put k=1 -> R1 expect ok
        C1: put k=2 -> R1 expect ok
        C2: get k -> R1 expect {1, 2}
        C2: get k -> R1 expect {1, 2}");

    let put_put_get = Some(vec![0, 1, 2]);
    assert_eq!(proof(&outcome, Guarantee::MonotonicWrites), put_put_get);
    assert_eq!(proof(&outcome, Guarantee::ReadYourWrites), None);
    assert_eq!(proof(&outcome, Guarantee::MonotonicReads), None);
}
