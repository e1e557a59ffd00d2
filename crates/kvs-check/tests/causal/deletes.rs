//! How deletes count in causal consistency. A read that finds nothing doesn't say which delete it saw, if any, so the
//! checker has to work that out. The *patterns* are the kinds of violations in Bouajjani et al. (POPL 2017).

use kvs_check::Verdict;
use kvs_check::causal::CausalNotion::{Consistency, Convergence, Memory};
use kvs_check::causal::SessionGuarantee::{MonotonicReads, ReadYourWrites};
use kvs_check::causal::{BadPatternKind, CausalHistory, CausalOp};

use super::{Access, X, Y, delete, pattern, pattern_in, read, read_nothing, record, write};

const ALICE: u32 = 0;
const BOB: u32 = 1;

#[test]
fn concurrent_delete_explains_a_missing_value() {
    let sessions = [
        vec![delete(X)],
        vec![write(X, 1), write(Y, 1)],
        vec![read(Y, 1), read_nothing(X)],
    ];

    assert_eq!(pattern(&sessions, Consistency), None);
}

#[test]
fn overwritten_delete_does_not_explain_a_missing_value() {
    let sessions = [
        vec![delete(X), write(X, 1), write(Y, 1)],
        vec![read(Y, 1), read_nothing(X)],
    ];

    assert_eq!(pattern(&sessions, Consistency), Some(BadPatternKind::WriteCoRead));
}

#[test]
fn read_must_not_return_a_value_that_was_deleted_in_its_causal_past() {
    let sessions = [vec![write(X, 1), delete(X), write(Y, 1)], vec![read(Y, 1), read(X, 1)]];

    assert_eq!(pattern(&sessions, Consistency), Some(BadPatternKind::WriteCoRead));
}

/// Alice misses her own value, so she saw the only delete, and orders it after the value. Bob orders it before.
#[test]
fn clients_that_order_a_delete_differently_break_only_convergence() {
    let mut history = CausalHistory::default();
    record(&mut history, ALICE, write(X, 1));
    record(&mut history, BOB, delete(X));
    record(&mut history, ALICE, read_nothing(X));
    record(&mut history, BOB, read(X, 1));

    assert_eq!(pattern_in(&history, Convergence), Some(BadPatternKind::CyclicCf));
    assert_eq!(pattern_in(&history, Memory), None);
}

#[test]
fn value_that_returns_after_a_concurrent_delete_breaks_causal_memory() {
    let mut history = CausalHistory::default();
    record(&mut history, ALICE, write(X, 1));
    record(&mut history, BOB, delete(X));
    record(&mut history, ALICE, read_nothing(X));
    record(&mut history, ALICE, read(X, 1));

    assert_eq!(pattern_in(&history, Consistency), None);
    assert_eq!(pattern_in(&history, Memory), Some(BadPatternKind::CyclicHb));
}

/// A delete that removes only the values that its client has read or written under the key.
fn delete_known(key: u32) -> Access {
    (key, CausalOp::DeleteKnown)
}

#[test]
fn delete_known_removes_a_value_that_its_client_wrote() {
    let mut history = CausalHistory::default();
    let written = record(&mut history, ALICE, write(X, 1));
    let deleted = record(&mut history, ALICE, delete_known(X));
    let found = record(&mut history, ALICE, read(X, 1));

    assert_eq!(
        history.judge_sessions(ReadYourWrites),
        Verdict::Broken(vec![written, deleted, found])
    );
    assert_eq!(history.judge_sessions(MonotonicReads), Verdict::Holds);
}

#[test]
fn delete_known_removes_a_value_that_its_client_read() {
    let mut history = CausalHistory::default();
    let written = record(&mut history, ALICE, write(X, 1));
    record(&mut history, BOB, read(X, 1));
    let deleted = record(&mut history, BOB, delete_known(X));
    let found = record(&mut history, BOB, read(X, 1));

    assert_eq!(
        history.judge_sessions(ReadYourWrites),
        Verdict::Broken(vec![written, deleted, found])
    );
    assert_eq!(history.judge_sessions(MonotonicReads), Verdict::Holds);
}

#[test]
fn delete_known_spares_a_concurrent_value() {
    let mut history = CausalHistory::default();
    record(&mut history, ALICE, write(X, 1));
    record(&mut history, BOB, delete_known(X));
    record(&mut history, BOB, read(X, 1));

    assert_eq!(history.judge_sessions(ReadYourWrites), Verdict::Holds);
    assert_eq!(history.judge_sessions(MonotonicReads), Verdict::Holds);
}

#[test]
fn delete_known_spares_a_value_that_precedes_it_only_through_another_key() {
    let mut history = CausalHistory::default();
    record(&mut history, ALICE, write(X, 1));
    record(&mut history, ALICE, write(Y, 2));
    record(&mut history, BOB, read(Y, 2));
    record(&mut history, BOB, delete_known(X));
    record(&mut history, BOB, read(X, 1));

    assert_eq!(history.judge_sessions(ReadYourWrites), Verdict::Holds);
    assert_eq!(history.judge_sessions(MonotonicReads), Verdict::Holds);
}

#[test]
fn value_that_reappears_after_delete_known_breaks_monotonic_reads() {
    let mut history = CausalHistory::default();
    let written = record(&mut history, ALICE, write(X, 1));
    let deleted = record(&mut history, ALICE, delete_known(X));
    record(&mut history, BOB, read(X, 1));
    let gone = record(&mut history, BOB, read_nothing(X));
    let back = record(&mut history, BOB, read(X, 1));

    assert_eq!(history.judge_sessions(ReadYourWrites), Verdict::Holds);
    assert_eq!(
        history.judge_sessions(MonotonicReads),
        Verdict::Broken(vec![written, deleted, gone, back])
    );
}
