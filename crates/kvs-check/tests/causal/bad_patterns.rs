//! The checker finds the *bad patterns* of Bouajjani et al. (POPL 2017): the ways in which a history can break causal
//! consistency, or one of the stronger notions causal convergence and causal memory. The patterns have their names from
//! the paper, and the first five tests are its examples. A *session* lists the operations of one client.

use kvs_check::causal::BadPatternKind;
use kvs_check::causal::CausalNotion::{Consistency, Convergence, Memory};
use kvs_check::{Budget, Undecided, Verdict};

use super::{X, Y, Z, history, pattern, read, read_many, read_nothing, write};

#[test]
fn causal_memory_does_not_imply_convergence() {
    let sessions = [vec![write(X, 1), read(X, 2)], vec![write(X, 2), read(X, 1)]];

    assert_eq!(pattern(&sessions, Memory), None);
    assert_eq!(pattern(&sessions, Convergence), Some(BadPatternKind::CyclicCf));
}

#[test]
fn convergence_does_not_imply_causal_memory() {
    let sessions = [
        vec![write(Z, 1), write(X, 1), write(Y, 1)],
        vec![write(X, 2), read_nothing(Z), read(Y, 1), read(X, 2)],
    ];

    assert_eq!(pattern(&sessions, Convergence), None);
    assert_eq!(pattern(&sessions, Memory), Some(BadPatternKind::WriteHbInitRead));
}

#[test]
fn consistency_implies_neither_convergence_nor_causal_memory() {
    let sessions = [vec![write(X, 1), read(X, 2)], vec![write(X, 2), read(X, 1), read(X, 2)]];

    assert_eq!(pattern(&sessions, Consistency), None);
    assert_eq!(pattern(&sessions, Convergence), Some(BadPatternKind::CyclicCf));
    assert_eq!(pattern(&sessions, Memory), Some(BadPatternKind::CyclicHb));
}

#[test]
fn concurrent_writes_may_stay_unseen_in_every_notion() {
    let sessions = [
        vec![write(X, 1), read_nothing(Y), write(Y, 1), read(X, 1)],
        vec![write(X, 2), read_nothing(Y), write(Y, 2), read(X, 2)],
    ];

    assert_eq!(pattern(&sessions, Consistency), None);
    assert_eq!(pattern(&sessions, Convergence), None);
    assert_eq!(pattern(&sessions, Memory), None);
}

#[test]
fn reading_an_overwritten_value_breaks_every_notion() {
    let sessions = [
        vec![write(X, 1), write(Y, 1)],
        vec![read(Y, 1), write(X, 2)],
        vec![read(X, 2), read(X, 1)],
    ];

    assert_eq!(pattern(&sessions, Consistency), Some(BadPatternKind::WriteCoRead));
    assert_eq!(pattern(&sessions, Convergence), Some(BadPatternKind::WriteCoRead));
    assert_eq!(pattern(&sessions, Memory), Some(BadPatternKind::WriteCoRead));
}

#[test]
fn reading_an_unwritten_value_is_a_thin_air_read() {
    let sessions = [vec![read(X, 7)]];

    assert_eq!(pattern(&sessions, Consistency), Some(BadPatternKind::ThinAirRead));
}

#[test]
fn missing_a_write_in_the_causal_past_is_a_bad_pattern() {
    let sessions = [vec![write(X, 1), write(Y, 1)], vec![read(Y, 1), read_nothing(X)]];

    assert_eq!(pattern(&sessions, Consistency), Some(BadPatternKind::WriteCoInitRead));
}

#[test]
fn read_may_return_several_concurrent_values() {
    let sessions = [
        vec![write(X, 1)],
        vec![write(X, 2)],
        vec![read(X, 1), write(X, 3)],
        vec![read(X, 3), read_many(X, &[2, 3])],
    ];

    assert_eq!(pattern(&sessions, Consistency), None);
}

#[test]
fn read_must_not_return_a_value_beside_its_replacement() {
    let sessions = [
        vec![write(X, 1)],
        vec![write(X, 2)],
        vec![read_many(X, &[1, 2]), write(X, 3)],
        vec![read(X, 3), read_many(X, &[2, 3])],
    ];

    assert_eq!(pattern(&sessions, Consistency), Some(BadPatternKind::WriteCoRead));
}

#[test]
fn read_must_not_return_concurrent_values_after_seeing_their_replacement() {
    let sessions = [
        vec![write(X, 1)],
        vec![write(X, 2)],
        vec![read_many(X, &[1, 2]), write(X, 3)],
        vec![read(X, 3), read_many(X, &[1, 2])],
    ];

    assert_eq!(pattern(&sessions, Consistency), Some(BadPatternKind::WriteCoRead));
}

#[test]
fn history_that_writes_a_value_twice_is_undecided() {
    let sessions = [
        vec![write(X, 1), write(X, 2), write(X, 1)],
        vec![read(X, 2), read(X, 1)],
    ];

    let verdict = history(&sessions).unwrap().judge(Consistency, Budget::PATIENT);

    assert_eq!(verdict, Verdict::Undecided(Undecided::Ambiguous));
}
