//! Loss of data that was already synced: a file is missing, cut short, zeroed, or has flipped bits.
//!
//! If the end of a file is lost, the file alone doesn't reveal that, because it looks just as it would after a crash
//! during a write. So the length and last bytes of each synced file are also stored separately, as a [`SyncedEnd`].
//! This follows Alagappan et al., *Protocol-Aware Recovery for Consensus-Based Storage*, FAST 2018, section 3.3. A real
//! server stores these ends in an extra file. A simulated disk needs them only for the files that it damages.
//!
//! This module adds the methods of [`Disk`] that cause and report such losses. *Rot* flips a single bit, whereas
//! [`FileDamage`] destroys the end of a file, or all of it. Both hit the *medium*, the disk's durable storage.

use alloc::borrow::ToOwned;
use alloc::string::String;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use super::{Disk, DiskWrite, StorageFault};
use crate::data::SortedMap;

/// The length and the last bytes of a file at its last sync. They are stored apart from the file, to detect if it loses
/// synced data.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SyncedEnd {
    /// The length of the file, in bytes.
    pub length: u64,
    /// The last bytes of the file. In a journal, they include what the server has promised, such as its vote.
    pub tail: Vec<u8>,
}

impl SyncedEnd {
    /// The maximum length of [`Self::tail`], which is enough for the trailer (seal) of any journal record.
    const TAIL_MAX: usize = 64;

    /// Describes a file of this length that ends in these bytes.
    pub fn new(length: u64, last_bytes: &[u8]) -> Self {
        let tail_start = last_bytes.len().saturating_sub(Self::TAIL_MAX);
        Self {
            length,
            tail: last_bytes[tail_start..].to_vec(),
        }
    }

    fn from_content(content: &[u8]) -> Self {
        Self::new(content.len() as u64, content)
    }

    /// Whether `content` still has the synced tail at the same offset. More bytes may follow the tail.
    fn matches(&self, content: &[u8]) -> bool {
        let synced = usize::try_from(self.length)
            .ok()
            .and_then(|length| content.get(..length));
        synced.is_some_and(|synced| synced.ends_with(&self.tail))
    }

    /// Returns the error for a file that has lost synced data. `found_length` is the current length of the file, or
    /// None if the file is missing.
    pub fn fault(&self, file: &str, found_length: Option<u64>) -> StorageFault {
        let file = file.to_owned();
        let synced = self.length;
        match found_length {
            None => StorageFault::Io {
                file,
                why: format!("this file is missing, but {synced} bytes were synced"),
            },
            Some(position) if position < synced => StorageFault::Damaged {
                file,
                position,
                what: format!("it ends here, but {synced} bytes were synced"),
            },
            Some(_) => {
                let what = "the bytes before this one have changed since they were synced".into();
                StorageFault::Damaged {
                    file,
                    position: synced,
                    what,
                }
            }
        }
    }
}

/// A way in which a file loses synced data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FileDamage {
    /// All bytes from some offset to the end of the file become zeros.
    Zeroed,
    /// The file is truncated at some offset.
    Cut,
    /// The file is missing.
    Removed,
}

impl FileDamage {
    /// All kinds of damage.
    pub const ALL: [Self; 3] = [Self::Zeroed, Self::Cut, Self::Removed];

    /// Returns the keyword that causes this damage in a schedule.
    pub fn name(self) -> &'static str {
        match self {
            Self::Zeroed => "zero-file",
            Self::Cut => "cut-file",
            Self::Removed => "remove-file",
        }
    }
}

impl Disk {
    /// Flips a bit of the byte at `position` in a file, in the page cache and on the medium (bit rot). Returns false if
    /// there is no such byte.
    pub fn rot(&mut self, file: &str, position: u64) -> bool {
        let Ok(index) = usize::try_from(position) else {
            return false;
        };
        if let Some(content) = self.medium.get(file)
            && index < content.len()
        {
            self.ends_before_rot
                .entry(file.to_owned())
                .or_insert(SyncedEnd::from_content(content));
        }

        let mut has_rotted = false;
        for files in [&mut self.page_cache, &mut self.medium] {
            if let Some(content) = files.get_mut(file)
                && let Some(byte) = content.get_mut(index)
            {
                *byte ^= 1;
                has_rotted = true;
            }
        }
        self.has_rotted |= has_rotted;
        has_rotted
    }

    /// Flips a bit in any durable file. `byte` is an offset into all files concatenated in order of their names, and
    /// wraps around at the end. Returns false if the disk is empty.
    pub fn rot_anywhere(&mut self, byte: u32) -> bool {
        let Some((file, position)) = self.locate(byte) else {
            return false;
        };
        self.rot(&file, position as u64)
    }

    /// Converts an offset into all durable files to a file name and an offset in that file.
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

    /// Applies `damage` to one of the durable files. `byte` selects the file and the position in it, as in
    /// [`Self::rot_anywhere`]. Call this only while the node is down. Returns false if the disk is empty.
    pub fn damage(&mut self, damage: FileDamage, byte: u32) -> bool {
        let Some((file, position)) = self.locate(byte) else {
            return false;
        };
        let Some(mut content) = self.medium.remove(&file) else {
            return false;
        };
        // Record how the file ended when it was synced. If a bit has flipped since then, `content` no longer shows
        // that, but `ends_before_rot` does.
        let synced = self
            .ends_before_rot
            .remove(&file)
            .unwrap_or_else(|| SyncedEnd::from_content(&content));
        self.losses.entry(file.clone()).or_insert(synced);

        match damage {
            FileDamage::Zeroed => content[position..].fill(0),
            FileDamage::Cut => content.truncate(position),
            FileDamage::Removed => {}
        }
        if damage != FileDamage::Removed {
            self.medium.insert(file, content);
        }

        self.page_cache.clone_from(&self.medium);
        self.has_rotted = true;
        true
    }

    /// Records that a file has lost synced data. `synced` has its length and last bytes at its last sync.
    pub fn note_loss(&mut self, file: String, synced: SyncedEnd) {
        self.losses.insert(file, synced);
    }

    /// Returns the files that have lost synced data, each with its length and last bytes at its last sync. A file is
    /// listed until it is removed.
    pub fn losses(&self) -> impl Iterator<Item = (&str, &SyncedEnd)> {
        let mut losses = Vec::new();
        if !self.ignores_damage {
            losses.extend(&self.losses);
            // A flipped bit counts as a loss only if it has changed the end of its file.
            for (file, end) in &self.ends_before_rot {
                if self.read_medium(file).is_some_and(|content| !end.matches(content)) {
                    losses.push((file, end));
                }
            }
        }
        losses.into_iter().map(|(file, end)| (file.as_str(), end))
    }

    /// Returns the length and last bytes that a damaged file had at its last sync. Unlike `losses`, this also covers a
    /// file in which a bit has flipped before those last bytes.
    pub(crate) fn synced_end(&self, file: &str) -> Option<&SyncedEnd> {
        if self.ignores_damage {
            None
        } else {
            self.losses.get(file).or_else(|| self.ends_before_rot.get(file))
        }
    }

    /// Updates the [`SyncedEnd`] that is recorded for a file with flipped bits, after `write` has become durable.
    pub(super) fn update_rotted_ends(&mut self, write: &DiskWrite) {
        if let DiskWrite::Append { file, bytes } = write
            && let Some(end) = self.ends_before_rot.get_mut(file)
            && let Some(content) = self.medium.get(file)
        {
            *end = SyncedEnd::new(content.len() as u64, bytes);
        }
        forget_replaced(&mut self.ends_before_rot, write);
    }
}

/// Removes the entries of `ends` for the files that `write` removes, truncates, renames or replaces.
pub(super) fn forget_replaced(ends: &mut SortedMap<String, SyncedEnd>, write: &DiskWrite) {
    match write {
        DiskWrite::Append { .. } => {}
        DiskWrite::Remove { file } | DiskWrite::Truncate { file } => {
            ends.remove(file);
        }
        DiskWrite::Rename { from, to } => {
            ends.remove(from);
            ends.remove(to);
        }
    }
}
