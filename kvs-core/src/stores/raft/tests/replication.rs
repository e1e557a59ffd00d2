//! Appending entries to the log, and committing them.

use super::*;
use crate::consensus::test_host::put;

/// Gives the server uncommitted entries with these terms, and elects it. It then appends an entry of its own.
fn leader_of_term_2(mut bench: Bench, inherited: &[u64]) -> Bench {
    bench.receive(THIRD, entries(1, at(0, 0), inherited, 0));
    bench.step(Event::Timer(Timer::Election));
    bench.receive(YOU, vote_reply(2, true));
    assert_eq!(bench.terms(), [inherited, &[2]].concat());
    bench
}

/// "AppendEntries 1. Reply false if term < currentTerm."
#[test]
fn entries_from_a_stale_leader_are_rejected() {
    let mut bench = Bench::new(|_| {});
    bench.receive(THIRD, entries(3, at(0, 0), &[], 0));
    assert_eq!(
        bench.receive(YOU, entries(2, at(0, 0), &[2], 0)),
        reply(3, AppendResult::TermIsOver)
    );
    assert!(bench.terms().is_empty(), "{:?}", bench.terms());
}

/// "AppendEntries 2. Reply false if log doesn't contain an entry at prevLogIndex whose term matches prevLogTerm." The
/// reply also says where the leader should continue.
#[test]
fn mismatched_entries_are_rejected_with_a_hint() {
    let mut bench = Bench::new(|_| {});
    bench.receive(YOU, entries(2, at(0, 0), &[1, 2, 2], 0));
    let beyond = AppendResult::Refused { term: None, index: 4 };
    let other = AppendResult::Refused {
        term: Some(2),
        index: 2,
    };

    assert_eq!(bench.receive(YOU, entries(3, at(3, 7), &[3], 0)), reply(3, beyond));
    assert_eq!(bench.receive(YOU, entries(3, at(3, 3), &[3], 0)), reply(3, other));
    assert_eq!(bench.terms(), [1, 2, 2]);
}

/// "AppendEntries 3. If an existing entry conflicts with a new one, delete the existing entry and all that follow
/// it. 4. Append any new entries not already in the log."
#[test]
fn only_conflicting_entries_are_deleted() {
    let mut bench = Bench::new(|_| {});
    bench.receive(YOU, entries(2, at(0, 0), &[1, 2, 2], 0));
    assert_eq!(
        bench.receive(YOU, entries(2, at(0, 0), &[1], 0)),
        reply(2, AppendResult::UpTo(1))
    );
    assert_eq!(bench.terms(), [1, 2, 2], "a delayed message deletes nothing");

    bench.receive(YOU, entries(3, at(1, 1), &[2, 3], 0));
    assert_eq!(bench.terms(), [1, 2, 3]);
}

#[test]
fn without_the_conflict_rule_a_delayed_message_deletes_entries() {
    let mut truncating = Bench::with_rule(Rule::TruncateOnConflict, false);
    truncating.receive(YOU, entries(2, at(0, 0), &[1, 2, 2], 0));
    truncating.receive(YOU, entries(2, at(0, 0), &[1], 0));
    assert_eq!(truncating.terms(), [1]);
}

/// "AppendEntries 5. If leaderCommit > commitIndex, set commitIndex = min(leaderCommit, index of last new entry)."
#[test]
fn only_entries_that_match_the_leader_are_committed() {
    let mut bench = Bench::new(|_| {});
    bench.receive(YOU, entries(1, at(0, 0), &[1, 1, 1], 0));
    bench.receive(YOU, entries(2, at(1, 1), &[], 3));
    assert_eq!(bench.raft.commit, 1);
    assert_eq!(bench.raft.applied, 1);
}

/// "Leaders: if there exists an N such that […] a majority of matchIndex[i] >= N, and log[N].term == currentTerm: set
/// commitIndex = N."
#[test]
fn earlier_terms_are_committed_with_an_entry_of_the_current_term() {
    let mut bench = leader_of_term_2(Bench::with_rule(Rule::CommitOwnTerm, true), &[1, 1]);
    bench.receive(YOU, stored_up_to(2, 2));
    assert_eq!(bench.raft.commit, 0);

    bench.receive(YOU, stored_up_to(2, 3));
    assert_eq!(bench.raft.commit, 3);
}

#[test]
fn without_the_own_term_rule_a_majority_commits_any_entry() {
    let mut bench = leader_of_term_2(Bench::with_rule(Rule::CommitOwnTerm, false), &[1, 1]);
    bench.receive(YOU, stored_up_to(2, 2));
    assert_eq!(bench.raft.commit, 2);

    bench.receive(YOU, stored_up_to(2, 3));
    assert_eq!(bench.raft.commit, 3);
}

/// Requests that arrive while others are in flight share one message.
#[test]
fn waiting_requests_are_batched_without_duplicates() {
    let mut bench = Bench::new(|_| {}).elected();
    // THIRD has acknowledged nothing, so the first entry is still in flight to it.
    let to_you = |sent: Vec<(NodeId, Message)>| sent.into_iter().filter(|(to, _)| *to == YOU).count();
    assert_eq!(to_you(bench.submit(1, put())), 1);
    assert_eq!([to_you(bench.submit(2, put())), to_you(bench.submit(3, put()))], [0, 0]);
    assert_eq!(bench.submit(3, put()), [], "a retry is not appended again");

    let sent = bench.receive(YOU, stored_up_to(1, 2));
    assert!(
        matches!(&sent[..], [(YOU, Message::AppendEntries { entries, .. })] if entries.len() == 2),
        "{sent:?}"
    );
    assert_eq!(bench.host.replies.len(), 1);
}

/// Figure 2, "volatile state on leaders": a follower may have lost entries that it had in an earlier term.
#[test]
fn replies_of_earlier_terms_are_ignored() {
    let mut bench = leader_of_term_2(Bench::with_rule(Rule::RepliesByTerm, true), &[1]);
    bench.receive(YOU, stored_up_to(1, 2));
    assert_eq!(bench.raft.commit, 0);
}

#[test]
fn without_the_reply_rule_a_reply_of_an_earlier_term_commits_entries() {
    let mut bench = leader_of_term_2(Bench::with_rule(Rule::RepliesByTerm, false), &[1]);
    bench.receive(YOU, stored_up_to(1, 2));
    assert_eq!(bench.raft.commit, 2);
}
