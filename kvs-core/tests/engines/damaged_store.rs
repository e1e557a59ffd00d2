//! Helpers that keep using a store after its disk was damaged, and compare its entries with the expected ones.

use std::collections::BTreeMap;

use kvs_core::storage::engine::{
    AnyEngine, Batch, Change, EngineOptions, ExpectedVersion, KeyRange, Storage, StorageError,
};
use kvs_process::disk::Disk;
use kvs_process::model::{Key, Value};

use super::{key, open, value};

/// The expected entries of a store.
type Map = BTreeMap<Key, Value>;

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
fn scan(engine: &AnyEngine, disk: &Disk) -> Option<Map> {
    let entries = engine.scan(disk, &KeyRange::all()).ok()?;
    Some(entries.into_iter().map(|(key, entry)| (key, entry.value)).collect())
}

/// Opens a store and reads all its entries. Returns None if it reports damage.
fn reopen(options: EngineOptions, disk: &mut Disk) -> Option<(AnyEngine, Map)> {
    let engine = open(options, disk).ok()?;
    let entries = scan(&engine, disk)?;
    Some((engine, entries))
}

/// How a store has dealt with damage, if it returned no wrong data.
#[derive(PartialEq)]
pub(super) enum Damage {
    Reported,
    Harmless,
}

/// Writes to a damaged store until it reports the damage, and then reopens it. Fails if it ever returns wrong entries.
pub(super) fn keep_writing(
    options: EngineOptions,
    mut engine: AnyEngine,
    mut disk: Disk,
    entries: Map,
) -> Result<Damage, String> {
    let mut allowed = vec![entries];
    let mut damage = Damage::Harmless;
    for number in BEFORE..BEFORE + AFTER {
        let change = change(number);
        let before = allowed.clone();
        allowed.retain_mut(|map| apply(&change, map));
        match engine.batch(&mut disk, &Batch::from(change)) {
            Ok(_) => {}
            Err(StorageError::KeyNotFound) => {
                allowed = before;
                continue;
            }
            Err(_) => {
                // The failed change may have been applied or not.
                allowed.extend(before);
                damage = Damage::Reported;
            }
        }

        match scan(&engine, &disk) {
            Some(found) if allowed.contains(&found) => {}
            Some(found) => return Err(format!("wrong entries after change {number}: {found:?}")),
            None => damage = Damage::Reported,
        }
        if damage == Damage::Reported {
            break;
        }
    }

    match reopen(options, &mut disk) {
        Some((_, found)) if allowed.contains(&found) => Ok(damage),
        Some((_, found)) => Err(format!("wrong entries after reopening: {found:?}")),
        None => Ok(Damage::Reported),
    }
}

/// Like [`keep_writing`], but the store first restarts, and so loses what it has in memory.
pub(super) fn restart_and_keep_writing(
    options: EngineOptions,
    mut disk: Disk,
    entries: &Map,
) -> Result<Damage, String> {
    match reopen(options, &mut disk) {
        Some((engine, found)) if found == *entries => keep_writing(options, engine, disk, found),
        Some((_, found)) => Err(format!("wrong entries after a restart: {found:?}")),
        None => Ok(Damage::Reported),
    }
}

/// Makes the changes before the damage, and persists them. Returns the expected entries.
pub(super) fn fill(engine: &mut AnyEngine, disk: &mut Disk) -> Map {
    let mut map = Map::new();
    for change in (0..BEFORE).map(change) {
        if apply(&change, &mut map) {
            engine.batch(disk, &Batch::from(change)).expect("the disk is undamaged");
        }
    }
    disk.reach_medium(disk.last_write());
    map
}
