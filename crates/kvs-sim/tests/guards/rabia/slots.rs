//! How the replicas of Rabia (N1 to N3), a consensus protocol without a leader, decide a batch of requests for each
//! slot of their log.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use crate::guards::run::Run;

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
fn replica_that_gets_no_votes_adopts_the_decision_without_passing_it_on() {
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

    assert_eq!(run.status("N1").next_to_apply, 1, "only slot 0 was used");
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
