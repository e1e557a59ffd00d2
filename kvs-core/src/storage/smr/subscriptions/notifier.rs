//! The replica's side of subscriptions to changes.
//!
//! The store queues the changes for each subscription. The [`Notifier`] sends them to the client, one notice at a time.
//! A client's `Subscribe` message serves both to subscribe and to acknowledge: it has the number of the last notice
//! received, from which the notifier decides whether to resend or to move on.

use alloc::vec::Vec;

use kvs_process::message::Notice;
use kvs_process::model::{ChangePosition, Key, Queued, SubscriptionId};
use kvs_process::process::{Context, NodeId, Protocol, StoreContext};
use kvs_process::status::SubscriberStatus;
use serde::Serialize;

use super::{Message, NoticeNumber};
use crate::storage::smr::KVStoreSMR;

/// Notifies the subscribers of one replica.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub(crate) struct Notifier(Vec<Recipient>);

/// A subscription on the replica's side. It is lost in a crash; the client subscribes again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Recipient {
    client: NodeId,
    /// The ID that the client chose for the subscription.
    id: u32,
    prefix: Key,
    /// The subscription's ID in the store's notification bus.
    bus_id: SubscriptionId,
    /// The last change that the client knew when it subscribed.
    after: Option<ChangePosition>,
    /// The number of the last notice sent.
    number: NoticeNumber,
    /// The last notice sent, until the client acknowledges it.
    unacknowledged: Option<Notice>,
}

/// The fields of a [`Message::Subscribe`], with its sender.
struct SubscribeRequest {
    client: NodeId,
    id: u32,
    prefix: Key,
    after: Option<ChangePosition>,
    /// The number of the last notice that the client has received.
    acknowledged: NoticeNumber,
}

impl Notifier {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = SubscriberStatus<'_>> {
        self.0.iter().map(|recipient| SubscriberStatus {
            client: recipient.client,
            prefix: &recipient.prefix,
            id: recipient.bus_id,
            is_unacknowledged: recipient.unacknowledged.is_some(),
        })
    }

    pub(crate) fn on_message(
        &mut self,
        from: NodeId,
        message: Message,
        store: &mut KVStoreSMR,
        cx: &mut Context<'_, impl Protocol>,
    ) {
        match message {
            Message::Subscribe {
                id,
                prefix,
                after,
                heard,
            } => {
                let request = SubscribeRequest {
                    client: from,
                    id,
                    prefix,
                    after,
                    acknowledged: heard,
                };
                self.on_subscribe(request, store, cx);
            }
            Message::Unsubscribe { id } => {
                if let Some(index) = self.position(from, id) {
                    self.remove(index, store);
                }
            }
            // Only clients receive notices.
            Message::Notify { .. } => {}
        }
    }

    /// Treats the request as an acknowledgment if the subscription exists. Otherwise starts the subscription, or
    /// resumes one that this replica has lost in a crash.
    fn on_subscribe(&mut self, request: SubscribeRequest, store: &mut KVStoreSMR, cx: &mut Context<'_, impl Protocol>) {
        let SubscribeRequest {
            client,
            id,
            prefix,
            after,
            acknowledged,
        } = request;
        let mut last_sent = NoticeNumber {
            incarnation: cx.incarnation(),
            index: 0,
        };

        if let Some(index) = self.position(client, id) {
            let existing = &mut self.0[index];
            // The existing subscription is still good if this replica hasn't crashed since the client's last notice. It
            // is also good if it starts at or after the position that the client now asks for.
            let is_up_to_date = existing.number.incarnation == acknowledged.incarnation || existing.after >= after;
            if is_up_to_date {
                existing.handle_ack(acknowledged, cx);
                return;
            }

            // The existing subscription is stale: it was created by a delayed `Subscribe` from before this replica's
            // crash, and the client has seen more changes since. Replace the subscription, but continue its notice
            // numbers, because one of its notices may still be in flight.
            last_sent = existing.number;
            self.remove(index, store);
        }

        let Some(bus_id) = store.subscribe_to_prefix(prefix.as_str(), after) else {
            return;
        };
        let number = acknowledged.max(last_sent);
        let mut recipient = Recipient {
            client,
            id,
            prefix,
            bus_id,
            after,
            number,
            unacknowledged: None,
        };
        if acknowledged == NoticeNumber::NONE {
            recipient.send(Notice::Subscribed, cx);
        } else if after.is_none()
            && let Some(slot) = store.state().slot
        {
            // The client was subscribed before, but has no position to resume from. It may have missed changes, so it
            // must read the keys again.
            recipient.send(Notice::Queued(Queued::Resync { slot }), cx);
        }
        self.0.push(recipient);
    }

    fn position(&self, client: NodeId, id: u32) -> Option<usize> {
        self.0
            .iter()
            .position(|recipient| recipient.client == client && recipient.id == id)
    }

    fn remove(&mut self, index: usize, store: &mut KVStoreSMR) {
        let recipient = self.0.remove(index);
        store.unsubscribe(recipient.bus_id);
    }

    /// Sends the next notice to each subscriber that has acknowledged the previous one. Changes from the last
    /// `undecided` slots are held back, because they have been executed but may still be undone.
    pub(crate) fn notify(&mut self, store: &mut KVStoreSMR, undecided: u64, cx: &mut Context<'_, impl Protocol>) {
        for recipient in self.0.iter_mut().filter(|recipient| recipient.unacknowledged.is_none()) {
            let next_slot = store.bus().next_slot(recipient.bus_id);
            let has_decided_change = next_slot.is_some_and(|slot| slot + undecided <= store.current_slot());
            if !has_decided_change {
                continue;
            }
            if let Some(delivery) = store.take_notification(recipient.bus_id) {
                recipient.send(Notice::Queued(delivery), cx);
            }
        }
    }
}

impl Recipient {
    /// Handles an acknowledgment: allows the next notice, or resends the last one if the client has not received it.
    fn handle_ack(&mut self, acknowledged: NoticeNumber, cx: &mut Context<'_, impl Protocol>) {
        if self.number <= acknowledged {
            self.unacknowledged = None;
        } else if let Some(notice) = self.unacknowledged.clone() {
            cx.durably().send_common(self.client, self.notify_message(notice));
        }
    }

    fn send(&mut self, notice: Notice, cx: &mut Context<'_, impl Protocol>) {
        self.number.index = self.number.index.saturating_add(1);
        self.unacknowledged = Some(notice.clone());
        // Wait for the disk: a crash must not undo the change that the notice reports.
        cx.durably().send_common(self.client, self.notify_message(notice));
    }

    fn notify_message(&self, notice: Notice) -> Message {
        Message::Notify {
            id: self.id,
            number: self.number,
            notice,
        }
    }
}
