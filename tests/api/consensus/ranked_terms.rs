//! The invariants of consensus, for protocols in which a term may have several leaders that are ranked by their IDs.
//!
//! In each test, S1 leads term 1 (written 1.1) and commits an entry. A second later, S2 leads the same term (1.2).

use kvs_zoo::NodeId;
use kvs_zoo::status::{LogEntry, ServerRole, ServerStatus};

use super::{S1, S2, first_violation};
use crate::assert_starts_with;

const TERM: u8 = 1;

fn entry_of(leader: NodeId) -> LogEntry {
    LogEntry::no_op().in_term_of(TERM, leader)
}

/// Returns the status of a leader that has committed its whole log.
fn leader<'a>(id: NodeId, log: Vec<LogEntry>) -> ServerStatus<'a> {
    let committed = log.len();
    ServerStatus::new(ServerRole::Leader)
        .in_term_of(TERM, id)
        .with_log(log, committed)
}

#[test]
fn second_leader_with_the_committed_entry_breaks_no_invariant() {
    let violation = first_violation(|server| match (server.id, server.seconds) {
        (S1, _) => leader(S1, vec![entry_of(S1)]),
        (S2, 1..) => leader(S2, vec![entry_of(S1)]),
        _ => ServerStatus::new(ServerRole::Follower),
    });

    assert_eq!(violation, None);
}

#[test]
fn second_leader_without_the_committed_entry_breaks_leader_completeness() {
    let violation = first_violation(|server| match (server.id, server.seconds) {
        (S1, _) => leader(S1, vec![entry_of(S1)]),
        (S2, 1..) => leader(S2, Vec::new()),
        _ => ServerStatus::new(ServerRole::Follower),
    });

    assert_starts_with(
        &violation.unwrap(),
        "leader completeness: S2 leads term 1.2 without entry 1 (no-op, of term 1.1)",
    );
}

#[test]
fn second_leader_that_commits_its_own_entry_instead_breaks_state_machine_safety() {
    let violation = first_violation(|server| match (server.id, server.seconds) {
        (S1, _) => leader(S1, vec![entry_of(S1)]),
        (S2, 1..) => leader(S2, vec![entry_of(S2)]),
        _ => ServerStatus::new(ServerRole::Follower),
    });

    assert_starts_with(
        &violation.unwrap(),
        "state machine safety: S2 commits entry 1 (no-op, of term 1.2), but S1",
    );
}
