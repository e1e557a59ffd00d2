//! A disk that runs out of space at a chosen point.

use std::borrow::Cow;

use kvs_core::storage::engine::Files;
use kvs_process::disk::{Disk, StorageFault};

/// Files that fail after some calls, as on a full disk.
pub(super) struct FillingDisk {
    pub(super) disk: Disk,
    /// The number of calls that still work.
    pub(super) calls_left: u32,
}

impl FillingDisk {
    fn spend_call(&mut self) -> Result<&mut Disk, StorageFault> {
        let why = "no space left on device".to_owned();
        self.calls_left = self.calls_left.checked_sub(1).ok_or(StorageFault::Io {
            file: "disk".into(),
            why,
        })?;
        Ok(&mut self.disk)
    }
}

impl Files for FillingDisk {
    fn list(&self) -> Result<Vec<String>, StorageFault> {
        self.disk.list()
    }
    fn read(&self, file: &str) -> Result<Option<Cow<'_, [u8]>>, StorageFault> {
        Files::read(&self.disk, file)
    }
    fn length(&self, file: &str) -> Result<Option<u64>, StorageFault> {
        self.disk.length(file)
    }
    fn read_at(&self, file: &str, position: u64, length: u32) -> Result<Option<Cow<'_, [u8]>>, StorageFault> {
        self.disk.read_at(file, position, length)
    }
    fn append(&mut self, file: &str, bytes: &[u8]) -> Result<(), StorageFault> {
        // Half of the write that fills the disk still fits.
        if self.calls_left == 0 {
            Files::append(&mut self.disk, file, &bytes[..bytes.len() / 2])?;
        }
        Files::append(self.spend_call()?, file, bytes)
    }
    fn truncate(&mut self, file: &str) -> Result<(), StorageFault> {
        Files::truncate(self.spend_call()?, file)
    }
    fn rename(&mut self, from: &str, to: &str) -> Result<(), StorageFault> {
        Files::rename(self.spend_call()?, from, to)
    }
    fn remove(&mut self, file: &str) -> Result<(), StorageFault> {
        Files::remove(self.spend_call()?, file)
    }
    fn sync(&mut self, file: &str) -> Result<(), StorageFault> {
        Files::sync(self.spend_call()?, file)
    }
    fn sync_directory(&mut self) -> Result<(), StorageFault> {
        Files::sync_directory(self.spend_call()?)
    }
}
