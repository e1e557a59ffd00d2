//! Tells a server's journal what it has to save of a [`LatticeKVSCore`].

use kvs_process::data::SortedSet;
use kvs_process::model::{HybridTimestamp, Key};

use super::LatticeKVSCore;

impl LatticeKVSCore {
    /// Makes the store record which keys change, for [`take_changes`](Self::take_changes).
    pub(crate) fn with_change_tracking(mut self) -> Self {
        self.changed = Some(SortedSet::new());
        self
    }

    /// Returns the keys that have changed since the last call.
    pub(crate) fn take_changes(&mut self) -> SortedSet<Key> {
        self.changed.as_mut().map(core::mem::take).unwrap_or_default()
    }

    pub(super) fn record_change(&mut self, key: &Key) {
        if let Some(changed) = &mut self.changed {
            changed.insert(key.clone());
        }
    }

    /// Returns the clock: the latest timestamp assigned or seen here.
    pub(crate) fn clock(&self) -> HybridTimestamp {
        self.clocks.latest
    }
}
