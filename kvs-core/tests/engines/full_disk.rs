//! Engines on a disk that runs out of space.

use kvs_core::storage::engine::{ExpectedVersion, Files, KeyRange, Storage, StorageError};
use kvs_process::disk::{Disk, Honesty, StorageFault};

use super::{SMALL, durable_engines, key, open, value};

/// Files that fail after some calls, as on a full disk.
struct Failing {
    disk: Disk,
    /// The number of calls that still work.
    left: u32,
}

impl Failing {
    fn count(&mut self) -> Result<&mut Disk, StorageFault> {
        let why = "no space left on device".to_owned();
        self.left = self.left.checked_sub(1).ok_or(StorageFault::Io {
            file: "disk".into(),
            why,
        })?;
        Ok(&mut self.disk)
    }
}

impl Files for Failing {
    fn list(&self) -> Result<Vec<String>, StorageFault> {
        self.disk.list()
    }
    fn read(&self, file: &str) -> Result<Option<std::borrow::Cow<'_, [u8]>>, StorageFault> {
        Files::read(&self.disk, file)
    }
    fn length(&self, file: &str) -> Result<Option<u64>, StorageFault> {
        self.disk.length(file)
    }
    fn read_at(
        &self,
        file: &str,
        position: u64,
        length: u32,
    ) -> Result<Option<std::borrow::Cow<'_, [u8]>>, StorageFault> {
        self.disk.read_at(file, position, length)
    }
    fn append(&mut self, file: &str, bytes: &[u8]) -> Result<(), StorageFault> {
        // The write that fills the disk is written by half.
        if self.left == 0 {
            Files::append(&mut self.disk, file, &bytes[..bytes.len() / 2])?;
        }
        Files::append(self.count()?, file, bytes)
    }
    fn truncate(&mut self, file: &str) -> Result<(), StorageFault> {
        Files::truncate(self.count()?, file)
    }
    fn rename(&mut self, from: &str, to: &str) -> Result<(), StorageFault> {
        Files::rename(self.count()?, from, to)
    }
    fn remove(&mut self, file: &str) -> Result<(), StorageFault> {
        Files::remove(self.count()?, file)
    }
    fn sync(&mut self, file: &str) -> Result<(), StorageFault> {
        Files::sync(self.count()?, file)
    }
    fn sync_directory(&mut self) -> Result<(), StorageFault> {
        Files::sync_directory(self.count()?)
    }
}

/// A failed write is reported as a fault and not as a missing key. Earlier writes are still there when the store is
/// opened again.
#[test]
fn full_disk_is_reported_as_a_fault_and_loses_no_earlier_write() {
    for options in durable_engines(SMALL) {
        for calls in 0..60 {
            let mut files = Failing {
                disk: Disk::new(Honesty::Honest),
                left: calls,
            };
            let Ok(mut engine) = open(options, &mut files) else {
                continue;
            };

            let mut kept = 0;
            let fault = loop {
                let text = format!("{kept}");
                match engine.put(&mut files, &key(&text), &value(&text), ExpectedVersion::ABSENT) {
                    Ok(_) => kept += 1,
                    Err(fault) => break fault,
                }
            };
            assert!(
                matches!(fault, StorageError::Fault(StorageFault::Io { .. })),
                "{options:?}, {calls} calls: {fault}"
            );
            let read = engine.get(&files, &key("0"));
            assert!(
                matches!(read, Err(StorageError::Fault(_))),
                "{options:?}, {calls} calls: {read:?}"
            );

            files.left = u32::MAX;
            let again = open(options, &mut files).expect("what is there can be read");
            let found = again.scan(&files, &KeyRange::all()).expect("it works").len();
            assert!(
                (kept..=kept + 1).contains(&found),
                "{options:?}, {calls} calls: {kept} were kept, {found} are there"
            );
        }
    }
}
