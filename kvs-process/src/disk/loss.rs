//! Synced data that a disk has lost: a file is missing, cut short, or ends in zeros or in flipped bits.
//!
//! A file can't show such a loss by itself, because it looks as it would after a crash during a write. So the end of
//! each synced file is also kept apart from it. This follows Alagappan et al., *Protocol-Aware Recovery for
//! Consensus-Based Storage*, FAST 2018, section 3.3. A real directory keeps these ends in a file of its own. A
//! simulated disk keeps them only for the files that it damages.

use alloc::borrow::ToOwned;
use alloc::string::String;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::{Disk, DiskWrite, StorageFault};
use crate::data::SortedMap;

/// The end of a file at its last sync.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SyncedEnd {
    /// The length of the file, in bytes.
    pub length: u64,
    /// Its last bytes. Those of a journal contain the server's promise.
    pub tail: Vec<u8>,
}

impl SyncedEnd {
    /// The most bytes in [`Self::tail`]: enough for the seal of any journal.
    const TAIL_MAX: usize = 64;

    /// Describes a file of this length that ends in these bytes.
    pub fn new(length: u64, last_bytes: &[u8]) -> Self {
        Self { length, tail: last_bytes[last_bytes.len().saturating_sub(Self::TAIL_MAX)..].to_vec() }
    }

    pub(super) fn of(content: &[u8]) -> Self {
        Self::new(content.len() as u64, content)
    }

    /// Whether a file still has these last bytes at their place.
    fn is_in(&self, content: &[u8]) -> bool {
        let synced = usize::try_from(self.length).ok().and_then(|length| content.get(..length));
        synced.is_some_and(|synced| synced.ends_with(&self.tail))
    }

    /// Describes the loss in a file that has this length now. None: the file is missing.
    pub fn fault(&self, file: &str, found: Option<u64>) -> StorageFault {
        let (file, synced) = (file.to_owned(), self.length);
        match found {
            None => StorageFault::Io { file, why: format!("this file is missing, but {synced} bytes were synced") },
            Some(position) if position < synced => {
                StorageFault::Damaged { file, position, what: format!("it ends here, but {synced} bytes were synced") }
            }
            Some(_) => {
                let what = "the bytes before this one have changed since they were synced".into();
                StorageFault::Damaged { file, position: synced, what }
            }
        }
    }
}

/// A way in which a file loses synced data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FileDamage {
    /// All bytes from one on become zeros.
    Zeroed,
    /// The file ends before a byte.
    Cut,
    /// The file is missing.
    Removed,
}

impl FileDamage {
    /// All ways.
    pub const ALL: [Self; 3] = [Self::Zeroed, Self::Cut, Self::Removed];

    /// Returns the statement in schedules.
    pub fn name(self) -> &'static str {
        match self {
            Self::Zeroed => "zero-file",
            Self::Cut => "cut-file",
            Self::Removed => "remove-file",
        }
    }
}

impl Disk {
    /// Damages the file that has the byte with this number, counted as by [`Self::rot_anywhere`]. The node must be
    /// down. Returns false if the disk is empty.
    pub fn damage(&mut self, how: FileDamage, byte: u32) -> bool {
        let Some((file, position)) = self.locate(byte) else { return false };
        let Some(mut content) = self.medium.remove(&file) else { return false };
        let synced = self.rotted.remove(&file).unwrap_or_else(|| SyncedEnd::of(&content));
        self.losses.entry(file.clone()).or_insert(synced);
        match how {
            FileDamage::Zeroed => content[position..].fill(0),
            FileDamage::Cut => content.truncate(position),
            FileDamage::Removed => {}
        }
        if how != FileDamage::Removed {
            self.medium.insert(file, content);
        }
        self.page_cache.clone_from(&self.medium);
        self.has_rotted = true;
        true
    }

    /// Notes that a file no longer has the end that it had at its last sync.
    pub fn note_loss(&mut self, file: String, synced: SyncedEnd) {
        self.losses.insert(file, synced);
    }

    /// Returns the files that have lost synced data, each with the end that it had. A file stays among them until it is
    /// removed.
    pub fn losses(&self) -> impl Iterator<Item = (&str, &SyncedEnd)> {
        let changed = self.rotted.iter().filter(|(file, end)| self.read_medium(file).is_some_and(|it| !end.is_in(it)));
        let all = self.losses.iter().chain(changed);
        all.filter(|_| !self.ignores_damage).map(|(file, synced)| (file.as_str(), synced))
    }

    /// Returns the end that a damaged file had at its last sync, even if the damage is before that end.
    pub(crate) fn synced_end(&self, file: &str) -> Option<&SyncedEnd> {
        if self.ignores_damage { None } else { self.losses.get(file).or_else(|| self.rotted.get(file)) }
    }

    /// Keeps the ends of files with flipped bits up to date, after a write has reached the medium.
    pub(super) fn follow_rotted(&mut self, write: &DiskWrite) {
        if let DiskWrite::Append { file, bytes } = write
            && let Some((end, content)) = self.rotted.get_mut(file).zip(self.medium.get(file))
        {
            *end = SyncedEnd::new(content.len() as u64, bytes);
        }
        forget_replaced(&mut self.rotted, write);
    }
}

/// Forgets the ends of the files whose content a write takes away.
pub(super) fn forget_replaced(ends: &mut SortedMap<String, SyncedEnd>, write: &DiskWrite) {
    match write {
        DiskWrite::Append { .. } => {}
        DiskWrite::Remove { file } | DiskWrite::Truncate { file } => _ = ends.remove(file),
        DiskWrite::Rename { from, to } => _ = (ends.remove(from), ends.remove(to)),
    }
}
