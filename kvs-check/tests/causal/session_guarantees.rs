//! Small histories, and the session guarantees that they break.

use kvs_check::Verdict;
use kvs_check::causal::CausalNotion::Consistency;
use kvs_check::causal::SessionGuarantee::{MonotonicReads, MonotonicWrites, ReadYourWrites, WritesFollowReads};
use kvs_check::causal::{BadPatternKind, CausalHistory, CausalOp, SessionGuarantee};

use super::{X, Y, history, pattern, r, w};

fn broken_guarantees(sessions: &[Vec<(u32, CausalOp)>]) -> Vec<SessionGuarantee> {
    let history = history(sessions).expect("it has an order");
    let all = [ReadYourWrites, MonotonicReads, MonotonicWrites, WritesFollowReads];
    all.into_iter()
        .filter(|guarantee| history.judge_sessions(*guarantee).is_broken())
        .collect()
}

#[test]
fn each_session_guarantee_can_break_alone() {
    assert_eq!(broken_guarantees(&[vec![w(X, 1), r(X, 0)]]), [ReadYourWrites]);
    assert_eq!(
        broken_guarantees(&[vec![w(X, 1)], vec![r(X, 1), r(X, 0)]]),
        [MonotonicReads]
    );
    assert_eq!(
        broken_guarantees(&[vec![w(X, 1), w(Y, 1)], vec![r(Y, 1), r(X, 0)]]),
        [MonotonicWrites]
    );

    let follows = [vec![w(X, 1)], vec![r(X, 1), w(Y, 1)], vec![r(Y, 1), r(X, 0)]];
    assert_eq!(broken_guarantees(&follows), [WritesFollowReads]);
}

#[test]
fn reading_writes_in_their_order_breaks_no_guarantee() {
    let fine = [vec![w(X, 1), w(X, 2), r(X, 2)], vec![r(X, 1), r(X, 2)]];
    assert_eq!(broken_guarantees(&fine), []);
}

#[test]
fn concurrent_write_may_win_over_the_sessions_own() {
    assert_eq!(broken_guarantees(&[vec![w(X, 1), r(X, 2)], vec![w(X, 2)]]), []);
}

#[test]
fn proof_contains_the_causal_chain() {
    let history = history(&[vec![w(X, 1)], vec![r(X, 1), w(Y, 1)], vec![r(Y, 1), r(X, 0)]]).expect("it has an order");
    let verdict = history.judge_sessions(WritesFollowReads);
    assert_eq!(verdict, Verdict::Broken(vec![0, 1, 2, 3, 4]));
}

/// A read can return a replaced value beside its replacement. Which guarantee that breaks depends on who knew the old
/// value.
#[test]
fn reading_a_replaced_value_breaks_session_guarantees() {
    let both = || (X, CausalOp::Read(vec![1, 2]));
    assert_eq!(broken_guarantees(&[vec![w(X, 1), w(X, 2), both()]]), [ReadYourWrites]);
    assert_eq!(
        broken_guarantees(&[vec![w(X, 1), w(X, 2)], vec![both(), both()]]),
        [MonotonicWrites]
    );
    assert_eq!(
        broken_guarantees(&[vec![w(X, 1)], vec![r(X, 1), w(X, 2)], vec![both()]]),
        [WritesFollowReads]
    );
    assert_eq!(
        broken_guarantees(&[vec![w(X, 1), w(X, 2)], vec![r(X, 2), both()]]),
        [MonotonicReads, MonotonicWrites]
    );
}

#[test]
fn value_known_through_another_key_breaks_only_causal_consistency() {
    // The writer of 2 knew value 1 only through Y, so 2 need not have replaced it.
    let both = (X, CausalOp::Read(vec![1, 2]));
    let by_another_key = [vec![w(X, 1), w(Y, 1)], vec![r(Y, 1), w(X, 2), both]];
    assert_eq!(broken_guarantees(&by_another_key), []);
    assert_eq!(pattern(&by_another_key, Consistency), Some(BadPatternKind::WriteCoRead));
}

/// Returns the proofs against read-your-writes and monotonic reads. An operation has a session and a key.
fn proofs(operations: &[(u32, u32, CausalOp)]) -> [Option<Vec<u32>>; 2] {
    let mut history = CausalHistory::default();
    for (session, key, op) in operations {
        match op {
            CausalOp::Write(value) => history.write(*session, *key, *value),
            CausalOp::DeleteKnown => history.delete_known(*session, *key),
            CausalOp::Read(values) => history.read(*session, *key, values.clone()),
        };
    }
    [ReadYourWrites, MonotonicReads].map(|guarantee| match history.judge_sessions(guarantee) {
        Verdict::Broken(operations) => Some(operations),
        _ => None,
    })
}

/// A delete removes only the values that its session knew. Concurrent values stay, and known values must not reappear.
#[test]
fn delete_removes_only_values_that_its_session_knew() {
    let put = |value| CausalOp::Write(Some(value));
    let delete = || CausalOp::DeleteKnown;
    let found = |value| CausalOp::Read(vec![value]);
    let own = [(0, X, put(1)), (0, X, delete()), (0, X, found(1))];
    assert_eq!(proofs(&own), [Some(vec![0, 1, 2]), None]);

    let read = [(0, X, put(1)), (1, X, found(1)), (1, X, delete()), (1, X, found(1))];
    assert_eq!(proofs(&read), [Some(vec![0, 2, 3]), None]);

    let unknown = [(0, X, put(1)), (1, X, delete()), (1, X, found(1))];
    assert_eq!(proofs(&unknown), [None, None]);

    let by_another_key = [
        (0, X, put(1)),
        (0, Y, put(2)),
        (1, Y, found(2)),
        (1, X, delete()),
        (1, X, found(1)),
    ];
    assert_eq!(proofs(&by_another_key), [None, None]);

    // The value was gone and reappeared.
    let back = [
        (0, X, put(1)),
        (0, X, delete()),
        (1, X, found(1)),
        (1, X, CausalOp::Read(Vec::new())),
        (1, X, found(1)),
    ];
    assert_eq!(proofs(&back), [None, Some(vec![0, 1, 3, 4])]);
}
