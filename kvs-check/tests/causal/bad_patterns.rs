//! Small histories, and their bad patterns. The first five are the examples of Bouajjani et al. (POPL 2017) that
//! separate the three notions of causal consistency.

use kvs_check::causal::CausalNotion::{Consistency, Convergence, Memory};
use kvs_check::causal::{BadPatternKind, CausalHistory, CausalOp};
use kvs_check::{Budget, Verdict};

use super::{X, Y, Z, history, pattern, r, w};

#[test]
fn causal_memory_does_not_imply_convergence() {
    let sessions = [vec![w(X, 1), r(X, 2)], vec![w(X, 2), r(X, 1)]];
    assert_eq!(pattern(&sessions, Memory), None);
    assert_eq!(pattern(&sessions, Convergence), Some(BadPatternKind::CyclicCf));
}

#[test]
fn convergence_does_not_imply_causal_memory() {
    let sessions = [
        vec![w(Z, 1), w(X, 1), w(Y, 1)],
        vec![w(X, 2), r(Z, 0), r(Y, 1), r(X, 2)],
    ];
    assert_eq!(pattern(&sessions, Convergence), None);
    assert_eq!(pattern(&sessions, Memory), Some(BadPatternKind::WriteHbInitRead));
}

#[test]
fn consistency_implies_neither_convergence_nor_causal_memory() {
    let sessions = [vec![w(X, 1), r(X, 2)], vec![w(X, 2), r(X, 1), r(X, 2)]];
    assert_eq!(pattern(&sessions, Consistency), None);
    assert_eq!(pattern(&sessions, Convergence), Some(BadPatternKind::CyclicCf));
    assert_eq!(pattern(&sessions, Memory), Some(BadPatternKind::CyclicHb));
}

#[test]
fn concurrent_writes_may_stay_unseen_in_every_notion() {
    let sessions = [
        vec![w(X, 1), r(Y, 0), w(Y, 1), r(X, 1)],
        vec![w(X, 2), r(Y, 0), w(Y, 2), r(X, 2)],
    ];
    assert_eq!(
        [Consistency, Convergence, Memory].map(|notion| pattern(&sessions, notion)),
        [None; 3]
    );
}

#[test]
fn reading_an_overwritten_value_breaks_every_notion() {
    let sessions = [vec![w(X, 1), w(Y, 1)], vec![r(Y, 1), w(X, 2)], vec![r(X, 2), r(X, 1)]];
    assert_eq!(
        [Consistency, Convergence, Memory].map(|notion| pattern(&sessions, notion)),
        [Some(BadPatternKind::WriteCoRead); 3]
    );
}

#[test]
fn reading_an_unwritten_value_is_a_thin_air_read() {
    let thin_air = [vec![r(X, 7)]];
    assert_eq!(pattern(&thin_air, Consistency), Some(BadPatternKind::ThinAirRead));
}

#[test]
fn missing_a_write_in_the_causal_past_is_a_bad_pattern() {
    let missing = [vec![w(X, 1), w(Y, 1)], vec![r(Y, 1), r(X, 0)]];
    assert_eq!(pattern(&missing, Consistency), Some(BadPatternKind::WriteCoInitRead));
}

#[test]
fn concurrent_delete_explains_a_missing_value() {
    let delete = || (X, CausalOp::Write(None));
    let explained = [vec![delete()], vec![w(X, 1), w(Y, 1)], vec![r(Y, 1), r(X, 0)]];
    assert_eq!(pattern(&explained, Consistency), None);
}

#[test]
fn deletes_and_writes_overwrite_each_other() {
    let delete = || (X, CausalOp::Write(None));
    let too_early = [vec![delete(), w(X, 1), w(Y, 1)], vec![r(Y, 1), r(X, 0)]];
    assert_eq!(pattern(&too_early, Consistency), Some(BadPatternKind::WriteCoRead));
    let undone = [vec![w(X, 1), delete(), w(Y, 1)], vec![r(Y, 1), r(X, 1)]];
    assert_eq!(pattern(&undone, Consistency), Some(BadPatternKind::WriteCoRead));
}

/// A read that misses a known value saw the only delete of the key, which orders the delete after the value.
#[test]
fn a_read_of_nothing_orders_the_only_delete() {
    let judged = |reads: &[(u32, Vec<u32>)], notion| {
        let mut history = CausalHistory::default();
        history.write(0, X, Some(1));
        history.write(1, X, None);
        for (session, values) in reads {
            history.read(*session, X, values.clone());
        }
        match history.judge(notion, Budget::PATIENT) {
            Verdict::Broken(found) => Some(found.pattern),
            _ => None,
        }
    };
    let clients_disagree = [(0, vec![]), (1, vec![1])];
    assert_eq!(judged(&clients_disagree, Convergence), Some(BadPatternKind::CyclicCf));
    assert_eq!(judged(&clients_disagree, Memory), None);

    let value_returns = [(0, vec![]), (0, vec![1])];
    assert_eq!(judged(&value_returns, Consistency), None);
    assert_eq!(judged(&value_returns, Memory), Some(BadPatternKind::CyclicHb));
}

#[test]
fn values_of_one_read_must_be_concurrent() {
    let both = |values: &[u32]| (X, CausalOp::Read(values.to_vec()));
    let concurrent = [
        vec![w(X, 1)],
        vec![w(X, 2)],
        vec![r(X, 1), w(X, 3)],
        vec![r(X, 3), both(&[2, 3])],
    ];
    assert_eq!(pattern(&concurrent, Consistency), None);

    let replaced = [
        vec![w(X, 1)],
        vec![w(X, 2)],
        vec![both(&[1, 2]), w(X, 3)],
        vec![r(X, 3), both(&[2, 3])],
    ];
    assert_eq!(pattern(&replaced, Consistency), Some(BadPatternKind::WriteCoRead));

    let stale = [
        vec![w(X, 1)],
        vec![w(X, 2)],
        vec![both(&[1, 2]), w(X, 3)],
        vec![r(X, 3), both(&[1, 2])],
    ];
    assert_eq!(pattern(&stale, Consistency), Some(BadPatternKind::WriteCoRead));
}

#[test]
fn values_written_twice_are_undecided() {
    let history = history(&[vec![w(X, 1), w(X, 2), w(X, 1)], vec![r(X, 2), r(X, 1)]]).expect("it has an order");
    let verdict = history.judge(Consistency, Budget::PATIENT);
    assert!(matches!(verdict, Verdict::Undecided(_)), "{verdict:?}");
}
