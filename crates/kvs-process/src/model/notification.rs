//! Notifications for clients that subscribe to the changes of a store.
//!
//! A replica publishes each change as a [`PublishedChange`], whose position follows from the replicated log. A
//! subscriber receives a stream of [`Queued`] items, which also report any changes that it has missed.

use alloc::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::model::{Key, Value};

/// A change to the contents of the store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ChangeNotification {
    /// A value was written. It may equal the old one.
    KeySet {
        /// The key.
        key: Key,
        /// The new value.
        value: Value,
        /// The previous value, or `None` if the key is new.
        old_value: Option<Value>,
    },
    /// A key was deleted.
    KeyDeleted {
        /// The key.
        key: Key,
        /// The previous value.
        old_value: Value,
    },
    /// All keys were deleted.
    StoreCleared {
        /// The number of deleted keys.
        key_count: u64,
    },
}

impl ChangeNotification {
    /// Whether the change affects keys with this prefix. Clearing the store affects every prefix.
    pub fn is_about(&self, prefix: &str) -> bool {
        match self {
            Self::KeySet { key, .. } | Self::KeyDeleted { key, .. } => key.as_str().starts_with(prefix),
            Self::StoreCleared { .. } => true,
        }
    }
}

/// The cause of a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Cause {
    /// A client's command.
    Client,
    /// The entry expired.
    Ttl,
    /// The entry was evicted.
    Evict,
}

/// The position of a change in the order of all changes. It is the same at all replicas.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ChangePosition {
    /// The log slot whose execution made the change.
    pub slot: u64,
    /// The index of the change in its slot, from 0.
    pub i: u32,
}

impl ChangePosition {
    /// Returns the next position in the same slot.
    #[must_use]
    pub fn next(self) -> Self {
        Self {
            i: self.i.saturating_add(1),
            ..self
        }
    }

    /// Whether this position is later than `after.next()`, so that there may be other changes between `after` and this
    /// one.
    pub fn is_beyond(self, after: Self) -> bool {
        after.next() < self
    }
}

/// A change with its position and cause.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PublishedChange {
    /// Where the change is in the order of all changes.
    pub position: ChangePosition,
    /// Why the change happened.
    pub cause: Cause,
    /// What changed.
    pub change: ChangeNotification,
}

/// One item of a subscriber's queue.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Queued {
    /// A change that matches the subscription.
    Change(Arc<PublishedChange>),
    /// The subscriber was too slow, and changes were dropped.
    Lagged {
        /// The number of dropped changes.
        n: u64,
    },
    /// The replica installed a snapshot and does not know the changes up to this slot. The subscriber must read the
    /// store again.
    Resync {
        /// The slot of the snapshot.
        slot: u64,
    },
}

/// Identifies a subscription at one replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct SubscriptionId(pub u64);
