//! Engines tell damaged files from torn writes, and never return or copy damaged data.
//!
//! A store that reads a damaged block must report the damage or return the correct data. If a merge copied an unchecked
//! block, the wrong value would get a valid checksum, and the damage could no longer be detected.

use std::collections::BTreeMap;

use kvs_core::storage::engine::{
    AnyEngine, Batch, Change, EmbeddedDbOptions, EngineOptions, ExpectedVersion, KeyRange, Storage, StorageError,
};
use kvs_process::disk::{CrashFate, Disk, Honesty};
use kvs_process::model::{Key, Value};

use super::crashes::{self, NoChoice, Run};
use super::{durable_engines, key, open, value};

/// The expected entries of a store.
type Map = BTreeMap<Key, Value>;

/// So small that the log becomes a table after two changes, and tables are merged after a few more.
const TINY: EmbeddedDbOptions = EmbeddedDbOptions {
    log_bytes: 120,
    block_bytes: 60,
    buffer_bytes: 100,
    sync: true,
};
/// The number of changes before the damage, and after it.
const BEFORE: u32 = 14;
const AFTER: u32 = 14;

/// Returns the change with this number: a put of one of six keys or, every fifth time, a delete.
fn change(number: u32) -> Change {
    let key = key(&format!("k{}", number % 6));
    let expected = ExpectedVersion::Any;
    if number % 5 == 4 {
        return Change::Delete { key, expected };
    }
    Change::Put {
        key,
        value: value(&format!("value {number}")),
        expected,
    }
}

/// Applies a change to the map. Returns false if there is nothing to delete.
fn apply(change: &Change, map: &mut Map) -> bool {
    match change {
        Change::Put { key, value, .. } => {
            map.insert(key.clone(), value.clone());
            true
        }
        Change::Delete { key, .. } => map.remove(key).is_some(),
    }
}

/// Returns all entries of a store, or None if it reports damage.
fn kept(engine: &AnyEngine, disk: &Disk) -> Option<Map> {
    let kept = engine.scan(disk, &KeyRange::all()).ok()?;
    Some(kept.into_iter().map(|(key, kept)| (key, kept.value)).collect())
}

/// Writes to a damaged store, checks its entries after each change, and opens it again. `maps` contains the allowed
/// states. Returns true if the store reported the damage.
fn keep_writing(options: EngineOptions, mut engine: AnyEngine, mut disk: Disk, mut maps: Vec<Map>, case: &str) -> bool {
    for number in BEFORE..BEFORE + AFTER {
        let change = change(number);
        let before = maps.clone();
        maps.retain_mut(|map| apply(&change, map));
        let made = engine.batch(&mut disk, &Batch::from(change));
        if matches!(made, Err(StorageError::KeyNotFound)) {
            maps = before;
            continue;
        }
        if made.is_err() {
            // The failed change may have been applied or not.
            maps.extend(before);
        }
        let found = kept(&engine, &disk);
        if let Some(found) = &found {
            assert!(maps.contains(found), "{case}, after change {number}: {found:?}");
        }
        if made.is_err() || found.is_none() {
            if let Some(found) = open(options, &mut disk).ok().and_then(|again| kept(&again, &disk)) {
                assert!(
                    maps.contains(&found),
                    "{case}, opened again after change {number}: {found:?}"
                );
            }
            return true;
        }
    }
    let again = open(options, &mut disk).ok().and_then(|again| kept(&again, &disk));
    assert!(
        again.as_ref().is_none_or(|found| maps.contains(found)),
        "{case}, opened again: {again:?}"
    );
    again.is_none()
}

/// Makes the changes before the damage, and persists them. Returns the expected entries.
fn fill(engine: &mut AnyEngine, disk: &mut Disk) -> Map {
    let mut map = Map::new();
    for change in (0..BEFORE).map(change) {
        if apply(&change, &mut map) {
            engine.batch(disk, &Batch::from(change)).expect("the disk is undamaged");
        }
    }
    disk.reach_medium(disk.last_write());
    map
}

#[test]
fn merges_never_copy_damaged_data() {
    for options in durable_engines(TINY) {
        let mut disk = Disk::new(Honesty::Honest);
        let mut engine = open(options, &mut disk).expect("the disk is empty");
        let newest = fill(&mut engine, &mut disk);

        let files: Vec<String> = disk.files().map(str::to_owned).collect();
        let mut detected = 0;
        let mut bytes = 0;
        for file in &files {
            for position in 0..disk.read(file).expect("it is there").len() {
                let mut damaged = disk.clone();
                damaged.rot(file, position as u64);
                bytes += 1;

                // A running store still has its latest state in memory.
                let case = format!("{options:?}: {file}, byte {position}");
                let running = keep_writing(options, engine.clone(), damaged.clone(), vec![newest.clone()], &case);
                // After a restart, the store has all confirmed changes, or reports the damage.
                let opened = open(options, &mut damaged).ok().and_then(|engine| {
                    let found = kept(&engine, &damaged)?;
                    assert_eq!(found, newest, "{case}, opened");
                    Some(keep_writing(options, engine, damaged, vec![found], &case))
                });
                detected += u32::from(running || opened != Some(false));
            }
        }

        assert!(
            detected > bytes / 4,
            "{options:?}: only {detected} of {bytes} damaged bytes were detected"
        );
    }
}

#[test]
fn a_torn_record_may_hold_a_copy_of_an_older_one() {
    let mut disk = Disk::new(Honesty::Honest);
    let options = EngineOptions::Embedded(EmbeddedDbOptions::default());
    let key = key("a");
    let mut engine = open(options, &mut disk).expect("the disk is empty");
    engine
        .put(&mut disk, &key, &value("1"), ExpectedVersion::Any)
        .expect("the disk works");

    let log = disk.files().last().expect("the log").to_owned();
    let record = disk.read(&log).expect("the log").to_vec();
    disk.append(&log, b"the beginning of a torn record");
    disk.append(&log, &record);

    let engine = open(options, &mut disk).expect("the last record is torn, not damaged");
    let kept = engine.get(&disk, &key).expect("the log is intact").expect("it was put");
    assert_eq!(kept.value.as_str(), "1");
}

/// After damage to any single byte, a store either reports the damage or still has correct data. It drops a torn write
/// at the end of a log.
#[test]
fn damaged_bytes_are_never_returned_as_data() {
    for options in durable_engines(crashes::TINY) {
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
        assert!(
            refused > 50,
            "{options:?}: too few damaged bytes were reported: {refused}"
        );
    }
}
