//! The client side of subscriptions to changes.

use alloc::collections::VecDeque;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::client::{ClientLibrary, ClientNode, ClientTimer, Connection};
use kvs_process::message;
use kvs_process::message::{Notice, Noticed, Watch};
use kvs_process::model::{ChangePosition, Key, Queued};
use kvs_process::process::{Context, NodeId};
use kvs_process::time::Span;
use serde::Serialize;

use super::{Message, NoticeNumber};

/// The name of the timer with which a client repeats its subscriptions.
pub(crate) const RENEW: &str = "Renew";
const RENEW_TIMER: ClientTimer = ClientTimer::Library { name: RENEW, words: "renews its subscription" };

/// The client library that keeps a user's subscriptions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Subscriber {
    subscriptions: Vec<Subscription>,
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
            self.on_watch(watch, connection.options().retry_after, cx);
        } else if let Some(message) = message.to_library() {
            self.on_notify(from, &message, cx);
        }
    }

    /// Repeats all subscriptions, with the last notice received: a message may have been lost, or a replica may have
    /// lost them in a crash.
    fn on_timer(&mut self, _name: &str, connection: &mut Connection, cx: &mut Context<'_, ClientNode>) {
        if !self.subscriptions.is_empty() {
            cx.set_timer(RENEW_TIMER, connection.options().retry_after);
        }
        for subscription in &self.subscriptions {
            cx.send(subscription.server, subscription.ask().into());
        }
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
    heard: NoticeNumber,
    /// The latest notices, oldest first.
    pub latest: VecDeque<Notice>,
}

impl Subscription {
    const LATEST_MAX: usize = 6;

    fn ask(&self) -> Message {
        Message::Subscribe { id: self.id, prefix: self.prefix.clone(), after: self.after, heard: self.heard }
    }

    /// Handles the next notice. Returns false for a change that the client already knows: a replica may send it again
    /// after a crash.
    fn learn(&mut self, notice: &Notice) -> bool {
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

impl Subscriber {
    /// Returns the client's subscriptions.
    pub fn subscriptions(&self) -> &[Subscription] {
        &self.subscriptions
    }

    fn on_watch(&mut self, watch: &Watch, renew_after: Span, cx: &mut Context<'_, ClientNode>) {
        let is_watched = |one: &Subscription| one.server == watch.server && one.prefix == watch.prefix;
        let known = self.subscriptions.iter().any(is_watched);
        if watch.is_on && !known {
            self.subscriptions_made += 1;
            let (server, prefix) = (watch.server, watch.prefix.clone());
            let id = self.subscriptions_made;
            let new =
                Subscription { id, server, prefix, after: None, heard: NoticeNumber::NONE, latest: VecDeque::new() };
            cx.send(server, new.ask().into());
            cx.set_timer(RENEW_TIMER, renew_after);
            self.subscriptions.push(new);
        } else if !watch.is_on {
            for one in self.subscriptions.iter().filter(|one| is_watched(one)) {
                cx.send(one.server, Message::Unsubscribe { id: one.id }.into());
            }
            self.subscriptions.retain(|one| !is_watched(one));
        }
    }

    fn on_notify(&mut self, from: NodeId, message: &Message, cx: &mut Context<'_, ClientNode>) {
        let Message::Notify { id, number, notice } = message else { return };
        let Some(one) = self.subscriptions.iter_mut().find(|one| one.id == *id && one.server == from) else {
            cx.send(from, Message::Unsubscribe { id: *id }.into());
            return;
        };
        if *number <= one.heard {
            return;
        }
        one.heard = *number;
        if one.learn(notice) {
            let (prefix, notice) = (one.prefix.clone(), notice.clone());
            let noticed = Noticed { id: *id, server: from, prefix, notice };
            cx.send(NodeId::OUTSIDE, message::Message::Noticed(Arc::new(noticed)));
        }
        cx.send(from, one.ask().into());
    }
}
