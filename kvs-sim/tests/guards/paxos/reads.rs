//! Reads that bypass the log of Multi-Paxos. The leader, L1, first has the acceptors (A1 to A3) confirm its ballot with
//! `ReadIndex`, unless they have granted it a lease.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use kvs_core::stores::paxos::STEPPED_DOWN;

use super::{L2_CAMPAIGNS, MANUAL_TIMERS};
use crate::guards::run::Run;

#[test]
fn read_begins_when_the_new_leader_has_recovered_the_log() {
    let run = Run::play(&format!(
        "{MANUAL_TIMERS} reads=read-index
         hold P2b
         run 100ms
         get x
         run 100ms
         fire Resend L1"
    ));

    assert_eq!(run.sent("ReadIndex"), 0, "the log is not recovered yet");

    run.then(
        "release P2b
         run 100ms
         expect C1 none",
    );
}

#[test]
fn leader_asks_again_until_a_read_is_confirmed() {
    Run::play(
        "zoo linearizable reads=read-index i-am-leader-check=60s
         run 2s
         cut L1 | A2 A3
         get x
         run 1200ms
         heal
         run 1s
         expect C1 none",
    );
}

#[test]
fn new_read_replaces_one_that_its_client_has_given_up() {
    Run::play(
        "zoo linearizable reads=read-index retries=0 retry-after=100ms
         run 2s
         drop next ReadIndex L1->A2
         drop next ReadIndex L1->A3
         get x expect unavailable
         get x expect none",
    );
}

#[test]
fn leader_steps_down_when_a_read_reveals_a_higher_ballot() {
    let run = Run::play(&format!(
        "{MANUAL_TIMERS} reads=read-index
         hold IAmLeader L2->L1
         run 100ms
         {L2_CAMPAIGNS}
         get x
         run 100ms"
    ));

    assert_eq!(run.marks("L1", STEPPED_DOWN), 1);
}

#[test]
fn replica_answers_a_read_as_soon_as_it_has_caught_up() {
    Run::play(&format!(
        "{MANUAL_TIMERS} reads=read-index
         run 100ms
         hold Decide L1->R1
         put x=1
         put x=2 expect ok
         get x
         run 100ms
         deliver Decide L1->R1
         deliver Decide L1->R1
         run 50ms
         expect C1 2"
    ));
}

#[test]
fn leader_renews_its_lease_before_it_ends() {
    let run = Run::play(
        "zoo linearizable reads=lease
         run 500ms
         traffic every 100ms keys 1 reads 100%
         run 2s",
    );

    assert_eq!(run.sent("ReadIndex"), 0, "a read had no lease");
}

/// A1 has missed the election, and learns the new ballot from a proposal.
#[test]
fn acceptor_grants_no_lease_while_another_one_binds_it() {
    let run = Run::play(&format!(
        "{MANUAL_TIMERS} reads=lease
         drop next Lease L1->A2
         drop next Lease L1->A3
         run 100ms
         {L2_CAMPAIGNS}"
    ));

    assert_eq!(run.sent("LeaseGrant A2->L2"), 1);
    assert_eq!(run.sent("LeaseGrant A1->L2"), 0);
}

#[test]
fn minority_of_acceptors_renews_no_lease() {
    Run::play(
        "zoo linearizable reads=lease lease=2s
         run 1s
         cut L1 | A2 A3
         run 3s
         get x
         run 200ms
         expect C1 pending",
    );
}
