//! How a follower installs a snapshot from the leader, `YOU`. The quotation is from figure 13 of the Raft paper.

use kvs_process::model::Snapshot;

use super::*;

fn follower_with_entry_terms(terms: &[u64]) -> Bench {
    let mut bench = Bench::new();
    bench.receive(YOU, Append::in_term(2).entry_terms(terms));
    bench
}

fn snapshot_up_to(last: Position) -> Message {
    Message::InstallSnapshot {
        term: 2,
        last,
        machine: Arc::default(),
        members: Members::new(1, [ME, YOU, THIRD]),
        round: 1,
    }
}

/// "If existing log entry has same index and term as snapshot's last included entry, retain log entries following it."
#[test]
fn entries_that_continue_the_snapshot_are_kept() {
    let mut bench = follower_with_entry_terms(&[1, 1, 2]);
    let last = Position { term: 1, index: 2 };

    let sent = bench.receive(YOU, snapshot_up_to(last));

    assert_eq!(sent, reply(2, AppendResult::UpTo(last.index)));
    assert_eq!(bench.raft.log.base(), last);
    assert_eq!(bench.terms(), [2]);
    assert_eq!(bench.raft.applied, last.index);
}

#[test]
fn snapshot_that_matches_no_entry_replaces_the_whole_log() {
    let conflicting = Position { term: 2, index: 2 };
    let beyond_the_log = Position { term: 2, index: 9 };
    for last in [conflicting, beyond_the_log] {
        let mut bench = follower_with_entry_terms(&[1, 1, 2]);

        let sent = bench.receive(YOU, snapshot_up_to(last));

        assert_eq!(sent, reply(2, AppendResult::UpTo(last.index)), "{last:?}");
        assert_eq!(bench.raft.log.base(), last);
        assert!(bench.terms().is_empty(), "{last:?}: {:?}", bench.terms());
        assert_eq!(bench.raft.applied, last.index, "{last:?}");
    }
}

#[test]
fn older_snapshot_is_acknowledged_without_being_installed() {
    for newer in [
        Position { term: 1, index: 2 },
        Position { term: 2, index: 2 },
        Position { term: 2, index: 9 },
    ] {
        let mut bench = follower_with_entry_terms(&[1, 1, 2]);
        bench.receive(YOU, snapshot_up_to(newer));

        let sent = bench.receive(YOU, snapshot_up_to(Position { term: 1, index: 1 }));

        assert_eq!(sent, reply(2, AppendResult::UpTo(1)), "{newer:?}");
        assert_eq!(bench.raft.applied, newer.index, "{newer:?}");
    }
}

#[test]
fn snapshot_that_cannot_be_decoded_is_ignored() {
    let mut bench = follower_with_entry_terms(&[1, 1, 2]);
    let garbage = vec![9];
    let machine = MachineSnapshot {
        state: Some(Snapshot::Encoded(Arc::new(garbage))),
        ..MachineSnapshot::default()
    };
    let members = bench.raft.members().clone();
    let install = Message::InstallSnapshot {
        term: 2,
        last: Position { term: 2, index: 9 },
        machine: machine.into(),
        members,
        round: 1,
    };

    assert_eq!(bench.receive(YOU, install), []);
    assert_eq!(bench.terms(), vec![1, 1, 2]);
    assert_eq!(bench.raft.applied, 0);
}
