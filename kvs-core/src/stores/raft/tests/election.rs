//! How a Raft server votes. The quotations are from figure 2 of the paper.
//!
//! A `Bench` runs the server `ME`. The test plays the two others, `YOU` and `THIRD`.

use super::*;

/// Makes the server vote for `YOU` in term 1.
fn voted_for_you(mut bench: Bench) -> Bench {
    let sent = bench.receive(YOU, request_vote(1, EMPTY_LOG));
    assert_eq!(sent, [(YOU, vote_granted(1))]);
    bench
}

fn restart(bench: &mut Bench) {
    bench.raft = Raft::new(bench.raft.options.clone(), bench.raft.servers.clone(), ME);
    bench.step(Event::Boot);
}

/// "RequestVote 1. Reply false if term < currentTerm."
#[test]
fn server_refuses_a_candidate_from_an_older_term() {
    let mut bench = Bench::new();
    bench.receive(YOU, Append::in_term(3));

    let sent = bench.receive(THIRD, request_vote(2, FAR_AHEAD));

    assert_eq!(sent, [(THIRD, vote_refused(3))]);
}

/// "RequestVote 2. If votedFor is null or candidateId […] grant vote."
#[test]
fn server_refuses_a_second_candidate_in_the_same_term() {
    let mut bench = voted_for_you(Bench::new());

    let sent = bench.receive(THIRD, request_vote(1, EMPTY_LOG));

    assert_eq!(sent, [(THIRD, vote_refused(1))]);
}

#[test]
fn candidate_that_retries_gets_the_vote_again() {
    let mut bench = voted_for_you(Bench::new());

    let sent = bench.receive(YOU, request_vote(1, EMPTY_LOG));

    assert_eq!(sent, [(YOU, vote_granted(1))]);
}

#[test]
fn vote_that_is_not_kept_on_disk_still_holds_until_a_restart() {
    let mut bench = voted_for_you(Bench::without(Rule::KeepVote));

    let to_rival = bench.receive(THIRD, request_vote(1, EMPTY_LOG));
    let to_same_candidate = bench.receive(YOU, request_vote(1, EMPTY_LOG));

    assert_eq!(to_rival, [(THIRD, vote_refused(1))]);
    assert_eq!(to_same_candidate, [(YOU, vote_granted(1))]);
}

#[test]
fn term_and_vote_survive_a_restart() {
    let mut bench = voted_for_you(Bench::new());
    restart(&mut bench);
    assert_eq!(bench.raft.term, 1);

    let sent = bench.receive(THIRD, request_vote(1, EMPTY_LOG));

    assert_eq!(sent, [(THIRD, vote_refused(1))]);
}

#[test]
fn without_keeping_its_vote_a_restarted_server_votes_twice_in_a_term() {
    let mut bench = voted_for_you(Bench::without(Rule::KeepVote));
    restart(&mut bench);
    assert_eq!(bench.raft.term, 1);

    let sent = bench.receive(THIRD, request_vote(1, EMPTY_LOG));

    assert_eq!(sent, [(THIRD, vote_granted(1))]);
}

/// "RequestVote 2. […] and candidate's log is at least as up-to-date as receiver's log."
#[test]
fn vote_is_granted_only_for_an_up_to_date_log() {
    for (last, expected) in [
        (Position { term: 1, index: 9 }, vote_refused(4)),
        (Position { term: 2, index: 2 }, vote_refused(4)),
        (Position { term: 2, index: 3 }, vote_granted(4)),
        (Position { term: 3, index: 1 }, vote_granted(4)),
    ] {
        let mut bench = Bench::new();
        bench.receive(YOU, Append::in_term(2).entry_terms(&[1, 2, 2]));

        let sent = bench.receive(THIRD, request_vote(4, last));

        assert_eq!(sent, [(THIRD, expected)], "{last:?}");
    }
}

#[test]
fn leader_stays_despite_a_pre_vote_for_a_higher_term() {
    let mut bench = Bench::new().elected();

    bench.receive(
        THIRD,
        Message::PreVote {
            term: 7,
            last: FAR_AHEAD,
        },
    );

    assert!(bench.raft.leads());
}

/// "If RPC request or response contains term T > currentTerm: set currentTerm = T, convert to follower."
#[test]
fn leader_steps_down_on_a_higher_term() {
    let mut bench = Bench::new().elected();

    bench.receive(THIRD, vote_refused(7));

    assert!(!bench.raft.leads());
    assert_eq!(bench.raft.term, 7);
}
