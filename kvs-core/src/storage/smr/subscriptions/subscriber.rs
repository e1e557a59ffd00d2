//! The client's side of subscriptions to changes.
//!
//! The user starts and stops a subscription with a [`Watch`] message. The [`Subscriber`] then subscribes at the
//! replica, acknowledges each notice by subscribing again, filters out duplicates, and passes the rest on to the user.

use alloc::collections::VecDeque;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::client::{ClientLibrary, ClientNode, ClientTimer, Connection};
use kvs_process::message;
use kvs_process::message::{Notice, NoticeReport, Watch};
use kvs_process::model::{ChangePosition, Key, Queued};
use kvs_process::process::{Context, NodeId};
use kvs_process::time::Span;
use serde::Serialize;

use super::{Message, NoticeNumber};

/// The name of the timer with which a client repeats its subscriptions.
pub(crate) const RENEW: &str = "Renew";
const RENEW_TIMER: ClientTimer = ClientTimer::Library {
    name: RENEW,
    words: "renews its subscription",
};

/// The client library that keeps a user's subscriptions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Subscriber {
    subscriptions: Vec<Subscription>,
    /// The number of subscriptions so far, which is also the last ID used.
    subscriptions_made: u32,
}

impl ClientLibrary for Subscriber {
    fn on_message(
        &mut self,
        from: NodeId,
        message: &message::Message,
        connection: &mut Connection,
        cx: &mut Context<'_, ClientNode>,
    ) {
        if let message::Message::Watch(watch) = message {
            if watch.is_on {
                self.subscribe(watch, connection.options().retry_after, cx);
            } else {
                self.unsubscribe(watch, cx);
            }
        } else if let Some(message) = message.to_library() {
            self.on_notify(from, &message, cx);
        }
    }

    /// Sends `Subscribe` again for each subscription, in case a message was lost or the replica forgot the subscription
    /// in a crash.
    fn on_timer(&mut self, _name: &str, connection: &mut Connection, cx: &mut Context<'_, ClientNode>) {
        if !self.subscriptions.is_empty() {
            cx.set_timer(RENEW_TIMER, connection.options().retry_after);
        }
        for subscription in &self.subscriptions {
            cx.send(subscription.server, subscription.subscribe_message().into());
        }
    }
}

impl Subscriber {
    /// Returns the client's subscriptions.
    pub fn subscriptions(&self) -> &[Subscription] {
        &self.subscriptions
    }

    fn subscribe(&mut self, watch: &Watch, renew_after: Span, cx: &mut Context<'_, ClientNode>) {
        if self.position(watch).is_some() {
            return;
        }

        self.subscriptions_made += 1;
        let subscription = Subscription {
            id: self.subscriptions_made,
            server: watch.server,
            prefix: watch.prefix.clone(),
            after: None,
            last_received: NoticeNumber::NONE,
            latest: VecDeque::new(),
        };
        cx.send(subscription.server, subscription.subscribe_message().into());
        cx.set_timer(RENEW_TIMER, renew_after);
        self.subscriptions.push(subscription);
    }

    fn unsubscribe(&mut self, watch: &Watch, cx: &mut Context<'_, ClientNode>) {
        let Some(index) = self.position(watch) else { return };
        let subscription = self.subscriptions.remove(index);
        cx.send(subscription.server, Message::Unsubscribe { id: subscription.id }.into());
    }

    fn position(&self, watch: &Watch) -> Option<usize> {
        self.subscriptions
            .iter()
            .position(|subscription| subscription.server == watch.server && subscription.prefix == watch.prefix)
    }

    fn on_notify(&mut self, from: NodeId, message: &Message, cx: &mut Context<'_, ClientNode>) {
        let Message::Notify { id, number, notice } = message else {
            return;
        };
        let Some(subscription) = self
            .subscriptions
            .iter_mut()
            .find(|subscription| subscription.id == *id && subscription.server == from)
        else {
            // The replica still has a subscription that this client has dropped, so ask it to stop.
            cx.send(from, Message::Unsubscribe { id: *id }.into());
            return;
        };
        // Ignore a duplicate notice. If our acknowledgment was lost, the renewal timer will send it again.
        if *number <= subscription.last_received {
            return;
        }

        subscription.last_received = *number;
        let is_new = subscription.record(notice);
        if is_new {
            let report = NoticeReport {
                id: *id,
                server: from,
                prefix: subscription.prefix.clone(),
                notice: notice.clone(),
            };
            cx.send(NodeId::OUTSIDE, message::Message::Noticed(Arc::new(report)));
        }
        cx.send(from, subscription.subscribe_message().into());
    }
}

/// A subscription of a client, and the notices received for it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Subscription {
    /// The subscription's ID, which the client never reuses.
    id: u32,
    /// The replica that sends the notices.
    pub server: NodeId,
    /// The prefix of the watched keys; empty for all keys.
    pub prefix: Key,
    /// The position of the last change that the client knows.
    pub after: Option<ChangePosition>,
    /// The number of the last notice received.
    last_received: NoticeNumber,
    /// The latest notices, oldest first.
    pub latest: VecDeque<Notice>,
}

impl Subscription {
    /// How many notices are kept in `latest`, for display.
    const LATEST_MAX: usize = 6;

    /// Returns the message that starts or renews the subscription, and acknowledges the last notice.
    fn subscribe_message(&self) -> Message {
        Message::Subscribe {
            id: self.id,
            prefix: self.prefix.clone(),
            after: self.after,
            heard: self.last_received,
        }
    }

    /// Handles the next notice. Returns false for a change that the client already knows: a replica may send it again
    /// after a crash.
    fn record(&mut self, notice: &Notice) -> bool {
        match notice {
            Notice::Queued(Queued::Change(published)) if self.after >= Some(published.position) => return false,
            Notice::Queued(Queued::Change(published)) => self.after = Some(published.position),
            // After a resync the client reads the keys again, so it knows everything up to the start of that slot.
            Notice::Queued(Queued::Resync { slot }) => {
                self.after = self.after.max(Some(ChangePosition { slot: *slot, i: 0 }));
            }
            Notice::Subscribed | Notice::Queued(Queued::Lagged { .. }) => {}
        }

        self.latest.push_back(notice.clone());
        if self.latest.len() > Self::LATEST_MAX {
            self.latest.pop_front();
        }
        true
    }
}
