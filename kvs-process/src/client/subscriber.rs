//! The client side of subscriptions to changes.

use alloc::collections::VecDeque;
use alloc::sync::Arc;
use alloc::vec::Vec;

use serde::Serialize;

use super::{Client, ClientTimer};
use crate::message::subscriptions::{Message, Notice, NoticeNumber, Noticed, Watch};
use crate::model::{ChangePosition, Key, Queued};
use crate::process::{Context, NodeId};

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

impl Client {
    /// Returns the client's subscriptions.
    pub fn subscriptions(&self) -> &[Subscription] {
        &self.subscriptions
    }

    pub(super) fn on_watch(&mut self, watch: &Watch, cx: &mut Context<'_, Client>) {
        let is_it = |one: &Subscription| one.server == watch.server && one.prefix == watch.prefix;
        let known = self.subscriptions.iter().any(is_it);
        if watch.is_on && !known {
            self.subscriptions_made += 1;
            let (server, prefix) = (watch.server, watch.prefix.clone());
            let id = self.subscriptions_made;
            let new =
                Subscription { id, server, prefix, after: None, heard: NoticeNumber::NONE, latest: VecDeque::new() };
            cx.send_common(server, new.ask());
            cx.set_timer(ClientTimer::Renew, self.options.retry_after);
            self.subscriptions.push(new);
        } else if !watch.is_on {
            for one in self.subscriptions.iter().filter(|one| is_it(one)) {
                cx.send_common(one.server, Message::Unsubscribe { id: one.id });
            }
            self.subscriptions.retain(|one| !is_it(one));
        }
    }

    pub(super) fn on_subscription(&mut self, from: NodeId, message: &Message, cx: &mut Context<'_, Client>) {
        let Message::Notify { id, number, notice } = message else { return };
        let Some(one) = self.subscriptions.iter_mut().find(|one| one.id == *id && one.server == from) else {
            cx.send_common(from, Message::Unsubscribe { id: *id });
            return;
        };
        if *number <= one.heard {
            return;
        }
        one.heard = *number;
        if one.learn(notice) {
            let (prefix, notice) = (one.prefix.clone(), notice.clone());
            let noticed = Noticed { id: *id, server: from, prefix, notice };
            cx.send_common(NodeId::OUTSIDE, super::Message::Noticed(Arc::new(noticed)));
        }
        cx.send_common(from, one.ask());
    }

    /// Repeats all subscriptions, with the last notice received: a message may have been lost, or a replica may have
    /// lost them in a crash.
    pub(super) fn on_renew(&mut self, cx: &mut Context<'_, Client>) {
        let asks: Vec<(NodeId, Message)> = self.subscriptions.iter().map(|one| (one.server, one.ask())).collect();
        if !asks.is_empty() {
            cx.set_timer(ClientTimer::Renew, self.options.retry_after);
        }
        for (server, ask) in asks {
            cx.send_common(server, ask);
        }
    }
}
