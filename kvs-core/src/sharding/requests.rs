//! Requests for keys that belong to another shard or have not been handed over yet.

use alloc::sync::Arc;

use kvs_process::model::{KVSOperation, Key, Request, RequestId};
use kvs_process::process::{NodeId, StoreContext, SyncContext};
use kvs_process::routing::view::ShardView;
use kvs_process::store::component::sharding::Misrouted;

use super::{COMING, Cx, FORWARDED, Forwarded, HostState, Message, Ownership, Sharding, UNFENCED, WRONG_SHARD};

/// What the server does with a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Admission {
    /// Executes it now.
    Served,
    /// Lets it wait: its key has not been handed over yet.
    Waits,
    /// Nothing: the request is outdated, or was refused or forwarded.
    Settled,
    /// Records on its disk that the request was forwarded, so that a retry goes to the same server.
    Forwarded(Forwarded),
}

impl Sharding {
    /// Decides whether the server may execute a request now. If it must not, refuses the request or forwards it.
    /// `is_proxied`: another server has forwarded it. `has_journal`: what the server knows survives a crash.
    pub fn admit(
        &mut self,
        from: NodeId,
        request: &Arc<Request>,
        is_proxied: bool,
        has_journal: bool,
        cx: &mut Cx<'_>,
    ) -> Admission {
        match self.place_of_request(request, is_proxied) {
            Ownership::Here => {
                let is_foreign = |key| self.ownership(key) != Ownership::Here;
                if !self.options.fencing && request.op.keys().iter().any(is_foreign) {
                    cx.mark(UNFENCED, u64::from(request.id.sequence));
                }
                Admission::Served
            }
            Ownership::Coming => {
                cx.mark(COMING, u64::from(request.id.sequence));
                Admission::Waits
            }
            Ownership::Elsewhere if !self.may_forward(request, is_proxied) => {
                cx.mark(WRONG_SHARD, u64::from(request.id.sequence));
                let (epoch, hint) = (self.refused_until(request), self.newest().view().clone());
                // Wait for the disk: after a crash, this server must not be back in a view in which it would execute
                // the request.
                cx.durably().send_common(from, Message::WrongShard { id: request.id, epoch, hint });
                Admission::Settled
            }
            Ownership::Elsewhere => self.forward(from, request, has_journal && request.op.is_write(), cx),
        }
    }

    /// Whether this server forwards a request that isn't for its own keys. Otherwise it refuses the request.
    fn may_forward(&self, request: &Request, is_proxied: bool) -> bool {
        // A read of several keys may have no single owner. After a refusal, its client divides it among the shards.
        self.options.misrouted == Misrouted::Forwarded && !is_proxied && !request.op.is_asked_in_parts()
    }

    /// Forwards a request to an owner of its key. A retry goes to the same server as the first copy; with `is_kept`,
    /// even after a crash.
    fn forward(&mut self, from: NodeId, request: &Arc<Request>, is_kept: bool, cx: &mut Cx<'_>) -> Admission {
        let known = self.forwarded_as(request.id).cloned();
        let is_new = known.is_none();
        let Some(forwarded) = known.or_else(|| self.choose_owner(from, request)) else { return Admission::Settled };
        cx.mark(FORWARDED, u64::from(request.id.sequence));
        cx.durably_if(is_kept).send_common(forwarded.to, Message::Proxy(forwarded.request.clone()));
        if is_new {
            self.forwarded.insert(request.id.client, forwarded.clone());
        }
        if is_new && is_kept { Admission::Forwarded(forwarded) } else { Admission::Settled }
    }

    pub(crate) fn is_coming(&self, request: &Request, is_proxied: bool) -> bool {
        self.place_of_request(request, is_proxied) == Ownership::Coming
    }

    /// Handles a refusal from a server to which a request was forwarded. Returns the request if the refusal is final.
    pub(super) fn on_wrong_shard(
        &mut self,
        from: NodeId,
        id: RequestId,
        epoch: u32,
        hint: &Arc<ShardView>,
        host: &mut HostState<'_>,
        cx: &mut Cx<'_>,
    ) -> Option<Forwarded> {
        host.is_changed |= self.learn_views(core::slice::from_ref(hint));
        self.ask_if_newer(from, hint.epoch, cx);
        // Ignore the refusal if the request is newer than the server's shard map: the server may still become the owner
        // and execute a late copy.
        self.forwarded_as(id).filter(|known| known.to == from && known.request.epoch <= epoch)?;
        self.forwarded.remove(&id.client)
    }

    /// Returns the client whose request was forwarded to a server that now responds.
    pub fn client_of(&self, from: NodeId, id: RequestId) -> Option<NodeId> {
        self.forwarded_as(id).filter(|known| known.to == from).map(|known| known.client)
    }

    fn place_of_request(&self, request: &Request, is_proxied: bool) -> Ownership {
        if !self.options.fencing {
            return Ownership::Here;
        }
        let keys = request.op.keys();
        let is_current = if self.may_forward(request, is_proxied) {
            // All copies of the request come through this server, so it would know if one had been forwarded. The epoch
            // doesn't matter.
            self.forwarded_as(request.id).is_none()
        } else {
            request.epoch >= self.epoch() || keys.iter().all(|key| self.has_owned_since(key, request.epoch))
        };
        let is_of_shard = self.map.view().shard_of(self.me).is_some();
        let ownerships = || keys.iter().map(|key| self.ownership(key));
        if !is_of_shard || !is_current || ownerships().any(|it| it == Ownership::Elsewhere) {
            return Ownership::Elsewhere;
        }
        let waits = match request.op {
            KVSOperation::GetAll => !self.waiting_for.is_empty(),
            // Values that can be merged may be written before the handoff arrives. They are merged with it later.
            _ if self.merges && request.op.is_write() => false,
            _ => ownerships().any(|it| it == Ownership::Coming),
        };
        if waits { Ownership::Coming } else { Ownership::Here }
    }

    /// Whether this server has owned a key without interruption since an epoch. If the key has moved away and back,
    /// older requests are refused.
    fn has_owned_since(&self, key: &Key, since: u32) -> bool {
        let mut between = self.known.iter().filter(|map| (since..self.epoch()).contains(&map.view().epoch));
        between.all(|map| map.owns(self.me, key))
    }

    /// Returns the epoch for [`Message::WrongShard`]: this server will never execute a copy of the refused request that
    /// was sent in this epoch or before. If the server owns the keys, it refused the request only because its epoch is
    /// too old, and will execute a newer copy.
    fn refused_until(&self, request: &Request) -> u32 {
        let are_mine = request.op.keys().iter().all(|key| self.ownership(key) != Ownership::Elsewhere);
        let is_too_old = are_mine && self.map.view().shard_of(self.me).is_some();
        if is_too_old { request.epoch.min(self.epoch()) } else { self.epoch() }
    }

    /// Whether a later request of the same client has been forwarded.
    pub(crate) fn has_passed_on_after(&self, id: RequestId) -> bool {
        self.forwarded.get(&id.client).is_some_and(|known| known.request.id.sequence > id.sequence)
    }

    fn forwarded_as(&self, id: RequestId) -> Option<&Forwarded> {
        self.forwarded.get(&id.client).filter(|known| known.request.id == id)
    }

    fn choose_owner(&self, from: NodeId, request: &Arc<Request>) -> Option<Forwarded> {
        let newest = self.newest();
        let to = self.server_at_site(newest.shard_of(request.op.key()?))?;
        let request = Arc::new(Request { epoch: newest.view().epoch, ..(**request).clone() });
        (to != self.me).then_some(Forwarded { request, to, client: from })
    }
}
