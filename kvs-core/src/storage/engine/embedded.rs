//! An embedded database: a write-ahead log for recent changes and sorted tables for older ones (an LSM tree).
//!
//! A change is one record in the log `wal-<n>`, synced before it is acknowledged, and an entry in memory. When the log
//! is full, the entries in memory are merged with the newest tables into one sorted table, and a new log begins. The
//! file `manifest` names the current log and tables. It is replaced atomically, so that a crash leaves either the old
//! state or the new one. Files that the manifest does not name are left over from a crash, and are removed.
//!
//! Each table holds more than twice as many records as the next newer one. So there are few tables, and all newer
//! tables together hold fewer records than the oldest.
//!
//! Every read is verified by a checksum. A torn record ends the log; any other unreadable record is damaged: see
//! [`frame`](kvs_process::disk::frame).

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::disk::frame::{HEAD, LogEnd, UNREADABLE, frame, read_log, sealed, take_frame};
use kvs_process::model::Key;
use serde::{Deserialize, Serialize};

use super::plan::{BatchEffect, Plan};
use super::table::{MergedCursors, Table, TableWriter, damaged};
use super::{Batch, Files, Generation, Incarnation, KeyRange, Storage, StorageError, StorageFault, Version, Versioned};
use crate::storage::engine::EmbeddedDbOptions;

/// The file that names the current log and tables.
const MANIFEST: &str = "manifest";
/// The next manifest, before it replaces the current one.
const NEW_MANIFEST: &str = "manifest.new";

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Manifest {
    /// The number of the next new file.
    next: u64,
    log: u64,
    /// The numbers of the tables, oldest first.
    tables: Vec<u64>,
    generation: Generation,
}

/// A store in an embedded database.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct EmbeddedDbStorage {
    options: EmbeddedDbOptions,
    counts_deletions: bool,
    manifest: Manifest,
    /// Changes since the newest table was written; None: the key was deleted.
    recent: SortedMap<Key, Option<Versioned>>,
    /// The size of the log's records.
    log_bytes: u64,
    /// The length of the log, with the seals of the records.
    log_length: usize,
    /// Oldest first.
    tables: Vec<Arc<Table>>,
    /// The fault that broke the store. The files must be read again to know their content.
    broken: Option<StorageFault>,
}

impl EmbeddedDbStorage {
    /// Opens the store in these files, or an empty one if there are none.
    pub fn open(
        options: EmbeddedDbOptions,
        files: &mut dyn Files,
        incarnation: Incarnation,
    ) -> Result<Self, StorageFault> {
        let manifest = match files.read(MANIFEST)? {
            Some(bytes) => {
                take_frame(&mut &bytes[..]).ok_or_else(|| damaged(MANIFEST, 0, "its checksum does not match"))?
            }
            None => {
                check_is_new(files, options)?;
                Manifest { next: 1, generation: incarnation.generation(), ..Manifest::default() }
            }
        };
        let mut store = Self {
            options,
            counts_deletions: incarnation.is_counted(),
            recent: SortedMap::new(),
            log_bytes: 0,
            log_length: 0,
            tables: Vec::new(),
            broken: None,
            manifest,
        };
        for number in &store.manifest.tables {
            store.tables.push(Table::open(&table_name(*number), files)?.into());
        }
        let is_torn = store.read_log(files)?;
        store.remove_leftovers(files)?;
        if options.sync && store.log_bytes > 0 {
            // After a process was killed, some writes may still be unsynced.
            files.sync(&log_name(store.manifest.log))?;
            files.sync_directory()?;
        }
        if is_torn {
            // Begins a new log, because a record after a torn one would be lost.
            store.flush(files)?;
        }
        Ok(store)
    }

    /// Returns the number of records in the tables and in memory, including replaced values and deletions.
    pub fn records(&self) -> u64 {
        self.tables.iter().map(|table| table.records()).sum::<u64>() + self.recent.len() as u64
    }

    /// Returns the number of tables.
    pub fn tables(&self) -> usize {
        self.tables.len()
    }

    /// Replays the log. Returns whether it ends in a torn record.
    fn read_log(&mut self, files: &dyn Files) -> Result<bool, StorageFault> {
        let name = log_name(self.manifest.log);
        let Some(bytes) = files.read(&name)? else { return Ok(false) };
        let log = read_log::<0>(&bytes);
        if let LogEnd::Damaged { position, .. } = log.end {
            return Err(damaged(&name, position as u64, UNREADABLE));
        }
        self.log_length = bytes.len();
        for record in log.records {
            self.log_bytes += (HEAD + record.len()) as u64;
            let effect = postcard::from_bytes(record).map_err(|_| damaged(&name, 0, "this is not a log"))?;
            self.remember(effect);
        }
        Ok(log.end == LogEnd::Torn)
    }

    fn remember(&mut self, effect: BatchEffect) {
        self.recent.extend(effect.entries);
        self.manifest.generation = effect.generation;
    }

    /// Removes files that a crash has left over: new ones not yet in the manifest, and old ones not yet removed.
    fn remove_leftovers(&self, files: &mut dyn Files) -> Result<(), StorageFault> {
        let log = log_name(self.manifest.log);
        let tables: Vec<String> = self.manifest.tables.iter().map(|number| table_name(*number)).collect();
        for file in files.list()? {
            let is_ours = file.starts_with(LOG) || file.starts_with(TABLE) || file == NEW_MANIFEST;
            if is_ours && file != log && !tables.contains(&file) {
                files.remove(&file)?;
            }
        }
        Ok(())
    }

    fn write(&mut self, files: &mut dyn Files, effect: BatchEffect) -> Result<(), StorageFault> {
        let durable = if self.options.sync { self.log_length } else { 0 };
        let (bytes, size) = sealed(&effect, self.log_length, durable, []);
        let name = log_name(self.manifest.log);
        files.append(&name, &bytes)?;
        if self.options.sync {
            files.sync(&name)?;
            if self.log_bytes == 0 {
                files.sync_directory()?;
            }
        }
        self.log_length += bytes.len();
        self.log_bytes += size as u64;
        self.remember(effect);
        if self.log_bytes >= u64::from(self.options.log_bytes)
            && let Err(fault) = self.flush(files)
        {
            // The change itself is in the log, so it succeeded. Only later operations fail.
            self.broken = Some(self.broken_by(&fault));
        }
        Ok(())
    }

    /// Merges the entries in memory and the newest tables into one table, and begins a new log.
    fn flush(&mut self, files: &mut dyn Files) -> Result<(), StorageFault> {
        let kept = self.tables_to_keep();
        let merged = self.tables.split_off(kept);
        let recent = core::mem::take(&mut self.recent);
        let mut merge = MergedCursors::new(&merged, recent, &KeyRange::all());

        let number = self.take_number();
        let mut writer = TableWriter::new(table_name(number), self.options.block_bytes, self.options.buffer_bytes);
        while let Some((key, entry)) = merge.next(files)? {
            // A deletion hides values in older tables. The oldest table needs none.
            if kept > 0 || entry.is_some() {
                writer.add(files, &key, entry.as_ref())?;
            }
        }
        self.manifest.tables.truncate(kept);
        if let Some(table) = writer.finish(files)? {
            self.tables.push(table.into());
            self.manifest.tables.push(number);
        }
        let new_log = self.take_number();
        let old_log = core::mem::replace(&mut self.manifest.log, new_log);
        (self.log_bytes, self.log_length) = (0, 0);
        self.switch_manifest(files)?;
        files.remove(&log_name(old_log))?;
        for table in merged {
            files.remove(table.file())?;
        }
        Ok(())
    }

    /// Returns how many of the oldest tables are too large to take part in the next merge.
    fn tables_to_keep(&self) -> usize {
        let mut newer = self.recent.len() as u64;
        let mut kept = self.tables.len();
        for table in self.tables.iter().rev() {
            if table.records() > 2 * newer {
                break;
            }
            newer += table.records();
            kept -= 1;
        }
        kept
    }

    fn take_number(&mut self) -> u64 {
        self.manifest.next += 1;
        self.manifest.next - 1
    }

    fn switch_manifest(&self, files: &mut dyn Files) -> Result<(), StorageFault> {
        files.truncate(NEW_MANIFEST)?;
        files.append(NEW_MANIFEST, &frame(&self.manifest))?;
        files.sync(NEW_MANIFEST)?;
        files.rename(NEW_MANIFEST, MANIFEST)?;
        files.sync_directory()
    }

    /// Returns the fault that all later operations report.
    fn broken_by(&self, fault: &StorageFault) -> StorageFault {
        let why = format!("an earlier change failed: {fault}");
        StorageFault::Io { file: log_name(self.manifest.log), why }
    }

    fn check(&self) -> Result<(), StorageFault> {
        self.broken.clone().map_or(Ok(()), Err)
    }
}

impl Storage for EmbeddedDbStorage {
    fn get(&self, files: &dyn Files, key: &Key) -> Result<Option<Versioned>, StorageError> {
        self.check()?;
        if let Some(entry) = self.recent.get(key) {
            return Ok(entry.clone());
        }
        for table in self.tables.iter().rev() {
            if let Some(entry) = table.get(files, key)? {
                return Ok(entry);
            }
        }
        Ok(None)
    }

    fn scan(&self, files: &dyn Files, range: &KeyRange) -> Result<Vec<(Key, Versioned)>, StorageError> {
        self.check()?;
        if range.is_empty() {
            return Ok(Vec::new());
        }
        let recent = self.recent.range(range.bounds()).map(|(key, entry)| (key.clone(), entry.clone()));
        let mut merge = MergedCursors::new(&self.tables, recent, range);
        let mut found = Vec::new();
        while let Some((key, entry)) = merge.next(files)? {
            if !range.contains(&key) {
                break;
            }
            found.extend(entry.map(|versioned| (key, versioned)));
        }
        Ok(found)
    }

    fn batch(&mut self, files: &mut dyn Files, batch: &Batch) -> Result<Vec<Version>, StorageError> {
        self.check()?;
        let current = |key: &Key| self.get(files, key);
        let Plan { effect, versions } = Plan::new(batch, self.manifest.generation, self.counts_deletions, current)?;
        if let Err(fault) = self.write(files, effect) {
            self.broken = Some(self.broken_by(&fault));
            return Err(fault.into());
        }
        Ok(versions)
    }
}

/// Fails if a manifest was written, although there is none. Before the first one, there is only the first log, and
/// perhaps the table that it becomes. Without this check, all tables would be removed as leftovers.
fn check_is_new(files: &dyn Files, options: EmbeddedDbOptions) -> Result<(), StorageFault> {
    let (names, log) = (files.list()?, log_name(0));
    let may_have_table = names.contains(&log) || !options.sync;
    let is_first = |name: &String| *name == log || (*name == table_name(1) && may_have_table);
    match names.iter().find(|name| (name.starts_with(LOG) || name.starts_with(TABLE)) && !is_first(name)) {
        Some(name) => {
            let why = format!("this file is missing, but {name} shows that the database has data");
            Err(StorageFault::Io { file: MANIFEST.into(), why })
        }
        None => Ok(()),
    }
}

const LOG: &str = "wal-";
const TABLE: &str = "table-";

fn log_name(number: u64) -> String {
    format!("{LOG}{number}")
}

fn table_name(number: u64) -> String {
    format!("{TABLE}{number}")
}
