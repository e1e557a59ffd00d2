//! Each standard invariant of consensus catches the state that it forbids.
//!
//! The servers run no protocol: they show the status that a test gives for their ID and the time. Most tests change one
//! state of a correct run.

use kvs_zoo::NodeId;
use kvs_zoo::status::{Ballot, LogEntry, ServerRole, ServerStatus, Term};

use super::{S1, S2, Scripted, first_violation};
use crate::assert_starts_with;

#[derive(Clone, Copy)]
struct State {
    role: ServerRole,
    term: u32,
    /// The term of each entry. All entries are no-ops.
    log: &'static [u32],
    committed: usize,
}

impl State {
    fn status<'a>(self) -> ServerStatus<'a> {
        let log: Vec<_> = self.log.iter().map(|term| LogEntry::no_op().in_term(*term)).collect();
        ServerStatus::new(self.role)
            .in_term(self.term)
            .with_log(log, self.committed)
    }

    fn status_with_ballot_of<'a>(self, NodeId(proposer_id): NodeId) -> ServerStatus<'a> {
        let mut status = self.status();
        status.term = Some(Term::Ballot(Ballot {
            num: self.term,
            proposer_id,
        }));
        status
    }

    fn status_that_may_diverge<'a>(self) -> ServerStatus<'a> {
        ServerStatus {
            may_diverge: true,
            ..self.status()
        }
    }
}

const FOLLOWER: State = State {
    role: ServerRole::Follower,
    term: 1,
    log: &[],
    committed: 0,
};
const FIRST_LEADER: State = State {
    role: ServerRole::Leader,
    term: 1,
    log: &[1, 1],
    committed: 0,
};
const FIRST_LEADER_AFTER_COMMIT: State = State {
    committed: 2,
    ..FIRST_LEADER
};
const SECOND_LEADER: State = State {
    role: ServerRole::Leader,
    term: 2,
    log: &[1, 1, 2],
    committed: 1,
};
const SECOND_LEADER_WITHOUT_ENTRY_2: State = State {
    log: &[1],
    committed: 0,
    ..SECOND_LEADER
};

const ENTRY_2_IS_MISSING: &str =
    "leader completeness: S2 leads term 2 without entry 2 (no-op, of term 1), which S1 has committed";

/// S1 leads term 1, and commits two entries after a second. After two seconds, S2 leads term 2.
fn correct_state(server: &Scripted) -> State {
    match (server.id, server.seconds) {
        (S1, 0) => FIRST_LEADER,
        (S1, _) => FIRST_LEADER_AFTER_COMMIT,
        (S2, 2..) => SECOND_LEADER,
        _ => FOLLOWER,
    }
}

#[test]
fn correct_change_of_leaders_breaks_no_invariant() {
    assert_eq!(first_violation(|server| correct_state(server).status()), None);
}

#[test]
fn two_leaders_of_one_term_break_election_safety() {
    let violation = first_violation(|server| match (server.id, server.seconds) {
        (S2, 2..) => FIRST_LEADER.status(),
        _ => correct_state(server).status(),
    });

    assert_starts_with(&violation.unwrap(), "election safety: S2 leads term 1, and so does S1");
}

#[test]
fn protocol_that_may_diverge_can_have_two_leaders_of_one_term() {
    let violation = first_violation(|server| match (server.id, server.seconds) {
        (S2, 2..) => FIRST_LEADER.status_that_may_diverge(),
        _ => correct_state(server).status_that_may_diverge(),
    });

    assert_eq!(violation, None);
}

#[test]
fn different_commits_at_one_index_break_state_machine_safety() {
    const WITH_ANOTHER_ENTRY_2: State = State {
        term: 2,
        log: &[1, 2],
        committed: 2,
        ..FOLLOWER
    };

    let violation = first_violation(|server| match (server.id, server.seconds) {
        (S2, 2..) => WITH_ANOTHER_ENTRY_2.status(),
        _ => correct_state(server).status(),
    });

    assert_starts_with(
        &violation.unwrap(),
        "state machine safety: S2 commits entry 2 (no-op, of term 2), but S1 has",
    );
}

#[test]
fn server_must_not_take_back_a_commit() {
    const WITH_FEWER_COMMITS: State = State {
        committed: 1,
        ..FIRST_LEADER_AFTER_COMMIT
    };

    let violation = first_violation(|server| match (server.id, server.seconds) {
        (S1, 2..) => WITH_FEWER_COMMITS.status(),
        _ => correct_state(server).status(),
    });

    assert_starts_with(&violation.unwrap(), "commits stay: S1 takes back its commit of entry 2");
}

#[test]
fn server_must_not_drop_a_committed_entry() {
    const WITH_SHORTER_LOG: State = State {
        log: &[1],
        ..FIRST_LEADER_AFTER_COMMIT
    };

    let violation = first_violation(|server| match (server.id, server.seconds) {
        (S1, 2..) => WITH_SHORTER_LOG.status(),
        _ => correct_state(server).status(),
    });

    assert_starts_with(&violation.unwrap(), "commits stay: S1 has dropped entry 2");
}

#[test]
fn new_leader_without_a_committed_entry_breaks_leader_completeness() {
    let violation = first_violation(|server| match (server.id, server.seconds) {
        (S2, 2..) => SECOND_LEADER_WITHOUT_ENTRY_2.status(),
        _ => correct_state(server).status(),
    });

    assert_starts_with(&violation.unwrap(), ENTRY_2_IS_MISSING);
}

#[test]
fn late_commit_of_an_entry_that_the_new_leader_lacks_breaks_leader_completeness() {
    let violation = first_violation(|server| match (server.id, server.seconds) {
        (S1, 0..=1) => FIRST_LEADER.status(),
        (S1, _) => FIRST_LEADER_AFTER_COMMIT.status(),
        (S2, _) => SECOND_LEADER_WITHOUT_ENTRY_2.status(),
        _ => FOLLOWER.status(),
    });

    assert_starts_with(&violation.unwrap(), ENTRY_2_IS_MISSING);
}

#[test]
fn leader_of_a_paxos_ballot_may_lack_a_committed_entry() {
    let violation = first_violation(|server| match (server.id, server.seconds) {
        (S2, 2..) => SECOND_LEADER_WITHOUT_ENTRY_2.status_with_ballot_of(S2),
        _ => correct_state(server).status_with_ballot_of(server.id),
    });

    assert_eq!(violation, None);
}
