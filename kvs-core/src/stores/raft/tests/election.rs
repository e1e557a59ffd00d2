//! Votes and terms.

use super::*;

/// "RequestVote 1. Reply false if term < currentTerm."
#[test]
fn no_vote_in_an_old_term() {
    let mut bench = Bench::new(|_| {});
    bench.receive(YOU, entries(3, at(0, 0), &[], 0));
    let sent = bench.receive(THIRD, request_vote(2, at(9, 9)));
    assert_eq!(sent, [(THIRD, vote_reply(3, false))]);
}

/// "RequestVote 2. If votedFor is null or candidateId […] grant vote", also after a crash.
#[test]
fn one_vote_per_term_even_after_a_crash() {
    for (persist_vote, votes_again) in [(true, false), (false, true)] {
        let mut bench = Bench::with_rule(Rule::KeepVote, persist_vote);
        let vote_request = request_vote(1, at(0, 0));
        let vote = vote_reply(1, true);
        assert_eq!(bench.receive(YOU, vote_request.clone()), [(YOU, vote.clone())]);
        assert_eq!(
            bench.receive(YOU, vote_request.clone()),
            [(YOU, vote)],
            "a retry gets the same reply"
        );
        assert_eq!(
            bench.receive(THIRD, vote_request.clone()),
            [(THIRD, vote_reply(1, false))]
        );

        bench.raft = Raft::new(bench.raft.options.clone(), bench.raft.servers.clone(), ME);
        bench.step(Event::Boot);
        assert_eq!(bench.raft.term, 1);
        assert_eq!(
            bench.receive(THIRD, vote_request),
            [(THIRD, vote_reply(1, votes_again))]
        );
    }
}

/// "RequestVote 2. […] and candidate's log is at least as up-to-date as receiver's log."
#[test]
fn no_vote_for_an_outdated_log() {
    for (last, granted) in [(at(1, 9), false), (at(2, 2), false), (at(2, 3), true), (at(3, 1), true)] {
        let mut bench = Bench::new(|_| {});
        bench.receive(YOU, entries(2, at(0, 0), &[1, 2, 2], 0));
        let sent = bench.receive(THIRD, request_vote(4, last));
        assert_eq!(sent, [(THIRD, vote_reply(4, granted))], "{last:?}");
    }
}

/// "If RPC request or response contains term T > currentTerm: set currentTerm = T, convert to follower."
#[test]
fn leader_steps_down_on_a_higher_term_but_not_on_a_pre_vote() {
    let mut bench = Bench::new(|_| {}).elected();
    bench.receive(
        THIRD,
        Message::PreVote {
            term: 7,
            last: at(9, 9),
        },
    );
    assert!(bench.raft.leads());

    bench.receive(THIRD, vote_reply(7, false));
    assert!(!bench.raft.leads());
    assert_eq!(bench.raft.term, 7);
}
