//! A mark is a note with which a node explains what it does, such as "wins the election". Each mark must appear in the
//! situation that it describes, and not in a similar one.

use kvs_core::crdt::conflicts::{
    EARLIER_TIMESTAMP, HIGHER_VERSION, KEEPS_BOTH, LATER_TIMESTAMP, LEAVES_SIBLING, SURVIVES_DELETE,
};
use kvs_core::server::STARTS_EMPTY;
use kvs_core::stores::primary_backup::{
    BACKUP_SILENT, CHAIN_SERVER_SILENT, MEMBER_RESTARTED, PRIMARY_SILENT, SPARE_ADDED,
};
use kvs_core::stores::versioned::{NEW_GENERATION, VERSION_CONFLICT};
use kvs_core::stores::{paxos, raft};
use kvs_core::transactions::AWAITS_LOCK;
use kvs_process::process::Mark;
use kvs_sim::{Trace, TraceEvent};

use crate::support::parse_schedule;

/// Whether any node leaves the mark during these statements, or soon afterward.
fn is_marked(store: &str, statements: &str, wanted: Mark) -> bool {
    let text = format!(
        "zoo {store}
         {statements}
         run 3s"
    );
    let mut trace = Trace::default();
    let outcome = parse_schedule(&text).expect("a valid schedule").run(&mut trace);
    assert_eq!(outcome.failure, None, "{text}");

    trace
        .entries()
        .iter()
        .any(|entry| matches!(entry.event, TraceEvent::Marked { mark, .. } if mark == wanted))
}

#[test]
fn failure_is_noticed_only_if_it_happens() {
    for (store, fault, mark) in [
        ("raft", "cut S1 | S2 | S3", raft::NO_MAJORITY),
        ("raft pre-vote=off", "cut S1 | S2 | S3", raft::NOT_ELECTED),
        ("versioned", "crash S1\nrestart S1", NEW_GENERATION),
        ("primary-backup", "crash S2", SPARE_ADDED),
        ("paxos", "crash L1", paxos::LEADER_SILENT),
        ("primary-backup", "crash S1", PRIMARY_SILENT),
        ("primary-backup", "crash S2", BACKUP_SILENT),
        ("primary-backup form=chain", "crash S2", CHAIN_SERVER_SILENT),
        ("primary-backup", "crash S2\nrestart S2", MEMBER_RESTARTED),
    ] {
        assert!(is_marked(store, &format!("run 1s\n{fault}"), mark), "{store}: {mark:?}");
        assert!(!is_marked(store, "run 1s", mark), "{store}: {mark:?}");
    }
}

#[test]
fn server_starts_empty_only_without_a_disk() {
    let reboot = "put x=1 expect ok
        crash S1
        restart S1";
    for (in_memory, on_disk) in [
        ("local journal=off", "local journal=on"),
        ("primary-backup journal=off", "primary-backup journal=on"),
        ("versioned engine=memory", "versioned engine=flat-file"),
    ] {
        assert!(is_marked(in_memory, reboot, STARTS_EMPTY), "{in_memory}");
        assert!(!is_marked(on_disk, reboot, STARTS_EMPTY), "{on_disk}");
    }
}

#[test]
fn write_conflicts_only_with_a_value_that_its_client_has_not_read() {
    for (store, write, mark) in [
        ("replicated", "delete x", SURVIVES_DELETE),
        ("replicated", "put x=2", LEAVES_SIBLING),
        ("versioned", "put x=2", VERSION_CONFLICT),
    ] {
        let blind = format!(
            "put x=1 expect ok
             settle
             C2: {write}"
        );
        let informed = format!(
            "put x=1 expect ok
             settle
             C2: get x expect 1
             C2: {write}"
        );

        assert!(is_marked(store, &blind, mark), "{store}: {mark:?}");
        assert!(!is_marked(store, &informed, mark), "{store}: {mark:?}");
    }
}

#[test]
fn merge_explains_how_it_settles_concurrent_writes() {
    let concurrent = "hold Mail
        put x=1 -> R1 expect ok
        C2: put x=2 -> R2 expect ok
        release Mail";
    let successive = "put x=1 -> R1 expect ok
        settle
        put x=2 -> R1";
    for (values, mark) in [
        ("mv-register", KEEPS_BOTH),
        ("lww", LATER_TIMESTAMP),
        ("lww", EARLIER_TIMESTAMP),
        ("causal", HIGHER_VERSION),
    ] {
        let store = format!("replicated values={values} direct-mail=on rumors=off anti-entropy=off");

        assert!(is_marked(&store, concurrent, mark), "{store}: {mark:?}");
        assert!(!is_marked(&store, successive, mark), "{store}: {mark:?}");
    }
}

#[test]
fn client_says_that_it_waits_only_if_its_key_is_locked() {
    let x_is_locked = "run 2s
        begin expect ok
        get x expect none
        put x=1
        hold Request C1->T1
        commit
        run 1s";
    let store = "transactions lock-timeout=10s";
    let reads_x = format!("{x_is_locked}\nC2: get x");
    let reads_y = format!("{x_is_locked}\nC2: get y");

    assert!(is_marked(store, &reads_x, AWAITS_LOCK));
    assert!(!is_marked(store, &reads_y, AWAITS_LOCK));
}
