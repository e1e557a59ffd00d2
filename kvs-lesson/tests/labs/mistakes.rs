//! Each mistake fails the test of a lab that is made for it, without any random search.
//!
//! A lab is an assignment in numbered parts, with tests that grade the reader's server. Each row below has a mistake,
//! the test that must catch it, and a part of the reason that this test gives.

use kvs_lesson::lab::{PAXOS, RAFT};

use super::solutions::planted::Change;
use super::{SEED, assert_fails, check_fails, named, paxos_with, raft_with, solutions};

#[test]
fn raft_fails_without_any_of_its_fourteen_rules() {
    let mut missed = Vec::new();
    for (rule, test, reason) in [
        ("majority-elects", "majority_elects", "only S2 has voted"),
        ("vote-once", "one_vote", "and so does"),
        ("keep-vote", "vote_survives", "and so does"),
        ("majority-commits", "majority_commits", "only 2 of 4"),
        ("ignore-old-terms", "old_leader", "another one there"),
        ("ignore-old-replies", "old_vote", "only S3 has voted"),
        ("ignore-old-replies", "old_copies", "only 2 of 5"),
        ("sync-first", "entries_survive", "loses a committed entry"),
        ("compare-logs", "log_behind", "without entry"),
        ("compare-last-term", "long_old_log", "without entry"),
        ("check-previous", "wrong_beginning", "another one there"),
        ("drop-conflicts", "conflicts", "another one there"),
        ("keep-matching", "late_append", "drop entries"),
        ("own-term", "figure_8", "without entry"),
        ("reads-in-log", "old_leader_reads", "not linearizable"),
    ] {
        let store = kvs_book::raft::server().option(rule, "off").try_into().unwrap();

        if let Err(problem) = check_fails(&RAFT, test, &store, reason) {
            missed.push(format!("without {rule}: {problem}"));
        }
    }

    assert!(missed.is_empty(), "{}", missed.join("\n"));
}

#[test]
fn raft_fails_with_other_mistakes_of_safety() {
    use Change::*;
    let mut missed = Vec::new();
    for (mistake, test, reason) in [
        (&[HalfIsAMajority][..], "majority_elects", "only S2 has voted"),
        (&[HeartbeatClearsVote], "one_vote", "and so does"),
        (&[KeepsOldVotes], "old_vote", "only S3 has voted"),
        (&[KeepsOldCopies], "old_copies", "only 2 of 5"),
        (&[HeartbeatClearsVote, BeginsWithNoOp], "vote_stays", "and so does"),
        (
            &[CommitsUncheckedEntries, GoesBackToTheStart, OneEntryAtATime],
            "unchecked_commit",
            "another one there",
        ),
        (
            &[CountsOldEntries, BeginsWithNoOp, OneEntryAtATime],
            "figure_8_in_batches",
            "its own term",
        ),
        (&[NoDisk], "entries_survive", "loses a committed entry"),
        (&[DoesNotSaveTerm], "term_survives", "forgets that term"),
        (&[SavesOnlyLongerLogs], "repair_survives", "a different log"),
        (&[NoClientTable], "early_retry", "a get returns"),
        (&[NoClientTable], "late_retry", "a get returns"),
        (&[RefusesRetries], "no_false_refusal", "not linearizable"),
        (&[SnapshotLacksClients], "retry_after_snapshot", "a get returns"),
        (&[EmptyLogEndsInTermZero], "empty_log_votes", "lacks entries"),
        (&[DoesNotSaveLeadersSnapshot], "far_behind", "loses it"),
        (&[SnapshotClearsLog], "entries_after_snapshot", "drop later entries"),
        (&[InstallsLateSnapshots], "late_snapshot", "takes back"),
    ] {
        if let Err(problem) = check_fails(&RAFT, test, &raft_with(mistake), reason) {
            missed.push(format!("{mistake:?}: {problem}"));
        }
    }

    assert!(missed.is_empty(), "{}", missed.join("\n"));
}

#[test]
fn raft_fails_if_it_keeps_all_data_on_one_server() {
    let store = raft_with(&[Change::AllDataOnFirstServer]);

    assert_fails(&RAFT, "put_and_get", &store, "no committed entry");
    assert_fails(&RAFT, "any_minority_lost", &store, "none serves");
}

#[test]
fn raft_fails_with_mistakes_of_liveness() {
    use Change::*;
    let mut missed = Vec::new();
    for (mistake, test, reason) in [
        (&[LeaderDoesNotCountItself], "follower_lost", "doesn't commit"),
        (&[CandidateDoesNotCountItself], "majority_elects", "should lead"),
        (&[RefusesAnyShorterLog], "short_new_log", "should have won"),
        (&[ReplacedLeaderHasNoTimer], "leads_again", "none serves"),
        (&[CandidateTriesOnce], "split_vote", "elects no leader"),
        (&[AnyCandidateRestartsTimer], "timer_runs_on", "that it must refuse"),
        (
            &[OldCandidateRestartsTimer],
            "timer_runs_on",
            "request from an earlier term",
        ),
        (
            &[OldLeaderRestartsTimer],
            "timer_runs_on",
            "heartbeat from an earlier term",
        ),
        (&[LaterTermRestartsTimer], "refused_candidate", "whose log is behind"),
        (&[NeverSendsEarlierEntries], "wrong_beginning", "still lacks"),
        (&[BroadcastsAtEachReply], "first_leader", "messages are in flight"),
        (&[IgnoresRetries], "lost_reply", "reply"),
        (&[NoSnapshots], "short_logs", "still has"),
    ] {
        if let Err(problem) = check_fails(&RAFT, test, &raft_with(mistake), reason) {
            missed.push(format!("{mistake:?}: {problem}"));
        }
    }

    assert!(missed.is_empty(), "{}", missed.join("\n"));
}

#[test]
fn paxos_fails_without_any_of_its_rules() {
    use solutions::paxos::Change::*;
    let mut missed = Vec::new();
    for (mistake, test, reason) in [
        (SkipsFirstPhase, "majorities", "without the promises"),
        (BreaksPromises, "promise_holds", "another one there"),
        (IgnoresReports, "chosen_stays", "another one there"),
        (TakesFirstReport, "highest_report", "another one there"),
        (SharesBallots, "same_ballot", "another one there"),
        (AcceptsWithoutPromise, "late_accept", "another one there"),
        (CountsOldReplies, "old_replies", "earlier ballot"),
        (ForgetsValues, "value_survives", "another one there"),
        (ForgetsPromises, "promise_survives", "another one there"),
        (ForgetsBallots, "ballot_survives", "before its crash"),
        (SendsBeforeSync, "value_survives", "another one there"),
        (ReadsLocally, "stale_read", "not linearizable"),
    ] {
        if let Err(problem) = check_fails(&PAXOS, test, &paxos_with(&[mistake]), reason) {
            missed.push(format!("{mistake:?}: {problem}"));
        }
    }

    assert!(missed.is_empty(), "{}", missed.join("\n"));
}

#[test]
fn report_does_not_describe_the_entries_in_a_snapshot_as_dropped() {
    let store = raft_with(&[Change::DoesNotSaveLeadersSnapshot]);

    let report = RAFT
        .grade(named(&RAFT, "far_behind"), &store, SEED, None)
        .unwrap_err()
        .to_string();

    assert!(report.contains("snapshot up to entry 2"), "{report}");
    assert!(!report.contains("drops"), "{report}");
    assert!(
        report.contains("S1: leader in term 1, log [], committed up to 2"),
        "{report}"
    );
}
