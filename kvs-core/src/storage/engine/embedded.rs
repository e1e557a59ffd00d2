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
//! Every read from a file is verified by a checksum. A torn record ends the log; any other unreadable record is
//! damaged: see [`frame`](kvs_process::disk::frame).

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::disk::frame::{
    HEADER_BYTES, LogEnd, SealedRecord, UNREADABLE, decode_record, frame, read_log, sealed, take_body,
};
use kvs_process::model::Key;
use serde::{Deserialize, Serialize};

use super::plan::{BatchEffect, Plan};
use super::table::{MergedCursors, Table, TableLookup, TableWriter, damaged};
use super::{
    Batch, EmbeddedDbOptions, Files, Generation, Incarnation, KeyRange, Storage, StorageError, StorageFault, Version,
    Versioned,
};

/// The file that names the current log and tables.
const MANIFEST: &str = "manifest";
/// The next manifest, before it replaces the current one.
const NEW_MANIFEST: &str = "manifest.new";
const LOG_PREFIX: &str = "wal-";
const TABLE_PREFIX: &str = "table-";

/// How many engine-specific numbers are stored in a seal, the trailer that marks a log record as fully written.
const SEAL_WORDS: usize = 0;

/// A table is left out of a merge if its record count exceeds that of all newer data by more than this factor.
const TABLE_SIZE_RATIO: u64 = 2;

/// The list of the files that make up the database.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Manifest {
    /// The number of the next new file.
    next: u64,
    /// The number of the current log.
    log: u64,
    /// The numbers of the tables, oldest first.
    tables: Vec<u64>,
    /// The generation in which the versions of new keys start.
    generation: Generation,
}

/// A store in an embedded database.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct EmbeddedDbStorage {
    options: EmbeddedDbOptions,
    /// Whether each deletion starts a new [`Generation`], so that a recreated key doesn't repeat its old versions.
    counts_deletions: bool,
    manifest: Manifest,
    /// The changes since the newest table was written. None marks a deleted key.
    memtable: SortedMap<Key, Option<Versioned>>,
    /// The total size of the log's records in bytes, which decides when to flush.
    log_record_bytes: u64,
    /// The length of the log file in bytes. This includes the seal after each record, which marks it as fully written.
    log_file_bytes: usize,
    /// The open tables, oldest first.
    tables: Vec<Arc<Table>>,
    /// Set when a write has failed. What reached the disk is then unknown, so all operations return this fault until
    /// the store is reopened.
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
                let body = take_body(&mut &bytes[..]);
                let body = body.ok_or_else(|| damaged(MANIFEST, 0, "its checksum does not match"))?;
                decode_record(MANIFEST, 1, body)?
            }
            None => {
                check_is_new(files, options)?;
                Manifest {
                    next: 1,
                    generation: incarnation.generation(),
                    ..Manifest::default()
                }
            }
        };

        let mut store = Self {
            options,
            counts_deletions: incarnation.is_counted(),
            memtable: SortedMap::new(),
            log_record_bytes: 0,
            log_file_bytes: 0,
            tables: Vec::new(),
            broken: None,
            manifest,
        };
        for number in &store.manifest.tables {
            store.tables.push(Table::open(&table_name(*number), files)?.into());
        }

        let is_torn = store.replay_log(files)?;
        store.remove_leftovers(files)?;
        if options.sync && store.log_record_bytes > 0 {
            // If the previous process was killed, the data just read may not be durable yet. Sync it before serving it.
            files.sync(&log_name(store.manifest.log))?;
            files.sync_directory()?;
        }
        if is_torn {
            // Start a new log, because records appended after a torn one could not be read back.
            store.flush(files)?;
        }
        Ok(store)
    }

    /// Returns the number of records in the tables and in memory, including replaced values and deletions.
    pub fn records(&self) -> u64 {
        self.tables.iter().map(|table| table.records()).sum::<u64>() + self.memtable.len() as u64
    }

    /// Returns the number of tables.
    pub fn tables(&self) -> usize {
        self.tables.len()
    }

    /// Replays the log. Returns whether it ends in a torn record.
    fn replay_log(&mut self, files: &dyn Files) -> Result<bool, StorageFault> {
        let name = log_name(self.manifest.log);
        let Some(bytes) = files.read(&name)? else {
            return Ok(false);
        };
        let log = read_log::<SEAL_WORDS>(&bytes);
        if let LogEnd::Damaged { position, .. } = log.end {
            return Err(damaged(&name, position as u64, UNREADABLE));
        }

        self.log_file_bytes = bytes.len();
        for (number, record) in (1..).zip(log.records) {
            self.log_record_bytes += (HEADER_BYTES + record.len()) as u64;
            let effect = decode_record(&name, number, record)?;
            self.apply_in_memory(&effect);
        }
        Ok(log.end == LogEnd::Torn)
    }

    fn apply_in_memory(&mut self, effect: &BatchEffect) {
        self.memtable.merge(&effect.entries, |old, new| {
            old.clone_from(new);
            true
        });
        self.manifest.generation = effect.generation;
    }

    /// Removes files that a crash has left over: new ones not yet in the manifest, and old ones not yet removed.
    fn remove_leftovers(&self, files: &mut dyn Files) -> Result<(), StorageFault> {
        let log = log_name(self.manifest.log);
        let tables: Vec<String> = self.manifest.tables.iter().map(|number| table_name(*number)).collect();
        for file in files.list()? {
            let is_ours = is_log_or_table(&file) || file == NEW_MANIFEST;
            if is_ours && file != log && !tables.contains(&file) {
                files.remove(&file)?;
            }
        }
        Ok(())
    }

    /// Appends the effect of a batch to the log, applies it in memory, and flushes if the log is full.
    fn write(&mut self, files: &mut dyn Files, effect: &BatchEffect) -> Result<(), StorageFault> {
        let synced_length = if self.options.sync { self.log_file_bytes } else { 0 };
        let SealedRecord { bytes, frame_length } = sealed(effect, self.log_file_bytes, synced_length, [0; SEAL_WORDS]);
        let name = log_name(self.manifest.log);
        files.append(&name, &bytes)?;
        if self.options.sync {
            files.sync(&name)?;
            if self.log_record_bytes == 0 {
                // The first record has created the file, whose name must be durable, too.
                files.sync_directory()?;
            }
        }

        self.log_file_bytes += bytes.len();
        self.log_record_bytes += frame_length as u64;
        self.apply_in_memory(effect);
        if self.log_record_bytes < u64::from(self.options.log_bytes) {
            return Ok(());
        }
        if let Err(fault) = self.flush(files) {
            // The change itself is in the log, so it succeeded. Only later operations fail.
            self.mark_broken(&fault);
        }
        Ok(())
    }

    /// Merges the entries in memory and the newest tables into one table, and begins a new log.
    fn flush(&mut self, files: &mut dyn Files) -> Result<(), StorageFault> {
        let kept = self.tables_to_keep();
        let merged = self.tables.split_off(kept);
        let memtable = core::mem::take(&mut self.memtable);
        let mut merge = MergedCursors::new(&merged, memtable, &KeyRange::all());

        let number = self.next_file_number();
        let mut writer = TableWriter::new(table_name(number), self.options.block_bytes, self.options.buffer_bytes);
        while let Some((key, entry)) = merge.next(files)? {
            // A tombstone only serves to hide values in older tables, so it can be dropped if there are none.
            if kept > 0 || entry.is_some() {
                writer.add(files, &key, entry.as_ref())?;
            }
        }
        self.manifest.tables.truncate(kept);
        if let Some(table) = writer.finish(files)? {
            self.tables.push(table.into());
            self.manifest.tables.push(number);
        }

        let new_log = self.next_file_number();
        let old_log = core::mem::replace(&mut self.manifest.log, new_log);
        self.log_record_bytes = 0;
        self.log_file_bytes = 0;
        self.switch_manifest(files)?;

        // The old files can only go once the new manifest is durable.
        files.remove(&log_name(old_log))?;
        for table in merged {
            files.remove(table.file())?;
        }
        Ok(())
    }

    /// Returns how many of the oldest tables are too large to take part in the next merge.
    fn tables_to_keep(&self) -> usize {
        let mut newer = self.memtable.len() as u64;
        let mut kept = self.tables.len();
        for table in self.tables.iter().rev() {
            if table.records() > TABLE_SIZE_RATIO * newer {
                break;
            }
            newer += table.records();
            kept -= 1;
        }
        kept
    }

    fn next_file_number(&mut self) -> u64 {
        let number = self.manifest.next;
        self.manifest.next += 1;
        number
    }

    fn switch_manifest(&self, files: &mut dyn Files) -> Result<(), StorageFault> {
        files.truncate(NEW_MANIFEST)?;
        files.append(NEW_MANIFEST, &frame(&self.manifest))?;
        files.sync(NEW_MANIFEST)?;
        files.rename(NEW_MANIFEST, MANIFEST)?;
        files.sync_directory()
    }

    /// Makes all later operations fail.
    fn mark_broken(&mut self, fault: &StorageFault) {
        let why = format!("an earlier change failed: {fault}");
        self.broken = Some(StorageFault::Io {
            file: log_name(self.manifest.log),
            why,
        });
    }

    fn check_usable(&self) -> Result<(), StorageFault> {
        match &self.broken {
            Some(fault) => Err(fault.clone()),
            None => Ok(()),
        }
    }
}

impl Storage for EmbeddedDbStorage {
    fn get(&self, files: &dyn Files, key: &Key) -> Result<Option<Versioned>, StorageError> {
        self.check_usable()?;
        if let Some(entry) = self.memtable.get(key) {
            return Ok(entry.clone());
        }
        for table in self.tables.iter().rev() {
            match table.get(files, key)? {
                TableLookup::Found(versioned) => return Ok(Some(versioned)),
                TableLookup::Deleted => return Ok(None),
                TableLookup::Absent => {}
            }
        }
        Ok(None)
    }

    fn scan(&self, files: &dyn Files, range: &KeyRange) -> Result<Vec<(Key, Versioned)>, StorageError> {
        self.check_usable()?;
        if range.is_empty() {
            return Ok(Vec::new());
        }

        let memtable = self
            .memtable
            .range(range.bounds())
            .map(|(key, entry)| (key.clone(), entry.clone()));
        let mut merge = MergedCursors::new(&self.tables, memtable, range);
        let mut found = Vec::new();
        while let Some((key, entry)) = merge.next(files)? {
            if let Some(versioned) = entry {
                found.push((key, versioned));
            }
        }
        Ok(found)
    }

    fn batch(&mut self, files: &mut dyn Files, batch: &Batch) -> Result<Vec<Version>, StorageError> {
        self.check_usable()?;
        let current = |key: &Key| self.get(files, key);
        let Plan { effect, versions } = Plan::new(batch, self.manifest.generation, self.counts_deletions, current)?;
        if let Err(fault) = self.write(files, &effect) {
            self.mark_broken(&fault);
            return Err(fault.into());
        }
        Ok(versions)
    }
}

/// Checks that a database without a manifest is really new. If it had lost its manifest instead, opening it would
/// remove all its tables as leftovers.
///
/// Until the first manifest is written, the only possible files are the first log and the table that it is flushed to.
fn check_is_new(files: &dyn Files, options: EmbeddedDbOptions) -> Result<(), StorageFault> {
    let names = files.list()?;
    let log = log_name(0);
    // Without syncs, a crash during the first flush can leave the table without the log.
    let may_have_table = names.contains(&log) || !options.sync;
    let is_first = |name: &String| *name == log || (*name == table_name(1) && may_have_table);

    match names.iter().find(|name| is_log_or_table(name) && !is_first(name)) {
        Some(name) => {
            let why = format!("this file is missing, but {name} shows that the database has data");
            Err(StorageFault::Io {
                file: MANIFEST.into(),
                why,
            })
        }
        None => Ok(()),
    }
}

/// Whether this engine could have written a file of this name.
pub(super) fn is_own_file(name: &str) -> bool {
    is_log_or_table(name) || name == MANIFEST || name == NEW_MANIFEST
}

fn is_log_or_table(name: &str) -> bool {
    let number = name.strip_prefix(LOG_PREFIX).or(name.strip_prefix(TABLE_PREFIX));
    number.is_some_and(|number| number.parse::<u64>().is_ok())
}

fn log_name(number: u64) -> String {
    format!("{LOG_PREFIX}{number}")
}

fn table_name(number: u64) -> String {
    format!("{TABLE_PREFIX}{number}")
}
