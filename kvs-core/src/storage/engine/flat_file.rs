//! An engine that stores everything in one human-readable file, and serves reads from a copy in memory.
//!
//! There are three ways to write a change ([`FlatFileMode`]):
//!
//! - **Rewrite in place** empties the file and writes it again, without a sync. This is the naive way: after a crash,
//!   the file can be empty, or mix old and new content.
//! - **Atomic replace** writes and syncs a second file, renames it over the first, and syncs the directory. A crash
//!   leaves either the old or the new content.
//! - **Append** adds a block of lines and syncs it. A crash can only tear the last block, which is then skipped. When
//!   too many lines are obsolete, the file is compacted by an atomic replace.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::model::Key;
use serde::{Deserialize, Serialize};

use super::plan::{BatchEffect, Plan};
use super::{
    Batch, Files, FlatFileMode, FlatFileOptions, InMemoryStorage, Incarnation, KeyRange, Storage, StorageError,
    StorageFault, Version, Versioned, lines,
};

/// The file of a flat file store.
pub const STORE_FILE: &str = "store.jsonl";
/// The temporary file that new content is written to. It is then renamed to replace the store's file.
pub(super) const REPLACEMENT: &str = "store.jsonl.new";

/// Returns how many bytes at the end of a flat file belong to no intact block.
pub fn unreadable_bytes(content: &[u8]) -> u64 {
    lines::parse(content)
        .broken_at
        .map_or(0, |position| content.len() as u64 - position)
}

/// A store in a flat file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FlatFileStorage {
    options: FlatFileOptions,
    /// The current entries.
    entries: InMemoryStorage,
    /// The number of changes in the file, including obsolete ones. It decides when to compact in append mode.
    changes_in_file: usize,
    has_file: bool,
    /// Set when a write has failed. What reached the disk is then unknown, so all operations return this fault until
    /// the store is reopened.
    broken: Option<StorageFault>,
}

impl FlatFileStorage {
    /// Opens the store in the file, or an empty one if there is no file.
    pub fn open(
        options: FlatFileOptions,
        files: &mut dyn Files,
        incarnation: Incarnation,
    ) -> Result<Self, StorageFault> {
        let mut store = Self {
            options,
            entries: InMemoryStorage::new(incarnation),
            changes_in_file: 0,
            has_file: false,
            broken: None,
        };
        if files.length(REPLACEMENT)?.is_some() {
            // A crash interrupted a replacement before the rename, so the old file is still the valid one.
            files.remove(REPLACEMENT)?;
        }

        let is_torn = store.load(files)?;
        if is_torn && options.mode == FlatFileMode::Append {
            // Get rid of the torn block, because blocks appended after it could not be read back.
            store.replace(files)?;
        } else if store.has_file && options.mode != FlatFileMode::RewriteInPlace {
            // If the previous process was killed, the data just read may not be durable yet. Sync it before serving it.
            files.sync(STORE_FILE)?;
            files.sync_directory()?;
        }
        Ok(store)
    }

    /// Reads the file into memory, if it exists. Returns whether it ends in a torn block.
    fn load(&mut self, files: &dyn Files) -> Result<bool, StorageFault> {
        let Some(bytes) = files.read(STORE_FILE)? else {
            return Ok(false);
        };
        self.has_file = true;

        let content = lines::parse(&bytes);
        if let Some(position) = content.broken_at
            && !self.may_be_torn(&content)
        {
            let what = String::from("this line is invalid, or a block's checksum does not match");
            return Err(StorageFault::Damaged {
                file: STORE_FILE.into(),
                position,
                what,
            });
        }

        for effect in content.effects {
            self.changes_in_file += effect.entries.len();
            self.entries.apply_effect(effect);
        }
        Ok(content.broken_at.is_some())
    }

    /// Whether the file's unreadable lines could come from a write that a crash interrupted, and that was therefore
    /// never acknowledged.
    fn may_be_torn(&self, content: &lines::ParsedFile) -> bool {
        match self.options.mode {
            FlatFileMode::RewriteInPlace => true,
            // In this mode, the file is synced before it is renamed into place, so a crash never leaves it incomplete.
            FlatFileMode::AtomicReplace => false,
            FlatFileMode::Append => !content.is_damaged,
        }
    }

    fn write(&mut self, files: &mut dyn Files, effect: BatchEffect) -> Result<(), StorageFault> {
        let changes = effect.entries.len();
        // A compaction rewrites every entry, so put it off until more than half of the file is obsolete.
        let max_changes = 2 * self.entries.iter().len() + self.options.spare_changes as usize;
        let needs_compaction = self.changes_in_file + changes > max_changes;

        match self.options.mode {
            FlatFileMode::RewriteInPlace => {
                self.entries.apply_effect(effect);
                files.truncate(STORE_FILE)?;
                files.append(STORE_FILE, &self.encode_entries())?;
            }
            FlatFileMode::Append if !needs_compaction => {
                files.append(STORE_FILE, &lines::encode(&effect))?;
                files.sync(STORE_FILE)?;
                if !self.has_file {
                    files.sync_directory()?;
                }
                self.entries.apply_effect(effect);
                self.changes_in_file += changes;
            }
            FlatFileMode::AtomicReplace | FlatFileMode::Append => {
                self.entries.apply_effect(effect);
                self.replace(files)?;
            }
        }
        self.has_file = true;
        Ok(())
    }

    /// Atomically replaces the file with one that holds the current entries.
    fn replace(&mut self, files: &mut dyn Files) -> Result<(), StorageFault> {
        files.truncate(REPLACEMENT)?;
        files.append(REPLACEMENT, &self.encode_entries())?;
        files.sync(REPLACEMENT)?;
        files.rename(REPLACEMENT, STORE_FILE)?;
        files.sync_directory()?;
        self.changes_in_file = self.entries.iter().len();
        Ok(())
    }

    fn encode_entries(&self) -> Vec<u8> {
        lines::encode(&self.entries.to_effect())
    }

    fn check_usable(&self) -> Result<(), StorageFault> {
        match &self.broken {
            Some(fault) => Err(fault.clone()),
            None => Ok(()),
        }
    }
}

impl Storage for FlatFileStorage {
    fn get(&self, files: &dyn Files, key: &Key) -> Result<Option<Versioned>, StorageError> {
        self.check_usable()?;
        self.entries.get(files, key)
    }

    fn scan(&self, files: &dyn Files, range: &KeyRange) -> Result<Vec<(Key, Versioned)>, StorageError> {
        self.check_usable()?;
        self.entries.scan(files, range)
    }

    fn batch(&mut self, files: &mut dyn Files, batch: &Batch) -> Result<Vec<Version>, StorageError> {
        self.check_usable()?;
        let Plan { effect, versions } = self.entries.plan(batch)?;
        if let Err(fault) = self.write(files, effect) {
            let why = format!("an earlier change failed: {fault}");
            self.broken = Some(StorageFault::Io {
                file: STORE_FILE.into(),
                why,
            });
            return Err(fault.into());
        }
        Ok(versions)
    }
}
