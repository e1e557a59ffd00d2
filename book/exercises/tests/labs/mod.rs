//! Correct servers pass the labs, and each mistake fails the test that is made for it, without any random search.

mod independent;
mod planted;

use std::ops::RangeInclusive;

use kvs_exercises::labs::{Lab, Submission, Test, paxos, raft};

use self::planted::{Change, PLANTED};
use crate::effort::effort;
use crate::exercise;

const SEEDS: RangeInclusive<u32> = 1..=10;

fn raft_with(changes: &'static [Change]) -> impl Submission {
    PLANTED.set(changes);
    raft::store::<planted::Server>()
}

/// Returns the tests up to a stage that are hunts, or those that are not.
fn tests(lab: &Lab, last_stage: usize, are_hunts: bool) -> Vec<&'static Test> {
    let tests = lab.stages[..last_stage].iter().copied().flatten();
    tests.filter(|test| test.name.starts_with("random_") == are_hunts).collect()
}

#[track_caller]
fn assert_passes(tests: &[&Test], store: &dyn Submission, seeds: RangeInclusive<u32>) {
    for seed in seeds {
        for test in tests {
            if let Err(report) = test.judge(store, seed) {
                panic!("{} fails with seed {seed} and {:?}: {report}", test.name, PLANTED.get());
            }
        }
    }
}

/// Checks that a test fails with these words in its reason.
#[track_caller]
fn assert_fails(lab: &Lab, name: &str, store: &dyn Submission, words: &str) {
    let (_, test) = lab.tests().find(|(_, test)| test.name == name).unwrap();
    for seed in 1..=2 {
        let Err(report) = test.judge(store, seed) else { panic!("{name} passes with seed {seed}") };
        assert!(report.failure().is_some_and(|failure| failure.reason().contains(words)), "{name}: {report}");
    }
}

#[test]
fn the_stores_of_the_chapters_pass_the_scripts() {
    assert_passes(&tests(&raft::LAB, 4, false), &kvs_book::raft::server(), 1..=1);
    assert_passes(&tests(&paxos::LAB, 3, false), &kvs_book::paxos::server(), 1..=1);
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn the_scripts_allow_other_correct_rafts() {
    use Change::*;
    for changes in [
        &[BeginsWithNoOp][..],
        &[OneEntryAtATime],
        &[SendsOnlyWithHeartbeats],
        &[AnswersMismatchAtOnce],
        &[GoesBackToTheStart, OneEntryAtATime],
        &[BeginsWithNoOp, OneEntryAtATime],
        &[BeginsWithNoOp, OneEntryAtATime, SendsOnlyWithHeartbeats, AnswersMismatchAtOnce],
    ] {
        assert_passes(&tests(&raft::LAB, 6, false), &raft_with(changes), 1..=1);
    }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn a_stage_needs_nothing_of_later_ones() {
    use Change::*;
    let mut naive = kvs_book::raft::server();
    for rule in ["keep-vote", "sync-first", "compare-logs", "check-previous", "drop-conflicts", "own-term"] {
        naive = naive.option(rule, "off");
    }
    assert_passes(&tests(&raft::LAB, 2, false), &naive, SEEDS);
    assert_passes(&tests(&raft::LAB, 3, false), &raft_with(&[NoDisk, NoClientTable, RefusesRetries]), 1..=1);
    assert_passes(&tests(&raft::LAB, 5, false), &raft_with(&[NoSnapshots]), 1..=1);
}

/// Tries more seeds in the slow step `long-book`.
fn assert_passes_all(lab: &Lab, store: &dyn Submission) {
    assert_passes(&tests(lab, lab.stages.len(), false), store, effort(1..=3, SEEDS));
    assert_passes(&tests(lab, lab.stages.len(), true), store, effort(1..=1, 1..=2));
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn our_raft_passes_all_stages() {
    assert_passes_all(&raft::LAB, &raft_with(&[]));
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn an_independent_raft_passes_all_stages() {
    assert_passes_all(&raft::LAB, &raft::store::<independent::Server>());
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn the_paxos_of_the_chapter_passes_all_stages() {
    assert_passes_all(&paxos::LAB, &kvs_book::paxos::server());
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn raft_fails_without_any_of_its_fourteen_rules() {
    for (rule, test, words) in [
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
        assert_fails(&raft::LAB, test, &kvs_book::raft::server().option(rule, "off"), words);
    }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn raft_fails_with_other_mistakes_of_safety() {
    use Change::*;
    for (mistake, test, words) in [
        (&[HalfIsAMajority][..], "majority_elects", "only S2 has voted"),
        (&[HeartbeatClearsVote], "one_vote", "and so does"),
        (&[KeepsOldVotes], "old_vote", "only S3 has voted"),
        (&[KeepsOldCopies], "old_copies", "only 2 of 5"),
        (&[HeartbeatClearsVote, BeginsWithNoOp], "vote_stays", "and so does"),
        (&[CommitsUncheckedEntries, GoesBackToTheStart, OneEntryAtATime], "unchecked_commit", "another one there"),
        (&[CountsOldEntries, BeginsWithNoOp, OneEntryAtATime], "figure_8_in_batches", "its own term"),
        (&[NoDisk], "entries_survive", "loses a committed entry"),
        (&[DoesNotSaveTerm], "term_survives", "forgets it"),
        (&[SavesOnlyLongerLogs], "repair_survives", "another log"),
        (&[NoClientTable], "early_retry", "a get returns"),
        (&[NoClientTable], "late_retry", "a get returns"),
        (&[RefusesRetries], "no_false_refusal", "not linearizable"),
        (&[SnapshotLacksClients], "retry_after_snapshot", "a get returns"),
        (&[EmptyLogEndsInTermZero], "empty_log_votes", "lacks entries"),
        (&[DoesNotSaveLeadersSnapshot], "far_behind", "loses it"),
        (&[SnapshotClearsLog], "entries_after_snapshot", "drop later entries"),
        (&[InstallsLateSnapshots], "late_snapshot", "takes back"),
    ] {
        assert_fails(&raft::LAB, test, &raft_with(mistake), words);
    }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn raft_fails_on_one_server_and_with_mistakes_of_liveness() {
    use Change::*;
    for (mistake, test, words) in [
        (&[AllDataOnFirstServer], "put_and_get", "no committed entry"),
        (&[AllDataOnFirstServer], "any_minority_lost", "none serves"),
        (&[LeaderDoesNotCountItself], "follower_lost", "doesn't commit"),
        (&[CandidateDoesNotCountItself], "majority_elects", "should lead"),
        (&[RefusesAnyShorterLog], "short_new_log", "should have won"),
        (&[ReplacedLeaderHasNoTimer], "leads_again", "none serves"),
        (&[CandidateTriesOnce], "split_vote", "elects no leader"),
        (&[AnyCandidateRestartsTimer], "timer_runs_on", "that it must refuse"),
        (&[OldCandidateRestartsTimer], "timer_runs_on", "request of an earlier term"),
        (&[OldLeaderRestartsTimer], "timer_runs_on", "heartbeat of an earlier term"),
        (&[LaterTermRestartsTimer], "refused_candidate", "whose log is behind"),
        (&[NeverSendsEarlierEntries], "wrong_beginning", "still lacks"),
        (&[BroadcastsAtEachReply], "first_leader", "messages are in flight"),
        (&[IgnoresRetries], "lost_reply", "reply"),
        (&[NoSnapshots], "short_logs", "still has"),
    ] {
        assert_fails(&raft::LAB, test, &raft_with(mistake), words);
    }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn paxos_fails_without_any_of_its_rules() {
    for (rule, test, words) in [
        ("ask-first", "majorities", "without the promises"),
        ("keep-promises", "promise_holds", "another one there"),
        ("take-highest", "chosen_stays", "another one there"),
        ("take-highest", "highest_report", "another one there"),
        ("unique-ballots", "same_ballot", "another one there"),
        ("accepting-promises", "late_accept", "another one there"),
        ("ignore-old-replies", "old_replies", "earlier ballot"),
        ("save-accepted", "value_survives", "another one there"),
        ("save-promises", "promise_survives", "another one there"),
        ("save-ballots", "ballot_survives", "before its crash"),
        ("sync-first", "value_survives", "another one there"),
        ("reads-in-log", "stale_read", "not linearizable"),
    ] {
        assert_fails(&paxos::LAB, test, &kvs_book::paxos::server().option(rule, "off"), words);
    }
}

#[test]
fn a_report_tells_a_snapshot_from_a_loss() {
    let (_, test) = raft::LAB.tests().find(|(_, test)| test.name == "far_behind").unwrap();
    let report = test.judge(&raft_with(&[Change::DoesNotSaveLeadersSnapshot]), 1).unwrap_err().to_string();
    assert!(report.contains("S1 compacts its log") && !report.contains("drops"), "{report}");
    assert!(report.contains("S1: leader in term 1, log [], committed up to 2"), "{report}");
}

/// The browser tests follow these links.
#[test]
fn the_text_of_a_lab_lists_each_test_with_its_stage_and_link() {
    let texts = [include_str!("../../tasks/raft.md"), include_str!("../../tasks/paxos.md")];
    for (lab, text) in [raft::LAB, paxos::LAB].iter().zip(texts) {
        for (stage, tests) in (1..).zip(lab.stages) {
            let links: Vec<_> = tests.iter().map(|test| format!("[`{}`](#{})", test.name, test.section)).collect();
            let row = text.lines().find(|line| line.starts_with(&format!("| {stage}. "))).unwrap();
            assert!(row.ends_with(&format!("| {} |", links.join(", "))), "{row}\nshould list {links:?}");
        }
    }
}

#[test]
fn the_command_tells_the_first_failure_in_full_and_the_others_in_a_line() {
    let (code, report, _) = exercise(&["raft", "1"]);
    assert_eq!(code, 1);
    assert!(report.starts_with("FAIL  1  first_leader") && report.contains("raft.html#who-leads"), "{report}");
    let (list, first) = report.split_once("0 of 7 pass").unwrap();
    assert!(list.lines().count() == 7 && list.lines().all(|line| line.starts_with("FAIL")), "{report}");
    assert!(first.contains("first_leader fails") && first.matches("The run:").count() == 1, "{report}");
    assert_eq!(exercise(&["raft", "7"]).0, 2);
}

#[test]
fn the_command_prints_all_results_of_a_stage_as_json() {
    let (code, output, _) = exercise(&["paxos", "1", "--seed", "4711", "--json"]);
    let results: serde_json::Value = serde_json::from_str(&output).unwrap();
    assert!(code == 1 && results["seed"] == 4711 && results["passed"] == 0 && results["failed"] == 2, "{output}");
    assert_eq!(results["tests"][1]["name"], "majorities");
}
