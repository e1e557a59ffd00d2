//! Tests the checkers for causal consistency: their bad patterns and the session guarantees against brute-force
//! definitions, and against histories that break exactly one.

mod bad_patterns;
mod brute_force;
mod comparison;
mod session_guarantees;

use kvs_check::causal::{BadPattern, BadPatternKind, CausalHistory, CausalNotion, CausalOp};
use kvs_check::{Budget, Verdict};

const X: u32 = 0;
const Y: u32 = 1;
const Z: u32 = 2;

fn w(key: u32, value: u32) -> (u32, CausalOp) {
    (key, CausalOp::Write(Some(value)))
}

/// A read; value 0 means that it found nothing.
fn r(key: u32, value: u32) -> (u32, CausalOp) {
    (key, CausalOp::Read(if value == 0 { Vec::new() } else { vec![value] }))
}

/// Builds a history from sessions whose relative order is unknown: each read comes after the writes that it saw. None
/// if that is impossible.
fn history(sessions: &[Vec<(u32, CausalOp)>]) -> Option<CausalHistory> {
    let mut history = CausalHistory::default();
    let mut left: Vec<&[(u32, CausalOp)]> = sessions.iter().map(Vec::as_slice).collect();
    while left.iter().any(|session| !session.is_empty()) {
        let awaits_write = |read: &(u32, CausalOp)| {
            let CausalOp::Read(values) = &read.1 else { return false };
            let writes =
                |(key, op): &(u32, CausalOp)| *key == read.0 && values.iter().any(|v| *op == CausalOp::Write(Some(*v)));
            left.iter().any(|session| session.iter().any(writes))
        };
        let next = left
            .iter()
            .position(|session| session.first().is_some_and(|operation| !awaits_write(operation)))?;
        let (key, op) = &left[next][0];
        let session = u32::try_from(next).expect("few sessions");
        match op {
            CausalOp::Write(value) => history.write(session, *key, *value),
            CausalOp::DeleteKnown => history.delete_known(session, *key),
            CausalOp::Read(values) => history.read(session, *key, values.clone()),
        };
        left[next] = &left[next][1..];
    }
    Some(history)
}

fn pattern(sessions: &[Vec<(u32, CausalOp)>], notion: CausalNotion) -> Option<BadPatternKind> {
    match history(sessions)
        .expect("no operation is its own cause")
        .judge(notion, Budget::PATIENT)
    {
        Verdict::Holds => None,
        Verdict::Broken(BadPattern { pattern, .. }) => Some(pattern),
        Verdict::Undecided(why) => panic!("{why}"),
    }
}
