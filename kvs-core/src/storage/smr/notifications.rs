//! Change notifications: subscriptions and their queues.
//!
//! A subscriber subscribes at one replica and polls its queue. Each change is delivered at most once per subscription;
//! a client with subscriptions at two replicas gets it twice. If the queue is full, the oldest changes are dropped and
//! the subscriber is told how many. So a slow subscriber never blocks a replica.

use alloc::collections::VecDeque;
use alloc::sync::Arc;

use kvs_process::data::SortedMap;
use kvs_process::model::{ChangePosition, PublishedChange, Queued, SubscriptionId};
use serde::{Deserialize, Serialize};

/// The subscriptions of one replica. They are not part of the replicated state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NotificationBus {
    is_on: bool,
    /// The maximum length of each queue, and of `latest`.
    buffer: u32,
    last_id: u64,
    subscriptions: SortedMap<SubscriptionId, SubscriberQueue>,
    /// The latest changes, for subscribers that reconnect.
    latest: VecDeque<Arc<PublishedChange>>,
    /// The position from which `latest` has every change. Earlier changes can no longer be delivered.
    recorded_from: ChangePosition,
}

/// How many changes a subscriber has not received.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Backlog {
    /// The number of changes in its queue.
    pub queued: u64,
    /// The number of changes that were dropped since the last [`Queued::Lagged`].
    pub dropped: u64,
}

impl NotificationBus {
    /// Creates a bus whose queues hold up to `buffer` changes each. If `is_on` is false, it refuses all subscriptions.
    pub fn new(is_on: bool, buffer: u32) -> Self {
        Self {
            is_on,
            buffer,
            last_id: 0,
            subscriptions: SortedMap::new(),
            latest: VecDeque::new(),
            recorded_from: ChangePosition::default(),
        }
    }

    /// Subscribes to changes of the keys with a prefix. If `after` is given, the changes since that position are
    /// delivered first. Returns None if the bus is off.
    pub fn subscribe(&mut self, prefix: &str, after: Option<ChangePosition>) -> Option<SubscriptionId> {
        if !self.is_on {
            return None;
        }

        self.last_id += 1;
        let id = SubscriptionId(self.last_id);
        let mut subscription = SubscriberQueue {
            prefix: prefix.into(),
            after,
            resync: None,
            lagged: 0,
            queue: VecDeque::new(),
        };
        if let Some(after) = after {
            // If `latest` doesn't reach back to `after`, some changes are missing, so the subscriber must read the
            // store again.
            if self.recorded_from.is_beyond(after) {
                subscription.resync = Some(self.recorded_from.slot);
            }
            for published in &self.latest {
                subscription.push(published, self.buffer);
            }
        }
        self.subscriptions.insert(id, subscription);
        Some(id)
    }

    /// Ends a subscription and drops its queue. Returns false if it does not exist.
    pub fn unsubscribe(&mut self, id: SubscriptionId) -> bool {
        self.subscriptions.remove(&id).is_some()
    }

    /// Returns the slot that a subscriber's next notification refers to. For a [`Queued::Lagged`], this is the slot of
    /// the change that follows it.
    pub(crate) fn next_slot(&self, id: SubscriptionId) -> Option<u64> {
        let subscription = self.subscriptions.get(&id)?;
        subscription
            .resync
            .or(subscription.queue.front().map(|published| published.position.slot))
    }

    /// Takes a subscriber's next notification. Reports of missed changes come before the queued changes.
    pub(crate) fn take(&mut self, id: SubscriptionId) -> Option<Queued> {
        let subscription = self.subscriptions.get_mut(&id)?;
        if let Some(slot) = subscription.resync.take() {
            return Some(Queued::Resync { slot });
        }
        if subscription.lagged > 0 {
            return Some(Queued::Lagged {
                n: core::mem::take(&mut subscription.lagged),
            });
        }
        subscription.queue.pop_front().map(Queued::Change)
    }

    /// Returns how far a subscriber is behind. An unknown subscription has an empty backlog.
    pub fn backlog(&self, id: SubscriptionId) -> Backlog {
        let Some(subscription) = self.subscriptions.get(&id) else {
            return Backlog::default();
        };
        Backlog {
            queued: subscription.queue.len() as u64,
            dropped: subscription.lagged,
        }
    }

    /// Queues a change for every subscriber that watches its key. Returns how many older changes were dropped to make
    /// room.
    pub(super) fn publish(&mut self, published: PublishedChange) -> u64 {
        if !self.is_on {
            return 0;
        }
        let published = Arc::new(published);
        let mut dropped = 0;
        for subscription in self.subscriptions.values_mut() {
            dropped += subscription.push(&published, self.buffer);
        }

        self.latest.push_back(published);
        while self.latest.len() > self.buffer as usize {
            if let Some(oldest) = self.latest.pop_front() {
                self.recorded_from = oldest.position.next();
            }
        }
        dropped
    }

    /// Notes that the replica has installed a snapshot; the next change will be at `to`. Subscribers that may have
    /// missed changes get a [`Queued::Resync`] instead of their queued changes.
    pub(super) fn skip_to(&mut self, to: ChangePosition) {
        self.latest.clear();
        self.recorded_from = to;
        for subscription in self.subscriptions.values_mut() {
            // Queued changes may no longer be valid: with primary-backup replication, a snapshot can undo changes that
            // were never decided.
            subscription.queue.clear();
            subscription.lagged = 0;

            let may_have_missed_changes = subscription.after.is_none_or(|after| to.is_beyond(after));
            if subscription.resync.is_some() || may_have_missed_changes {
                subscription.resync = Some(to.slot);
            }
        }
    }
}

/// The notifications that wait for one subscriber.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct SubscriberQueue {
    /// Only changes of keys with this prefix are delivered.
    prefix: Arc<str>,
    /// Only changes after this position are delivered.
    after: Option<ChangePosition>,
    /// The slot of a pending `Resync` notification. That tells the subscriber to read the keys again, because some
    /// changes up to this slot can't be delivered.
    resync: Option<u64>,
    /// The number of changes that were dropped from the full queue, and not yet reported to the subscriber.
    lagged: u64,
    queue: VecDeque<Arc<PublishedChange>>,
}

impl SubscriberQueue {
    /// Queues a change if it is new to the subscriber and matches its prefix. Returns how many older changes were
    /// dropped to make room.
    fn push(&mut self, published: &Arc<PublishedChange>, buffer: u32) -> u64 {
        let is_new = self.after.is_none_or(|after| published.position > after);
        if !is_new || !published.change.is_about(&self.prefix) {
            return 0;
        }

        self.queue.push_back(published.clone());
        let mut dropped = 0;
        while self.queue.len() > buffer as usize {
            self.queue.pop_front();
            dropped += 1;
        }
        self.lagged += dropped;
        dropped
    }
}
