//! Which of the four session guarantees (Terry et al., 1994) a small history breaks. A *session* lists the operations
//! of one client.

use kvs_check::Verdict;
use kvs_check::causal::CausalNotion::Consistency;
use kvs_check::causal::SessionGuarantee::{MonotonicReads, MonotonicWrites, ReadYourWrites, WritesFollowReads};
use kvs_check::causal::{BadPatternKind, SessionGuarantee};

use super::{Session, X, Y, history, pattern, read, read_many, read_nothing, write};

fn broken_guarantees(sessions: &[Session]) -> Vec<SessionGuarantee> {
    let history = history(sessions).expect("no operation is its own cause");
    let all = [ReadYourWrites, MonotonicReads, MonotonicWrites, WritesFollowReads];
    all.into_iter()
        .filter(|guarantee| history.judge_sessions(*guarantee).is_broken())
        .collect()
}

#[test]
fn missing_ones_own_write_breaks_read_your_writes() {
    let sessions = [vec![write(X, 1), read_nothing(X)]];

    assert_eq!(broken_guarantees(&sessions), [ReadYourWrites]);
}

#[test]
fn missing_a_value_after_reading_it_breaks_monotonic_reads() {
    let sessions = [vec![write(X, 1)], vec![read(X, 1), read_nothing(X)]];

    assert_eq!(broken_guarantees(&sessions), [MonotonicReads]);
}

#[test]
fn seeing_only_the_later_write_of_a_session_breaks_monotonic_writes() {
    let sessions = [vec![write(X, 1), write(Y, 1)], vec![read(Y, 1), read_nothing(X)]];

    assert_eq!(broken_guarantees(&sessions), [MonotonicWrites]);
}

#[test]
fn missing_a_value_that_a_writer_had_read_breaks_writes_follow_reads() {
    let sessions = [
        vec![write(X, 1)],
        vec![read(X, 1), write(Y, 1)],
        vec![read(Y, 1), read_nothing(X)],
    ];

    assert_eq!(broken_guarantees(&sessions), [WritesFollowReads]);
}

#[test]
fn violation_lists_the_whole_causal_chain() {
    let sessions = [
        vec![write(X, 1)],
        vec![read(X, 1), write(Y, 1)],
        vec![read(Y, 1), read_nothing(X)],
    ];

    let verdict = history(&sessions).unwrap().judge_sessions(WritesFollowReads);

    let all_five_operations = vec![0, 1, 2, 3, 4];
    assert_eq!(verdict, Verdict::Broken(all_five_operations));
}

#[test]
fn reading_writes_in_their_order_breaks_no_guarantee() {
    let sessions = [vec![write(X, 1), write(X, 2), read(X, 2)], vec![read(X, 1), read(X, 2)]];

    assert_eq!(broken_guarantees(&sessions), []);
}

#[test]
fn concurrent_write_may_win_over_the_sessions_own() {
    let sessions = [vec![write(X, 1), read(X, 2)], vec![write(X, 2)]];

    assert_eq!(broken_guarantees(&sessions), []);
}

// In the remaining tests, a read returns the old value 1 beside its replacement 2. Which guarantee that breaks depends
// on who knew the old value.

#[test]
fn old_value_that_the_reader_replaced_breaks_read_your_writes() {
    let sessions = [vec![write(X, 1), write(X, 2), read_many(X, &[1, 2])]];

    assert_eq!(broken_guarantees(&sessions), [ReadYourWrites]);
}

#[test]
fn old_value_that_its_writer_replaced_breaks_monotonic_writes() {
    let sessions = [
        vec![write(X, 1), write(X, 2)],
        vec![read_many(X, &[1, 2]), read_many(X, &[1, 2])],
    ];

    assert_eq!(broken_guarantees(&sessions), [MonotonicWrites]);
}

#[test]
fn old_value_that_a_third_client_replaced_breaks_writes_follow_reads() {
    let sessions = [
        vec![write(X, 1)],
        vec![read(X, 1), write(X, 2)],
        vec![read_many(X, &[1, 2])],
    ];

    assert_eq!(broken_guarantees(&sessions), [WritesFollowReads]);
}

#[test]
fn old_value_after_a_read_without_it_also_breaks_monotonic_reads() {
    let sessions = [vec![write(X, 1), write(X, 2)], vec![read(X, 2), read_many(X, &[1, 2])]];

    assert_eq!(broken_guarantees(&sessions), [MonotonicReads, MonotonicWrites]);
}

/// The writer of 2 knew value 1 only through Y, so 2 need not have replaced it.
#[test]
fn old_value_known_through_another_key_breaks_only_causal_consistency() {
    let sessions = [
        vec![write(X, 1), write(Y, 1)],
        vec![read(Y, 1), write(X, 2), read_many(X, &[1, 2])],
    ];

    assert_eq!(broken_guarantees(&sessions), []);
    assert_eq!(pattern(&sessions, Consistency), Some(BadPatternKind::WriteCoRead));
}
