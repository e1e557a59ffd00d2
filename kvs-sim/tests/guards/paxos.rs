//! The roles of Multi-Paxos: the proxy P1, the proposers L1 to L3, the acceptors A1 to A3, and the replicas R1 to R3.

use kvs_core::stores::paxos::{CAUGHT_UP, LEADS, LOST_VOTES, STEPPED_DOWN};

use super::run::Run;

/// L1 leads after 100 ms. Later, timers go off only when the test fires them.
const NO_TIMERS: &str = "zoo linearizable i-am-leader-send=50s i-am-leader-check=60s retry-after=60s";
/// The first check uses up the last heartbeat.
const L2_CAMPAIGNS: &str = "fire CheckIAmLeader L2\nfire CheckIAmLeader L2\nrun 100ms";
/// Damages the disk of A1, so that it may have lost a vote.
const DAMAGE_A1: &str = "flip-bit A1 20";

#[test]
fn ballot_is_on_disk_before_an_acceptor_hears_of_it() {
    let run = Run::play(&format!(
        "{NO_TIMERS} sync-latency=100ms
         run 90ms"
    ));

    assert_eq!(run.sent("P1a"), 0);
}

#[test]
fn rejected_candidate_steps_down_and_then_outbids_the_ballot() {
    let run = Run::play(&format!(
        "{NO_TIMERS}
         hold IAmLeader *->L1
         run 100ms
         {L2_CAMPAIGNS}
         crash L2
         restart L2
         fire CheckIAmLeader L2
         run 100ms
         crash L2
         restart L2
         fire CheckIAmLeader L2
         run 100ms"
    ));

    let later = run.then(
        "crash L1
         restart L1
         fire CheckIAmLeader L1
         run 100ms
         fire CheckIAmLeader L1
         run 100ms",
    );

    assert_eq!(later.marks("L1", STEPPED_DOWN), 1);
    assert_eq!(later.marks("L1", LEADS), 1);
}

#[test]
fn heartbeat_of_a_replaced_leader_delays_no_election() {
    let run = Run::play(&format!(
        "{NO_TIMERS}
         hold IAmLeader L1->L3
         run 100ms
         {L2_CAMPAIGNS}
         fire CheckIAmLeader L3
         deliver IAmLeader L1->L3
         fire CheckIAmLeader L3
         run 100ms"
    ));

    assert_eq!(run.marks("L3", LEADS), 1);
}

#[test]
fn acceptor_that_may_have_lost_a_vote_makes_no_promise() {
    let run = Run::play(&format!(
        "{NO_TIMERS}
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

    assert_eq!(election.marks("A1", LOST_VOTES), 1);
    assert_eq!(election.sent("P1b A1->L2"), 0);
}

#[test]
fn acceptors_delete_what_snapshots_cover_and_do_not_take_it_back() {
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

#[test]
fn duplicate_of_a_proposed_or_queued_request_gets_no_slot() {
    let run = Run::play(&format!(
        "{NO_TIMERS} window=1 batch=1
         run 100ms"
    ));

    let later = run.then(
        "links P1 -> L1 duplication=100%
         C1: put x=1
         C2: put y=1
         run 1s",
    );

    assert_eq!(later.sent("P2a L1->A1"), 2);
}

#[test]
fn read_begins_when_the_new_leader_has_recovered_the_log() {
    let run = Run::play(&format!(
        "{NO_TIMERS} reads=read-index
         hold P2b
         run 100ms
         get x
         run 100ms
         fire Resend L1"
    ));

    assert_eq!(run.sent("ReadIndex"), 0);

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
        "{NO_TIMERS} reads=read-index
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
        "{NO_TIMERS} reads=read-index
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

    assert_eq!(run.sent("ReadIndex"), 0);
}

/// A1 has missed the election, and learns the new ballot from a proposal.
#[test]
fn acceptor_grants_no_lease_while_another_one_binds_it() {
    let run = Run::play(&format!(
        "{NO_TIMERS} reads=lease
         drop next Lease L1->A2
         drop next Lease L1->A3
         run 100ms
         {L2_CAMPAIGNS}"
    ));

    assert_eq!(run.sent("LeaseGrant A2->L2"), 1);
    assert_eq!(run.sent("LeaseGrant A1->L2"), 0);
}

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
fn replica_fetches_what_a_heartbeat_shows_to_be_missing() {
    for silent in ["L1", "R2"] {
        let run = Run::play(&format!(
            "zoo linearizable
             crash R3
             hold Decide L1->R1
             hold Learn R1->{silent}
             run 100ms
             put x=1
             run 2s
             expect R1 x = 1"
        ));

        assert_eq!(run.marks("R1", CAUGHT_UP), 0, "{silent}");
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
    assert_eq!(run.timers("R1"), 0);
}

#[test]
fn write_goes_through_the_log_although_reads_are_local() {
    for roles in ["separate", "together"] {
        let run = Run::play(&format!(
            "zoo linearizable reads=local roles={roles}
             run 100ms
             put x=1 expect ok
             run 100ms
             C2: get x expect 1"
        ));

        assert_eq!(run.sent("ReadIndex"), 0, "{roles}");
        assert_eq!(run.sent("NeedsSlot"), 0, "{roles}");
    }
}

#[test]
fn replica_forwards_a_write_to_the_proxy() {
    let run = Run::play(&format!(
        "{NO_TIMERS} reads=local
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
        "{NO_TIMERS}
         run 100ms
         links C1 -> P1 duplication=100%
         put x=1 expect ok"
    ));

    assert_eq!(run.sent("Propose"), 1);
}

#[test]
fn other_requests_do_not_put_off_the_retry_of_the_proxy() {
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
fn other_requests_do_not_put_off_the_resend_of_the_leader() {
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
fn proxy_ignores_a_hint_with_an_older_ballot() {
    let run = Run::play(&format!(
        "{NO_TIMERS}
         run 100ms
         hold NotLeader L2->P1
         put x=1
         run 15ms
         fire ProxyRetry P1
         run 100ms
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
        "{NO_TIMERS} roles=together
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

#[test]
fn second_damage_does_not_make_an_acceptor_forget_that_it_has_lost_votes() {
    let run = Run::play(&format!(
        "{NO_TIMERS}
         run 100ms
         crash A1
         {DAMAGE_A1}
         restart A1
         run 5s
         crash A1"
    ));

    // Each case replays the whole run, so only a sample of the bytes is damaged.
    for byte in (0..run.bytes_on_disk("A1")).step_by(5) {
        let election = run.then(&format!("flip-bit A1 {byte}\nrestart A1\n{L2_CAMPAIGNS}"));

        assert_eq!(election.sent("P1b A1->L2"), 0, "byte {byte}");
    }
}
