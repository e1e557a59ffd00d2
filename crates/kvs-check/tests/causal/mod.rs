//! The checkers of causal consistency and of the session guarantees. This module builds histories for their tests.

mod bad_patterns;
mod brute_force;
mod chains;
mod comparison;
mod deletes;
mod histories;
mod session_guarantees;

use kvs_check::causal::{BadPatternKind, CausalHistory, CausalNotion, CausalOp};
use kvs_check::linearizable::OperationNumber;
use kvs_check::{Budget, Verdict};

const X: u32 = 0;
const Y: u32 = 1;
const Z: u32 = 2;

/// A key, and an operation on it.
type Access = (u32, CausalOp);

/// The operations of one client, in order.
type Session = Vec<Access>;

fn write(key: u32, value: u32) -> Access {
    (key, CausalOp::Write(Some(value)))
}

fn delete(key: u32) -> Access {
    (key, CausalOp::Write(None))
}

fn read(key: u32, value: u32) -> Access {
    read_many(key, &[value])
}

fn read_nothing(key: u32) -> Access {
    read_many(key, &[])
}

/// A read that returns several values, as in a store that keeps all concurrent writes.
fn read_many(key: u32, values: &[u32]) -> Access {
    (key, CausalOp::Read(values.to_vec()))
}

fn record(history: &mut CausalHistory, session: u32, (key, op): Access) -> OperationNumber {
    match op {
        CausalOp::Write(value) => history.write(session, key, value),
        CausalOp::DeleteKnown => history.delete_known(session, key),
        CausalOp::Read(values) => history.read(session, key, values),
    }
}

/// Interleaves sessions so that each read comes after the writes that it saw. Returns None if that is impossible.
fn history(sessions: &[Session]) -> Option<CausalHistory> {
    let mut history = CausalHistory::default();
    let mut remaining = sessions.to_vec();
    while remaining.iter().any(|session| !session.is_empty()) {
        let next = remaining.iter().position(|session| can_continue(session, &remaining))?;
        record(&mut history, next.try_into().unwrap(), remaining[next].remove(0));
    }
    Some(history)
}

/// Whether the session has a next operation, and that doesn't read one of the remaining writes.
fn can_continue(session: &[Access], remaining: &[Session]) -> bool {
    match session.first() {
        Some((key, CausalOp::Read(values))) => values
            .iter()
            .all(|value| !remaining.iter().any(|other| other.contains(&write(*key, *value)))),
        Some(_) => true,
        None => false,
    }
}

/// Returns the kind of violation that the checker finds in the sessions.
fn pattern(sessions: &[Session], notion: CausalNotion) -> Option<BadPatternKind> {
    pattern_in(&history(sessions).expect("no operation is its own cause"), notion)
}

fn pattern_in(history: &CausalHistory, notion: CausalNotion) -> Option<BadPatternKind> {
    match history.judge(notion, Budget::PATIENT) {
        Verdict::Holds => None,
        Verdict::Broken(found) => Some(found.pattern),
        Verdict::Undecided(why) => panic!("{why}"),
    }
}
