//! Crashes a storage engine at every point of a script, with every possible outcome for unsynced writes. After
//! recovery, the store must contain a prefix of the changes that includes every acknowledged one.
//!
//! This test needs no simulated cluster. The engine runs on a simulated disk that persists nothing on its own, and the
//! disk knows which writes each sync has forced.

use kvs_core::storage::engine::{
    EmbeddedDbOptions, EngineOptions, FlatFileMode, FlatFileOptions, KeyRange, LineFormat, Storage,
};
use kvs_process::disk::{CrashFate, Disk, Honesty};
use kvs_process::random::Odometer;

use super::crashes::{FilesIgnoringSyncs, IgnoredSync, NoChoice, Run, entries, put, reordered, reordered_during, torn};
use super::{durable_engines, flat, open};

/// So small that the log becomes a table after a few changes, and tables are merged after a few more.
const TINY: EmbeddedDbOptions = EmbeddedDbOptions {
    log_bytes: 120,
    block_bytes: 40,
    buffer_bytes: 100,
    sync: true,
};

#[test]
fn reordered_writes_lose_no_acknowledged_change() {
    for options in durable_engines(TINY) {
        let run = Run::new(options, Honesty::Honest);

        let (crashes, faults) = reordered(&run, |_, _, _| {});

        assert!(crashes > 30, "{options:?}: {crashes}");
        assert_eq!(faults, [""; 0], "{options:?}, reordered");
    }
}

#[test]
fn torn_writes_lose_no_acknowledged_change() {
    for options in durable_engines(TINY) {
        let run = Run::new(options, Honesty::Honest);

        let (crashes, faults) = torn(&run);

        assert!(crashes > 500, "{options:?}: {crashes}");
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
                assert_eq!(run.fault(second.clone(), answered, begun), None);
                let again = open(options, &mut second).expect("it recovers again");
                assert_eq!(
                    entries(&again, &second),
                    found,
                    "{options:?}: a second recovery must find the same state"
                );
                crashes += 1;
            }
        });

        assert_eq!(faults, [""; 0]);
        assert!(crashes > 20, "{options:?}: {crashes}");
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
                let batch = put("e", &format!("after all {round}")).into();
                engine.batch(&mut disk, &batch).expect("the put succeeds");
                let before = entries(&engine, &disk);
                engine = open(options, &mut disk).expect("it recovers");
                assert_eq!(entries(&engine, &disk), before);
            }
        });

        assert_eq!(faults, [""; 0]);
    }
}

#[test]
fn mutant_rewriting_in_place_loses_the_whole_file() {
    let run = Run::new(flat(FlatFileMode::RewriteInPlace), Honesty::Honest);
    let (_, faults) = torn(&run);
    assert!(
        faults
            .iter()
            .any(|fault| fault.contains("7 changes were acknowledged, but recovery found []"))
    );
}

#[test]
fn mutant_comma_format_loses_a_value_without_a_crash() {
    let options = EngineOptions::FlatFile(FlatFileOptions {
        mode: FlatFileMode::AtomicReplace,
        format: LineFormat::Commas,
        spare_changes: 3,
    });
    let run = Run::new(options, Honesty::Honest);
    let mut disk = run.disks[2].clone();
    disk.crash(CrashFate::Kept, &mut NoChoice);
    let fault = run.fault(disk, 2, 2).expect("the value has a comma and two lines");
    // Half of the value was read as a key that no client has put.
    assert!(!fault.contains("several"), "{fault}");
    assert!(fault.contains(r#"("lines","#), "{fault}");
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

    assert!(!faults.is_empty());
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
        assert!(run.fault(crashed, 1, 1).is_some(), "{options:?}");
    }
}

/// After damage to any single byte, a store either reports the damage or still has correct data. It drops a torn write
/// at the end of a log.
#[test]
fn damaged_bytes_are_never_returned_as_data() {
    for options in durable_engines(TINY) {
        let run = Run::new(options, Honesty::Honest);
        let mut whole = run.disks.last().expect("one").clone();
        whole.crash(CrashFate::Kept, &mut NoChoice);
        let files: Vec<String> = whole.files().map(str::to_owned).collect();

        let mut refused = 0;
        for file in &files {
            for position in 0..whole.read(file).expect("it is there").len() {
                let mut disk = whole.clone();
                disk.rot(file, position as u64);
                let Ok(engine) = open(options, &mut disk) else {
                    refused += 1;
                    continue;
                };
                let Ok(found) = engine.scan(&disk, &KeyRange::all()) else {
                    refused += 1;
                    continue;
                };
                assert!(
                    run.states.contains(&found),
                    "{options:?}: {file}, byte {position}: {found:?}"
                );
            }
        }
        assert!(refused > 50, "{options:?}: {refused}");
    }
}
