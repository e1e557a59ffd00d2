//! A write-ahead log of typed records with checkpoints, on a [`Disk`].
//!
//! Each generation is one file, `journal-<number>`, that begins with a snapshot. The previous generation is kept until
//! the next checkpoint: recovery falls back to it if a crash tears the newest snapshot.
//!
//! A crash can cut off unsynced records at the end, and recovery ignores those. Any other unreadable record makes
//! recovery fail with [`DamagedJournal`], because skipping it would make the server forget what it has acknowledged.
//! The [`frame`](super::frame) module explains how the two cases are distinguished. A missing or shortened file is
//! detected by comparing it with its [`SyncedEnd`](super::SyncedEnd). An intact record of another type is
//! [`StorageFault::Undecodable`], and nothing is salvaged from such a journal.

#[cfg(test)]
mod tests;

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;
use core::marker::PhantomData;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::frame::{LogEnd, UNREADABLE, decode_record, last_promise, read_log, sealed, skip_frame};
use crate::disk::{Disk, DiskWrite, StorageFault};

/// Below this size, writing a snapshot takes hardly longer than any other write.
const SMALL_SNAPSHOT_BYTES: usize = 64 * 1024;

/// A journal with snapshots of type `S` and records of type `R`. The data is on the disk; this struct only tracks where
/// to write next.
///
/// `WORDS` is the number of `u64`s in the server's [promise](Self::promise): state such as its term and vote, which is
/// repeated with every record.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Journal<S, R, const WORDS: usize = 0> {
    /// The number of the file that records are appended to.
    generation: u64,
    /// The number of records since the last checkpoint.
    records: u32,
    #[serde(skip)]
    promise: [u64; WORDS],
    /// The file names without their numbers.
    #[serde(skip)]
    prefix: &'static str,
    #[serde(skip)]
    types: PhantomData<fn() -> (S, R)>,
}

impl<S, R, const WORDS: usize> Default for Journal<S, R, WORDS> {
    fn default() -> Self {
        Self::with_prefix("journal-")
    }
}

impl<S, R, const WORDS: usize> Journal<S, R, WORDS> {
    /// Creates a journal that can share a disk with others. The names of its files are `prefix` and a number.
    pub fn with_prefix(prefix: &'static str) -> Self {
        Self {
            generation: 0,
            records: 0,
            promise: [0; WORDS],
            prefix,
            types: PhantomData,
        }
    }
}

/// A snapshot and the records after it; None if the disk has no snapshot.
pub type Recovered<S, R> = Option<(S, Vec<R>)>;

/// The error of recovering a journal that has lost records, with whatever could be salvaged.
#[derive(Debug)]
pub struct DamagedJournal<S, R, const WORDS: usize = 0> {
    /// Which file is damaged, and where.
    pub fault: StorageFault,
    /// The snapshot and the intact records before the damage.
    pub before: Recovered<S, R>,
    /// The latest value that was set with `Journal::promise` and written to the disk, such as the server's vote. None
    /// if it is damaged, too.
    pub promise: Option<[u64; WORDS]>,
}

impl<S, R, const WORDS: usize> DamagedJournal<S, R, WORDS> {
    /// Whether another program has written the journal. The server must then refuse to start, even if it could get the
    /// data from other servers.
    pub fn is_undecodable(&self) -> bool {
        matches!(self.fault, StorageFault::Undecodable { .. })
    }
}

impl<S: Serialize + DeserializeOwned, R: Serialize + DeserializeOwned, const WORDS: usize> Journal<S, R, WORDS> {
    /// Recovers the newest snapshot and the records after it.
    ///
    /// Call [`checkpoint`](Self::checkpoint) next, because a record appended after a torn end would be lost.
    ///
    /// # Errors
    ///
    /// Fails if data that had reached the disk is damaged, missing or of another type. A checkpoint makes the journal
    /// usable again, and gives up that data.
    pub fn recover(&mut self, disk: &Disk) -> Result<Recovered<S, R>, Box<DamagedJournal<S, R, WORDS>>> {
        let generations = generations(self.prefix, disk);
        *self = Self {
            generation: generations.last().copied().unwrap_or(0),
            ..Self::with_prefix(self.prefix)
        };

        // Try the newest file first. If a crash has torn the snapshot at its start, fall back to the file before it.
        for generation in generations.into_iter().rev() {
            let recovered = read_generation(file_name(self.prefix, generation), disk)?;
            if recovered.is_some() {
                return Ok(recovered);
            }
        }
        Ok(None)
    }

    /// Returns what a recovery would find. None if the disk has no snapshot or is damaged.
    pub fn peek(disk: &Disk) -> Recovered<S, R> {
        Self::default().recover(disk).ok().flatten()
    }

    /// Sets what the server has promised to others, such as its vote. The promise is written with every later record
    /// and snapshot, so that it can be recovered even if one of them is damaged.
    pub fn promise(&mut self, promise: [u64; WORDS]) {
        self.promise = promise;
    }

    /// Appends a record, but does not sync it. Send messages that depend on it with
    /// [`Context::durably`](crate::process::Context::durably).
    pub fn append(&mut self, disk: &mut Disk, record: &R) {
        append(file_name(self.prefix, self.generation), record, self.promise, disk);
        self.records += 1;
    }

    /// Whether it is time for a checkpoint.
    ///
    /// At least `records_min` records must have been appended since the last checkpoint. If the last snapshot is large,
    /// the records must also take as much space as that snapshot, so that checkpoints at most double what a server
    /// writes. See Ongaro's thesis, section 5.1.2.
    pub fn is_checkpoint_due(&self, records_min: u32, disk: &Disk) -> bool {
        if self.records < records_min {
            return false;
        }
        let snapshot_bytes = self.snapshot_bytes(disk);
        snapshot_bytes < SMALL_SNAPSHOT_BYTES || self.bytes(disk) / 2 >= snapshot_bytes
    }

    /// Returns the size of the current journal file, which holds a snapshot and the records after it.
    fn bytes(&self, disk: &Disk) -> usize {
        disk.read(&file_name(self.prefix, self.generation))
            .map_or(0, <[u8]>::len)
    }

    /// Returns the size of the newest snapshot, in bytes.
    pub fn snapshot_bytes(&self, disk: &Disk) -> usize {
        let mut rest = disk.read(&file_name(self.prefix, self.generation)).unwrap_or_default();
        let file_length = rest.len();
        skip_frame(&mut rest);
        file_length - rest.len()
    }

    /// Starts a new journal file with a snapshot of the current state. Keeps the previous file, and removes any older
    /// ones.
    pub fn checkpoint(&mut self, disk: &mut Disk, snapshot: &S) {
        self.generation += 1;
        self.records = 0;
        let file = file_name(self.prefix, self.generation);
        append(file.clone(), snapshot, self.promise, disk);

        // The snapshot must be durable before the files that it replaces are removed.
        disk.sync(&file);
        disk.sync_directory();
        for old in generations(self.prefix, disk)
            .into_iter()
            .filter(|old| old + 1 < self.generation)
        {
            disk.remove(&file_name(self.prefix, old));
        }
    }
}

fn file_name(prefix: &str, generation: u64) -> String {
    // Each write needs the name, and `format!` would take a tenth of its time.
    [prefix, itoa::Buffer::new().format(generation)].concat()
}

/// Returns the numbers of all journal files, oldest first, including files that the disk has lost.
fn generations(prefix: &str, disk: &Disk) -> Vec<u64> {
    let files = disk.files().chain(disk.losses().map(|(file, _)| file));
    let mut generations: Vec<u64> = files
        .filter_map(|file| file.strip_prefix(prefix)?.parse::<u64>().ok())
        .collect();
    generations.sort_unstable();
    generations.dedup();
    generations
}

fn append<const WORDS: usize>(file: String, record: &impl Serialize, promise: [u64; WORDS], disk: &mut Disk) {
    let length = disk.read(&file).map_or(0, <[u8]>::len);
    let durable_length = disk.read_medium(&file).map_or(0, <[u8]>::len);
    let bytes = sealed(record, length, durable_length, promise).bytes;
    disk.write(DiskWrite::Append { file, bytes });
}

/// Reads the snapshot and the records in one file, and checks that no synced record is missing.
fn read_generation<S: DeserializeOwned, R: DeserializeOwned, const WORDS: usize>(
    file: String,
    disk: &Disk,
) -> Result<Recovered<S, R>, Box<DamagedJournal<S, R, WORDS>>> {
    let content = disk.read(&file);
    let found_length = content.map(|content| content.len() as u64);
    let log = read_log::<WORDS>(content.unwrap_or_default());
    let recovered = decode_records(&file, &log.records).map_err(|fault| DamagedJournal {
        fault,
        before: None,
        promise: None,
    })?;

    // If the readable records stop short of what was synced, data is lost even if the file only looks torn.
    let lost_end = disk
        .synced_end(&file)
        .filter(|synced| (log.length as u64) < synced.length);
    let (fault, promise) = if let Some(synced) = lost_end {
        let has_full_length = found_length >= Some(synced.length);
        if has_full_length
            && let LogEnd::Damaged { position, promise } = log.end
            && promise.is_some()
        {
            // The file's last trailer is still readable, so take the server's promise (such as its vote) from there. It
            // is at least as new as the copy in `synced`.
            (unreadable_record(file, position), promise)
        } else {
            // The end of the file is lost, so read the server's promise from `synced.tail`, a separate copy of the
            // file's last bytes.
            (synced.fault(&file, found_length), last_promise(&synced.tail))
        }
    } else if let LogEnd::Damaged { position, promise } = log.end
        && !disk.ignores_damage()
    {
        (unreadable_record(file, position), promise)
    } else {
        return Ok(recovered);
    };
    Err(Box::new(DamagedJournal {
        fault,
        before: recovered,
        promise,
    }))
}

/// Decodes the first body as a snapshot and the others as records.
fn decode_records<S: DeserializeOwned, R: DeserializeOwned>(
    file: &str,
    bodies: &[&[u8]],
) -> Result<Recovered<S, R>, StorageFault> {
    let Some((snapshot, bodies)) = bodies.split_first() else {
        return Ok(None);
    };
    let snapshot = decode_record(file, 1, snapshot)?;
    let mut records = Vec::new();
    for (number, body) in (2..).zip(bodies) {
        records.push(decode_record(file, number, body)?);
    }
    Ok(Some((snapshot, records)))
}

fn unreadable_record(file: String, position: usize) -> StorageFault {
    StorageFault::Damaged {
        file,
        position: position as u64,
        what: UNREADABLE.into(),
    }
}
