//! Engines tell damaged files from torn writes, and never return or copy damaged data.
//!
//! A store that reads a damaged block must report the damage or return the correct data. If a merge copied an unchecked
//! block, the wrong value would get a valid checksum, and the damage could no longer be detected.

use kvs_core::storage::engine::{EmbeddedDbOptions, EngineOptions, KeyRange, Storage, StorageError};
use kvs_process::disk::{CrashFate, Disk, Honesty};

use super::crashes::{self, CHANGES, Run};
use super::damaged_store::{Damage, fill, keep_writing, restart_and_keep_writing};
use super::{durable_engines, key, open, value, write};

/// So small that the log becomes a table after two changes, and tables are merged after a few more.
const TINY: EmbeddedDbOptions = EmbeddedDbOptions {
    log_bytes: 120,
    block_bytes: 60,
    buffer_bytes: 100,
    sync: true,
};

/// Returns the file and the offset of each byte on a disk.
fn every_byte(disk: &Disk) -> Vec<(&str, u64)> {
    let mut bytes = Vec::new();
    for file in disk.files() {
        let length = disk.read(file).unwrap().len() as u64;
        bytes.extend((0..length).map(|offset| (file, offset)));
    }
    bytes
}

#[test]
fn merges_never_copy_damaged_data() {
    for options in durable_engines(TINY) {
        let mut disk = Disk::new(Honesty::Honest);
        let mut engine = open(options, &mut disk).expect("the disk is empty");
        let entries = fill(&mut engine, &mut disk);
        let bytes = every_byte(&disk);

        let mut reported = 0;
        for &(file, offset) in &bytes {
            let case = format!("{options:?}: {file}, byte {offset}");
            let mut damaged = disk.clone();
            damaged.rot(file, offset);

            // Each of these fails if the store ever returns a wrong entry.
            let running = keep_writing(options, engine.clone(), damaged.clone(), entries.clone()).expect(&case);
            let restarted = restart_and_keep_writing(options, damaged, &entries).expect(&case);
            if running == Damage::Reported || restarted == Damage::Reported {
                reported += 1;
            }
        }

        let total = bytes.len();
        assert!(
            reported > total / 4,
            "{options:?}: only {reported} of {total} damaged bytes were reported"
        );
    }
}

#[test]
fn torn_record_that_contains_a_copy_of_an_older_one_does_not_count_as_damage() {
    let mut disk = Disk::new(Honesty::Honest);
    let options = EngineOptions::Embedded(EmbeddedDbOptions::default());
    let mut engine = open(options, &mut disk).expect("the disk is empty");
    write(&mut engine, &mut disk, "a", "1");

    let log = disk.files().last().expect("the log").to_owned();
    let record = disk.read(&log).expect("the log").to_vec();
    disk.append(&log, b"the beginning of a torn record");
    disk.append(&log, &record);

    let engine = open(options, &mut disk).expect("the last record is torn, not damaged");
    let found = engine.get(&disk, &key("a")).expect("the log is intact");
    assert_eq!(found.map(|found| found.value), Some(value("1")));
}

/// After damage to any single byte, a store either reports the damage or still has correct data. It drops a torn write
/// at the end of a log.
#[test]
fn damaged_bytes_are_never_returned_as_data() {
    for options in durable_engines(crashes::TINY) {
        let run = Run::new(options, Honesty::Honest);
        let intact = run.crash_after(CHANGES, CrashFate::Kept).disk;

        let mut reported = 0;
        for (file, offset) in every_byte(&intact) {
            let mut disk = intact.clone();
            disk.rot(file, offset);

            let engine = open(options, &mut disk).map_err(StorageError::Fault);
            match engine.and_then(|engine| engine.scan(&disk, &KeyRange::all())) {
                Ok(found) => assert!(
                    run.states.contains(&found),
                    "{options:?}: {file}, byte {offset}: {found:?}"
                ),
                Err(_) => reported += 1,
            }
        }
        assert!(
            reported > 50,
            "{options:?}: only {reported} damaged bytes were reported"
        );
    }
}
