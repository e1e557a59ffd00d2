//! A simulated disk. Writes reach the page cache at once and the durable storage later.
//!
//! Writes are numbered. The medium (durable storage) holds the effect of writes `1..=durable`. A crash loses the
//! others, except those that its [`CrashFate`] keeps. Reads see the page cache.
//!
//! A sync does not block and is not a write. It only orders writes: those before it reach the medium before those after
//! it. [`Disk::sync`] does so for the content of one file, [`Disk::sync_directory`] for all file names. A
//! [reordering](CrashFate::Reordered) crash respects that order and no other.

#[cfg(feature = "std")]
mod cache;
mod fault;
pub mod frame;
pub mod journal;
mod loss;
mod reorder;
#[cfg(test)]
mod tests;

use alloc::borrow::ToOwned;
use alloc::collections::VecDeque;
use alloc::string::String;
use alloc::vec::Vec;

pub use fault::StorageFault;
pub use loss::{FileDamage, SyncedEnd};
use serde::{Deserialize, Serialize};

use crate::data::{SortedMap, SortedSet};
use crate::options::choices;
use crate::random::Choose;

/// The number of a write on its disk, from 1; 0 means before the first write.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct WriteNumber(pub u64);

choices! {
    /// Whether the disk honors syncs.
    #[derive(Default)]
    pub enum Honesty {
        /// A sync completes when the writes are on the medium.
        #[default]
        Honest = ("honest", "Reliable"),
        /// A sync completes at once. The writes reach the medium later, or are lost in a crash.
        Lying = ("lying", "Ignored"),
    }
}

choices! {
    /// The fate of writes that are not on the medium when the node crashes.
    pub enum CrashFate {
        /// All of them are lost.
        Dropped = ("dropped", "Dropped"),
        /// All of them survive.
        Kept = ("kept", "Kept"),
        /// The first few survive, and the next one is torn: only some of its first bytes survive.
        Torn = ("torn", "Torn"),
        /// Any of them survive, whole or in part, unless a sync forbids it. So the content of a file can survive
        /// without its name, or the name without the content.
        Reordered = ("reordered", "Reordered"),
    }
}

/// A change to one file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DiskWrite {
    /// Appends bytes. Creates the file if necessary.
    Append {
        /// The file's name.
        file: String,
        /// The bytes.
        bytes: Vec<u8>,
    },
    /// Removes the file.
    Remove {
        /// The file's name.
        file: String,
    },
    /// Empties the file. Creates it if necessary.
    Truncate {
        /// The file's name.
        file: String,
    },
    /// Renames the file. Replaces any file that has the new name.
    Rename {
        /// The old name.
        from: String,
        /// The new name.
        to: String,
    },
}

/// What a sync covers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Sync {
    File(String),
    Directory,
}

/// The files of one node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Disk {
    /// The files as the node reads them.
    page_cache: SortedMap<String, Vec<u8>>,
    /// The files as they survive a crash.
    medium: SortedMap<String, Vec<u8>>,
    /// Writes that have not reached the medium, oldest first; the last one has number `last_write`.
    pending: VecDeque<DiskWrite>,
    last_write: WriteNumber,
    /// Syncs with pending writes. Each has the number of the last write before it.
    syncs: VecDeque<(WriteNumber, Sync)>,
    /// The newest write that a sync has covered.
    asked: WriteNumber,
    honesty: Honesty,
    ignores_damage: bool,
    /// Whether a bit has flipped, or a file was damaged.
    has_rotted: bool,
    #[serde(skip)]
    losses: SortedMap<String, SyncedEnd>,
    /// The ends that files with flipped bits had, or have got since.
    #[serde(skip)]
    rotted: SortedMap<String, SyncedEnd>,
}

impl Disk {
    /// An empty disk.
    pub fn new(honesty: Honesty) -> Self {
        Self { honesty, ..Self::default() }
    }

    /// The same disk, for servers that take damaged records for the end of a file. Not safe: they forget what they have
    /// confirmed.
    #[must_use]
    pub fn ignoring_damage(self, ignores_damage: bool) -> Self {
        Self { ignores_damage, ..self }
    }

    pub(crate) fn ignores_damage(&self) -> bool {
        self.ignores_damage
    }

    /// Whether a bit has [flipped](Self::rot), or a file was [damaged](Self::damage), since the disk was new.
    pub fn has_rotted(&self) -> bool {
        self.has_rotted
    }

    /// The number of the newest write.
    pub fn last_write(&self) -> WriteNumber {
        self.last_write
    }

    /// Returns the number of the newest write that is on the medium.
    pub fn durable(&self) -> WriteNumber {
        WriteNumber(self.last_write.0 - self.pending.len() as u64)
    }

    /// Returns the newest write that a sync has covered. Later writes become durable only when the disk writes back its
    /// page cache.
    pub fn asked(&self) -> WriteNumber {
        self.asked
    }

    /// Whether a message that waits for `write` can be sent: the write is durable, or the disk falsely claims so.
    pub fn admits(&self, write: WriteNumber) -> bool {
        self.honesty == Honesty::Lying || write <= self.durable()
    }

    /// Returns the content of a file; None if there is no such file.
    pub fn read(&self, file: &str) -> Option<&[u8]> {
        self.page_cache.get(file).map(Vec::as_slice)
    }

    /// Returns the names of all files, in order.
    pub fn files(&self) -> impl DoubleEndedIterator<Item = &str> {
        self.page_cache.keys().map(String::as_str)
    }

    /// Returns the content of a file on the medium, as a crash would leave it if all pending writes were lost.
    pub fn read_medium(&self, file: &str) -> Option<&[u8]> {
        self.medium.get(file).map(Vec::as_slice)
    }

    /// Returns the names of all files on the medium, in order.
    pub fn files_on_medium(&self) -> impl DoubleEndedIterator<Item = &str> {
        self.medium.keys().map(String::as_str)
    }

    /// Returns the writes that are not on the medium, oldest first.
    pub fn pending(&self) -> impl DoubleEndedIterator<Item = &DiskWrite> + ExactSizeIterator {
        self.pending.iter()
    }

    /// Returns the writes that are not on the medium, oldest first, and whether a sync comes between each of them and
    /// the next.
    pub fn pending_with_syncs(&self) -> impl Iterator<Item = (&DiskWrite, bool)> {
        let mut syncs = self.syncs.iter().map(|(after, _)| *after).peekable();
        (self.durable().0 + 1..).zip(&self.pending).map(move |(number, write)| {
            let mut is_synced = false;
            while syncs.next_if(|after| after.0 <= number).is_some() {
                is_synced = true;
            }
            (write, is_synced)
        })
    }

    /// Returns the number of appended bytes that are not on the medium.
    pub fn pending_bytes(&self) -> usize {
        let bytes =
            self.pending.iter().map(|write| if let DiskWrite::Append { bytes, .. } = write { bytes.len() } else { 0 });
        bytes.sum()
    }

    /// Appends bytes to a file. Creates the file if necessary.
    pub fn append(&mut self, file: &str, bytes: &[u8]) {
        self.write(DiskWrite::Append { file: file.to_owned(), bytes: bytes.to_vec() });
    }

    /// Removes a file.
    pub fn remove(&mut self, file: &str) {
        self.write(DiskWrite::Remove { file: file.to_owned() });
    }

    /// Empties a file. Creates the file if necessary.
    pub fn truncate(&mut self, file: &str) {
        self.write(DiskWrite::Truncate { file: file.to_owned() });
    }

    /// Renames a file. Replaces any file that has the new name. Does nothing if there is no file `from`.
    pub fn rename(&mut self, from: &str, to: &str) {
        if self.page_cache.contains_key(from) {
            self.write(DiskWrite::Rename { from: from.to_owned(), to: to.to_owned() });
        }
    }

    /// Syncs a file: its current content reaches the medium before any later write.
    pub fn sync(&mut self, file: &str) {
        self.record_sync(Sync::File(file.to_owned()));
    }

    /// Syncs the directory: the current file names, including those of new files, reach the medium before any later
    /// write.
    pub fn sync_directory(&mut self) {
        self.record_sync(Sync::Directory);
    }

    fn record_sync(&mut self, sync: Sync) {
        if !self.pending.is_empty() {
            let newest = match &sync {
                Sync::File(file) => self.newest_of_content(file),
                Sync::Directory => self.newest_of_names(),
            };
            self.asked = self.asked.max(newest);
            self.syncs.push_back((self.last_write, sync));
        }
    }

    /// Returns the newest pending write to the content of this file; 0 if all of it is on the medium.
    fn newest_of_content(&self, file: &str) -> WriteNumber {
        let mut name = file;
        for (back, write) in self.pending.iter().rev().enumerate() {
            match write {
                DiskWrite::Append { file, .. } | DiskWrite::Truncate { file } if file == name => {
                    return WriteNumber(self.last_write.0 - back as u64);
                }
                DiskWrite::Rename { from, to } if to == name => name = from,
                // Earlier writes under this name went to another file.
                DiskWrite::Rename { from, .. } if from == name => break,
                DiskWrite::Remove { file } if file == name => break,
                _ => {}
            }
        }
        WriteNumber::default()
    }

    /// Returns the newest pending write that created, renamed or removed a file; 0 if there is none.
    fn newest_of_names(&self) -> WriteNumber {
        let mut names: SortedSet<&str> = self.medium.keys().map(String::as_str).collect();
        let mut newest = WriteNumber::default();
        for (number, write) in (self.durable().0 + 1..).zip(&self.pending) {
            let has_changed = match write {
                DiskWrite::Append { file, .. } | DiskWrite::Truncate { file } => names.insert(file),
                DiskWrite::Remove { file } => names.remove(file.as_str()),
                DiskWrite::Rename { from, to } => {
                    names.remove(from.as_str());
                    names.insert(to);
                    true
                }
            };
            if has_changed {
                newest = WriteNumber(number);
            }
        }
        newest
    }

    fn write(&mut self, write: DiskWrite) {
        apply(&mut self.page_cache, &write, usize::MAX);
        self.pending.push_back(write);
        self.last_write.0 += 1;
    }

    /// Makes every write up to `write` durable.
    pub fn reach_medium(&mut self, write: WriteNumber) {
        while self.durable() < write {
            let Some(next) = self.pending.pop_front() else { return };
            apply(&mut self.medium, &next, usize::MAX);
            if let DiskWrite::Remove { file } = &next {
                self.losses.remove(file);
            }
            self.follow_rotted(&next);
        }
        let durable = self.durable();
        while self.syncs.pop_front_if(|(after, _)| *after <= durable).is_some() {}
    }

    /// Simulates a power failure: the page cache is lost, and `fate` decides about pending writes.
    pub fn crash(&mut self, fate: CrashFate, choices: &mut dyn Choose) {
        match fate {
            CrashFate::Dropped => {}
            CrashFate::Kept => self.reach_medium(self.last_write),
            CrashFate::Torn => {
                let pending = u32::try_from(self.pending.len()).unwrap_or(u32::MAX);
                let whole = choices.choose(pending.saturating_add(1));
                self.reach_medium(WriteNumber(self.durable().0 + u64::from(whole)));
                if let Some(torn @ DiskWrite::Append { bytes, .. }) = self.pending.front() {
                    let length = u32::try_from(bytes.len()).unwrap_or(u32::MAX);
                    apply(&mut self.medium, torn, choices.choose(length) as usize);
                }
            }
            CrashFate::Reordered => {
                self.medium = self.reordered(choices);
                for write in &self.pending {
                    loss::forget_replaced(&mut self.rotted, write);
                }
            }
        }
        let durable = self.durable();
        self.pending.clear();
        self.syncs.clear();
        self.last_write = durable;
        self.asked = self.asked.min(durable);
        self.page_cache.clone_from(&self.medium);
    }

    /// Flips a bit of the byte at `position` in a file, in the page cache and on the medium (bit rot). Returns false if
    /// there is no such byte.
    pub fn rot(&mut self, file: &str, position: u64) -> bool {
        if let Some(content) = self.medium.get(file).filter(|content| position < content.len() as u64) {
            self.rotted.entry(file.to_owned()).or_insert(SyncedEnd::of(content));
        }
        let mut has_rotted = false;
        for files in [&mut self.page_cache, &mut self.medium] {
            let content = files.get_mut(file);
            let byte = content.zip(usize::try_from(position).ok()).and_then(|(content, index)| content.get_mut(index));
            if let Some(byte) = byte {
                *byte ^= 1;
                has_rotted = true;
            }
        }
        self.has_rotted |= has_rotted;
        has_rotted
    }

    /// Flips a bit of the byte with this number, counted over all durable files in order of their names. Counts on from
    /// the first one after the last. Returns false if the disk is empty.
    pub fn rot_anywhere(&mut self, byte: u32) -> bool {
        self.locate(byte).is_some_and(|(file, position)| self.rot(&file, position as u64))
    }

    /// Returns the file of the byte with this number, and its position there.
    fn locate(&self, byte: u32) -> Option<(String, usize)> {
        let total: usize = self.medium.values().map(Vec::len).sum();
        let mut index = (byte as usize).checked_rem(total)?;
        for (file, content) in &self.medium {
            if index < content.len() {
                return Some((file.clone(), index));
            }
            index -= content.len();
        }
        None
    }

    /// Erases all files, as if the disk had been replaced.
    pub fn wipe(&mut self) {
        *self = Self::new(self.honesty).ignoring_damage(self.ignores_damage);
    }
}

fn apply(files: &mut SortedMap<String, Vec<u8>>, write: &DiskWrite, bytes_max: usize) {
    match write {
        DiskWrite::Append { file, bytes } => {
            let kept = &bytes[..bytes.len().min(bytes_max)];
            match files.get_mut(file) {
                Some(content) => content.extend_from_slice(kept),
                None => {
                    files.insert(file.clone(), kept.to_vec());
                }
            }
        }
        DiskWrite::Remove { file } => {
            files.remove(file);
        }
        DiskWrite::Truncate { file } => {
            files.insert(file.clone(), Vec::new());
        }
        DiskWrite::Rename { from, to } => {
            if let Some(content) = files.remove(from) {
                files.insert(to.clone(), content);
            }
        }
    }
}
