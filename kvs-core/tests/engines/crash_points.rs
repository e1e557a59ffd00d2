//! Crashes a storage engine at every point of a script, with every possible outcome for unsynced writes. After
//! recovery, the store must contain a prefix of the changes that includes every acknowledged one.
//!
//! This test needs no simulated cluster. The engine runs on a simulated disk that persists nothing on its own, and the
//! disk knows which writes each sync has forced.

use kvs_core::storage::engine::Storage;
use kvs_process::disk::{CrashFate, Disk, Honesty};
use kvs_process::random::Odometer;

use super::crashes::{CHANGES, Crash, Run, TINY, distinct, entries};
use super::{durable_engines, key, open, value, write};

#[test]
fn reordered_writes_lose_no_acknowledged_change() {
    for options in durable_engines(TINY) {
        let run = Run::new(options, Honesty::Honest);
        let crashes: Vec<Crash> = run.reordering_crashes().collect();
        assert!(crashes.len() > 30, "{options:?}: only {} crashes", crashes.len());

        for crash in distinct(crashes) {
            assert_eq!(run.recover(&crash), Ok(()), "{options:?}");
        }
    }
}

#[test]
fn torn_writes_lose_no_acknowledged_change() {
    for options in durable_engines(TINY) {
        let run = Run::new(options, Honesty::Honest);
        let crashes = run.tearing_crashes();
        assert!(crashes.len() > 500, "{options:?}: only {} crashes", crashes.len());

        for crash in crashes {
            assert_eq!(run.recover(&crash), Ok(()), "{options:?}");
        }
    }
}

#[test]
fn store_is_empty_if_no_write_survives() {
    for options in durable_engines(TINY) {
        let run = Run::new(options, Honesty::Honest);
        let mut disk = run.crash_after(CHANGES, CrashFate::Dropped).disk;

        let engine = open(options, &mut disk).expect("it recovers");

        assert_eq!(entries(&engine, &disk), [], "{options:?}");
    }
}

#[test]
fn store_has_all_changes_if_all_writes_survive() {
    for options in durable_engines(TINY) {
        let run = Run::new(options, Honesty::Honest);

        let crash = run.crash_after(CHANGES, CrashFate::Kept);

        assert_eq!(run.recover(&crash), Ok(()), "{options:?}");
    }
}

/// Returns each state in which a crash that reorders writes can leave `disk`.
fn crash_outcomes(disk: &Disk) -> Vec<Disk> {
    let mut outcomes = Vec::new();
    let mut choices = Odometer::default();
    while choices.next_run() {
        let mut crashed = disk.clone();
        crashed.crash(CrashFate::Reordered, &mut choices);
        outcomes.push(crashed);
    }
    outcomes
}

#[test]
fn crash_during_recovery_does_not_change_the_recovered_state() {
    for options in durable_engines(TINY) {
        let run = Run::new(options, Honesty::Honest);

        let mut second_crashes = 0;
        for Crash { mut disk, .. } in distinct(run.reordering_crashes()) {
            let engine = open(options, &mut disk).expect("it recovers");
            let recovered = entries(&engine, &disk);

            for mut crashed_again in crash_outcomes(&disk) {
                let engine = open(options, &mut crashed_again).expect("it recovers again");
                assert_eq!(entries(&engine, &crashed_again), recovered, "{options:?}");
                second_crashes += 1;
            }
        }
        assert!(second_crashes > 20, "{options:?}: only {second_crashes} crashes");
    }
}

#[test]
fn writes_to_a_recovered_store_survive_reopening() {
    for options in durable_engines(TINY) {
        let run = Run::new(options, Honesty::Honest);
        for Crash { mut disk, .. } in distinct(run.reordering_crashes()) {
            let mut engine = open(options, &mut disk).expect("it recovers");
            for round in 0..6 {
                let text = format!("after all {round}");
                write(&mut engine, &mut disk, "e", &text);
                let before = entries(&engine, &disk);

                engine = open(options, &mut disk).expect("it opens again");

                assert_eq!(entries(&engine, &disk), before, "{options:?}");
                let found = engine.get(&disk, &key("e")).expect("the get succeeds");
                assert_eq!(found.map(|found| found.value), Some(value(&text)), "{options:?}");
            }
        }
    }
}
