//! The storage behind [`Context::save`](super::Context::save) and [`Context::load`](super::Context::load).
//!
//! The saved value is cached in memory, and written to the disk at the end of a step that has changed it. Each write is
//! a checkpoint of a [`Journal`] without records, so a crash leaves a complete value, never a mix of two.

use alloc::sync::Arc;
use alloc::vec::Vec;

use serde_bytes::ByteBuf;

use crate::disk::journal::Journal;
use crate::disk::{Disk, StorageFault};

/// Moves the new writes of a shared disk to the disk of its node.
pub(super) type SharedWriter = Arc<dyn Fn(&mut Arc<Disk>) + Send + Sync>;

/// A server's saved value, and the shared disks whose writes must be flushed along with it.
#[derive(Clone, Default)]
pub(super) struct SavedState {
    /// The journal that stores the saved value on disk, or `None` until the process first calls `save` or `load`. It is
    /// opened lazily, because a process that calls neither may use the same file names for a journal of its own.
    journal: Option<Journal<ByteBuf, ()>>,
    /// The encoded value. None if nothing has been saved or loaded.
    pub(super) bytes: Option<ByteBuf>,
    /// Whether `bytes` has to be written to the disk.
    pub(super) has_changed: bool,
    /// A writer for each `SharedDisk` that the process has created since it booted.
    pub(super) shared_writers: Vec<SharedWriter>,
}

impl SavedState {
    /// Reads the saved value from the disk. Does nothing if it has already been read since the server booted.
    pub(super) fn open(&mut self, disk: &Disk) -> Result<(), StorageFault> {
        if self.journal.is_some() {
            return Ok(());
        }

        let journal = self.journal.insert(Journal::default());
        let recovered = journal.recover(disk).map_err(|damaged| damaged.fault)?;
        self.bytes = recovered.map(|(bytes, _)| bytes);
        // Write the recovered value again at the end of this step. If a crash tore the newest file, the value came from
        // an older file, and the journal's next checkpoint will delete that file.
        self.has_changed = self.bytes.is_some();
        Ok(())
    }

    /// Replaces the value in memory. It reaches the disk with the next [`write`](Self::write).
    pub(super) fn set(&mut self, bytes: Vec<u8>) {
        self.bytes = Some(bytes.into());
        self.has_changed = true;
    }

    /// Moves the new writes of all shared disks to the node's disk.
    pub(super) fn write_shared(&self, disk: &mut Arc<Disk>) {
        for write in &self.shared_writers {
            write(disk);
        }
    }

    /// Writes the value to the disk if it has changed.
    pub(super) fn write(&mut self, disk: &mut Disk) {
        if !self.has_changed {
            return;
        }
        self.has_changed = false;
        if let Some(journal) = &mut self.journal
            && let Some(bytes) = &self.bytes
        {
            journal.checkpoint(disk, bytes);
        }
    }
}
