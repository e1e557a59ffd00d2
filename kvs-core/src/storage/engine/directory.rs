//! A real directory, for programs that use an engine natively.
//!
//! ```no_run
//! use kvs_process::model::{Key, Value};
//! use kvs_core::storage::engine::{Database, EmbeddedDbOptions, EngineOptions, ExpectedVersion, StorageError};
//!
//! let options = EngineOptions::Embedded(EmbeddedDbOptions::default());
//! let mut database = Database::open("data", options)?;
//! let (key, value) = (Key::new("k").expect("short"), Value::new("x").expect("short"));
//! // When this returns, the value survives a power failure.
//! let version = database.put(&key, &value, ExpectedVersion::ABSENT)?;
//! assert_eq!(database.get(&key)?.map(|kept| kept.version), Some(version));
//! # Ok::<(), StorageError>(())
//! ```

use alloc::borrow::{Cow, ToOwned};
use alloc::collections::BTreeMap;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::cell::RefCell;
use std::fs::{self, File, OpenOptions};
use std::io::{ErrorKind, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use kvs_process::disk::SyncedEnd;
use kvs_process::model::{Key, Value};

use super::folder::{Folder, LOCK};
use super::ledger::{Entry, LEDGER, Ledger, NEW_LEDGER};
use super::{
    AnyEngine, Batch, EngineOptions, ExpectedVersion, Files, Incarnation, KeyRange, Storage, StorageError,
    StorageFault, Version, Versioned,
};

/// A file with one byte per opening of this directory.
const INCARNATIONS: &str = "incarnations";
const HIDDEN: [&str; 4] = [LOCK, INCARNATIONS, LEDGER, NEW_LEDGER];
/// The least and the most bytes at the end of a file that the ledger has a checksum of. Between these, it covers what
/// the last sync has added: only there, damage looks like a torn write.
const CHECKED_MIN: u64 = 64;
const CHECKED_MAX: u64 = 1 << 20;

/// The files in a directory, locked for exclusive use.
///
/// It records how each file ended at its last sync, and so notices [losses](Self::losses) when it is opened again.
/// A sync fails if another program has removed, moved or replaced the file or the directory.
#[derive(Debug)]
pub struct Directory {
    folder: Folder,
    incarnation: u32,
    /// Open file handles, for reading and appending.
    open: RefCell<BTreeMap<String, File>>,
    ledger: Ledger,
    /// Synced files whose names may not be durable yet. They enter the ledger at the next sync of the directory.
    unnamed: BTreeMap<String, Entry>,
    losses: BTreeMap<String, SyncedEnd>,
    has_lost_ledger: bool,
}

impl Directory {
    /// Opens a directory, and creates it if necessary. Fails while another process, or another `Directory` in this one,
    /// has it open.
    pub fn open(path: impl AsRef<Path>) -> Result<Self, StorageFault> {
        let folder = Folder::lock(path.as_ref()).map_err(|error| io(&path.as_ref().to_string_lossy(), &error))?;
        let ledger = Ledger::open(&folder).map_err(|error| io(LEDGER, &error))?;
        let mut directory = Self {
            folder,
            incarnation: 0,
            open: RefCell::default(),
            ledger,
            unnamed: BTreeMap::new(),
            losses: BTreeMap::new(),
            has_lost_ledger: false,
        };
        directory.find_losses()?;
        directory.count_incarnation()?;
        Ok(directory)
    }

    /// Returns how often the directory was opened before.
    pub fn incarnation(&self) -> u32 {
        self.incarnation
    }

    /// Returns the files that are missing or no longer end as they did at their last sync, each with that end. A file
    /// stays among them, also when the directory is opened again, until it is restored or removed.
    pub fn losses(&self) -> &BTreeMap<String, SyncedEnd> {
        &self.losses
    }

    /// Whether the directory was used, but had no readable record of its syncs when it was opened. Then
    /// [`losses`](Self::losses) can't know of any.
    pub fn has_lost_ledger(&self) -> bool {
        self.has_lost_ledger
    }

    /// Returns how many bytes of a file are known to be synced.
    pub fn synced_length(&self, file: &str) -> u64 {
        self.ledger.entries().get(file).map_or(0, |entry| entry.end.length)
    }

    fn find_losses(&mut self) -> Result<(), StorageFault> {
        for (file, entry) in self.ledger.entries().iter().filter(|(file, _)| *file != INCARNATIONS) {
            let found = self.with(file, false, |file| read_from(file, entry.from, entry.end.length - entry.from))?;
            if !found.is_some_and(|bytes| entry.matches(&bytes)) {
                self.losses.insert(file.clone(), entry.end.clone());
            }
        }
        self.has_lost_ledger = self.ledger.entries().is_empty() && self.length(INCARNATIONS)?.is_some();
        Ok(())
    }

    /// Counts this opening by appending one byte to a file. The ledger knows the count, too, so one of the two may be
    /// lost.
    fn count_incarnation(&mut self) -> Result<(), StorageFault> {
        let found = self.length(INCARNATIONS)?.unwrap_or(0);
        let count = found.max(self.synced_length(INCARNATIONS));
        self.incarnation = u32::try_from(count).unwrap_or(u32::MAX);
        // The ledger comes first. Otherwise, a kill during the first opening would look as if it were lost.
        if self.ledger.entries().is_empty() {
            self.enter(INCARNATIONS.into(), Entry::new(0, &[]))?;
        }
        let dots: Vec<u8> = (found..=count).map(|_| b'.').collect();
        self.with(INCARNATIONS, true, |file| file.write_all(&dots))?;
        self.sync(INCARNATIONS)?;
        self.sync_directory()
    }

    /// Takes files out of the ledger, before their content goes.
    fn forget(&mut self, files: &[&str]) -> Result<(), StorageFault> {
        for file in files {
            self.unnamed.remove(*file);
            self.losses.remove(*file);
        }
        self.ledger.forget(&self.folder, files).map_err(|error| io(LEDGER, &error))
    }

    /// Records the end of a file that was just synced.
    fn record(&mut self, file: &str) -> Result<(), StorageFault> {
        // A loss must not be recorded as the new end, or the next opening would miss it.
        if self.losses.contains_key(file) {
            return Ok(());
        }
        let Some(length) = self.checked_length(file)? else { return Ok(()) };
        let is_known = self.ledger.entries().contains_key(file);
        if is_known && length == self.synced_length(file) {
            return Ok(());
        }
        let added = length - self.synced_length(file);
        let from = length.saturating_sub(added.clamp(CHECKED_MIN, CHECKED_MAX));
        let bytes = self.with(file, false, |file| read_from(file, from, length - from))?.unwrap_or_default();
        if !is_known {
            self.unnamed.insert(file.to_owned(), Entry::new(from, &bytes));
            return Ok(());
        }
        self.enter(file.to_owned(), Entry::new(from, &bytes))
    }

    fn enter(&mut self, file: String, entry: Entry) -> Result<(), StorageFault> {
        self.ledger.record(&self.folder, file, entry).map_err(|error| io(LEDGER, &error))
    }

    /// Returns the length of a file. Fails if another program has cut off synced bytes since the opening.
    fn checked_length(&self, file: &str) -> Result<Option<u64>, StorageFault> {
        let length = self.length(file)?;
        match self.ledger.entries().get(file) {
            _ if self.losses.contains_key(file) => Ok(length),
            Some(known) if length.unwrap_or(0) < known.end.length => Err(known.end.fault(file, length)),
            _ => Ok(length),
        }
    }

    fn path(&self, file: &str) -> Result<PathBuf, StorageFault> {
        self.folder.path(file).map_err(|error| io(file, &error))
    }

    /// Runs `act` on a file, and opens the file first if necessary. Returns None if it does not exist and `make` is
    /// false.
    fn with<T>(
        &self,
        file: &str,
        make: bool,
        act: impl FnOnce(&mut File) -> std::io::Result<T>,
    ) -> Result<Option<T>, StorageFault> {
        let mut open = self.open.borrow_mut();
        if !open.contains_key(file) {
            match OpenOptions::new().read(true).append(true).create(make).open(self.path(file)?) {
                Ok(opened) => {
                    open.insert(file.to_owned(), opened);
                }
                Err(error) if error.kind() == ErrorKind::NotFound && !make => return Ok(None),
                Err(error) => return Err(io(file, &error)),
            }
        }
        open.get_mut(file).map(act).transpose().map_err(|error| io(file, &error))
    }
}

fn io(file: &str, error: &std::io::Error) -> StorageFault {
    StorageFault::Io { file: file.to_owned(), why: error.to_string() }
}

fn read_from(file: &mut File, position: u64, length: u64) -> std::io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    file.seek(SeekFrom::Start(position))?;
    file.take(length).read_to_end(&mut bytes)?;
    Ok(bytes)
}

impl Files for Directory {
    fn list(&self) -> Result<Vec<String>, StorageFault> {
        let mut names = Vec::new();
        for entry in fs::read_dir(self.path(".")?).map_err(|error| io(".", &error))? {
            let name = entry.map_err(|error| io(".", &error))?.file_name();
            // Skips names that are not valid Unicode: no engine creates such files.
            names.extend(name.into_string().ok().filter(|name| !HIDDEN.contains(&name.as_str())));
        }
        names.sort_unstable();
        Ok(names)
    }

    fn read(&self, file: &str) -> Result<Option<Cow<'_, [u8]>>, StorageFault> {
        Ok(self.with(file, false, |file| read_from(file, 0, u64::MAX))?.map(Cow::Owned))
    }

    fn length(&self, file: &str) -> Result<Option<u64>, StorageFault> {
        self.with(file, false, |file| Ok(file.metadata()?.len()))
    }

    fn read_at(&self, file: &str, position: u64, length: u32) -> Result<Option<Cow<'_, [u8]>>, StorageFault> {
        Ok(self.with(file, false, |file| read_from(file, position, length.into()))?.map(Cow::Owned))
    }

    fn append(&mut self, file: &str, bytes: &[u8]) -> Result<(), StorageFault> {
        // Afterwards, the new bytes could hide that others are missing.
        self.checked_length(file)?;
        self.with(file, true, |file| file.write_all(bytes)).map(drop)
    }

    fn truncate(&mut self, file: &str) -> Result<(), StorageFault> {
        let has_durable_name = self.ledger.entries().contains_key(file) && !self.losses.contains_key(file);
        self.forget(&[file])?;
        self.with(file, true, |file| file.set_len(0))?;
        if has_durable_name { self.enter(file.to_owned(), Entry::new(0, &[])) } else { Ok(()) }
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<(), StorageFault> {
        let entry = self.unnamed.get(from).or(self.ledger.entries().get(from)).cloned();
        self.forget(&[from, to])?;
        self.unnamed.extend(entry.map(|entry| (to.to_owned(), entry)));
        let open = self.open.get_mut();
        open.remove(from);
        open.remove(to);
        fs::rename(self.path(from)?, self.path(to)?).map_err(|error| io(from, &error))
    }

    fn remove(&mut self, file: &str) -> Result<(), StorageFault> {
        self.forget(&[file])?;
        self.open.get_mut().remove(file);
        match fs::remove_file(self.path(file)?) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(io(file, &error)),
            _ => Ok(()),
        }
    }

    fn sync(&mut self, file: &str) -> Result<(), StorageFault> {
        self.with(file, false, |open| open.sync_data().and_then(|()| self.folder.check(file, open)))?;
        self.record(file)
    }

    fn sync_directory(&mut self) -> Result<(), StorageFault> {
        self.folder.sync().map_err(|error| io(".", &error))?;
        core::mem::take(&mut self.unnamed).into_iter().try_for_each(|(file, entry)| self.enter(file, entry))
    }

    fn verify(&self) -> Result<(), StorageFault> {
        let Some((file, synced)) = self.losses.first_key_value() else { return Ok(()) };
        Err(synced.fault(file, self.length(file)?))
    }
}

/// An engine with its directory.
#[derive(Debug)]
pub struct Database {
    directory: Directory,
    engine: AnyEngine,
}

impl Database {
    /// Opens the store in a directory, and creates the directory if necessary. Fails if a file is damaged or has lost
    /// synced data.
    pub fn open(path: impl AsRef<Path>, options: EngineOptions) -> Result<Self, StorageFault> {
        let mut directory = Directory::open(path)?;
        directory.verify()?;
        let incarnation = Incarnation::counted(directory.incarnation());
        let engine = AnyEngine::open(options, &mut directory, incarnation)?;
        Ok(Self { directory, engine })
    }

    /// See [`Storage::get`].
    pub fn get(&self, key: &Key) -> Result<Option<Versioned>, StorageError> {
        self.engine.get(&self.directory, key)
    }

    /// See [`Storage::put`].
    pub fn put(&mut self, key: &Key, value: &Value, expected: ExpectedVersion) -> Result<Version, StorageError> {
        self.engine.put(&mut self.directory, key, value, expected)
    }

    /// See [`Storage::delete`].
    pub fn delete(&mut self, key: &Key, expected: ExpectedVersion) -> Result<Version, StorageError> {
        self.engine.delete(&mut self.directory, key, expected)
    }

    /// See [`Storage::scan`].
    pub fn scan(&self, range: &KeyRange) -> Result<Vec<(Key, Versioned)>, StorageError> {
        self.engine.scan(&self.directory, range)
    }

    /// See [`Storage::batch`].
    pub fn batch(&mut self, batch: &Batch) -> Result<Vec<Version>, StorageError> {
        self.engine.batch(&mut self.directory, batch)
    }

    /// See [`Storage::print_all`].
    pub fn print_all(&self) -> Result<String, StorageError> {
        self.engine.print_all(&self.directory)
    }
}
