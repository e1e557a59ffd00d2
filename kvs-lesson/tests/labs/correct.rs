//! Correct servers pass the labs.
//!
//! A lab is an assignment in numbered parts, with tests that grade the reader's server. Some tests follow a script, and
//! the others make random runs.

use std::ops::RangeInclusive;

use kvs_lesson::lab::{Lab, PAXOS, RAFT, Test};
use kvs_process::store::ClusterConfig;

use super::solutions::planted::Change;
use super::{INDEPENDENT_RAFT, SEED, load, paxos_with, raft_with};
use crate::effort::effort;

#[track_caller]
fn assert_passes(lab: &Lab, test: &Test, config: &ClusterConfig, seed: u32) {
    if let Err(failure) = lab.grade(test, config, seed, None) {
        panic!("{} fails with seed {seed}: {failure}", test.name);
    }
}

#[track_caller]
fn assert_passes_scripts(lab: &Lab, parts: RangeInclusive<usize>, config: &ClusterConfig, seed: u32) {
    let scripts: Vec<_> = lab
        .tests()
        .filter(|(part, test)| parts.contains(part) && !test.is_random())
        .collect();
    assert!(!scripts.is_empty(), "the parts {parts:?} have no scripts");
    for (_, test) in scripts {
        assert_passes(lab, test, config, seed);
    }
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
    assert_passes_all(&RAFT, &load(INDEPENDENT_RAFT));
}

#[test]
fn our_paxos_passes_all_parts() {
    assert_passes_all(&PAXOS, &paxos_with(&[]));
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
        println!("With {changes:?}:");
        assert_passes_scripts(&RAFT, 1..=6, &raft_with(changes), SEED);
    }
}

#[test]
fn the_raft_of_the_book_passes_the_scripts_of_parts_1_to_4() {
    let store = kvs_book::raft::server().try_into().unwrap();

    assert_passes_scripts(&RAFT, 1..=4, &store, SEED);
}

#[test]
fn the_paxos_of_the_book_passes_the_scripts_of_parts_1_to_3() {
    let store = kvs_book::paxos::server().try_into().unwrap();

    assert_passes_scripts(&PAXOS, 1..=3, &store, SEED);
}

#[test]
fn parts_1_to_2_need_no_safety_rule_of_a_later_part() {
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
    let store = naive.try_into().unwrap();

    for seed in 1..=10 {
        assert_passes_scripts(&RAFT, 1..=2, &store, seed);
    }
}

#[test]
fn parts_1_to_3_need_neither_a_disk_nor_retries() {
    let store = raft_with(&[Change::NoDisk, Change::NoClientTable, Change::RefusesRetries]);

    assert_passes_scripts(&RAFT, 1..=3, &store, SEED);
}

#[test]
fn parts_1_to_5_need_no_snapshots() {
    let store = raft_with(&[Change::NoSnapshots]);

    assert_passes_scripts(&RAFT, 1..=5, &store, SEED);
}
