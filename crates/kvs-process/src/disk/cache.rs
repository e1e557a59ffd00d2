//! Using one [`Disk`] as a write buffer in front of another, as [`SharedDisk`](crate::process::SharedDisk) does.
//!
//! The cache collects writes and syncs, and later replays them on the backing disk. A disk ignores a sync when it has
//! no pending write, but a cache must record every sync, because the backing disk may still have pending writes. So the
//! first pending write of a cache is always a placeholder that has no effect and is never replayed.

use alloc::string::String;

use super::{Disk, DiskWrite};

impl Disk {
    /// Returns a disk with the same files as this one, to be used as its cache.
    pub(crate) fn cache(&self) -> Self {
        let mut cache = self.clone();
        cache.forget_pending();
        cache
    }

    /// Whether this cache has writes or syncs to pass on to the backing disk. Its first pending write is a placeholder,
    /// and doesn't count.
    pub(crate) fn has_unflushed_changes(&self) -> bool {
        self.pending.len() > 1 || !self.syncs.is_empty()
    }

    /// Replays the writes and syncs of this cache on the backing disk, in their original order.
    pub(crate) fn flush_to(&mut self, disk: &mut Self) {
        for (index, (number, write)) in self.numbered_pending().enumerate() {
            let is_placeholder = index == 0;
            if !is_placeholder {
                disk.write(write.clone());
            }
            for (_, scope) in self.syncs.iter().filter(|(after, _)| *after == number) {
                disk.record_sync(scope.clone());
            }
        }
        self.forget_pending();
    }

    /// Clears the pending writes and syncs, and adds a placeholder write that has no effect. The placeholder is needed
    /// because a disk without pending writes ignores syncs.
    fn forget_pending(&mut self) {
        self.reach_medium(self.last_write);
        self.write(DiskWrite::Remove { file: String::new() });
    }
}
