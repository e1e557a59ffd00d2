//! A simulated disk. Writes reach the page cache at once and the durable storage later.
//!
//! Writes are numbered. The medium (durable storage) holds the effect of writes `1..=durable`. A crash loses the
//! others, except those that its [`CrashFate`] keeps. Reads see the page cache.
//!
//! A sync does not block and is not a write. It only orders writes: those before it reach the medium before those after
//! it. [`Disk::sync`] does so for the content of one file, [`Disk::sync_directory`] for all file names. A
//! [reordering](CrashFate::Reordered) crash respects that order and no other.
//!
//! A disk can also lose data that was already durable: see [`Disk::rot`] and [`Disk::damage`]. The modules [`frame`]
//! and [`journal`] provide checksummed records and a write-ahead log, which detect such damage.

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

/// The target of a sync: one file, or the directory.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum SyncScope {
    File(String),
    Directory,
}

/// The contents of files, by name.
type FileContents = SortedMap<String, Vec<u8>>;

/// The files of one node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Disk {
    /// The files as the node reads them.
    page_cache: FileContents,
    /// The files as they survive a crash.
    medium: FileContents,
    /// Writes that aren't durable yet, oldest first. The last one has the number `last_write`.
    pending: VecDeque<DiskWrite>,
    last_write: WriteNumber,
    /// The syncs that still wait for pending writes, each with the number of the last write before it.
    syncs: VecDeque<(WriteNumber, SyncScope)>,
    /// The newest write that the node has asked to sync. It may not be durable yet.
    sync_target: WriteNumber,
    honesty: Honesty,
    /// Whether recovery [overlooks damage](Self::ignoring_damage).
    ignores_damage: bool,
    /// Whether a bit has flipped, or a file was damaged.
    has_rotted: bool,
    /// For each file that has lost synced data, its length and last bytes before the loss.
    #[serde(skip)]
    losses: SortedMap<String, SyncedEnd>,
    /// For each file with flipped bits, its length and the last bytes that it would have if no bit had flipped.
    #[serde(skip)]
    ends_before_rot: SortedMap<String, SyncedEnd>,
}

impl Disk {
    /// An empty disk.
    pub fn new(honesty: Honesty) -> Self {
        Self {
            honesty,
            ..Self::default()
        }
    }

    /// Sets whether recovery treats a damaged record as the end of its file. Doing so is unsafe, because a server then
    /// forgets writes that it has acknowledged.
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

    /// Returns the number of the newest write that has reached durable storage.
    pub fn durable(&self) -> WriteNumber {
        WriteNumber(self.last_write.0 - self.pending.len() as u64)
    }

    /// Returns the newest write that the node has asked to sync. Later writes become durable only when the disk writes
    /// back its page cache.
    pub fn sync_target(&self) -> WriteNumber {
        self.sync_target
    }

    /// Whether a message that waits for `write` can be sent: the write is durable, or the disk falsely claims so.
    pub fn reports_durable(&self, write: WriteNumber) -> bool {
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

    /// Returns the writes that aren't durable yet, oldest first.
    pub fn pending(&self) -> impl DoubleEndedIterator<Item = &DiskWrite> + ExactSizeIterator {
        self.pending.iter()
    }

    /// Returns the writes that aren't durable yet, oldest first. Each comes with a flag that says whether a sync was
    /// requested right after it.
    pub fn pending_with_syncs(&self) -> impl Iterator<Item = (&DiskWrite, bool)> {
        let mut syncs = self.syncs.iter().map(|(after, _)| *after).peekable();
        self.numbered_pending().map(move |(number, write)| {
            let mut is_synced = false;
            while syncs.next_if(|after| *after <= number).is_some() {
                is_synced = true;
            }
            (write, is_synced)
        })
    }

    /// Returns the writes that aren't durable yet, with their numbers, oldest first.
    fn numbered_pending(&self) -> impl Iterator<Item = (WriteNumber, &DiskWrite)> {
        (self.durable().0 + 1..).map(WriteNumber).zip(&self.pending)
    }

    /// Returns the number of appended bytes that aren't durable yet.
    pub fn pending_bytes(&self) -> usize {
        self.pending
            .iter()
            .map(|write| match write {
                DiskWrite::Append { bytes, .. } => bytes.len(),
                _ => 0,
            })
            .sum()
    }

    /// Appends bytes to a file. Creates the file if necessary.
    pub fn append(&mut self, file: &str, bytes: &[u8]) {
        self.write(DiskWrite::Append {
            file: file.to_owned(),
            bytes: bytes.to_vec(),
        });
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
            self.write(DiskWrite::Rename {
                from: from.to_owned(),
                to: to.to_owned(),
            });
        }
    }

    /// Syncs a file, so that its current content becomes durable before any later write does.
    pub fn sync(&mut self, file: &str) {
        self.record_sync(SyncScope::File(file.to_owned()));
    }

    /// Syncs the directory, so that the current file names, including those of new files, become durable before any
    /// later write does.
    pub fn sync_directory(&mut self) {
        self.record_sync(SyncScope::Directory);
    }

    fn record_sync(&mut self, scope: SyncScope) {
        // If all writes are durable already, the sync has nothing to wait for.
        if self.pending.is_empty() {
            return;
        }
        let newest = match &scope {
            SyncScope::File(file) => self.newest_content_write(file),
            SyncScope::Directory => self.newest_directory_write(),
        };
        self.sync_target = self.sync_target.max(newest);
        self.syncs.push_back((self.last_write, scope));
    }

    /// Returns the number of the newest pending write to this file's content, or 0 if there is none.
    fn newest_content_write(&self, file: &str) -> WriteNumber {
        // Search backward, following the file through renames.
        let mut name = file;
        for (later_writes, write) in self.pending.iter().rev().enumerate() {
            match write {
                DiskWrite::Append { file, .. } | DiskWrite::Truncate { file } if file == name => {
                    return WriteNumber(self.last_write.0 - later_writes as u64);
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
    fn newest_directory_write(&self) -> WriteNumber {
        let mut names: SortedSet<&str> = self.medium.keys().map(String::as_str).collect();
        let mut newest = WriteNumber::default();
        for (number, write) in self.numbered_pending() {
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
                newest = number;
            }
        }
        newest
    }

    fn write(&mut self, write: DiskWrite) {
        apply(&mut self.page_cache, &write);
        self.pending.push_back(write);
        self.last_write.0 += 1;
    }

    /// Makes every write up to `write` durable.
    pub fn reach_medium(&mut self, write: WriteNumber) {
        while self.durable() < write {
            let Some(next) = self.pending.pop_front() else { return };
            apply(&mut self.medium, &next);
            if let DiskWrite::Remove { file } = &next {
                self.losses.remove(file);
            }
            self.update_rotted_ends(&next);
        }

        let durable = self.durable();
        // Drop the syncs that have now completed.
        while self.syncs.pop_front_if(|(after, _)| *after <= durable).is_some() {}
    }

    /// Simulates a power failure. The page cache is lost, and `fate` determines which pending writes survive.
    pub fn crash(&mut self, fate: CrashFate, choices: &mut dyn Choose) {
        match fate {
            CrashFate::Dropped => {}
            CrashFate::Kept => self.reach_medium(self.last_write),
            CrashFate::Torn => self.tear_pending(choices),
            CrashFate::Reordered => {
                self.medium = self.medium_after_reordering(choices);
                for write in &self.pending {
                    loss::forget_replaced(&mut self.ends_before_rot, write);
                }
            }
        }

        let durable = self.durable();
        self.pending.clear();
        self.syncs.clear();
        self.last_write = durable;
        self.sync_target = self.sync_target.min(durable);
        self.page_cache.clone_from(&self.medium);
    }

    /// Makes a random number of the oldest pending writes durable. If the next write is an append, a random prefix of
    /// its bytes also reaches the medium.
    fn tear_pending(&mut self, choices: &mut dyn Choose) {
        let pending = u32::try_from(self.pending.len()).unwrap_or(u32::MAX);
        let whole_writes = choices.choose(pending.saturating_add(1));
        self.reach_medium(WriteNumber(self.durable().0 + u64::from(whole_writes)));

        if let Some(DiskWrite::Append { file, bytes }) = self.pending.front() {
            let length = u32::try_from(bytes.len()).unwrap_or(u32::MAX);
            let kept = choices.choose(length).min(length) as usize;
            append_to(&mut self.medium, file, &bytes[..kept]);
        }
    }

    /// Erases all files, as if the disk had been replaced.
    pub fn wipe(&mut self) {
        *self = Self::new(self.honesty).ignoring_damage(self.ignores_damage);
    }
}

/// Applies a write to the page cache or the medium.
fn apply(files: &mut FileContents, write: &DiskWrite) {
    match write {
        DiskWrite::Append { file, bytes } => append_to(files, file, bytes),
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

fn append_to(files: &mut FileContents, file: &str, bytes: &[u8]) {
    match files.get_mut(file) {
        Some(content) => content.extend_from_slice(bytes),
        None => {
            files.insert(file.to_owned(), bytes.to_vec());
        }
    }
}
