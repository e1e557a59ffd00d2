//! How the replicas of Rabia queue requests, catch up and recover. They resend after 300 ms.

use kvs_core::stores::rabia::{CAUGHT_UP, SILENT};

use super::run::Run;

#[test]
fn replica_that_gets_no_votes_takes_the_decision_without_passing_it_on() {
    let run = Run::play(
        "zoo smr
         hold Vote *->N3
         put x=1
         run 200ms
         expect N3 x = 1",
    );

    assert_eq!(run.sent("Decision N3->*"), 0);
}

#[test]
fn replicas_go_quiet_once_all_have_decided() {
    let run = Run::play(
        "zoo smr
         put x=1
         run 1s",
    );

    assert_eq!(run.sent("CatchUp"), 0);
    assert_eq!(run.timers("N1"), 0);
}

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

    assert_eq!(run.timers("N1"), 0);
    assert_eq!(run.timers("N3"), 0);
}

#[test]
fn idle_replicas_tell_one_that_has_missed_everything() {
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
fn open_slot_is_resent_until_it_is_decided() {
    Run::play(
        "zoo smr retry-after=60s
         isolate N1
         put x=1
         run 1s
         heal
         run 500ms
         expect C1 ok",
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

    assert_eq!(run.marks("N3", CAUGHT_UP), 1);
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

    assert_eq!(run.marks("N3", CAUGHT_UP), 1);
    assert_eq!(run.timers("N3"), 0);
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

    assert_eq!(run.marks("N3", CAUGHT_UP), 1);
}

/// The duplicate must not fill the batch.
#[test]
fn requests_that_arrive_together_share_a_slot() {
    let run = Run::play(
        "zoo smr batch=2
         C1: put x=1 -> N1
         duplicate Request
         run 5ms
         C2: put y=1 -> N1 expect ok",
    );

    assert_eq!(run.status("N1").next_to_apply, 1);
}

/// C1's retry at N2 is decided alone.
#[test]
fn batch_stays_queued_if_only_a_part_of_it_is_executed() {
    Run::play(
        "zoo smr batch=2 retry-after=60s
         isolate N1
         C1: put x=1 -> N1
         C2: put y=1 -> N1
         fire Retry C1
         run 200ms
         heal
         run 1s
         expect C2 ok",
    );
}

/// The damage is in a record of the decided slot, or after the proposal for the open one.
#[test]
fn damaged_replica_stays_out_of_its_open_slot_even_after_another_crash() {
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
