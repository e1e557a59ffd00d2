//! View changes: sending handoffs, waiting for them, and forwarding gossip that reaches the wrong shard.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::message::sharding::Parcel;
use kvs_process::model::Key;
use kvs_process::process::{Event, NodeId, StoreContext};
use kvs_process::routing::view::{ShardName, ShardView};
use kvs_process::store::component::sharding::HandoffEnds;
use kvs_process::time::Span;

use super::{
    Cx, Forwarded, GAVE_AWAY, HANDED_OVER, HostState, INSTALLED, Message, Ownership, RESEND, STRAY, Sharding, TRIES,
    Timer, digest,
};
use crate::gossip;
use crate::storage::Entries;

impl Sharding {
    /// Handles an event. If another server has refused a request that this server forwarded, returns the request, to be
    /// handled again.
    pub fn step(
        &mut self,
        event: Event<Message, Timer>,
        host: &mut HostState<'_>,
        cx: &mut Cx<'_>,
    ) -> Option<Forwarded> {
        let mut refused = None;
        match event {
            Event::Boot => {
                self.limit_gossip(host);
                self.send_handoffs(true, host, cx);
                return None;
            }
            Event::Timer(Timer::Handoff) => {
                self.send_handoffs(true, host, cx);
                return None;
            }
            Event::Timer(Timer::DepCheck) => return None,
            Event::Receive { from, message } => match message {
                Message::View { views } => self.on_views(from, &views, host, cx),
                Message::ViewRequest { epoch } => self.on_view_request(from, epoch, cx),
                Message::Handoff { epoch, shard, parcels } => {
                    self.on_handoff(from, epoch, shard.as_ref(), &parcels, host, cx);
                }
                Message::HandoffAck { epoch, digest } => self.on_handoff_ack(from, epoch, digest, host, cx),
                Message::HandoffRequest { epoch } => self.on_handoff_request(from, epoch, cx),
                Message::Lost { shard, until } => self.on_lost(&shard, until, host),
                Message::WrongShard { id, epoch, hint } => {
                    refused = self.on_wrong_shard(from, id, epoch, &hint, host, cx);
                }
                // The server handles forwarded requests and dependency checks itself.
                Message::Proxy(_) | Message::DepCheck | Message::DepReply(_) => {}
            },
        }
        self.advance(host, cx);
        refused
    }

    fn limit_gossip(&self, host: &mut HostState<'_>) {
        if let Some(gossip) = &mut host.gossip {
            gossip.meet(self.members(), self.me);
        }
    }

    fn on_views(&mut self, from: NodeId, views: &[Arc<ShardView>], host: &mut HostState<'_>, cx: &mut Cx<'_>) {
        if self.learn_views(views) {
            host.is_changed = true;
        } else if let Some(last) = views.last() {
            self.ask_if_newer(from, last.epoch, cx);
        }
    }

    fn on_view_request(&self, from: NodeId, epoch: u32, cx: &mut Cx<'_>) {
        let views = self.known.iter().map(|map| map.view()).filter(|view| view.epoch > epoch).cloned().collect();
        cx.send_common(from, Message::View { views });
        self.ask_if_newer(from, epoch, cx);
    }

    /// Enters the following views one by one, until the current view has unfinished handoffs.
    fn advance(&mut self, host: &mut HostState<'_>, cx: &mut Cx<'_>) {
        while let Some(next) = self.map_of(self.epoch() + 1).cloned()
            && self.is_settled()
        {
            cx.mark(INSTALLED, u64::from(next.view().epoch));
            self.enter(next, host);
            self.limit_gossip(host);
            host.is_changed = true;
            // Don't ask for handoffs yet: the old owners send them by themselves.
            self.send_handoffs(false, host, cx);
        }
    }

    /// Sends the unacknowledged handoffs and, if `is_late`, asks for the missing ones. Repeats this until there are
    /// none.
    fn send_handoffs(&mut self, is_late: bool, host: &mut HostState<'_>, cx: &mut Cx<'_>) {
        let epoch = self.epoch();
        let mut has_given_up = false;
        let receivers = self.unacknowledged.keys().copied().filter(|node| !self.is_gone(*node));
        for node in receivers.collect::<Vec<NodeId>>() {
            let tries = self.unacknowledged.entry(node).or_insert(0);
            *tries += 1;
            if self.options.handoff == HandoffEnds::AfterRetries && *tries > TRIES {
                self.unacknowledged.remove(&node);
                has_given_up = true;
                continue;
            }
            // Wait for the disk: after a crash, this server must not serve the keys that it has handed over.
            cx.durably().send_common(node, self.handoff_to(node));
        }
        if is_late && let Some(before) = self.before() {
            let givers = before.view().shards.iter().filter(|shard| self.waiting_for.contains(&shard.name));
            for node in givers.flat_map(|shard| shard.nodes.iter()).filter(|node| **node != self.me) {
                cx.send_common(*node, Message::HandoffRequest { epoch });
            }
        }
        let is_done = self.waiting_for.is_empty() && self.unacknowledged.keys().all(|node| self.is_gone(*node));
        if !is_done {
            cx.set_timer(Timer::Handoff, RESEND);
        }
        if has_given_up {
            if self.drop_handed_over() {
                cx.mark(GAVE_AWAY, u64::from(epoch));
            }
            self.advance(host, cx);
        }
    }

    fn on_handoff(
        &mut self,
        from: NodeId,
        epoch: u32,
        shard: Option<&ShardName>,
        parcels: &[(Key, Parcel)],
        host: &mut HostState<'_>,
        cx: &mut Cx<'_>,
    ) {
        let mine = self.epoch();
        if epoch > mine {
            // The sender will resend the handoff. By then this server may have entered that view.
            self.ask_if_newer(from, epoch, cx);
            return;
        }
        let is_awaited = epoch == mine && shard.is_some_and(|shard| self.waiting_for.contains(shard));
        // Values that can't be merged are accepted only once: a late or repeated handoff would overwrite newer writes.
        if self.merges || is_awaited {
            self.take_over(parcels, host, cx);
        }
        if is_awaited && let Some(shard) = shard {
            self.waiting_for.remove(shard);
        }
        host.is_changed |= is_awaited || !parcels.is_empty();
        cx.durably().send_common(from, Message::HandoffAck { epoch, digest: digest(parcels) });
    }

    /// Stores the received keys that this server owns, and forwards the others to their owners.
    fn take_over(&mut self, parcels: &[(Key, Parcel)], host: &mut HostState<'_>, cx: &mut Cx<'_>) {
        let mut has_strays = false;
        for (key, parcel) in parcels {
            if self.ownership(key) == Ownership::Elsewhere {
                self.leaving.unpack(key, parcel);
                self.mark_receivers(key);
                has_strays = true;
                continue;
            }
            match (parcel, &mut *host.entries, &mut host.gossip) {
                // The other servers of this shard learn of the value by gossip.
                (Parcel::Stored(value), Entries::Lattice(store), Some(gossip)) => {
                    if let Some(value) = store.decoded(value) {
                        gossip.merge(&[gossip::Item::of(key, &gossip.renewed(value, cx))], store, cx);
                    }
                }
                (parcel, entries, _) => {
                    entries.unpack(key, parcel);
                }
            }
        }
        if has_strays {
            cx.set_timer(Timer::Handoff, Span::ZERO);
        }
    }

    fn on_handoff_ack(
        &mut self,
        from: NodeId,
        epoch: u32,
        acknowledged: u64,
        host: &mut HostState<'_>,
        cx: &mut Cx<'_>,
    ) {
        // The acknowledgment does not cover keys that were added after the handoff was sent.
        let is_all = || acknowledged == digest(&self.parcels_for(from));
        let is_owed = self.unacknowledged.contains_key(&from) && !self.is_gone(from);
        if epoch != self.epoch() || !is_owed || !is_all() {
            return;
        }
        self.unacknowledged.remove(&from);
        if self.drop_handed_over() {
            cx.mark(HANDED_OVER, u64::from(epoch));
            host.is_changed = true;
        }
    }

    fn on_handoff_request(&self, from: NodeId, epoch: u32, cx: &mut Cx<'_>) {
        let mine = self.epoch();
        self.ask_if_newer(from, epoch, cx);
        if self.is_gone(from) {
            return;
        }
        if epoch == mine {
            cx.durably().send_common(from, self.handoff_to(from));
        } else if epoch < mine {
            // This server has left that view, so the receiving shard has the keys. An empty handoff lets `from`
            // continue.
            let before = self.map_of(epoch.saturating_sub(1));
            let shard = before.and_then(|map| map.view().shard_of(self.me)).map(|shard| shard.name.clone());
            cx.durably().send_common(from, Message::Handoff { epoch, shard, parcels: Arc::default() });
        }
    }

    fn on_lost(&mut self, shard: &ShardName, until: u32, host: &mut HostState<'_>) {
        let known = self.lost.entry(shard.clone()).or_default();
        *known = until.max(*known);
        if self.before().is_some_and(|before| before.view().epoch <= until) {
            self.waiting_for.remove(shard);
        }
        host.is_changed = true;
    }

    /// Removes other shards' keys from a gossip message and forwards them to their owners.
    pub fn sort_gossip(&mut self, from: NodeId, message: gossip::Message, cx: &mut Cx<'_>) -> Option<gossip::Message> {
        if !self.options.fencing {
            return Some(message);
        }
        let is_member = self.members().contains(&from);
        let is_mine = |item: &gossip::Item| self.map.owns(self.me, &item.id.key);
        if is_member && message.items().iter().all(is_mine) {
            return Some(message);
        }
        let (mine, mut others): (Vec<gossip::Item>, Vec<_>) = message.items().iter().cloned().partition(is_mine);
        // Unlike mail, rumors repeat. Forwarding each would keep this server from ever entering the next view.
        if self.newest().view().epoch > self.epoch() && !matches!(message, gossip::Message::Mail { .. }) {
            others.clear();
        }
        for item in &others {
            self.leaving.unpack(&item.id.key, &Parcel::Stored(item.value.clone()));
            self.mark_receivers(&item.id.key);
        }
        if !others.is_empty() {
            cx.mark(STRAY, others.len() as u64);
            cx.set_timer(Timer::Handoff, Span::ZERO);
        }
        // Rumors and anti-entropy make sense only within a shard. From other servers, only the values are accepted.
        let items: Arc<[gossip::Item]> = mine.into();
        if is_member {
            Some(message.with_items(items))
        } else {
            (!items.is_empty()).then_some(gossip::Message::Mail { items })
        }
    }

    /// Asks a node for newer views if it has mentioned an unknown epoch. (The user can't answer.)
    pub(super) fn ask_if_newer(&self, node: NodeId, epoch: u32, cx: &mut Cx<'_>) {
        let newest = self.newest().view().epoch;
        if epoch > newest && node != NodeId::OUTSIDE {
            cx.send_common(node, Message::ViewRequest { epoch: newest });
        }
    }
}
