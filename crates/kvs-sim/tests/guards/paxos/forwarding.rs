//! How a write gets to the leader of Multi-Paxos. The proxy P1 sends it to a proposer (L1 to L3) in `Propose`. With
//! `roles=together`, each replica (R1 to R3) is also a proxy and a proposer.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use super::{L2_CAMPAIGNS, MANUAL_TIMERS};
use crate::guards::run::Run;

#[test]
fn write_goes_through_the_log_although_reads_are_local() {
    for roles in ["separate", "together"] {
        Run::play(&format!(
            "zoo linearizable reads=local roles={roles}
             run 100ms
             put x=1 expect ok
             run 100ms
             C2: get x expect 1"
        ));
    }
}

#[test]
fn replica_forwards_a_write_to_the_proxy() {
    let run = Run::play(&format!(
        "{MANUAL_TIMERS} reads=local
         run 100ms
         put x=1 -> R2
         run 200ms
         expect R1 x = 1"
    ));

    assert_eq!(run.sent("Propose R2->P1"), 1);
}

#[test]
fn proxy_does_not_forward_a_duplicate() {
    let run = Run::play(&format!(
        "{MANUAL_TIMERS}
         run 100ms
         links C1 -> P1 duplication=100%
         put x=1 expect ok"
    ));

    assert_eq!(run.sent("Propose"), 1);
}

/// The proxy retries after one second.
#[test]
fn later_request_does_not_delay_the_retry_of_the_proxy() {
    Run::play(
        "zoo linearizable
         run 100ms
         drop next Propose
         C1: put x=1
         run 600ms
         C2: put y=1
         run 600ms
         expect C1 ok",
    );
}

#[test]
fn proxy_ignores_a_hint_with_an_older_ballot() {
    let run = Run::play(&format!(
        "{MANUAL_TIMERS}
         run 100ms
         # A retry reaches L2, whose hint that L1 leads is held.
         hold NotLeader L2->P1
         put x=1
         run 15ms
         fire ProxyRetry P1
         run 100ms
         # L2 takes over, and the proxy learns that.
         {L2_CAMPAIGNS}
         crash P1
         restart P1
         put x=2 expect ok"
    ));

    let later = run.then(
        "deliver NotLeader L2->P1
         put x=3 expect ok",
    );

    assert_eq!(later.sent("Propose P1->L1"), 0);
}

#[test]
fn server_with_all_roles_forwards_waiting_requests_to_a_new_leader() {
    Run::play(&format!(
        "{MANUAL_TIMERS} roles=together
         run 100ms
         crash R1
         put x=1 -> R3
         fire CheckIAmLeader R2
         fire CheckIAmLeader R2
         run 200ms
         expect C1 ok"
    ));
}

#[test]
fn server_with_all_roles_repeats_a_lost_request() {
    Run::play(
        "zoo linearizable roles=together retry-after=60s
         run 100ms
         drop next Propose
         put x=1 -> R3
         run 1200ms
         expect C1 ok",
    );
}
