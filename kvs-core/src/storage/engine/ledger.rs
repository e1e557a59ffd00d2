//! The ledger: a file that records, for every other file in a directory, its length and a checksum of its last bytes as
//! of its last sync.
//!
//! A file that has lost synced data looks just like a file whose last write was interrupted by a crash. Comparing it
//! with the ledger tells the two cases apart.
//!
//! After a file is synced, a record is appended to the ledger. The ledger itself is synced in the background, because
//! waiting for a second sync would double the time of each write. So a power failure may lose the records of the last
//! tenth of a second.
//!
//! But the ledger never lists data that was deleted on purpose: before a file is removed or emptied, the ledger is
//! rewritten without that file, and synced. The new ledger replaces the old one by a rename, so a crash leaves one of
//! the two.

use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::vec::Vec;
use std::fs::{self, File, OpenOptions};
use std::io::{Error, Read, Result, Write};
use std::sync::mpsc::{Receiver, SyncSender, channel, sync_channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use kvs_process::disk::SyncedEnd;
use kvs_process::disk::frame::{frame, take_frame};
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh64::xxh64;

use super::lock::DirectoryLock;

pub(super) const LEDGER: &str = "synced";
/// The rewritten ledger, before it replaces the current one.
pub(super) const NEW_LEDGER: &str = "synced.new";
/// The ledger is rewritten when it has grown by this many bytes.
const GROWTH_MAX: usize = 1 << 18;
/// The pause between two syncs of the ledger. It keeps the ledger from slowing down the syncs of other files.
const SYNC_PAUSE: Duration = Duration::from_millis(100);

/// The end of a file's durable part as of its last sync, with a checksum.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct LedgerEntry {
    pub(super) end: SyncedEnd,
    /// The checksum covers the bytes from this offset to the synced end.
    pub(super) from: u64,
    checksum: u64,
}

impl LedgerEntry {
    /// Describes a file whose content from the offset `from` to its end is `bytes`.
    pub(super) fn new(from: u64, bytes: &[u8]) -> Self {
        Self {
            end: SyncedEnd::new(from + bytes.len() as u64, bytes),
            from,
            checksum: xxh64(bytes, 0),
        }
    }

    pub(super) fn matches(&self, bytes: &[u8]) -> bool {
        xxh64(bytes, 0) == self.checksum
    }
}

/// The open ledger file, and its latest entry for each file name.
#[derive(Debug)]
pub(super) struct Ledger {
    file: Arc<File>,
    /// The ledger file, shared with the thread that syncs it. When the ledger is rewritten, the new file is swapped in.
    shared: Arc<Mutex<Arc<File>>>,
    /// The bytes that precede the records.
    header: Vec<u8>,
    entries: BTreeMap<String, LedgerEntry>,
    /// The number of bytes that were appended since the file was rewritten.
    growth: usize,
    syncer: Syncer,
}

impl Ledger {
    /// Reads the ledger of a directory up to its first unreadable record, and creates it if necessary.
    pub(super) fn open(lock: &DirectoryLock, header: &[u8]) -> Result<Self> {
        let mut file = OpenOptions::new()
            .read(true)
            .append(true)
            .create(true)
            .open(lock.path(LEDGER)?)?;
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes)?;

        let mut rest = bytes.get(header.len()..).unwrap_or_default();
        let mut entries = BTreeMap::new();
        while let Some((name, entry)) = take_frame(&mut rest) {
            entries.insert(name, entry);
        }

        // Cut off a torn record. Reading stops there, so records appended after it would never be found.
        let intact = bytes.len() - rest.len();
        if entries.is_empty() {
            // The header may be missing or torn, too.
            file.set_len(0)?;
            file.write_all(header)?;
        } else {
            file.set_len(intact as u64)?;
        }

        let file = Arc::new(file);
        let shared = Arc::new(Mutex::new(file.clone()));
        let current = shared.clone();
        let syncer = Syncer::start(move || {
            let file = current.lock().unwrap_or_else(PoisonError::into_inner).clone();
            file.sync_data()
        })?;
        Ok(Self {
            file,
            shared,
            header: header.to_vec(),
            entries,
            growth: intact,
            syncer,
        })
    }

    pub(super) fn entries(&self) -> &BTreeMap<String, LedgerEntry> {
        &self.entries
    }

    /// Records how far the file `name` has been synced. Its content and its directory entry must already be durable.
    pub(super) fn record(&mut self, lock: &DirectoryLock, name: String, entry: LedgerEntry) -> Result<()> {
        let record = frame(&(&name, &entry));
        self.entries.insert(name, entry);
        self.growth += record.len();
        if self.growth > GROWTH_MAX {
            return self.rewrite(lock);
        }

        self.file.write_all(&record)?;
        lock.check_file(LEDGER, &self.file)?;
        self.syncer.request()
    }

    /// Drops the entries of these files. Call this before they are removed, emptied or renamed.
    pub(super) fn forget(&mut self, lock: &DirectoryLock, names: &[&str]) -> Result<()> {
        let before = self.entries.len();
        self.entries.retain(|name, _| !names.contains(&name.as_str()));
        if self.entries.len() < before {
            self.rewrite(lock)
        } else {
            Ok(())
        }
    }

    /// Atomically replaces the ledger with a file that has only the current entries.
    fn rewrite(&mut self, lock: &DirectoryLock) -> Result<()> {
        let records: Vec<u8> = self.entries.iter().flat_map(|record| frame(&record)).collect();
        let mut file = File::create(lock.path(NEW_LEDGER)?)?;
        file.write_all(&self.header)?;
        file.write_all(&records)?;
        file.sync_data()?;
        fs::rename(lock.path(NEW_LEDGER)?, lock.path(LEDGER)?)?;

        self.file = Arc::new(file);
        self.growth = 0;
        *self.shared.lock().unwrap_or_else(PoisonError::into_inner) = self.file.clone();
        lock.sync_directory()
    }
}

/// A thread that syncs a file on request. It ends after this value is dropped, or after the first error.
#[derive(Debug)]
struct Syncer {
    requests: SyncSender<()>,
    errors: Receiver<Error>,
}

impl Syncer {
    fn start(mut sync: impl FnMut() -> Result<()> + Send + 'static) -> Result<Self> {
        let (requests, request_receiver) = sync_channel(1);
        let (error_sender, errors) = channel();
        thread::Builder::new().spawn(move || {
            for () in &request_receiver {
                if let Err(error) = sync() {
                    // Sending only fails if the `Syncer` has been dropped.
                    let _ = error_sender.send(error);
                    return;
                }
                thread::sleep(SYNC_PAUSE);
            }
        })?;
        Ok(Self { requests, errors })
    }

    /// Asks for a sync that begins after this call. Fails if an earlier one has failed.
    fn request(&self) -> Result<()> {
        // If the channel is full, a sync is already pending, and will serve this request, too.
        let _ = self.requests.try_send(());
        if let Ok(error) = self.errors.try_recv() {
            return Err(error);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_during_a_sync_gets_another_one_and_a_failure_is_reported() {
        let (began, begins) = channel();
        let (end, ends) = channel();
        let syncer = Syncer::start(move || {
            began.send(()).expect("the test waits");
            ends.recv().expect("the test ends the sync")
        });
        let syncer = syncer.expect("a thread starts");

        syncer.request().expect("no sync has failed");
        begins.recv().expect("the first sync begins");
        for _ in 0..3 {
            syncer.request().expect("a request doesn't wait");
        }
        end.send(Ok(())).expect("the sync waits");
        begins.recv().expect("the second sync begins");

        end.send(Err(Error::other("the disk is gone"))).expect("the sync waits");
        begins.recv().expect_err("the thread ends");
        assert_eq!(
            syncer.request().map_err(|error| format!("{error}")),
            Err("the disk is gone".into())
        );
    }
}
