//! The files of an engine, on a simulated disk or in a real directory.

use alloc::borrow::{Cow, ToOwned};
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::disk::Disk;
use kvs_process::disk::frame::take_body;

use super::StorageFault;

/// Named files in one directory. A write is certain to survive a crash only after a sync: [`sync`](Self::sync) covers
/// the content of a file, [`sync_directory`](Self::sync_directory) its name.
pub trait Files {
    /// Returns the names of all files, in order.
    ///
    /// # Errors
    ///
    /// In a real directory, returns [`StorageFault::Io`] if the directory can't be read.
    fn list(&self) -> Result<Vec<String>, StorageFault>;

    /// Returns the content of a file; None if there is no such file.
    ///
    /// # Errors
    ///
    /// In a real directory, returns [`StorageFault::Io`] if the file exists, but can't be read.
    fn read(&self, file: &str) -> Result<Option<Cow<'_, [u8]>>, StorageFault>;

    /// Returns the length of a file in bytes; None if there is no such file.
    ///
    /// # Errors
    ///
    /// In a real directory, returns [`StorageFault::Io`] if the file exists, but can't be read.
    fn length(&self, file: &str) -> Result<Option<u64>, StorageFault>;

    /// Reads at most `length` bytes from `position` on, fewer at the end of the file. Returns None if there is no such
    /// file.
    ///
    /// # Errors
    ///
    /// In a real directory, returns [`StorageFault::Io`] if the file exists, but can't be read.
    fn read_at(&self, file: &str, position: u64, length: u32) -> Result<Option<Cow<'_, [u8]>>, StorageFault>;

    /// Reads the [frame](kvs_process::disk::frame) in this range of a file, and returns its body; None if it is missing
    /// or damaged. A real directory keeps the blocks that were read last in memory.
    ///
    /// # Errors
    ///
    /// In a real directory, returns [`StorageFault::Io`] if the file exists, but can't be read.
    fn read_block(&self, file: &str, position: u64, length: u32) -> Result<Option<Arc<[u8]>>, StorageFault> {
        read_verified(self, file, position, length)
    }

    /// Appends bytes to a file. Creates the file if necessary.
    ///
    /// # Errors
    ///
    /// In a real directory, returns [`StorageFault::Io`] if the file can't be written. Also fails if another program
    /// has cut off synced bytes.
    fn append(&mut self, file: &str, bytes: &[u8]) -> Result<(), StorageFault>;

    /// Empties a file. Creates the file if necessary.
    ///
    /// # Errors
    ///
    /// In a real directory, returns [`StorageFault::Io`] if the file can't be created or written.
    fn truncate(&mut self, file: &str) -> Result<(), StorageFault>;

    /// Renames a file. Replaces any file that has the new name.
    ///
    /// # Errors
    ///
    /// In a real directory, returns [`StorageFault::Io`] if there is no file `from`, or if the system refuses.
    fn rename(&mut self, from: &str, to: &str) -> Result<(), StorageFault>;

    /// Removes a file, if there is one.
    ///
    /// # Errors
    ///
    /// In a real directory, returns [`StorageFault::Io`] if the file exists, but can't be removed.
    fn remove(&mut self, file: &str) -> Result<(), StorageFault>;

    /// Syncs the content of a file: it is durable before anything that is written later.
    ///
    /// # Errors
    ///
    /// In a real directory, returns [`StorageFault::Io`] if the sync fails, or if another program has removed, moved or
    /// replaced the file.
    fn sync(&mut self, file: &str) -> Result<(), StorageFault>;

    /// Syncs the directory: created, renamed and removed files are durable before anything that is written later.
    ///
    /// # Errors
    ///
    /// In a real directory, returns [`StorageFault::Io`] if the sync fails, or if another program has removed, moved or
    /// replaced the directory.
    fn sync_directory(&mut self) -> Result<(), StorageFault>;

    /// Checks that no file is known to have lost synced data. Call this before opening an engine, which would
    /// mistake such a loss for a write that a crash has interrupted.
    ///
    /// # Errors
    ///
    /// Fails if a synced file is missing, is cut short, or no longer ends with the bytes that were synced.
    fn verify(&self) -> Result<(), StorageFault> {
        Ok(())
    }
}

/// Like [`Files::read_block`], without a cache.
pub(super) fn read_verified(
    files: &(impl Files + ?Sized),
    file: &str,
    position: u64,
    length: u32,
) -> Result<Option<Arc<[u8]>>, StorageFault> {
    let bytes = files.read_at(file, position, length)?.unwrap_or_default();
    Ok(take_body(&mut &bytes[..]).map(Arc::from))
}

/// On a simulated disk, a sync does not block. The disk keeps the order that syncs require, and messages sent with
/// [`when_synced`](kvs_process::process::SyncContext::when_synced) wait until their writes are durable.
impl Files for Disk {
    fn list(&self) -> Result<Vec<String>, StorageFault> {
        Ok(self.files().map(ToOwned::to_owned).collect())
    }

    fn read(&self, file: &str) -> Result<Option<Cow<'_, [u8]>>, StorageFault> {
        Ok(Self::read(self, file).map(Cow::Borrowed))
    }

    fn length(&self, file: &str) -> Result<Option<u64>, StorageFault> {
        Ok(Self::read(self, file).map(|content| content.len() as u64))
    }

    fn read_at(&self, file: &str, position: u64, length: u32) -> Result<Option<Cow<'_, [u8]>>, StorageFault> {
        let Some(content) = Self::read(self, file) else {
            return Ok(None);
        };
        let rest = usize::try_from(position)
            .ok()
            .and_then(|position| content.get(position..))
            .unwrap_or_default();
        Ok(Some(Cow::Borrowed(&rest[..rest.len().min(length as usize)])))
    }

    fn append(&mut self, file: &str, bytes: &[u8]) -> Result<(), StorageFault> {
        Self::append(self, file, bytes);
        Ok(())
    }

    fn truncate(&mut self, file: &str) -> Result<(), StorageFault> {
        Self::truncate(self, file);
        Ok(())
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<(), StorageFault> {
        Self::rename(self, from, to);
        Ok(())
    }

    fn remove(&mut self, file: &str) -> Result<(), StorageFault> {
        Self::remove(self, file);
        Ok(())
    }

    fn sync(&mut self, file: &str) -> Result<(), StorageFault> {
        Self::sync(self, file);
        Ok(())
    }

    fn sync_directory(&mut self) -> Result<(), StorageFault> {
        Self::sync_directory(self);
        Ok(())
    }

    fn verify(&self) -> Result<(), StorageFault> {
        let Some((file, synced)) = self.losses().next() else {
            return Ok(());
        };
        Err(synced.fault(file, self.length(file)?))
    }
}
