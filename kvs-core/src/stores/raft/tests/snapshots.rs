//! How a follower installs a snapshot.

use kvs_process::model::Snapshot;

use super::*;

/// "If existing log entry has same index and term as snapshot's last included entry, retain log entries following it."
#[test]
fn newest_snapshot_replaces_the_log_except_for_entries_that_continue_it() {
    let members = || Members::new(1, [ME, YOU, THIRD]);
    let install = |last| Message::InstallSnapshot {
        term: 2,
        last,
        machine: Arc::default(),
        members: members(),
        round: 1,
    };
    for (last, kept) in [(at(1, 2), &[2][..]), (at(2, 2), &[]), (at(2, 9), &[])] {
        let mut bench = Bench::new(|_| {});
        bench.receive(YOU, entries(2, at(0, 0), &[1, 1, 2], 0));
        assert_eq!(
            bench.receive(YOU, install(last)),
            reply(2, AppendResult::UpTo(last.index)),
            "{last:?}"
        );
        assert_eq!(bench.raft.log.base(), last, "{last:?}");
        assert_eq!(&bench.terms()[..], kept, "{last:?}");
        assert_eq!(bench.raft.applied, last.index, "{last:?}");
        assert_eq!(bench.receive(YOU, install(at(1, 1))), reply(2, AppendResult::UpTo(1)));
        assert_eq!(
            bench.raft.applied, last.index,
            "{last:?}: an old snapshot has no effect"
        );
    }
}

#[test]
fn snapshot_that_cannot_be_decoded_is_ignored() {
    let mut bench = Bench::new(|_| {});
    bench.receive(YOU, entries(2, at(0, 0), &[1, 1, 2], 0));
    let garbage = vec![9];
    let machine = MachineSnapshot {
        state: Some(Snapshot::Encoded(Arc::new(garbage))),
        ..MachineSnapshot::default()
    };
    let members = bench.raft.members().clone();
    let install = Message::InstallSnapshot {
        term: 2,
        last: at(2, 9),
        machine: machine.into(),
        members,
        round: 1,
    };

    assert_eq!(bench.receive(YOU, install), []);
    assert_eq!(bench.terms(), vec![1, 1, 2]);
    assert_eq!(bench.raft.applied, 0);
}
