//! Votes and terms.

use super::*;

/// Returns a server that has voted for `YOU` in term 1.
fn voted_for_you(keeps_vote: bool) -> Bench {
    let mut bench = Bench::with_rule(Rule::KeepVote, keeps_vote);
    let sent = bench.receive(YOU, request_vote(1, at(0, 0)));
    assert_eq!(sent, [(YOU, vote_reply(1, true))]);
    bench
}

fn restart(bench: &mut Bench) {
    bench.raft = Raft::new(bench.raft.options.clone(), bench.raft.servers.clone(), ME);
    bench.step(Event::Boot);
}

/// "RequestVote 1. Reply false if term < currentTerm."
#[test]
fn no_vote_in_an_old_term() {
    let mut bench = Bench::new(|_| {});
    bench.receive(YOU, entries(3, at(0, 0), &[], 0));
    let sent = bench.receive(THIRD, request_vote(2, FAR_AHEAD));
    assert_eq!(sent, [(THIRD, vote_reply(3, false))]);
}

/// "RequestVote 2. If votedFor is null or candidateId […] grant vote."
#[test]
fn one_vote_per_term() {
    for keeps_vote in [true, false] {
        let mut bench = voted_for_you(keeps_vote);
        let sent = bench.receive(THIRD, request_vote(1, at(0, 0)));
        assert_eq!(sent, [(THIRD, vote_reply(1, false))], "keeps its vote: {keeps_vote}");
    }
}

#[test]
fn candidate_that_retries_gets_the_vote_again() {
    for keeps_vote in [true, false] {
        let mut bench = voted_for_you(keeps_vote);
        let sent = bench.receive(YOU, request_vote(1, at(0, 0)));
        assert_eq!(sent, [(YOU, vote_reply(1, true))], "keeps its vote: {keeps_vote}");
    }
}

#[test]
fn term_and_vote_survive_a_restart() {
    let mut bench = voted_for_you(true);
    restart(&mut bench);
    assert_eq!(bench.raft.term, 1);

    let sent = bench.receive(THIRD, request_vote(1, at(0, 0)));
    assert_eq!(sent, [(THIRD, vote_reply(1, false))]);
}

#[test]
fn without_keeping_its_vote_a_restarted_server_votes_twice_in_a_term() {
    let mut bench = voted_for_you(false);
    restart(&mut bench);
    assert_eq!(bench.raft.term, 1);

    let sent = bench.receive(THIRD, request_vote(1, at(0, 0)));
    assert_eq!(sent, [(THIRD, vote_reply(1, true))]);
}

/// "RequestVote 2. […] and candidate's log is at least as up-to-date as receiver's log."
#[test]
fn vote_is_granted_only_for_an_up_to_date_log() {
    for (last, granted) in [(at(1, 9), false), (at(2, 2), false), (at(2, 3), true), (at(3, 1), true)] {
        let mut bench = Bench::new(|_| {});
        bench.receive(YOU, entries(2, at(0, 0), &[1, 2, 2], 0));
        let sent = bench.receive(THIRD, request_vote(4, last));
        assert_eq!(sent, [(THIRD, vote_reply(4, granted))], "{last:?}");
    }
}

#[test]
fn leader_stays_despite_a_pre_vote_for_a_higher_term() {
    let mut bench = Bench::new(|_| {}).elected();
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
    let mut bench = Bench::new(|_| {}).elected();
    bench.receive(THIRD, vote_reply(7, false));
    assert!(!bench.raft.leads());
    assert_eq!(bench.raft.term, 7);
}
