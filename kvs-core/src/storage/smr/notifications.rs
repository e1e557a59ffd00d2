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

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct SubscriberQueue {
    /// Only changes of keys with this prefix are delivered.
    prefix: Arc<str>,
    /// Only changes after this position are delivered.
    after: Option<ChangePosition>,
    resync: Option<u64>,
    lagged: u64,
    queue: VecDeque<Arc<PublishedChange>>,
}

/// The subscriptions of one replica. They are not part of the replicated state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NotificationBus {
    is_on: bool,
    buffer: u32,
    last_id: u64,
    subscriptions: SortedMap<SubscriptionId, SubscriberQueue>,
    /// The latest changes, for subscribers that reconnect.
    latest: VecDeque<Arc<PublishedChange>>,
    /// The first position that `latest` covers.
    recorded_from: ChangePosition,
}

impl NotificationBus {
    /// A bus without subscribers. If `is_on` is false, it accepts none. `buffer` is the maximum length of each queue.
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

    /// Subscribes to changes of keys with a prefix, after a known position; None: to new changes only. Returns None if
    /// the bus is off.
    pub fn subscribe(&mut self, prefix: &str, after: Option<ChangePosition>) -> Option<SubscriptionId> {
        if !self.is_on {
            return None;
        }
        self.last_id += 1;
        let id = SubscriptionId(self.last_id);
        let mut new = SubscriberQueue { prefix: prefix.into(), after, resync: None, lagged: 0, queue: VecDeque::new() };
        if let Some(after) = after {
            // If `latest` does not cover all changes since then, the subscriber must read the store again.
            new.resync = self.recorded_from.is_beyond(after).then_some(self.recorded_from.slot);
            for published in &self.latest {
                new.push(published, self.buffer);
            }
        }
        self.subscriptions.insert(id, new);
        Some(id)
    }

    /// Ends a subscription and drops its queue. Returns false if it does not exist.
    pub fn unsubscribe(&mut self, id: SubscriptionId) -> bool {
        self.subscriptions.remove(&id).is_some()
    }

    /// Returns the slot that a subscriber's next item is about. A [`Queued::Lagged`] is always followed by a change.
    pub(crate) fn next_slot(&self, id: SubscriptionId) -> Option<u64> {
        let subscription = self.subscriptions.get(&id)?;
        subscription.resync.or(subscription.queue.front().map(|published| published.position.slot))
    }

    pub(crate) fn take(&mut self, id: SubscriptionId) -> Option<Queued> {
        let subscription = self.subscriptions.get_mut(&id)?;
        if let Some(slot) = subscription.resync.take() {
            return Some(Queued::Resync { slot });
        }
        if subscription.lagged > 0 {
            return Some(Queued::Lagged { n: core::mem::take(&mut subscription.lagged) });
        }
        subscription.queue.pop_front().map(Queued::Change)
    }

    /// Returns the number of queued changes, and of those dropped since the last [`Queued::Lagged`].
    pub fn waiting(&self, id: SubscriptionId) -> (u64, u64) {
        self.subscriptions.get(&id).map_or((0, 0), |one| (one.queue.len() as u64, one.lagged))
    }

    /// Queues a change for all subscribers that it concerns. Returns how many older changes were dropped for it.
    pub(super) fn publish(&mut self, published: PublishedChange) -> u64 {
        if !self.is_on {
            return 0;
        }
        let published = Arc::new(published);
        let lost = self.subscriptions.values_mut().map(|subscription| subscription.push(&published, self.buffer)).sum();
        self.latest.push_back(published);
        while self.latest.len() > self.buffer as usize {
            if let Some(oldest) = self.latest.pop_front() {
                self.recorded_from = oldest.position.next();
            }
        }
        lost
    }

    /// Notes that the replica has installed a snapshot; the next change will be at `to`. Subscribers that may have
    /// missed changes get a [`Queued::Resync`] instead of their queued changes.
    pub(super) fn jump(&mut self, to: ChangePosition) {
        self.latest.clear();
        self.recorded_from = to;
        for subscription in self.subscriptions.values_mut() {
            // In a store with a primary, the snapshot can also undo changes that were never decided.
            subscription.queue.clear();
            subscription.lagged = 0;
            if subscription.resync.is_some() || subscription.after.is_none_or(|after| to.is_beyond(after)) {
                subscription.resync = Some(to.slot);
            }
        }
    }
}

impl SubscriberQueue {
    /// Queues a change if it concerns the subscriber. Returns how many older changes were dropped for it.
    fn push(&mut self, published: &Arc<PublishedChange>, buffer: u32) -> u64 {
        let is_new = self.after.is_none_or(|after| published.position > after);
        if !is_new || !published.change.is_about(&self.prefix) {
            return 0;
        }
        self.queue.push_back(published.clone());
        let mut lost = 0;
        while self.queue.len() > buffer as usize {
            self.queue.pop_front();
            lost += 1;
        }
        self.lagged += lost;
        lost
    }
}
