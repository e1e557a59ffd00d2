//! Handoffs: how keys get to their new owners after the shard map has changed.
//!
//! A server keeps the keys that it no longer owns in `leaving`. It resends them to each new owner until that server
//! acknowledges them, and deletes a key once all its owners have it. *Stray* keys, which reach the wrong shard in a
//! late handoff or in gossip, are passed on in the same way.
//!
//! This file adds both sides of a handoff to [`Sharding`]. The [parent module](super) explains views and epochs.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::to_bytes;
use kvs_process::message::sharding::{Message, Parcel, RESEND_INTERVAL, Timer};
use kvs_process::model::Key;
use kvs_process::process::{NodeId, StoreContext};
use kvs_process::routing::view::ShardName;
use kvs_process::time::Span;
use xxhash_rust::xxh64::xxh64;

use super::{Cx, HANDED_OVER, HostState, Ownership, STRAY, Sharding};
use crate::gossip;
use crate::storage::Entries;

/// What a server does about handoffs that it has not received yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MissingHandoffs {
    /// Wait for the old owners to send them.
    Await,
    /// Ask the old owners for them.
    Request,
}

impl Sharding {
    /// Sends the unacknowledged handoffs, and sets the retry timer if any handoff to or from this server is unfinished.
    pub(super) fn send_handoffs(&self, missing: MissingHandoffs, cx: &mut Cx<'_>) {
        for node in self.unacknowledged.iter().filter(|node| !self.is_in_lost_shard(**node)) {
            // Wait for the disk: after a crash, this server must not serve the keys that it has handed over.
            cx.durably().send_common(*node, self.handoff_to(*node));
        }
        if missing == MissingHandoffs::Request {
            self.request_missing_handoffs(cx);
        }

        let is_done =
            self.waiting_for.is_empty() && self.unacknowledged.iter().all(|node| self.is_in_lost_shard(*node));
        if !is_done {
            cx.set_timer(Timer::Handoff, RESEND_INTERVAL);
        }
    }

    fn request_missing_handoffs(&self, cx: &mut Cx<'_>) {
        let Some(before) = self.previous_map() else { return };
        let old_owners = before
            .view()
            .shards
            .iter()
            .filter(|shard| self.waiting_for.contains(&shard.name) && !self.is_lost_source(&shard.name));
        let mut senders = self.possible_holders();
        senders.extend(old_owners.flat_map(|shard| shard.nodes.iter().copied()));
        for node in &senders {
            cx.send_common(*node, Message::HandoffRequest { epoch: self.epoch() });
        }
    }

    /// Stores and acknowledges the keys of a handoff. `shard` is the sender's shard in the view before `epoch`.
    pub(super) fn on_handoff(
        &mut self,
        from: NodeId,
        epoch: u32,
        shard: Option<&ShardName>,
        parcels: &[(Key, Parcel)],
        host: &mut HostState<'_>,
        cx: &mut Cx<'_>,
    ) {
        if epoch > self.epoch() {
            // This server hasn't reached the handoff's epoch yet, so ignore the keys for now. The sender will resend
            // them.
            self.ask_if_newer(from, epoch, cx);
            return;
        }

        let is_awaited = epoch == self.epoch() && shard.is_some_and(|shard| self.waiting_for.contains(shard));
        if self.can_merge {
            self.take_over(parcels, host, cx);
        } else if epoch == self.epoch() {
            // A late or repeated handoff must not overwrite the newer writes of a key that is already being served.
            let is_missing = |(key, _): &&(Key, Parcel)| self.ownership(key) == Ownership::Incoming;
            let missing: Vec<_> = parcels.iter().filter(is_missing).cloned().collect();
            self.take_over(&missing, host, cx);
        }
        if epoch == self.epoch() && self.waits_for_lost_source() {
            self.heard_from.insert(from);
        }
        if is_awaited
            && let Some(shard) = shard
            && !self.is_lost_source(shard)
        {
            self.waiting_for.remove(shard);
        }
        host.needs_checkpoint |= is_awaited || !parcels.is_empty();

        let digest = digest(parcels);
        // Wait for the disk, because the acknowledgment allows the sender to delete its copy.
        cx.durably().send_common(from, Message::HandoffAck { epoch, digest });
    }

    /// Stores the received keys that this server owns, and forwards the others to their owners.
    fn take_over(&mut self, parcels: &[(Key, Parcel)], host: &mut HostState<'_>, cx: &mut Cx<'_>) {
        let mut has_strays = false;
        for (key, parcel) in parcels {
            if self.ownership(key) == Ownership::Elsewhere {
                self.leaving.unpack(key, parcel);
                self.queue_handoff(key);
                has_strays = true;
                continue;
            }

            if let Parcel::Stored(value) = parcel
                && let Entries::Lattice(store) = host.entries
                && let Some(gossip) = &mut host.gossip
            {
                // Merge through gossip, so that the other servers of this shard learn of the value, too.
                let Some(value) = store.decoded(value) else { continue };
                let value = gossip.renew_certificate(value, cx);
                gossip.merge(&[gossip::Item::new(key, &value)], store, cx);
            } else {
                host.entries.unpack(key, parcel);
            }
        }
        if has_strays {
            cx.set_timer(Timer::Handoff, Span::ZERO);
        }
    }

    /// Handles an acknowledgment, and deletes the keys that all their owners now have.
    pub(super) fn on_handoff_ack(
        &mut self,
        from: NodeId,
        epoch: u32,
        acknowledged_digest: u64,
        host: &mut HostState<'_>,
        cx: &mut Cx<'_>,
    ) {
        let is_expected = self.unacknowledged.contains(&from) && !self.is_in_lost_shard(from);
        if epoch != self.epoch() || !is_expected {
            return;
        }
        // A different digest means that keys were added or changed after the handoff was sent. Ignore the
        // acknowledgment, so that the handoff is sent again.
        if acknowledged_digest != digest(&self.parcels_for(from)) {
            return;
        }

        self.unacknowledged.remove(&from);
        let has_dropped = self.drop_handed_over();
        if has_dropped {
            cx.mark(HANDED_OVER, u64::from(epoch));
            host.needs_checkpoint = true;
        }
    }

    /// Answers a server that still waits for its handoff of `epoch`.
    pub(super) fn on_handoff_request(&self, from: NodeId, epoch: u32, cx: &mut Cx<'_>) {
        self.ask_if_newer(from, epoch, cx);
        if self.is_in_lost_shard(from) {
            return;
        }
        if epoch == self.epoch() {
            cx.durably().send_common(from, self.handoff_to(from));
        } else if epoch < self.epoch() {
            // This server has moved on to a later epoch, so it has already finished its handoff to the requester's
            // shard. Send an empty handoff, so that the requester stops waiting.
            let before = self.map_of(epoch.saturating_sub(1));
            let shard = before
                .and_then(|map| map.view().shard_of(self.me))
                .map(|shard| shard.name.clone());
            let parcels = Arc::default();
            cx.durably()
                .send_common(from, Message::Handoff { epoch, shard, parcels });
        }
    }

    /// Removes other shards' keys from a gossip message and forwards them to their owners. Returns the rest of the
    /// message, or None if nothing is left for this server.
    pub fn filter_gossip(
        &mut self,
        from: NodeId,
        message: gossip::Message,
        cx: &mut Cx<'_>,
    ) -> Option<gossip::Message> {
        // Fencing is the safety rule that a server only accepts the keys that it owns.
        if !self.options.fencing {
            return Some(message);
        }
        let is_member = self.members().contains(&from);
        let is_mine = |item: &gossip::Item| self.map.owns(self.me, &item.id.key);
        if is_member && message.items().iter().all(is_mine) {
            return Some(message);
        }

        let (mine, strays): (Vec<gossip::Item>, Vec<_>) = message.items().iter().cloned().partition(is_mine);
        // A server can only enter a newer view once its handoffs are done, and forwarding other shards' keys starts new
        // handoffs. So while a newer view is pending, forward only direct mail, which is sent once. Other gossip
        // repeats, and could hold the server back forever.
        let has_pending_view = self.newest_map().view().epoch > self.epoch();
        if !has_pending_view || matches!(message, gossip::Message::Mail { .. }) {
            self.forward_strays(&strays, cx);
        }

        // Rumors and anti-entropy make sense only within a shard. If the sender is outside this shard, keep just the
        // values and treat them as direct mail, which gets no reply.
        let items: Arc<[gossip::Item]> = mine.into();
        if is_member {
            Some(message.with_items(items))
        } else {
            (!items.is_empty()).then_some(gossip::Message::Mail { items })
        }
    }

    /// Queues gossiped values of other shards for a handoff, and makes the handoff timer fire at once.
    fn forward_strays(&mut self, strays: &[gossip::Item], cx: &mut Cx<'_>) {
        for item in strays {
            self.leaving.unpack(&item.id.key, &Parcel::Stored(item.value.clone()));
            self.queue_handoff(&item.id.key);
        }
        if !strays.is_empty() {
            cx.mark(STRAY, strays.len() as u64);
            cx.set_timer(Timer::Handoff, Span::ZERO);
        }
    }

    /// Records that each owner of `key`, which is another shard's, needs a handoff from this server.
    pub(super) fn queue_handoff(&mut self, key: &Key) {
        for node in self.map.shard_of(key).nodes.iter() {
            self.unacknowledged.insert(*node);
        }
    }

    fn handoff_to(&self, node: NodeId) -> Message {
        let shard = self.previous_map().and_then(|before| before.view().shard_of(self.me));
        Message::Handoff {
            epoch: self.epoch(),
            shard: shard.map(|shard| shard.name.clone()),
            parcels: self.parcels_for(node),
        }
    }

    fn parcels_for(&self, node: NodeId) -> Arc<[(Key, Parcel)]> {
        self.parcels(|key| self.map.owns(node, key))
    }

    /// Packs the keys that wait to be handed over, with their values. Only includes keys for which `is_wanted` returns
    /// true.
    pub(crate) fn parcels<C: FromIterator<(Key, Parcel)>>(&self, is_wanted: impl Fn(&Key) -> bool) -> C {
        let pack = |key: Key| self.leaving.pack(&key).map(|parcel| (key, parcel));
        self.leaving()
            .keys()
            .into_iter()
            .filter(is_wanted)
            .filter_map(pack)
            .collect()
    }

    /// Deletes the keys that all their owners have acknowledged. Returns true if there were any.
    fn drop_handed_over(&mut self) -> bool {
        let mut has_dropped = false;
        for key in self.leaving().keys() {
            let owners = &self.map.shard_of(&key).nodes;
            if owners.iter().all(|node| !self.unacknowledged.contains(node)) {
                self.leaving.forget(&key);
                has_dropped = true;
            }
        }
        has_dropped
    }
}

/// Returns a hash of the keys and values in a handoff. An acknowledgment includes this hash to say exactly which data
/// has arrived.
pub fn digest(parcels: &[(Key, Parcel)]) -> u64 {
    xxh64(&to_bytes(&parcels), 0)
}
