//! How a replica of Rabia, a consensus protocol without a leader, recovers from a crash or a partition. It logs
//! `CAUGHT_UP` when it installs another replica's snapshot.
//!
//! N1 to N3 are the replicas, and C3 is a client.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use kvs_core::stores::rabia::{CAUGHT_UP, SILENT};

use crate::guards::run::Run;

#[test]
fn replicas_go_quiet_once_a_restarted_one_has_caught_up() {
    let run = Run::play(
        "zoo smr
         crash N3
         put x=1 expect ok
         run 100ms
         restart N3
         run 50ms
         expect N3 x = 1
         run 1s",
    );

    assert_eq!(run.timers("N1"), 0, "N1 has nothing left to resend");
    assert_eq!(run.timers("N3"), 0, "N3 has nothing left to ask for");
}

#[test]
fn idle_replicas_update_a_replica_that_was_cut_off() {
    Run::play(
        "zoo smr
         isolate N3
         put x=1
         run 1s
         heal
         run 1s
         expect N3 x = 1",
    );
}

#[test]
fn installed_snapshot_survives_a_crash() {
    let run = Run::play(
        "zoo smr snapshot-every=2
         isolate N3
         put x=1
         put x=2
         put x=3
         run 1s
         heal
         run 5s
         isolate N3
         crash N3
         restart N3
         expect N3 x = 3",
    );

    assert_eq!(run.marks("N3", CAUGHT_UP), 1, "N3 must install one snapshot");
}

#[test]
fn request_that_a_snapshot_has_executed_is_not_proposed_again() {
    let run = Run::play(
        "zoo smr snapshot-every=2
         cut N1 N2 -> N3
         C3: put y=1 -> N3
         put x=1
         put x=2 expect ok
         run 1s
         heal
         run 2s",
    );

    assert_eq!(run.marks("N3", CAUGHT_UP), 1, "N3 must install one snapshot");
    assert_eq!(run.timers("N3"), 0, "N3 has nothing left to propose");
}

#[test]
fn request_that_a_snapshot_lacks_is_proposed_again() {
    let run = Run::play(
        "zoo smr snapshot-every=2 retry-after=60s
         isolate N3
         C3: put y=1 -> N3
         put x=1
         put x=2
         run 1s
         heal
         run 2s
         expect C3 ok",
    );

    assert_eq!(run.marks("N3", CAUGHT_UP), 1, "N3 must install one snapshot");
}

/// Byte 100 is in a record of the decided slot, and byte 600 comes after the proposal for the open one.
#[test]
fn damaged_replica_does_not_vote_on_its_open_slot_even_after_another_crash() {
    for byte in ["100", "600"] {
        let run = Run::play(&format!(
            "zoo smr retry-after=60s
             put x=1 expect ok
             run 100ms
             hold Vote
             put x=2
             run 100ms
             crash N3
             flip-bit N3 {byte}"
        ));

        let later = run.then(
            "restart N3
             run 1s
             crash N3
             restart N3
             run 1s
             expect N3 x = 1",
        );

        assert_eq!(later.marks("N3", SILENT), 1, "byte {byte}");
        assert_eq!(later.sent("Proposal N3->*"), 0, "byte {byte}");
        assert_eq!(later.sent("Vote N3->*"), 0, "byte {byte}");
    }
}
