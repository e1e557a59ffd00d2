//! How a [`DirectServer`] handles a client's request.
//!
//! A retry is answered from memory. A request for another shard's key is refused or forwarded. A request is *parked* if
//! its key is still being handed over, or if its client has seen updates that the server lacks. Otherwise the server
//! executes the request, gossips and journals the change, and replies.

use alloc::borrow::Cow;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::time::Duration;

use kvs_process::message::Message;
use kvs_process::model::{
    Clocks, KVSOperation, KVSResponse, KVStoreError, Keyless, Replica, ReplicaId, Request, Response, StoredCrdt,
    VectorClock,
};
use kvs_process::process::{Context, Mark, NodeId, StoreContext, SyncContext};
use kvs_process::store::component::server::{CONFIRMED_EARLY, ServerRule};
use serde::Serialize;

use super::DirectServer;
use super::disk::Record;
use crate::crdt::conflicts::write_conflict;
use crate::server::{OUTDATED, REPEATED};
use crate::sharding::{RequestSource, ShardAdmission};
use crate::storage::{Entries, RequestStatus, WriteOutcome};

/// Logged when a request has to wait because its client has seen updates that this replica doesn't have yet.
pub const PARKED: Mark = Mark("holds the request, because it lacks an earlier write");

/// A request that can't be executed yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct ParkedRequest {
    /// The node that gets the reply.
    from: NodeId,
    pub(super) request: Arc<Request>,
    /// Whether `from` has forwarded the request for a client.
    is_proxied: bool,
}

impl ParkedRequest {
    fn source(&self) -> RequestSource {
        if self.is_proxied {
            RequestSource::Proxy
        } else {
            RequestSource::Client
        }
    }
}

impl DirectServer {
    /// Handles a client's request. The reply goes to `from`.
    pub(super) fn serve(
        &mut self,
        from: NodeId,
        request: &Arc<Request>,
        source: RequestSource,
        cx: &mut Context<'_, Self>,
    ) {
        // Don't deduplicate multi-key reads. They are split into several requests with the same ID, which would be
        // mistaken for retries.
        let dedupes = self.options.dedupe && !request.op.is_splittable();
        match self.served.status(request.id) {
            RequestStatus::Outdated if dedupes => return cx.mark(OUTDATED, u64::from(request.id.sequence)),
            RequestStatus::Repeated(response) if dedupes => {
                cx.mark(REPEATED, u64::from(request.id.sequence));
                return self.reply(from, response, cx);
            }
            _ => {}
        }

        let may_execute = self.admit_to_shard(from, request, source, cx);
        if !may_execute {
            return;
        }
        if !self.has_seen_updates(request, cx) {
            cx.mark(PARKED, u64::from(request.id.sequence));
            return self.park(from, request, source);
        }

        let result = self.execute(request, cx);
        let response = Arc::new(Response {
            id: request.id,
            result,
            seen: self.seen_in_response(request, cx),
        });
        if dedupes {
            self.served.remember(response.clone());
        }
        if self.options.journal && request.op.is_write() {
            self.log_write(request, dedupes.then_some(&response), cx);
            if !self.options.sync_before_reply {
                cx.mark(CONFIRMED_EARLY, u64::from(request.id.sequence));
            }
        }
        self.reply(from, response, cx);
    }

    /// Returns true if sharding allows this server to execute the request now. If it returns false, the request has
    /// already been dealt with: it was queued for later, refused, forwarded, or dropped as outdated.
    fn admit_to_shard(
        &mut self,
        from: NodeId,
        request: &Arc<Request>,
        source: RequestSource,
        cx: &mut Context<'_, Self>,
    ) -> bool {
        let Some(sharding) = &mut self.sharding else {
            return true;
        };
        if source == RequestSource::Client && sharding.has_forwarded_after(request.id) {
            cx.mark(OUTDATED, u64::from(request.id.sequence));
            return false;
        }

        match sharding.admit(from, request, source, self.options.journal, &mut cx.part()) {
            ShardAdmission::Execute => return true,
            ShardAdmission::Wait => self.park(from, request, source),
            ShardAdmission::Done => {}
            ShardAdmission::Persist(forwarded) => self.log(&Record::Forwarded(forwarded), cx),
        }
        false
    }

    fn park(&mut self, from: NodeId, request: &Arc<Request>, source: RequestSource) {
        let is_proxied = source == RequestSource::Proxy;
        let parked = ParkedRequest {
            from,
            request: request.clone(),
            is_proxied,
        };
        self.parked.insert(request.id.client, parked);
    }

    /// Whether a request waits for keys that another shard has not handed over yet.
    pub(super) fn awaits_handoff(&self, parked: &ParkedRequest) -> bool {
        self.sharding
            .as_ref()
            .is_some_and(|sharding| sharding.awaits_handoff(&parked.request, parked.source()))
    }

    /// Serves the parked requests that no longer need to wait.
    pub(super) fn serve_parked(&mut self, cx: &mut Context<'_, Self>) {
        let mut ready = Vec::new();
        for (client, parked) in &self.parked {
            if !self.awaits_handoff(parked) && self.has_seen_updates(&parked.request, cx) {
                ready.push(*client);
            }
        }

        for client in ready {
            if let Some(parked) = self.parked.remove(&client) {
                self.serve(parked.from, &parked.request, parked.source(), cx);
            }
        }
    }

    /// Executes a request, and gossips the change.
    fn execute(&mut self, request: &Request, cx: &mut Context<'_, Self>) -> KVSResponse {
        let entries = self.entries_for(request);
        match &request.op {
            KVSOperation::Get(key) => entries.as_storage().read(key),
            KVSOperation::Keyless(Keyless::Read) => self.read_object(),
            KVSOperation::Custom(op)
                if !op.is_write
                    && let Entries::Lattice(store) = &*entries =>
            {
                store
                    .get(&op.key)
                    .map_or_else(KVSResponse::nothing, StoredCrdt::read_whole)
            }
            KVSOperation::MGet(keys) => entries.as_storage().read_several(keys),
            KVSOperation::GetAll => self.read_all(&entries, cx.me()),
            _ => self.write(request, cx),
        }
    }

    /// Returns the values that a request sees. Reads don't see versions that are [held back](super::visibility) for
    /// their dependencies, but writes do.
    pub(super) fn entries_for(&self, request: &Request) -> Cow<'_, Entries> {
        match &self.visibility {
            Some(visibility) if !request.op.is_write() => {
                Cow::Owned(Entries::Lattice(visibility.shown_to(&request.seen)))
            }
            _ => Cow::Borrowed(&self.entries),
        }
    }

    /// Reads all keys of this server's shard.
    fn read_all(&self, entries: &Entries, me: NodeId) -> KVSResponse {
        let view = self.sharding.as_ref().map(|sharding| sharding.map().view());
        let shard = view.and_then(|view| view.shard_of(me));
        // An unsharded store answers as a single shard named "all", in the first epoch.
        KVSResponse::All {
            shard: shard.map_or("all", |shard| shard.name.as_str()).into(),
            epoch: view.map_or(1, |view| view.epoch),
            items: entries.as_storage().all(),
        }
    }

    /// Reads the single object of a store without keys, such as a set or a counter.
    fn read_object(&self) -> KVSResponse {
        let values = match &self.entries {
            Entries::Lattice(store) => store.object_values(),
            Entries::Core(_) => None,
        };
        match values {
            Some(values) => KVSResponse::GetResult {
                values,
                context: VectorClock::default(),
            },
            None => KVSResponse::Refused(KVStoreError::Unsupported),
        }
    }

    fn write(&mut self, request: &Request, cx: &mut Context<'_, Self>) -> KVSResponse {
        // If tombstones can expire, a delete has to choose the few replicas that keep a dormant copy of its tombstone
        // after that.
        let retained_by = match &request.op {
            KVSOperation::Delete(_) => self
                .gossip
                .as_ref()
                .and_then(|gossip| gossip.draw_retention_sites(&mut cx.part())),
            _ => None,
        };
        let me = self.replica_id(cx);
        let context = self.write_context(request);
        let replaces_own_writes = cx.rule(ServerRule::OwnWrites, true);
        let replica = Replica {
            id: me,
            wall_clock: Duration::from_micros(cx.wall_clock().as_us()),
            context: &context,
            request: replaces_own_writes.then_some(request.id),
            seen: &request.seen,
            retained_by: retained_by.as_deref(),
            // A placeholder: the store fills in its own clocks.
            clocks: Clocks::default(),
        };
        let WriteOutcome { response, has_changed } = self.entries.write(&request.op, replica);
        if response.refusal().is_none()
            && let Some(mark) = self.conflict_of(&request.op, has_changed)
        {
            cx.mark(mark, u64::from(request.id.sequence));
        }

        if has_changed {
            self.gossip_write(&request.op, me, cx);
        }
        self.check_new_versions(cx);
        response
    }

    /// Returns why a write that was just executed has not simply replaced the key's value.
    fn conflict_of(&self, op: &KVSOperation, has_changed: bool) -> Option<Mark> {
        let Entries::Lattice(store) = &self.entries else {
            return None;
        };
        write_conflict(op, store.get(op.written()?)?, has_changed)
    }

    /// Starts to spread a write that has changed the store, if this server has replicas to gossip with.
    fn gossip_write(&mut self, op: &KVSOperation, me: ReplicaId, cx: &mut Context<'_, Self>) {
        let Entries::Lattice(store) = &self.entries else { return };
        let Some(gossip) = &mut self.gossip else { return };
        let Some(key) = store.key_of(op) else { return };
        gossip.on_local_change(me, &key, store, &mut cx.durably_if(self.options.syncs_first()).part());
    }

    /// Returns the ID under which this server numbers its writes. The ID changes after a crash, because the server may
    /// have forgotten which numbers it has used.
    fn replica_id(&self, cx: &mut Context<'_, Self>) -> ReplicaId {
        let epoch = self.sharding.as_ref().map_or(0, |sharding| sharding.map().view().epoch);
        let crashes = cx.incarnation();
        let incarnation = if cx.rule(ServerRule::NewIncarnation, crashes > 0) {
            crashes
        } else {
            0
        };
        ReplicaId {
            node: cx.me(),
            incarnation,
            epoch,
        }
    }

    /// Sends a response. If the options require it, the response is held until the disk is synced, so that a crash
    /// can't undo a write that the client has been told about.
    #[track_caller]
    fn reply(&self, to: NodeId, response: Arc<Response>, cx: &mut Context<'_, Self>) {
        cx.durably_if(self.options.syncs_first())
            .send_common(to, Message::Response(response));
    }

    /// Passes the response to a forwarded request back to its client.
    pub(super) fn return_response(&self, from: NodeId, response: Arc<Response>, cx: &mut Context<'_, Self>) {
        let client = self
            .sharding
            .as_ref()
            .and_then(|sharding| sharding.client_of(from, response.id));
        if let Some(client) = client {
            cx.send_common(client, Message::Response(response));
        }
    }
}
