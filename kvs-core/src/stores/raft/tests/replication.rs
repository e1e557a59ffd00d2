//! How Raft replicates its log. The quotations are from figure 2 of the paper.
//!
//! A `Bench` runs the server `ME`. The test plays the two others, `YOU` and `THIRD`.

use super::*;
use crate::consensus::test_host::put;

/// Gives the server uncommitted entries with these terms, and elects it. It then appends an entry of its own.
fn leader_of_term_2(mut bench: Bench, inherited: &[u64]) -> Bench {
    bench.receive(THIRD, Append::in_term(1).entry_terms(inherited));
    bench.step(Event::Timer(Timer::Election));
    bench.receive(YOU, vote_granted(2));
    assert_eq!(bench.terms(), [inherited, &[2]].concat());
    bench
}

/// "AppendEntries 1. Reply false if term < currentTerm."
#[test]
fn entries_from_a_stale_leader_are_rejected() {
    let mut bench = Bench::new();
    bench.receive(THIRD, Append::in_term(3));

    let sent = bench.receive(YOU, Append::in_term(2).entry_terms(&[2]));

    assert_eq!(sent, reply(3, AppendResult::TermIsOver));
    assert!(bench.terms().is_empty(), "{:?}", bench.terms());
}

/// "AppendEntries 2. Reply false if log doesn't contain an entry at prevLogIndex whose term matches prevLogTerm." The
/// reply also says where the leader should continue.
#[test]
fn mismatched_entries_are_rejected_with_a_hint() {
    let mut bench = Bench::new();
    bench.receive(YOU, Append::in_term(2).entry_terms(&[1, 2, 2]));

    let log_too_short = AppendResult::Refused { term: None, index: 4 };
    let conflict = AppendResult::Refused {
        term: Some(2),
        index: 2,
    };

    for (prev, hint) in [
        (Position { term: 3, index: 7 }, log_too_short),
        (Position { term: 3, index: 3 }, conflict),
    ] {
        let sent = bench.receive(YOU, Append::in_term(3).after(prev).entry_terms(&[3]));
        assert_eq!(sent, reply(3, hint), "{prev:?}");
    }
    assert_eq!(bench.terms(), [1, 2, 2]);
}

/// "AppendEntries 3. If an existing entry conflicts with a new one, delete the existing entry and all that follow
/// it. 4. Append any new entries not already in the log."
#[test]
fn only_conflicting_entries_are_deleted() {
    let mut bench = Bench::new();
    bench.receive(YOU, Append::in_term(2).entry_terms(&[1, 2, 2]));

    let prev = Position { term: 1, index: 1 };
    bench.receive(YOU, Append::in_term(3).after(prev).entry_terms(&[2, 3]));

    assert_eq!(bench.terms(), [1, 2, 3]);
}

#[test]
fn delayed_message_deletes_no_entries() {
    let mut bench = Bench::new();
    bench.receive(YOU, Append::in_term(2).entry_terms(&[1, 2, 2]));

    let sent = bench.receive(YOU, Append::in_term(2).entry_terms(&[1]));

    assert_eq!(sent, reply(2, AppendResult::UpTo(1)));
    assert_eq!(bench.terms(), [1, 2, 2]);
}

#[test]
fn without_the_conflict_rule_a_delayed_message_deletes_entries() {
    let mut bench = Bench::without(Rule::TruncateOnConflict);
    bench.receive(YOU, Append::in_term(2).entry_terms(&[1, 2, 2]));

    bench.receive(YOU, Append::in_term(2).entry_terms(&[1]));
    assert_eq!(bench.terms(), [1]);
}

/// "AppendEntries 5. If leaderCommit > commitIndex, set commitIndex = min(leaderCommit, index of last new entry)."
#[test]
fn only_entries_that_match_the_leader_are_committed() {
    let mut bench = Bench::new();
    bench.receive(YOU, Append::in_term(1).entry_terms(&[1, 1, 1]));

    let prev = Position { term: 1, index: 1 };
    bench.receive(YOU, Append::in_term(2).after(prev).commit(3));

    assert_eq!(bench.raft.commit, 1);
    assert_eq!(bench.raft.applied, 1);
}

/// "Leaders: if there exists an N such that […] a majority of matchIndex[i] >= N, and log[N].term == currentTerm: set
/// commitIndex = N."
#[test]
fn earlier_terms_are_committed_with_an_entry_of_the_current_term() {
    let mut bench = leader_of_term_2(Bench::new(), &[1, 1]);

    bench.receive(YOU, stored_up_to(Position { term: 2, index: 2 }));
    assert_eq!(bench.raft.commit, 0);

    bench.receive(YOU, stored_up_to(Position { term: 2, index: 3 }));
    assert_eq!(bench.raft.commit, 3);
}

#[test]
fn without_the_own_term_rule_a_majority_commits_any_entry() {
    let mut bench = leader_of_term_2(Bench::without(Rule::CommitOwnTerm), &[1, 1]);

    bench.receive(YOU, stored_up_to(Position { term: 2, index: 2 }));
    assert_eq!(bench.raft.commit, 2);

    bench.receive(YOU, stored_up_to(Position { term: 2, index: 3 }));
    assert_eq!(bench.raft.commit, 3);
}

#[test]
fn requests_that_arrive_while_another_is_in_flight_share_one_message() {
    let mut bench = Bench::new().elected();
    assert_eq!(messages_to(&bench.submit(1, put()), YOU), 1);
    let in_flight = bench.raft.log.last();

    assert_eq!(messages_to(&bench.submit(2, put()), YOU), 0);
    assert_eq!(messages_to(&bench.submit(3, put()), YOU), 0);
    let sent = bench.receive(YOU, stored_up_to(in_flight));

    assert!(
        matches!(&sent[..], [(YOU, Message::AppendEntries { entries, .. })] if entries.len() == 2),
        "{sent:?}"
    );
    assert_eq!(bench.host.replies.len(), 1, "only the first request is committed");
}

#[test]
fn retried_request_is_not_appended_again() {
    let mut bench = Bench::new().elected();
    bench.submit(1, put());
    bench.submit(2, put());
    let end_of_log = bench.raft.log.last();

    let sent = bench.submit(2, put());

    assert_eq!(sent, []);
    assert_eq!(bench.raft.log.last(), end_of_log);
}

/// Figure 2, "volatile state on leaders": a follower may have lost entries that it had in an earlier term.
#[test]
fn replies_of_earlier_terms_are_ignored() {
    let mut bench = leader_of_term_2(Bench::new(), &[1]);

    bench.receive(YOU, stored_up_to(Position { term: 1, index: 2 }));
    assert_eq!(bench.raft.commit, 0);
}

#[test]
fn without_the_reply_rule_a_reply_of_an_earlier_term_commits_entries() {
    let mut bench = leader_of_term_2(Bench::without(Rule::RepliesByTerm), &[1]);

    bench.receive(YOU, stored_up_to(Position { term: 1, index: 2 }));
    assert_eq!(bench.raft.commit, 2);
}
