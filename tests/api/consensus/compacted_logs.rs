//! Committed entries are compared by their index, even if one server has replaced the start of its log with a snapshot.

use kvs_zoo::status::{LogEntry, ServerRole, ServerStatus};

use super::{S1, S2, Scripted, first_violation};
use crate::assert_starts_with;

fn command(number: u32) -> LogEntry {
    LogEntry::custom(&Some(number))
}

/// Returns the status of a server that has committed three entries.
fn full_log<'a>() -> ServerStatus<'a> {
    let log = [LogEntry::no_op(), command(1), LogEntry::members([S1, S2])];
    let committed = log.len();
    ServerStatus::new(ServerRole::Follower).with_log(log, committed)
}

/// Returns the status of a server that has a snapshot in place of entry 1, and commits the rest after a second.
fn compacted_log(server: &Scripted, rest: [LogEntry; 2]) -> ServerStatus<'_> {
    let in_snapshot = 1;
    let committed = if server.seconds == 0 { 0 } else { 3 };
    ServerStatus::new(ServerRole::Follower).with_log_after(in_snapshot, rest, committed)
}

#[test]
fn equal_entries_after_a_snapshot_break_no_invariant() {
    let violation = first_violation(|server| match server.id {
        S2 => compacted_log(server, [command(1), LogEntry::members([S1, S2])]),
        _ => full_log(),
    });

    assert_eq!(violation, None);
}

#[test]
fn different_command_breaks_state_machine_safety() {
    let violation = first_violation(|server| match server.id {
        S2 => compacted_log(server, [command(2), LogEntry::members([S1, S2])]),
        _ => full_log(),
    });

    assert_starts_with(
        &violation.unwrap(),
        "state machine safety: S2 commits entry 2 (Some(2)), but S",
    );
}

#[test]
fn different_members_break_state_machine_safety() {
    let violation = first_violation(|server| match server.id {
        S2 => compacted_log(server, [command(1), LogEntry::joint_members([S1], [S1, S2])]),
        _ => full_log(),
    });

    assert_starts_with(
        &violation.unwrap(),
        "state machine safety: S2 commits entry 3 (members S1 + members S1 S2), but S",
    );
}
