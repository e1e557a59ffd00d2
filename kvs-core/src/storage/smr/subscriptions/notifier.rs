//! The replica's side of subscriptions to changes.

use alloc::vec::Vec;

use kvs_process::message::Notice;
use kvs_process::model::{ChangePosition, Key, Queued, SubscriptionId};
use kvs_process::process::{Context, NodeId, Protocol, StoreContext};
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
    id: u32,
    prefix: Key,
    /// The subscription's ID in the store's notification bus.
    subscription: SubscriptionId,
    /// The last change that the client knew when it subscribed.
    after: Option<ChangePosition>,
    /// The number of the last notice sent.
    number: NoticeNumber,
    /// The last notice sent, until the client acknowledges it.
    unheard: Option<Notice>,
}

impl Notifier {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the subscriptions: the client, the key prefix, the ID, and whether the last notice is still
    /// unacknowledged.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (NodeId, &Key, SubscriptionId, bool)> {
        self.0.iter().map(|one| (one.client, &one.prefix, one.subscription, one.unheard.is_some()))
    }

    pub(crate) fn on_message(
        &mut self,
        from: NodeId,
        message: Message,
        store: &mut KVStoreSMR,
        cx: &mut Context<'_, impl Protocol>,
    ) {
        let named = |id: u32| move |one: &Recipient| one.client == from && one.id == id;
        match message {
            Message::Subscribe { id, prefix, after, heard } => {
                let mut said = NoticeNumber { incarnation: cx.incarnation(), index: 0 };
                if let Some(index) = self.0.iter().position(named(id)) {
                    let known = &mut self.0[index];
                    if known.number.incarnation == heard.incarnation || known.after >= after {
                        known.handle_ack(heard, cx);
                        return;
                    }
                    // The known subscription comes from a message that was delayed until after this replica's crash;
                    // the client has seen more since. Replace it, but don't reuse its notice numbers: a notice sent for
                    // it may still arrive.
                    said = known.number;
                    store.unsubscribe(known.subscription);
                    self.0.remove(index);
                }
                let Some(subscription) = store.subscribe_to_prefix(prefix.as_str(), after) else { return };
                let first = match (heard, after, store.state().slot) {
                    (NoticeNumber::NONE, _, _) => Some(Notice::Subscribed),
                    // The client had subscribed but received no change yet. It may have missed some, so it must read
                    // the keys again.
                    (_, None, Some(slot)) => Some(Notice::Queued(Queued::Resync { slot })),
                    _ => None,
                };
                let number = heard.max(said);
                let mut new = Recipient { client: from, id, prefix, subscription, after, number, unheard: None };
                if let Some(notice) = first {
                    new.send(notice, cx);
                }
                self.0.push(new);
            }
            Message::Unsubscribe { id } => {
                for one in self.0.iter().filter(|one| named(id)(one)) {
                    store.unsubscribe(one.subscription);
                }
                self.0.retain(|one| !named(id)(one));
            }
            // A message for clients.
            Message::Notify { .. } => {}
        }
    }

    /// Sends the next notice to each subscriber that has acknowledged the last one, unless it is about one of the last
    /// `undecided` slots.
    pub(crate) fn notify(&mut self, store: &mut KVStoreSMR, undecided: u64, cx: &mut Context<'_, impl Protocol>) {
        for one in self.0.iter_mut().filter(|one| one.unheard.is_none()) {
            if let Some(slot) = store.bus().next_slot(one.subscription)
                && slot + undecided <= store.current_slot()
                && let Some(delivery) = store.take_notification(one.subscription)
            {
                one.send(Notice::Queued(delivery), cx);
            }
        }
    }
}

impl Recipient {
    /// Handles an acknowledgment: allows the next notice, or resends the last one if the client has not received it.
    fn handle_ack(&mut self, heard: NoticeNumber, cx: &mut Context<'_, impl Protocol>) {
        if self.number <= heard {
            self.unheard = None;
        } else if let Some(notice) = self.unheard.clone() {
            cx.durably().send_common(self.client, Message::Notify { id: self.id, number: self.number, notice });
        }
    }

    fn send(&mut self, notice: Notice, cx: &mut Context<'_, impl Protocol>) {
        self.number.index = self.number.index.saturating_add(1);
        self.unheard = Some(notice.clone());
        // Wait for the disk: a crash must not undo the change that the notice reports.
        cx.durably().send_common(self.client, Message::Notify { id: self.id, number: self.number, notice });
    }
}
