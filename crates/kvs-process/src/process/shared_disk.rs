//! A disk handle that outlives a step.
//!
//! A [`Context`](super::Context) lends out the disk for only one step, but many libraries want to own their storage. A
//! [`SharedDisk`] gives them a private copy of the disk, whose new writes are replayed on the server's disk at the end
//! of each step.

use alloc::sync::Arc;
use core::fmt;
use std::sync::{Mutex, MutexGuard, PoisonError};

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::saved::{SavedState, SharedWriter};
use crate::data::{decode, to_bytes};
use crate::disk::{Disk, StorageFault};

/// A handle to the disk of a server, for a library that owns its storage. It comes from
/// [`Context::shared_disk`](super::Context::shared_disk), and lasts until the server crashes.
///
/// Writes through the handle count as writes of the current step: a crash can undo them, and messages that are sent
/// [`durably`](super::Context::durably) wait for them.
///
/// The handle doesn't see writes made through the context. So access each file in only one way: through the handle and
/// its clones, or through the context.
#[derive(Clone)]
pub struct SharedDisk(Arc<Mutex<Cache>>);

/// A copy of the server's disk. Its pending writes and syncs are those that the server's disk doesn't have yet.
struct Cache {
    disk: Disk,
    saved: SavedState,
}

impl SharedDisk {
    pub(super) fn new(disk: &Disk) -> Self {
        Self(Arc::new(Mutex::new(Cache {
            disk: disk.cache(),
            saved: SavedState::default(),
        })))
    }

    /// Calls `act` with the disk, to read and write files.
    pub fn with<T>(&self, act: impl FnOnce(&mut Disk) -> T) -> T {
        act(&mut self.lock().disk)
    }

    /// Saves `state` on the disk, replacing the previously saved value. Use this instead of
    /// [`Context::save`](super::Context::save).
    ///
    /// # Errors
    ///
    /// Returns the fault if the disk is damaged.
    pub fn save<T: Serialize>(&self, state: &T) -> Result<(), StorageFault> {
        let Cache { disk, saved } = &mut *self.lock();
        saved.open(disk)?;
        saved.set(to_bytes(state));
        Ok(())
    }

    /// Returns what was [saved](Self::save) last, which must have the type `T`. None if the disk is empty.
    ///
    /// # Errors
    ///
    /// Returns the fault if the disk is damaged.
    pub fn load<T: DeserializeOwned>(&self) -> Result<Option<T>, StorageFault> {
        let Cache { disk, saved } = &mut *self.lock();
        saved.open(disk)?;
        Ok(saved.bytes.as_ref().map(|bytes| decode(bytes)))
    }

    /// Returns a function that flushes this handle's new writes to the server's disk.
    pub(super) fn writer(&self) -> SharedWriter {
        let shared = self.clone();
        Arc::new(move |target| {
            let Cache { disk, saved } = &mut *shared.lock();
            saved.write(disk);
            if disk.has_unflushed_changes() {
                disk.flush_to(Arc::make_mut(target));
            }
        })
    }

    fn lock(&self) -> MutexGuard<'_, Cache> {
        // Poisoning can be ignored: a panic in a step crashes the server, which drops the handle.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl fmt::Debug for SharedDisk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SharedDisk")
    }
}
