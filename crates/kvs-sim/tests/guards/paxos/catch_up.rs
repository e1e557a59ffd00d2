//! How a Multi-Paxos replica (R1 to R3) catches up when it has missed a `Decide` from the leader, L1. It asks for
//! missing slots with `Learn`, and logs `CAUGHT_UP` if it installs a snapshot.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use kvs_core::stores::paxos::CAUGHT_UP;

use crate::guards::run::Run;

#[test]
fn leader_resends_a_lost_decision() {
    Run::play(
        "zoo linearizable
         run 100ms
         hold Learn
         drop next Decide L1->R1
         put x=1
         run 1s
         expect R1 x = 1",
    );
}

#[test]
fn replica_fetches_a_missing_slot_from_the_leader_or_another_replica() {
    for unreachable in ["L1", "R2"] {
        let run = Run::play(&format!(
            "zoo linearizable
             crash R3
             hold Decide L1->R1
             hold Learn R1->{unreachable}
             run 100ms
             put x=1
             run 2s
             expect R1 x = 1"
        ));

        assert_eq!(run.marks("R1", CAUGHT_UP), 0, "needed a snapshot without {unreachable}");
    }
}

#[test]
fn replica_fills_a_gap_without_a_leader() {
    Run::play(
        "zoo linearizable i-am-leader-check=60s
         run 100ms
         drop next Decide L1->R1
         put x=1
         put x=2 expect ok
         crash L1
         run 1s
         expect R1 x = 2",
    );
}

#[test]
fn snapshot_replaces_the_slots_that_waited_behind_a_gap() {
    let run = Run::play(
        "zoo linearizable checkpoint-frequency=1
         run 100ms
         drop next Decide L1->R1
         put x=1
         put x=2
         run 2s",
    );

    assert_eq!(run.marks("R1", CAUGHT_UP), 1);
    assert_eq!(run.timers("R1"), 0, "R1 no longer asks for missing slots");
}
