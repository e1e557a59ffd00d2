//! How [`Sharding`] decides whether a server executes a request, lets it wait for a handoff, forwards it or refuses it.
//!
//! A client may send several *copies* of a request, each with the epoch of the shard map that it used. A server only
//! recognizes a retry if it has executed the request itself, so copies must never be executed on two different servers.
//! Two rules ensure this. A server forwards all copies to the same owner. And a server that refuses a request promises
//! never to execute a copy from a given epoch or earlier.

use alloc::sync::Arc;

use kvs_process::message::sharding::Message;
use kvs_process::model::{KVSOperation, Key, Request, RequestId};
use kvs_process::process::{NodeId, StoreContext, SyncContext};
use kvs_process::routing::view::ShardView;
use kvs_process::store::component::sharding::{Misrouted, UNFENCED};

use super::{AWAITS_HANDOFF, Cx, FORWARDED, Forwarded, HostState, Ownership, Sharding, WRONG_SHARD};

/// The sender of a request that this server has received.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestSource {
    /// The client itself.
    Client,
    /// Another server, on behalf of the client. Such a request is never forwarded again.
    Proxy,
}

/// What the server must do with a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ShardAdmission {
    /// Execute the request now.
    Execute,
    /// Keep the request until its keys have been handed over.
    Wait,
    /// Nothing: the request was already refused, forwarded or dropped.
    Done,
    /// Record on disk that the request was forwarded, so that a retry goes to the same server even after a crash.
    Persist(Forwarded),
}

impl Sharding {
    /// Decides whether the server may execute a request now. Refuses or forwards a request that belongs elsewhere.
    ///
    /// `has_journal` says whether the server can remember a forwarded write across a crash.
    pub fn admit(
        &mut self,
        from: NodeId,
        request: &Arc<Request>,
        source: RequestSource,
        has_journal: bool,
        cx: &mut Cx<'_>,
    ) -> ShardAdmission {
        match self.request_ownership(request, source) {
            Ownership::Here => {
                let is_foreign = |key| self.ownership(key) != Ownership::Here;
                if !self.options.fencing && request.op.keys().iter().any(is_foreign) {
                    cx.mark(UNFENCED, u64::from(request.id.sequence));
                }
                ShardAdmission::Execute
            }
            Ownership::Incoming => {
                cx.mark(AWAITS_HANDOFF, u64::from(request.id.sequence));
                ShardAdmission::Wait
            }
            Ownership::Elsewhere if !self.may_forward(request, source) => {
                self.refuse(from, request, cx);
                ShardAdmission::Done
            }
            Ownership::Elsewhere => {
                let is_durable = has_journal && request.op.is_write();
                self.forward(from, request, is_durable, cx)
            }
        }
    }

    /// Refuses a request, and sends the newest known shard map along so that the sender can find the owner.
    fn refuse(&self, from: NodeId, request: &Request, cx: &mut Cx<'_>) {
        cx.mark(WRONG_SHARD, u64::from(request.id.sequence));
        let refusal = Message::WrongShard {
            id: request.id,
            epoch: self.refused_until(request),
            hint: self.newest_map().view().clone(),
        };
        // Wait for the disk: after a crash, this server must not be back in a view in which it would execute the
        // request.
        cx.durably().send_common(from, refusal);
    }

    /// Whether this server forwards a request that isn't for its own keys. Otherwise it refuses the request.
    fn may_forward(&self, request: &Request, source: RequestSource) -> bool {
        // A read of several keys is never forwarded, because the keys may have different owners. When it is refused,
        // the client splits it up by shard.
        self.options.misrouted == Misrouted::Forwarded && source == RequestSource::Client && !request.op.is_splittable()
    }

    /// Forwards a request to an owner of its key. A retry goes to the same server as the first copy. If `is_durable`,
    /// that holds even after a crash.
    fn forward(&mut self, from: NodeId, request: &Arc<Request>, is_durable: bool, cx: &mut Cx<'_>) -> ShardAdmission {
        let known = self.find_forwarded(request.id).cloned();
        let is_new = known.is_none();
        let Some(forwarded) = known.or_else(|| self.choose_owner(from, request)) else {
            return ShardAdmission::Done;
        };

        cx.mark(FORWARDED, u64::from(request.id.sequence));
        cx.durably_if(is_durable)
            .send_common(forwarded.to, Message::Proxy(forwarded.request.clone()));
        if is_new {
            self.forwarded.insert(request.id.client, forwarded.clone());
        }
        if is_new && is_durable {
            ShardAdmission::Persist(forwarded)
        } else {
            ShardAdmission::Done
        }
    }

    /// Whether a request must wait for keys that have not been handed over yet.
    pub(crate) fn awaits_handoff(&self, request: &Request, source: RequestSource) -> bool {
        self.request_ownership(request, source) == Ownership::Incoming
    }

    /// Handles a refusal from a server to which a request was forwarded. If that server will never execute the request,
    /// returns it so that it can be routed again.
    pub(super) fn on_wrong_shard(
        &mut self,
        from: NodeId,
        id: RequestId,
        epoch: u32,
        hint: &Arc<ShardView>,
        host: &mut HostState<'_>,
        cx: &mut Cx<'_>,
    ) -> Option<Forwarded> {
        host.needs_checkpoint |= self.learn_views(core::slice::from_ref(hint));
        self.ask_if_newer(from, hint.epoch, cx);

        let forwarded = self.find_forwarded(id)?;
        // If the request is newer than the refusing server's shard map, that server may still become the owner and
        // execute a late copy.
        let is_final = forwarded.to == from && forwarded.request.epoch <= epoch;
        if !is_final {
            return None;
        }
        self.forwarded.remove(&id.client)
    }

    /// Returns the client that waits for the response to `id`, if this server has forwarded that request to `from`.
    pub fn client_of(&self, from: NodeId, id: RequestId) -> Option<NodeId> {
        self.find_forwarded(id)
            .filter(|known| known.to == from)
            .map(|known| known.client)
    }

    /// Returns where a request belongs, considering all its keys and its epoch.
    fn request_ownership(&self, request: &Request, source: RequestSource) -> Ownership {
        // Fencing is the safety rule that a server only serves the keys that it owns.
        if !self.options.fencing {
            return Ownership::Here;
        }

        let keys = request.op.keys();
        let is_responsible = if self.may_forward(request, source) {
            // All copies of the request come through this server, so no other server can have executed it unless this
            // one has forwarded it. The epoch doesn't matter.
            self.find_forwarded(request.id).is_none()
        } else {
            // If a key has had another owner since the request's epoch, that server may have executed a copy.
            request.epoch >= self.epoch() || keys.iter().all(|key| self.has_owned_since(key, request.epoch))
        };
        let has_shard = self.map.view().shard_of(self.me).is_some();
        let any_key_is = |ownership| keys.iter().any(|key| self.ownership(key) == ownership);
        if !has_shard || !is_responsible || any_key_is(Ownership::Elsewhere) {
            return Ownership::Elsewhere;
        }

        let waits = if self.is_in_lost_shard(self.me) {
            true
        } else if matches!(request.op, KVSOperation::GetAll) {
            !self.waiting_for.is_empty()
        } else if self.can_merge && request.op.is_write() {
            // If values can be merged, a write needn't wait for the handoff. The old value is merged in when it
            // arrives.
            false
        } else {
            any_key_is(Ownership::Incoming)
        };
        if waits { Ownership::Incoming } else { Ownership::Here }
    }

    /// Whether this server has owned a key without interruption since an epoch. If the key has moved away and back,
    /// older requests are refused.
    fn has_owned_since(&self, key: &Key, since: u32) -> bool {
        let mut between = self
            .known_maps
            .iter()
            .filter(|map| (since..self.epoch()).contains(&map.view().epoch));
        between.all(|map| map.owns(self.me, key))
    }

    /// Returns the epoch to put in a [`Message::WrongShard`]. The server promises never to execute a copy of `request`
    /// that was sent in that epoch or earlier.
    ///
    /// This is normally the server's current epoch. But a server that owns the keys has refused the request only for
    /// being too old, and will execute a newer copy. Its promise then ends at the request's epoch.
    fn refused_until(&self, request: &Request) -> u32 {
        let owns_keys = request
            .op
            .keys()
            .iter()
            .all(|key| self.ownership(key) != Ownership::Elsewhere);
        let is_too_old = owns_keys && self.map.view().shard_of(self.me).is_some();
        if is_too_old {
            request.epoch.min(self.epoch())
        } else {
            self.epoch()
        }
    }

    /// Whether this server has forwarded a request that is from the same client as `id`, but newer.
    pub(crate) fn has_forwarded_after(&self, id: RequestId) -> bool {
        self.forwarded
            .get(&id.client)
            .is_some_and(|known| known.request.id.sequence > id.sequence)
    }

    fn find_forwarded(&self, id: RequestId) -> Option<&Forwarded> {
        self.forwarded.get(&id.client).filter(|known| known.request.id == id)
    }

    /// Picks the server to forward a request to: the key's owner at this site, by the newest known shard map. None if
    /// there is no such server other than this one.
    fn choose_owner(&self, from: NodeId, request: &Arc<Request>) -> Option<Forwarded> {
        let newest = self.newest_map();
        let to = self.server_at_site(newest.shard_of(request.op.key()?))?;
        let request = Arc::new(Request {
            epoch: newest.view().epoch,
            ..(**request).clone()
        });
        (to != self.me).then_some(Forwarded {
            request,
            to,
            client: from,
        })
    }
}
