//! Multi-Paxos repeats work on a slot of its log only while the slot is open. The leader, L1, proposes a value to the
//! acceptors (A1 to A3) in `P2a`.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use super::MANUAL_TIMERS;
use crate::guards::run::Run;

#[test]
fn proposal_is_resent_only_to_acceptors_that_have_not_voted() {
    let run = Run::play(
        "zoo linearizable i-am-leader-check=60s
         run 2s
         drop next P2a L1->A2
         drop next P2a L1->A3",
    );

    let later = run.then("put x=1 expect ok");

    assert_eq!(later.sent("P2a L1->A1"), 1);
}

/// The resend timer of the leader fires every 500 ms.
#[test]
fn later_request_does_not_delay_the_resend_of_a_proposal() {
    Run::play(
        "zoo linearizable
         run 2s
         drop next P2a L1->A2
         drop next P2a L1->A3
         C1: put x=1
         run 400ms
         C2: put y=1
         run 700ms
         expect C1 ok",
    );
}

#[test]
fn duplicate_of_a_proposed_or_queued_request_gets_no_slot() {
    let run = Run::play(&format!(
        "{MANUAL_TIMERS} window=1 batch=1
         run 100ms"
    ));

    let later = run.then(
        "links P1 -> L1 duplication=100%
         C1: put x=1
         C2: put y=1
         run 1s",
    );

    assert_eq!(later.sent("P2a L1->A1"), 2, "one for each put");
}

#[test]
fn acceptor_keeps_no_late_proposal_for_a_slot_that_a_snapshot_covers() {
    let run = Run::play(
        "zoo linearizable checkpoint-frequency=1
         run 100ms
         hold P2a L1->A1
         put x=1
         run 1s
         deliver P2a L1->A1",
    );

    assert_eq!(run.status("A1").log.expect("an acceptor has a log").count(), 0);
}

#[test]
fn idle_cluster_repeats_no_work() {
    let run = Run::play(
        "zoo linearizable checkpoint-frequency=1 duplication=100%
         put x=1
         run 3s",
    );

    let idle = run.then("run 2s");

    assert_eq!(idle.sent("Truncate"), 0);
    assert_eq!(idle.sent("Learn"), 0);
    assert_eq!(idle.sent("Decide"), 0);
    assert_eq!(idle.timers("P1"), 0);
    assert_eq!(idle.timers("R1"), 0);
}
