//! Correct servers pass the labs, and each mistake fails the test that is made for it, without any random search.
//!
//! The solutions run as text, as in the page. They are also compiled, as are the skeletons.

mod compiled;

#[allow(unreachable_pub, reason = "each is a file by itself")]
#[rustfmt::skip] // Tests edit these files as text.
mod solutions {
    pub mod independent;
    pub mod paxos;
    pub mod planted;
}

#[path = "../../skeletons"]
#[allow(unreachable_pub, unused, reason = "a skeleton doesn't use all that it gets")]
#[rustfmt::skip] // Tests edit these files as text.
mod skeletons {
    pub mod paxos;
    pub mod raft;
}

use std::fmt::Debug;
use std::ops::RangeInclusive;

use kvs_lesson::lab::{LABS, Lab, PAXOS, RAFT, Test};
use kvs_process::store::ClusterConfig;

use self::solutions::planted::Change;
use crate::effort::effort;

const INDEPENDENT: &str = include_str!("solutions/independent.rs");

fn load(text: &str) -> ClusterConfig {
    kvs_interpreter::load("solution.rs", text).unwrap().config()
}

fn replaced(text: &str, old: &str, new: &str) -> String {
    assert!(text.contains(old), "{old}");
    text.replace(old, new)
}

fn planted(text: &str, changes: &[impl Debug]) -> ClusterConfig {
    println!("With {changes:?}:");
    let list: Vec<_> = changes.iter().map(|change| format!("Change::{change:?}")).collect();
    load(&replaced(
        text,
        "&[Change] = &[]",
        &format!("&[Change] = &[{}]", list.join(", ")),
    ))
}

fn raft_with(changes: &[Change]) -> ClusterConfig {
    planted(include_str!("solutions/planted.rs"), changes)
}

fn paxos_with(changes: &[solutions::paxos::Change]) -> ClusterConfig {
    planted(include_str!("solutions/paxos.rs"), changes)
}

fn named(lab: &Lab, name: &str) -> &'static Test {
    lab.tests()
        .map(|(_, test)| test)
        .find(|test| test.name == name)
        .unwrap()
}

#[track_caller]
fn assert_passes_scripts(lab: &Lab, last_part: usize, config: &ClusterConfig, seeds: RangeInclusive<u32>) {
    for seed in seeds {
        for (_, test) in lab
            .tests()
            .filter(|(part, test)| *part <= last_part && !test.is_random())
        {
            assert_passes(lab, test, config, seed);
        }
    }
}

#[track_caller]
fn assert_passes(lab: &Lab, test: &Test, config: &ClusterConfig, seed: u32) {
    if let Err(failure) = lab.grade(test, config, seed, None) {
        panic!("{} fails with seed {seed}: {failure}", test.name);
    }
}

/// Checks that a test fails with these words in its reason.
#[track_caller]
fn assert_fails(lab: &Lab, name: &str, config: &ClusterConfig, words: &str) {
    for seed in 1..=effort(1, 3) {
        let Err(failure) = lab.grade(named(lab, name), config, seed, None) else {
            panic!("{name} passes with seed {seed}")
        };
        assert!(failure.reason().contains(words), "{name}: {failure}");
    }
}

#[test]
fn the_stores_of_the_chapters_pass_the_scripts() {
    assert_passes_scripts(&RAFT, 4, &kvs_book::raft::server().try_into().unwrap(), 1..=1);
    assert_passes_scripts(&PAXOS, 3, &kvs_book::paxos::server().try_into().unwrap(), 1..=1);
}

/// Checks that each test of the first part has the same result for both forms of a file.
#[track_caller]
fn assert_same_verdicts(lab: &Lab, text: &ClusterConfig, compiled: &ClusterConfig, passes: bool) {
    for test in lab.parts[0].tests {
        let reason = |store| lab.grade(test, store, 1, None).err().map(|failure| failure.reason());
        let expected = reason(compiled);
        assert_eq!(reason(text), expected, "{}", test.name);
        assert_eq!(expected.is_none(), passes, "{}: {expected:?}", test.name);
    }
}

#[test]
fn a_skeleton_fails_for_the_same_reasons_as_text_and_compiled() {
    for (lab, compiled) in [
        (&RAFT, skeletons::raft::server().try_into()),
        (&PAXOS, skeletons::paxos::server().try_into()),
    ] {
        assert_same_verdicts(lab, &load(lab.skeleton), &compiled.unwrap(), false);
    }
}

#[test]
fn a_solution_passes_as_text_and_compiled() {
    for (lab, text, compiled) in [
        (&RAFT, raft_with(&[]), solutions::planted::server().try_into()),
        (&PAXOS, paxos_with(&[]), solutions::paxos::server().try_into()),
    ] {
        assert_same_verdicts(lab, &text, &compiled.unwrap(), true);
    }
}

#[test]
fn a_file_cannot_pass_by_claiming_less() {
    let fragile = replaced(INDEPENDENT, "Survives::AnyMinority", "Survives::TransientFaults");
    assert_fails(&RAFT, "random_crashes", &load(&fragile), "must say `surviving");

    let without_clients = replaced(INDEPENDENT, ".claiming(linearizable)", ".without_clients()");
    assert_fails(&RAFT, "random_crashes", &load(&without_clients), "without_clients");

    let without_option = replaced(INDEPENDENT, "snapshot-after", "compact-after");
    assert_fails(&RAFT, "short_logs", &load(&without_option), "needs the option");
}

#[test]
fn a_file_is_graded_with_the_cluster_and_guarantee_of_the_lab() {
    let modest = replaced(include_str!("solutions/paxos.rs"), ".claiming(linearizable)", "");
    let modest = replaced(&modest, "Servers::new(3)", "Servers::new(1).option(\"clients\", 1)");
    let store = planted(&modest, &[solutions::paxos::Change::ReadsLocally]);

    for test in ["stale_read", "random_crashes"] {
        assert_fails(&PAXOS, test, &store, "not linearizable");
    }
}

#[test]
fn the_scripts_allow_other_correct_rafts() {
    use Change::*;
    for changes in [
        &[BeginsWithNoOp][..],
        &[OneEntryAtATime],
        &[SendsOnlyWithHeartbeats],
        &[AnswersMismatchAtOnce],
        &[GoesBackToTheStart, OneEntryAtATime],
        &[BeginsWithNoOp, OneEntryAtATime],
        &[
            BeginsWithNoOp,
            OneEntryAtATime,
            SendsOnlyWithHeartbeats,
            AnswersMismatchAtOnce,
        ],
    ] {
        assert_passes_scripts(&RAFT, 6, &raft_with(changes), 1..=1);
    }
}

#[test]
fn a_part_needs_nothing_of_later_ones() {
    use Change::*;
    let mut naive = kvs_book::raft::server();
    for rule in [
        "keep-vote",
        "sync-first",
        "compare-logs",
        "check-previous",
        "drop-conflicts",
        "own-term",
    ] {
        naive = naive.option(rule, "off");
    }

    assert_passes_scripts(&RAFT, 2, &naive.try_into().unwrap(), 1..=10);
    assert_passes_scripts(&RAFT, 3, &raft_with(&[NoDisk, NoClientTable, RefusesRetries]), 1..=1);
    assert_passes_scripts(&RAFT, 5, &raft_with(&[NoSnapshots]), 1..=1);
}

/// Tries more seeds in the slow step `long-book`.
fn assert_passes_all(lab: &Lab, config: &ClusterConfig) {
    for seed in 1..=effort(1, 5) {
        lab.tests().for_each(|(_, test)| assert_passes(lab, test, config, seed));
    }
}

#[test]
fn our_raft_passes_all_parts() {
    assert_passes_all(&RAFT, &raft_with(&[]));
}

#[test]
fn an_independent_raft_passes_all_parts() {
    assert_passes_all(&RAFT, &load(INDEPENDENT));
}

#[test]
fn our_paxos_passes_all_parts() {
    assert_passes_all(&PAXOS, &paxos_with(&[]));
}

#[test]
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
        assert_fails(
            &RAFT,
            test,
            &kvs_book::raft::server().option(rule, "off").try_into().unwrap(),
            words,
        );
    }
}

#[test]
fn raft_fails_with_other_mistakes_of_safety() {
    use Change::*;
    for (mistake, test, words) in [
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
        assert_fails(&RAFT, test, &raft_with(mistake), words);
    }
}

#[test]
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
        assert_fails(&RAFT, test, &raft_with(mistake), words);
    }
}

#[test]
fn paxos_fails_without_any_of_its_rules() {
    use solutions::paxos::Change::*;
    for (mistake, test, words) in [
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
        assert_fails(&PAXOS, test, &paxos_with(&[mistake]), words);
    }
}

#[test]
fn a_report_tells_a_snapshot_from_a_loss() {
    let store = raft_with(&[Change::DoesNotSaveLeadersSnapshot]);
    let report = RAFT
        .grade(named(&RAFT, "far_behind"), &store, 1, None)
        .unwrap_err()
        .to_string();

    assert!(report.contains("snapshot up to entry 2"), "{report}");
    assert!(!report.contains("drops"), "{report}");
    assert!(
        report.contains("S1: leader in term 1, log [], committed up to 2"),
        "{report}"
    );
}

/// The browser tests follow these links.
#[test]
fn the_instructions_list_each_test_with_its_part_and_link() {
    for lab in LABS {
        let path = format!(
            "{}/../book/src/reference/{}-lab.md",
            env!("CARGO_MANIFEST_DIR"),
            lab.name
        );
        let text = std::fs::read_to_string(path).unwrap().replace(".md#", ".html#");

        for (number, part) in (1..).zip(lab.parts) {
            let links: Vec<_> = part
                .tests
                .iter()
                .map(|test| format!("[`{}`](../{})", test.name, test.section))
                .collect();
            let row = text
                .lines()
                .find(|line| line.starts_with(&format!("| {number}. {} |", part.title)))
                .unwrap();
            assert!(
                row.ends_with(&format!("| {} |", links.join(", "))),
                "{row}\nshould list {links:?}"
            );
        }
    }
}
