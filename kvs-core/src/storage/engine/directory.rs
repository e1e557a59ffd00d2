//! [`Files`] in a real directory.
//!
//! Besides passing each operation on to the file system, a [`Directory`] detects the loss of synced data. After each
//! sync, it records the file's length and a checksum of its last bytes in a separate file, the [`Ledger`]. When the
//! directory is opened again, a file that doesn't match its record is reported as a *loss*.

use alloc::borrow::{Cow, ToOwned};
use alloc::collections::BTreeMap;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cell::RefCell;
use std::fs::{self, File, OpenOptions};
use std::io::{ErrorKind, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use kvs_process::disk::SyncedEnd;

use super::block_cache::BlockCache;
use super::files::read_verified;
use super::ledger::{LEDGER, Ledger, LedgerEntry, NEW_LEDGER};
use super::lock::{DirectoryLock, LOCK};
use super::{Files, StorageFault};

/// A file that grows by one byte each time the directory is opened.
const INCARNATIONS: &str = "incarnations";
/// The directory's own bookkeeping files, which are not listed.
const HIDDEN: [&str; 4] = [LOCK, INCARNATIONS, LEDGER, NEW_LEDGER];

// The minimum and maximum number of bytes at the end of a file that the ledger's checksum covers. Within these limits,
// it covers what the last sync added, because only damage to those bytes could be mistaken for a torn write.
const CHECKED_MIN: u64 = 64;
const CHECKED_MAX: u64 = 1 << 20;
/// The most bytes that a read reserves before it knows whether the file has that many.
const RESERVED_MAX: u64 = 1 << 16;

/// The files in a directory, locked for exclusive use.
///
/// At each sync, it records the file's length and a checksum of the last bytes, so that it can detect
/// [losses](Self::losses) when it is reopened. A sync fails if another program has removed, moved or replaced the file
/// or the directory.
#[derive(Debug)]
pub struct Directory {
    lock: DirectoryLock,
    /// The bytes that precede the content of each file.
    header: Vec<u8>,
    incarnation: u32,
    /// Open file handles, for reading and appending.
    handles: RefCell<BTreeMap<String, File>>,
    blocks: RefCell<BlockCache>,
    ledger: Ledger,
    /// Synced files whose names may not be durable yet. They enter the ledger at the next sync of the directory.
    pending_entries: BTreeMap<String, LedgerEntry>,
    losses: BTreeMap<String, SyncedEnd>,
    has_lost_ledger: bool,
}

/// What [`Directory::with_file`] does if the file doesn't exist.
#[derive(Clone, Copy, PartialEq, Eq)]
enum IfMissing {
    Create,
    Skip,
}

impl Directory {
    /// Opens a directory, and creates it if necessary. Fails while another process, or another `Directory` in this one,
    /// has it open.
    pub fn open(path: impl AsRef<Path>) -> Result<Self, StorageFault> {
        let mut directory = Self::with_header(path, &[])?;
        directory.count_incarnation()?;
        Ok(directory)
    }

    /// Like [`Self::open`], for a directory in which each file that isn't empty starts with `header`, even the ledger.
    /// Reads, lengths and positions skip that many bytes, without checking them.
    ///
    /// Call [`count_incarnation`](Self::count_incarnation) before the first write. Until then, intact files stay as
    /// they are, so the caller can still refuse them.
    pub fn with_header(path: impl AsRef<Path>, header: &[u8]) -> Result<Self, StorageFault> {
        let lock = DirectoryLock::acquire(path.as_ref())
            .map_err(|error| io_fault(&path.as_ref().to_string_lossy(), &error))?;
        let ledger = Ledger::open(&lock, header).map_err(|error| io_fault(LEDGER, &error))?;
        let mut directory = Self {
            lock,
            header: header.to_vec(),
            incarnation: 0,
            handles: RefCell::default(),
            blocks: RefCell::new(BlockCache::new()),
            ledger,
            pending_entries: BTreeMap::new(),
            losses: BTreeMap::new(),
            has_lost_ledger: false,
        };
        directory.find_losses()?;
        directory.incarnation = u32::try_from(directory.earlier_incarnations()?).unwrap_or(u32::MAX);
        Ok(directory)
    }

    /// Returns how often the directory was opened before.
    pub fn incarnation(&self) -> u32 {
        self.incarnation
    }

    /// Returns the files that have lost synced data, each with the record of its last sync. A file is reported until it
    /// is restored or removed, even if the directory is reopened.
    pub fn losses(&self) -> &BTreeMap<String, SyncedEnd> {
        &self.losses
    }

    /// Whether the directory had been used before, but had no readable ledger when it was opened. In that case,
    /// [`losses`](Self::losses) is empty even if data was lost.
    pub fn has_lost_ledger(&self) -> bool {
        self.has_lost_ledger
    }

    /// Returns how many bytes of a file are known to be synced.
    pub fn synced_length(&self, file: &str) -> u64 {
        self.ledger.entries().get(file).map_or(0, |entry| entry.end.length)
    }

    /// Returns the files whose synced data the ledger tracks, including those that are missing.
    pub fn tracked_files(&self) -> impl Iterator<Item = &String> {
        self.ledger.entries().keys().filter(|file| *file != INCARNATIONS)
    }

    /// Fails if another program has removed, moved or replaced the directory.
    pub fn check_in_place(&self) -> Result<(), StorageFault> {
        self.path(".").map(drop)
    }

    /// Stops tracking a file, so that it may change or disappear. The file itself stays as it is.
    pub fn untrack(&mut self, file: &str) -> Result<(), StorageFault> {
        self.handles.get_mut().remove(file);
        self.forget(&[file])
    }

    fn find_losses(&mut self) -> Result<(), StorageFault> {
        for (file, entry) in self.ledger.entries().iter().filter(|(file, _)| *file != INCARNATIONS) {
            let found = self.read_content(file, entry.from, entry.end.length - entry.from)?;
            if !found.is_some_and(|bytes| entry.matches(&bytes)) {
                self.losses.insert(file.clone(), entry.end.clone());
            }
        }
        self.has_lost_ledger = self.ledger.entries().is_empty() && self.length(INCARNATIONS)?.is_some();
        Ok(())
    }

    /// Reads how often the directory was opened before. The count is stored as the length of the `INCARNATIONS` file.
    /// The ledger records that length, too, so the count survives if one of the two files is lost.
    fn earlier_incarnations(&self) -> Result<u64, StorageFault> {
        let found = self.length(INCARNATIONS)?.unwrap_or(0);
        Ok(found.max(self.synced_length(INCARNATIONS)))
    }

    /// Records durably that the directory was opened, so that the next [incarnation](Self::incarnation) is greater.
    pub fn count_incarnation(&mut self) -> Result<(), StorageFault> {
        let found = self.length(INCARNATIONS)?.unwrap_or(0);
        let count = self.earlier_incarnations()?;

        // Write the ledger first. If the process were killed with only the counter file written, the next start would
        // conclude that the ledger was lost.
        if self.ledger.entries().is_empty() {
            self.add_to_ledger(INCARNATIONS.into(), LedgerEntry::new(0, &[]))?;
        }

        // Grow the file to `count + 1` bytes. That takes more than one byte if it was cut short.
        let dots: Vec<u8> = (found..=count).map(|_| b'.').collect();
        self.append_content(INCARNATIONS, found, &dots)?;
        self.sync(INCARNATIONS)?;
        self.sync_directory()
    }

    /// Drops the records of files that are about to be emptied, renamed or removed, so that this isn't seen as a loss.
    /// Also drops their cached blocks.
    fn forget(&mut self, files: &[&str]) -> Result<(), StorageFault> {
        for file in files {
            self.pending_entries.remove(*file);
            self.losses.remove(*file);
            self.blocks.get_mut().forget(file);
        }
        self.ledger
            .forget(&self.lock, files)
            .map_err(|error| io_fault(LEDGER, &error))
    }

    /// Records the end of a file that was just synced.
    fn record_sync(&mut self, file: &str) -> Result<(), StorageFault> {
        // If the file has lost data, keep its old ledger entry. Otherwise the loss would go unnoticed after a restart.
        if self.losses.contains_key(file) {
            return Ok(());
        }
        let Some(length) = self.checked_length(file)? else {
            return Ok(());
        };
        let is_in_ledger = self.ledger.entries().contains_key(file);
        if is_in_ledger && length == self.synced_length(file) {
            return Ok(());
        }

        let added = length - self.synced_length(file);
        let from = length.saturating_sub(added.clamp(CHECKED_MIN, CHECKED_MAX));
        let bytes = self.read_content(file, from, length - from)?.unwrap_or_default();
        if !is_in_ledger {
            self.pending_entries
                .insert(file.to_owned(), LedgerEntry::new(from, &bytes));
            return Ok(());
        }
        self.add_to_ledger(file.to_owned(), LedgerEntry::new(from, &bytes))
    }

    fn add_to_ledger(&mut self, file: String, entry: LedgerEntry) -> Result<(), StorageFault> {
        self.ledger
            .record(&self.lock, file, entry)
            .map_err(|error| io_fault(LEDGER, &error))
    }

    /// Returns the length of a file. Fails if another program has cut off synced bytes while the directory was open.
    fn checked_length(&self, file: &str) -> Result<Option<u64>, StorageFault> {
        let length = self.length(file)?;
        if !self.losses.contains_key(file)
            && let Some(entry) = self.ledger.entries().get(file)
            && length.unwrap_or(0) < entry.end.length
        {
            return Err(entry.end.fault(file, length));
        }
        Ok(length)
    }

    fn read_content(&self, file: &str, position: u64, length: u64) -> Result<Option<Vec<u8>>, StorageFault> {
        self.with_file(file, IfMissing::Skip, |handle| {
            // An empty buffer would grow in many small reads.
            let mut bytes = Vec::with_capacity(length.min(RESERVED_MAX) as usize);
            handle.seek(SeekFrom::Start(position.saturating_add(self.header.len() as u64)))?;
            handle.take(length).read_to_end(&mut bytes)?;
            Ok(bytes)
        })
    }

    /// Appends to a file that has `length` bytes of content.
    fn append_content(&self, file: &str, length: u64, bytes: &[u8]) -> Result<(), StorageFault> {
        self.with_file(file, IfMissing::Create, |handle| {
            if length == 0 && !self.header.is_empty() {
                // A crash may have left a part of the header.
                handle.set_len(0)?;
                handle.write_all(&self.header)?;
            }
            handle.write_all(bytes)
        })
        .map(drop)
    }

    fn path(&self, file: &str) -> Result<PathBuf, StorageFault> {
        self.lock.path(file).map_err(|error| io_fault(file, &error))
    }

    /// Runs `action` on a file, and opens the file first if necessary. Returns None if a missing file is skipped.
    fn with_file<T>(
        &self,
        file: &str,
        if_missing: IfMissing,
        action: impl FnOnce(&mut File) -> std::io::Result<T>,
    ) -> Result<Option<T>, StorageFault> {
        let mut handles = self.handles.borrow_mut();
        if !handles.contains_key(file) {
            let create = if_missing == IfMissing::Create;
            let path = self.path(file)?;
            match OpenOptions::new().read(true).append(true).create(create).open(path) {
                Ok(opened) => {
                    handles.insert(file.to_owned(), opened);
                }
                Err(error) if error.kind() == ErrorKind::NotFound && !create => return Ok(None),
                Err(error) => return Err(io_fault(file, &error)),
            }
        }
        handles
            .get_mut(file)
            .map(action)
            .transpose()
            .map_err(|error| io_fault(file, &error))
    }
}

fn io_fault(file: &str, error: &std::io::Error) -> StorageFault {
    StorageFault::Io {
        file: file.to_owned(),
        why: error.to_string(),
    }
}

impl Files for Directory {
    fn list(&self) -> Result<Vec<String>, StorageFault> {
        let mut names = Vec::new();
        for entry in fs::read_dir(self.path(".")?).map_err(|error| io_fault(".", &error))? {
            let name = entry.map_err(|error| io_fault(".", &error))?.file_name();
            // Skips names that are not valid Unicode: no engine creates such files.
            if let Ok(name) = name.into_string()
                && !HIDDEN.contains(&name.as_str())
            {
                names.push(name);
            }
        }
        names.sort_unstable();
        Ok(names)
    }

    fn read(&self, file: &str) -> Result<Option<Cow<'_, [u8]>>, StorageFault> {
        Ok(self.read_content(file, 0, u64::MAX)?.map(Cow::Owned))
    }

    fn length(&self, file: &str) -> Result<Option<u64>, StorageFault> {
        self.with_file(file, IfMissing::Skip, |handle| {
            Ok(handle.metadata()?.len().saturating_sub(self.header.len() as u64))
        })
    }

    fn read_at(&self, file: &str, position: u64, length: u32) -> Result<Option<Cow<'_, [u8]>>, StorageFault> {
        Ok(self.read_content(file, position, length.into())?.map(Cow::Owned))
    }

    fn read_block(&self, file: &str, position: u64, length: u32) -> Result<Option<Arc<[u8]>>, StorageFault> {
        let mut blocks = self.blocks.borrow_mut();
        if let Some(body) = blocks.get(file, position, length) {
            return Ok(Some(body));
        }
        let body = read_verified(self, file, position, length)?;
        if let Some(body) = &body {
            blocks.insert(file, position, length, body.clone());
        }
        Ok(body)
    }

    fn append(&mut self, file: &str, bytes: &[u8]) -> Result<(), StorageFault> {
        // Check the length first: once the file has grown, it may no longer show that synced bytes were cut off.
        let length = self.checked_length(file)?.unwrap_or(0);
        self.append_content(file, length, bytes)
    }

    fn truncate(&mut self, file: &str) -> Result<(), StorageFault> {
        let has_durable_name = self.ledger.entries().contains_key(file) && !self.losses.contains_key(file);
        self.forget(&[file])?;
        self.with_file(file, IfMissing::Create, |handle| handle.set_len(0))?;
        if has_durable_name {
            self.add_to_ledger(file.to_owned(), LedgerEntry::new(0, &[]))
        } else {
            Ok(())
        }
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<(), StorageFault> {
        let entry = self
            .pending_entries
            .get(from)
            .or(self.ledger.entries().get(from))
            .cloned();
        self.forget(&[from, to])?;
        if let Some(entry) = entry {
            self.pending_entries.insert(to.to_owned(), entry);
        }

        let handles = self.handles.get_mut();
        handles.remove(from);
        handles.remove(to);
        fs::rename(self.path(from)?, self.path(to)?).map_err(|error| io_fault(from, &error))
    }

    fn remove(&mut self, file: &str) -> Result<(), StorageFault> {
        self.forget(&[file])?;
        self.handles.get_mut().remove(file);
        match fs::remove_file(self.path(file)?) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(io_fault(file, &error)),
            _ => Ok(()),
        }
    }

    fn sync(&mut self, file: &str) -> Result<(), StorageFault> {
        self.with_file(file, IfMissing::Skip, |handle| {
            handle.sync_data()?;
            self.lock.check_file(file, handle)
        })?;
        self.record_sync(file)
    }

    fn sync_directory(&mut self) -> Result<(), StorageFault> {
        self.lock.sync_directory().map_err(|error| io_fault(".", &error))?;
        for (file, entry) in core::mem::take(&mut self.pending_entries) {
            self.add_to_ledger(file, entry)?;
        }
        Ok(())
    }

    fn verify(&self) -> Result<(), StorageFault> {
        let Some((file, synced)) = self.losses.first_key_value() else {
            return Ok(());
        };
        Err(synced.fault(file, self.length(file)?))
    }
}
