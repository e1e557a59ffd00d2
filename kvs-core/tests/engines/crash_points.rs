//! Crashes a storage engine at every point of a script, with every possible outcome for unsynced writes. After
//! recovery, the store must contain a prefix of the changes that includes every acknowledged one.
//!
//! This test needs no simulated cluster. The engine runs on a simulated disk that persists nothing on its own, and the
//! disk knows which writes each sync has forced.

use kvs_core::storage::engine::{EmbeddedDbOptions, EngineOptions, FlatFileMode, Storage};
use kvs_process::disk::{CrashFate, Disk, Honesty};
use kvs_process::random::Odometer;

use super::crashes::{
    FilesIgnoringSyncs, IgnoredSync, NoChoice, Run, TINY, entries, put, reordered, reordered_during, torn,
};
use super::{durable_engines, flat, key, open, value};

#[test]
fn reordered_writes_lose_no_acknowledged_change() {
    for options in durable_engines(TINY) {
        let run = Run::new(options, Honesty::Honest);

        let (crashes, faults) = reordered(&run, |_, _, _| {});

        assert!(crashes > 30, "{options:?}: too few crashes were tried: {crashes}");
        assert_eq!(faults, [""; 0], "{options:?}, reordered");
    }
}

#[test]
fn torn_writes_lose_no_acknowledged_change() {
    for options in durable_engines(TINY) {
        let run = Run::new(options, Honesty::Honest);

        let (crashes, faults) = torn(&run);

        assert!(crashes > 500, "{options:?}: too few crashes were tried: {crashes}");
        assert_eq!(faults, [""; 0], "{options:?}, torn");
    }
}

#[test]
fn dropping_or_keeping_all_writes_recovers_the_first_or_last_state() {
    for options in durable_engines(TINY) {
        let run = Run::new(options, Honesty::Honest);

        for fate in [CrashFate::Dropped, CrashFate::Kept] {
            let mut crashed = run.disks.last().expect("one").clone();
            crashed.crash(fate, &mut NoChoice);
            let answered = if fate == CrashFate::Kept {
                run.states.len() - 1
            } else {
                0
            };
            assert_eq!(run.fault(crashed, answered, answered), None, "{options:?}, {fate:?}");
        }
    }
}

/// A crash during recovery must not lose anything either.
#[test]
fn crash_during_recovery_loses_nothing() {
    for options in durable_engines(TINY) {
        let run = Run::new(options, Honesty::Honest);
        let mut crashes = 0;
        let (_, faults) = reordered(&run, |image, answered, begun| {
            let mut first = image.clone();
            let engine = open(options, &mut first).expect("it recovers");
            let found = entries(&engine, &first);
            let mut answers = Odometer::default();
            while answers.next_run() {
                let mut second = first.clone();
                second.crash(CrashFate::Reordered, &mut answers);
                assert_eq!(run.fault(second.clone(), answered, begun), None, "{options:?}");
                let again = open(options, &mut second).expect("it recovers again");
                assert_eq!(
                    entries(&again, &second),
                    found,
                    "{options:?}: a second recovery must find the same state"
                );
                crashes += 1;
            }
        });

        assert_eq!(faults, [""; 0], "{options:?}");
        assert!(crashes > 20, "{options:?}: too few crashes were tried: {crashes}");
    }
}

#[test]
fn recovered_store_accepts_new_writes() {
    for options in durable_engines(TINY) {
        let run = Run::new(options, Honesty::Honest);
        let (_, faults) = reordered(&run, |image, _, _| {
            let mut disk = image.clone();
            let mut engine = open(options, &mut disk).expect("it recovers");
            for round in 0..6 {
                let text = format!("after all {round}");
                let batch = put("e", &text).into();
                engine.batch(&mut disk, &batch).expect("the put succeeds");
                let before = entries(&engine, &disk);
                engine = open(options, &mut disk).expect("it recovers");
                assert_eq!(entries(&engine, &disk), before, "{options:?}");
                let found = engine.get(&disk, &key("e")).expect("the get succeeds");
                assert_eq!(found.map(|found| found.value), Some(value(&text)), "{options:?}");
            }
        });

        assert_eq!(faults, [""; 0], "{options:?}");
    }
}

#[test]
fn mutant_rewriting_in_place_loses_the_whole_file() {
    let run = Run::new(flat(FlatFileMode::RewriteInPlace), Honesty::Honest);
    let (_, faults) = torn(&run);

    // A crash during the last of the script's eight changes loses the seven before it.
    assert!(
        faults
            .iter()
            .any(|fault| fault.contains("7 changes were acknowledged, but recovery found []")),
        "{faults:?}"
    );
}

#[test]
fn mutant_without_syncs_loses_acknowledged_changes() {
    let options = EngineOptions::Embedded(EmbeddedDbOptions {
        sync: false,
        buffer_bytes: 256 << 10,
        ..TINY
    });
    let run = Run::new(options, Honesty::Honest);
    let (_, faults) = reordered(&run, |_, _, _| {});

    assert!(!faults.is_empty(), "no crash lost a change");
    assert!(
        faults
            .iter()
            .all(|fault| fault.contains("were acknowledged, but recovery found")),
        "{faults:?}"
    );
}

/// For each sync that an engine could forget, some crash reveals it.
#[test]
fn mutant_every_sync_is_necessary() {
    let [replaced, appended, embedded] = durable_engines(TINY);
    for (options, ignored) in [
        (replaced, IgnoredSync::Files("store.jsonl.new")),
        (replaced, IgnoredSync::Directory),
        (appended, IgnoredSync::Files("store.jsonl")),
        (appended, IgnoredSync::Directory),
        (embedded, IgnoredSync::Files("wal-")),
        (embedded, IgnoredSync::Files("table-")),
        (embedded, IgnoredSync::Files("manifest.new")),
        (embedded, IgnoredSync::Directory),
    ] {
        let run = Run::on(
            options,
            FilesIgnoringSyncs {
                disk: Disk::new(Honesty::Honest),
                ignored: Some(ignored),
            },
        );

        let mut fault = None;
        for change in 0..run.disks.len() - 1 {
            reordered_during(&run, change, |crashed, answered, begun| {
                fault = run.fault(crashed.clone(), answered, begun);
                fault.is_none()
            });
            if fault.is_some() {
                break;
            }
        }
        assert!(fault.is_some(), "{options:?} loses nothing without {ignored:?}");
    }
}

#[test]
fn lying_disk_loses_acknowledged_changes() {
    for options in durable_engines(TINY) {
        let run = Run::new(options, Honesty::Lying);
        let mut crashed = run.disks[1].clone();
        crashed.crash(CrashFate::Dropped, &mut NoChoice);
        assert!(run.fault(crashed, 1, 1).is_some(), "{options:?} kept the first change");
    }
}
