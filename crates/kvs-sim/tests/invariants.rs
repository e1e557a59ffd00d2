//! Invariants catch bugs that no option of a store can switch on. Each test fakes such a bug by tampering with what the
//! invariants see of a run, and uses the real run as a control.
//!
//! `violations(schedule, store, distortion)` returns the invariants of `store` that the distorted run violates.

mod forged_messages;
mod tampering;

use self::tampering::{
    undistorted, violation_after_swap, violations, with_each_reply_twice, without_commits, without_handoff_acks,
    without_puts,
};

const ORDERINGS: [&str; 3] = ["raft", "primary-backup", "chain"];

#[test]
fn a_lock_that_ends_without_a_command_violates_lock_ownership() {
    for ordering in ORDERINGS {
        let store = format!("zoo transactions shards=1 replicas=3 ordering={ordering}");
        let text = format!(
            "{store}
             run 3s
             C1: put a=1 expect ok
             run 1s"
        );

        let real = violations(&text, &store, undistorted);
        let distorted = violations(&text, &store, without_commits);

        assert_eq!(real.first(), None, "{ordering}");
        assert!(distorted.contains(&"lock ownership"), "{ordering}: {distorted:?}");
    }
}

/// When `put c` begins, the servers of the first run are swapped for those of the second.
#[test]
fn a_server_that_forgets_a_rollback_is_caught() {
    // C1 locks a, finds that b has changed, and rolls back.
    let statements = "run 3s
        C1: begin expect ok
        C1: put a=1
        C1: put b=1
        C2: put b=2 expect ok
        C1: commit expect refused
        run 2s
        C2: put c=3 expect ok";
    for ordering in ORDERINGS {
        let store = format!("zoo transactions shards=1 replicas=3 ordering={ordering}");
        let remembers = format!("{store} note-rollbacks=on\n{statements}");
        let forgets = format!("{store} note-rollbacks=off\n{statements}");

        let real = violation_after_swap(&remembers, &remembers);
        let swapped = violation_after_swap(&remembers, &forgets);

        assert_eq!(real, None, "{ordering}");
        assert_eq!(swapped, Some("rollbacks stay"), "{ordering}");
    }
}

#[test]
fn a_primary_or_backup_that_returns_to_an_older_view_is_caught() {
    let text = "zoo primary-backup
                run 1s
                crash S2
                run 2s
                put c=3 expect ok";

    assert_eq!(violation_after_swap(text, text), None);
    assert_eq!(
        violation_after_swap(text, "zoo primary-backup"),
        Some("operations in order")
    );
}

#[test]
fn a_snapshot_with_a_member_that_was_never_added_is_caught() {
    let text = "zoo raft replicas=4 snapshot-every=1
                run 3s
                C1: put x=1 expect ok
                run 1s";

    assert_eq!(violations(text, "zoo raft replicas=4", undistorted).first(), None);
    assert_eq!(
        violations(text, "zoo raft replicas=3 spares=1", undistorted).first(),
        Some(&"snapshot members")
    );
}

#[test]
fn a_key_that_is_deleted_before_its_handoff_is_acknowledged_is_caught() {
    let text = "zoo sharded
                put k2=moves expect ok
                join S4
                run 1s";

    let real = violations(text, "zoo sharded", undistorted);
    let distorted = violations(text, "zoo sharded", without_handoff_acks);

    assert_eq!(real.first(), None);
    assert_eq!(distorted.first(), Some(&"handoff before deletion"));
}

#[test]
fn nodes_that_do_not_place_keys_by_the_ring_are_caught() {
    let store = "zoo sharded routing=sticky";
    let statements = "run 1s
        mget a b c d e f g h
        run 1s
        join S4
        run 1s";

    let by_ring = violations(&format!("{store} router=ring\n{statements}"), store, undistorted);
    let by_modulo = violations(&format!("{store} router=modulo\n{statements}"), store, undistorted);

    assert_eq!(by_ring.first(), None);
    assert_eq!(by_modulo, ["shard map agreement", "minimal movement"]);
}

#[test]
fn an_operation_that_ends_twice_is_caught() {
    let text = "zoo local
                run 1s
                put x=1 expect ok";

    assert_eq!(violations(text, "zoo local", undistorted).first(), None);
    assert_eq!(
        violations(text, "zoo local", with_each_reply_twice).first(),
        Some(&"valid replies")
    );
}

#[test]
fn a_read_of_a_value_that_no_client_has_written_is_caught() {
    let text = "zoo local
                run 1s
                put x=1 expect ok
                get x expect 1";

    let real = violations(text, "zoo local", undistorted);
    let distorted = violations(text, "zoo local", without_puts);

    assert!(!real.contains(&"reads return written values"), "{real:?}");
    assert!(distorted.contains(&"reads return written values"), "{distorted:?}");
}

#[test]
fn an_abd_replica_whose_tag_goes_back_after_a_crash_is_caught() {
    let statements = "put x=1 -> R1 expect ok
        run 50ms
        crash R2
        restart R2
        run 1s
        get x";

    let honest = violations(&format!("zoo abd disk=honest\n{statements}"), "zoo abd", undistorted);
    let lying = violations(&format!("zoo abd disk=lying\n{statements}"), "zoo abd", undistorted);

    assert_eq!(honest.first(), None);
    assert_eq!(lying.first(), Some(&"monotonic tags"));
}

#[test]
fn a_paxos_slot_that_is_deleted_before_its_snapshots_are_on_disk_is_caught() {
    let store = "zoo linearizable checkpoint-frequency=1";

    let honest = violations(&format!("{store} disk=honest\nrun 1s"), store, undistorted);
    let lying = violations(
        &format!("{store} disk=lying write-back=60s\nrun 1s"),
        store,
        undistorted,
    );

    assert_eq!(honest.first(), None);
    assert_eq!(lying.first(), Some(&"safe truncation"));
}

/// When `put c` begins, the replicas are swapped for some that haven't executed the leader's no-op.
#[test]
fn a_replica_that_goes_back_in_the_log_is_caught() {
    let statements = "run 1s
        put c=1
        run 1s";
    let real = format!("zoo linearizable\n{statements}");
    let behind = format!("zoo linearizable\nhold Decide\nhold LearnReply\n{statements}");

    assert_eq!(violation_after_swap(&real, &real), None);
    assert_eq!(violation_after_swap(&real, &behind), Some("slots execute once"));
}
