//! Leader election in Multi-Paxos. A proposer (L1 to L3) that misses the heartbeat `IAmLeader` sends a new ballot in
//! `P1a`, and the acceptors (A1 to A3) promise it in `P1b`.

use kvs_core::stores::paxos::{LEADS, LOST_VOTES, STEPPED_DOWN};

use super::{L2_CAMPAIGNS, MANUAL_TIMERS};
use crate::guards::run::Run;

/// Damages the disk of A1, so that it may have lost a vote.
const DAMAGE_A1: &str = "flip-bit A1 20";

#[test]
fn ballot_is_on_disk_before_an_acceptor_hears_of_it() {
    let run = Run::play(&format!(
        "{MANUAL_TIMERS} sync-latency=100ms
         run 90ms"
    ));

    assert_eq!(run.sent("P1a"), 0, "the ballot is not on disk yet");

    let later = run.then("run 30ms");

    assert_eq!(later.sent("P1a L1->*"), 3, "one for each acceptor, after the sync");
}

#[test]
fn rejected_candidate_outbids_the_higher_ballot_in_its_next_attempt() {
    // L2 raises its ballot three times, and L1 hears nothing of it.
    let l2_campaigns_again = "crash L2
                              restart L2
                              fire CheckIAmLeader L2
                              run 100ms";
    let run = Run::play(&format!(
        "{MANUAL_TIMERS}
         hold IAmLeader *->L1
         run 100ms
         {L2_CAMPAIGNS}
         {l2_campaigns_again}
         {l2_campaigns_again}"
    ));

    let two_attempts = run.then(
        "crash L1
         restart L1
         fire CheckIAmLeader L1
         run 100ms
         fire CheckIAmLeader L1
         run 100ms",
    );

    assert_eq!(two_attempts.marks("L1", STEPPED_DOWN), 1, "the first attempt must fail");
    assert_eq!(two_attempts.marks("L1", LEADS), 1, "the second attempt must win");
}

#[test]
fn heartbeat_of_a_replaced_leader_delays_no_election() {
    let run = Run::play(&format!(
        "{MANUAL_TIMERS}
         hold IAmLeader L1->L3
         run 100ms
         {L2_CAMPAIGNS}
         fire CheckIAmLeader L3
         deliver IAmLeader L1->L3
         fire CheckIAmLeader L3
         run 100ms"
    ));

    assert_eq!(run.marks("L3", LEADS), 1, "L3 must win at its second check");
}

#[test]
fn acceptor_that_may_have_lost_a_vote_makes_no_promise() {
    let run = Run::play(&format!(
        "{MANUAL_TIMERS}
         run 100ms
         crash A1
         {DAMAGE_A1}
         restart A1
         run 5s
         crash A1
         restart A1
         expect A1 up"
    ));

    let election = run.then(L2_CAMPAIGNS);

    assert_eq!(election.marks("A1", LOST_VOTES), 1, "A1 must remember the damage");
    assert_eq!(election.sent("P1b A1->L2"), 0, "A1 must not promise");
}

#[test]
fn second_damage_does_not_make_an_acceptor_forget_that_it_has_lost_votes() {
    let run = Run::play(&format!(
        "{MANUAL_TIMERS}
         run 100ms
         crash A1
         {DAMAGE_A1}
         restart A1
         run 5s
         crash A1"
    ));

    // Each case replays the whole run, so only a sample of the bytes is damaged.
    for byte in (0..run.bytes_on_disk("A1")).step_by(5) {
        let election = run.then(&format!(
            "flip-bit A1 {byte}
             restart A1
             {L2_CAMPAIGNS}"
        ));

        assert_eq!(election.sent("P1b A1->L2"), 0, "byte {byte}");
    }
}
