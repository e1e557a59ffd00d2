//! The server of stores without agreement: a single server, a replica that gossips, or a server of one shard.
//!
//! [`serve`](DirectServer::serve) handles a request in these steps. A retry is answered from memory. A request for
//! another server's key is refused or forwarded. If the client's session has seen updates that the server lacks, the
//! request waits for them. Then the server executes the request, gossips the change and replies.

mod durable;
mod seen;
mod visibility;

use alloc::borrow::Cow;
use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::time::Duration;

use kvs_process::data::SortedMap;
use kvs_process::disk::journal::Journal;
use kvs_process::message::{Label, Message, sharding};
use kvs_process::model::{
    ClientId, Clocks, KVSOperation, KVSResponse, KVStoreError, Keyless, Replica, ReplicaId, Request, Response, Stored,
    VectorClock,
};
use kvs_process::process::{Context, Event, Inspect, Mark, NodeId, Process, StoreContext, SyncContext};
use kvs_process::status::{ServerStatus, ServerValues};
use kvs_process::store::component::server::{
    CONFIRMED_EARLY, KEPT_APART, Pipeline, READ_SNAPSHOT, ReplicatedInto, ServerOptions, ServerRule,
};
use kvs_process::time::Span;
use serde::Serialize;

use self::durable::{Checkpoint, Record};
pub use self::visibility::HELD_BACK;
use self::visibility::Visibility;
use super::{OUTDATED, REPEATED};
use crate::gossip;
use crate::gossip::EpidemicGossip;
use crate::sharding::{Admission, Forwarded, HostState, Sharding};
use crate::storage::{Entries, LatticeKVSCore, RequestStatus, Sessions, WriteOutcome};

/// A request waits until the replica has the updates that the client's session has seen.
pub const PARKED: Mark = Mark("request waits: its client has seen updates that this replica lacks");

/// With [`Pipeline::Split`]: how often the snapshot that answers reads is taken.
const SNAPSHOT_INTERVAL: Span = Span::from_ms(100);

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct ParkedRequest {
    from: NodeId,
    request: Arc<Request>,
    is_proxied: bool,
}

/// A server that executes requests as they arrive. A crash loses everything but what is in the journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct DirectServer {
    #[serde(skip)]
    options: Arc<ServerOptions>,
    entries: Entries,
    /// The last response to each client.
    served: Sessions,
    gossip: Option<EpidemicGossip>,
    /// The shard map and the state of handoffs, if the store is sharded.
    sharding: Option<Box<Sharding>>,
    /// Requests that wait for updates that their sessions have seen, or for keys that are still being handed over.
    parked: SortedMap<ClientId, ParkedRequest>,
    journal: Journal<Checkpoint, Record>,
    /// With [`Pipeline::Split`]: the snapshot that answers reads.
    snapshot: Option<Box<Entries>>,
    /// With [`ReplicatedInto::SecondStore`]: the second store.
    second_store: Option<Box<LatticeKVSCore>>,
    /// If values have dependencies: which of the stored versions readers get.
    #[serde(skip_serializing_if = "Option::is_none")]
    visibility: Option<Box<Visibility>>,
}

/// The timers of a [`DirectServer`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DirectTimer {
    /// With [`Pipeline::Split`]: the next snapshot is due.
    Snapshot,
    /// A timer of gossip.
    Gossip(gossip::Timer),
    /// A timer of sharding.
    Sharding(sharding::Timer),
}

impl From<gossip::Timer> for DirectTimer {
    fn from(timer: gossip::Timer) -> Self {
        Self::Gossip(timer)
    }
}

impl From<sharding::Timer> for DirectTimer {
    fn from(timer: sharding::Timer) -> Self {
        Self::Sharding(timer)
    }
}

impl Process for DirectServer {
    type Message = gossip::Message;
    type Timer = DirectTimer;
    /// The server with its components, before it has read its disk.
    type Options = Self;

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        let mut server = cx.options().clone();
        server.on_boot(cx);
        server.end_step(cx);
        server
    }

    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        self.serve(request.id.client.node, &Arc::new(request), false, cx);
        self.end_step(cx);
    }

    fn on_message(&mut self, from: NodeId, message: gossip::Message, cx: &mut Context<'_, Self>) {
        let message = match &mut self.sharding {
            Some(sharding) => sharding.sort_gossip(from, message, &mut cx.part()),
            None => Some(message),
        };
        if let Some(message) = message {
            self.replicate(Event::Receive { from, message }, cx);
        }
        self.end_step(cx);
    }

    fn on_timer(&mut self, timer: DirectTimer, cx: &mut Context<'_, Self>) {
        match timer {
            DirectTimer::Snapshot => self.take_snapshot(cx),
            DirectTimer::Gossip(timer) => self.replicate(Event::Timer(timer), cx),
            DirectTimer::Sharding(sharding::Timer::DepCheck) => self.ask_site(cx),
            DirectTimer::Sharding(timer) => self.shard(Event::Timer(timer), cx),
        }
        self.end_step(cx);
    }

    fn on_common_message(&mut self, from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        match message {
            Message::Sharding(sharding::Message::Proxy(request)) => self.serve(from, &request, true, cx),
            Message::Sharding(sharding::Message::DepCheck) => self.on_dep_check(from, cx),
            Message::Sharding(sharding::Message::DepReply(inventory)) => self.on_dep_reply(from, inventory, cx),
            Message::Sharding(message) => self.shard(Event::Receive { from, message }, cx),
            Message::Response(response) => self.return_response(from, response, cx),
            _ => {}
        }
        self.end_step(cx);
    }

    fn status(&self) -> ServerStatus<'_> {
        let mut status = ServerStatus {
            waiting: self.parked.len(),
            shards: self.sharding.as_deref().map(Sharding::status),
            read_copy: self.snapshot.as_deref().map(Entries::as_storage),
            ..ServerStatus::default()
        };
        if let Some(visibility) = &self.visibility {
            status.waiting += visibility.held().len();
            status.read_copy = Some(visibility.as_storage());
        }
        if let Some(gossip) = &self.gossip {
            status.waiting += gossip.updates().map_or(0, gossip::Updates::waiting);
            status.spreading = gossip.hot();
            status.tombstones = gossip.dormant().keys().collect();
            status = status.with_fields(|| gossip.fields());
        }
        status
    }

    fn values(&self) -> ServerValues<'_> {
        ServerValues::Storage(self.entries.as_storage())
    }

    fn inspect(&self) -> Option<&dyn Inspect> {
        Some(self)
    }

    fn describe(message: &gossip::Message) -> Label<'_> {
        Label::lazy(message.into(), message).among(gossip::KINDS)
    }

    fn describe_timer(timer: &DirectTimer) -> Label<'_> {
        match timer {
            DirectTimer::Snapshot => Label::new(Self::SNAPSHOT_TIMER, "takes a snapshot for reads"),
            DirectTimer::Gossip(timer) => timer.label(),
            DirectTimer::Sharding(timer) => timer.label(),
        }
    }
}

impl DirectServer {
    /// The name of [`DirectTimer::Snapshot`] in schedules.
    pub(crate) const SNAPSHOT_TIMER: &str = "Batch";

    /// Creates a server that has not started. It replicates if there is `gossip`, and stores a part of the keys if
    /// there is `sharding`.
    pub fn new(
        options: Arc<ServerOptions>,
        entries: Entries,
        gossip: Option<EpidemicGossip>,
        sharding: Option<Sharding>,
    ) -> Self {
        let entries = match entries {
            Entries::Lattice(store) if options.journal => Entries::Lattice(store.with_change_tracking()),
            other => other,
        };
        let second_store = match (options.replicated_into, &entries) {
            (ReplicatedInto::SecondStore, Entries::Lattice(store)) => Some(Box::new(store.clone())),
            _ => None,
        };
        Self {
            snapshot: (options.pipeline == Pipeline::Split).then(|| Box::new(entries.clone())),
            options,
            entries,
            served: Sessions::default(),
            gossip,
            sharding: sharding.map(Box::new),
            parked: SortedMap::new(),
            journal: Journal::default(),
            second_store,
            visibility: None,
        }
    }

    /// Makes the server hold writes back until their dependencies are at its site. `empty` is an empty store.
    pub(super) fn checking_dependencies(self, empty: LatticeKVSCore) -> Self {
        Self { visibility: Some(Visibility::new(empty).into()), ..self }
    }

    pub(crate) fn visibility(&self) -> Option<&Visibility> {
        self.visibility.as_deref()
    }

    /// Returns the values that a request sees. A write sees all that are stored.
    fn entries_for(&self, request: &Request) -> Cow<'_, Entries> {
        match &self.visibility {
            Some(visibility) if !request.op.is_write() => {
                Cow::Owned(Entries::Lattice(visibility.shown_to(&request.seen)))
            }
            _ => Cow::Borrowed(&self.entries),
        }
    }

    pub(crate) fn gossip(&self) -> Option<&EpidemicGossip> {
        self.gossip.as_ref()
    }

    /// Returns the shard map and the state of handoffs, if the store is sharded.
    pub(crate) fn sharding(&self) -> Option<&Sharding> {
        self.sharding.as_deref()
    }

    /// Returns the last response to each client.
    pub(crate) fn sessions(&self) -> &Sessions {
        &self.served
    }

    fn end_step(&mut self, cx: &mut Context<'_, Self>) {
        if self.options.journal {
            self.log_changes(None, cx);
        }
    }

    fn on_boot(&mut self, cx: &mut Context<'_, Self>) {
        if let Err(fault) = self.recover(cx) {
            return cx.refuse_to_start(fault);
        }
        self.show_new_versions(cx);
        self.shard(Event::Boot, cx);
        if self.options.journal {
            self.checkpoint(cx);
        }
        if self.snapshot.is_some() {
            self.take_snapshot(cx);
        }
        self.replicate(Event::Boot, cx);
    }

    /// With [`Pipeline::Split`]: takes the snapshot that answers reads from now on.
    fn take_snapshot(&mut self, cx: &mut Context<'_, Self>) {
        self.snapshot = Some(self.entries.clone().into());
        cx.set_timer(DirectTimer::Snapshot, SNAPSHOT_INTERVAL);
    }

    /// Handles a client's request. `is_proxied`: another server has forwarded it.
    fn serve(&mut self, from: NodeId, request: &Arc<Request>, is_proxied: bool, cx: &mut Context<'_, Self>) {
        // The parts of a multi-key read have the same request ID, so they can't be told from retries.
        let remembers = self.options.dedupe && !request.op.is_asked_in_parts();
        match self.served.status(request.id) {
            RequestStatus::Outdated if remembers => return cx.mark(OUTDATED, u64::from(request.id.sequence)),
            RequestStatus::Repeated(response) if remembers => {
                cx.mark(REPEATED, u64::from(request.id.sequence));
                return self.reply(from, response, cx);
            }
            _ => {}
        }
        if !self.admits(from, request, is_proxied, cx) {
            return;
        }
        if !self.has_seen_updates(request, cx) {
            cx.mark(PARKED, u64::from(request.id.sequence));
            return self.park(from, request, is_proxied);
        }
        let result = self.execute(request, cx);
        let response = Arc::new(Response { id: request.id, result, seen: self.seen_with(request, cx) });
        if remembers {
            self.served.remember(response.clone());
        }
        if self.options.journal && request.op.is_write() {
            self.log_write(request, remembers.then_some(&response), cx);
            if !self.options.sync_before_reply {
                cx.mark(CONFIRMED_EARLY, u64::from(request.id.sequence));
            }
        }
        self.reply(from, response, cx);
    }

    /// Whether the server may execute a request now, as one of several shards. If not, the request waits, or was
    /// refused or forwarded.
    fn admits(&mut self, from: NodeId, request: &Arc<Request>, is_proxied: bool, cx: &mut Context<'_, Self>) -> bool {
        let Some(sharding) = &mut self.sharding else { return true };
        if !is_proxied && sharding.has_passed_on_after(request.id) {
            cx.mark(OUTDATED, u64::from(request.id.sequence));
            return false;
        }
        match sharding.admit(from, request, is_proxied, self.options.journal, &mut cx.part()) {
            Admission::Served => return true,
            Admission::Waits => self.park(from, request, is_proxied),
            Admission::Settled => {}
            Admission::Forwarded(forwarded) => self.log(&Record::Forwarded(forwarded), cx),
        }
        false
    }

    /// Passes the response to a forwarded request back to its client.
    fn return_response(&self, from: NodeId, response: Arc<Response>, cx: &mut Context<'_, Self>) {
        let client = self.sharding.as_ref().and_then(|sharding| sharding.client_of(from, response.id));
        if let Some(client) = client {
            cx.send_common(client, Message::Response(response));
        }
    }

    /// Executes a request, and gossips the change.
    fn execute(&mut self, request: &Request, cx: &mut Context<'_, Self>) -> KVSResponse {
        let entries = self.entries_for(request);
        match &request.op {
            KVSOperation::Get(key) => {
                let response = self.snapshot.as_deref().unwrap_or(&entries).as_storage().read(key);
                if self.snapshot.is_some() && response != self.entries.as_storage().read(key) {
                    cx.mark(READ_SNAPSHOT, u64::from(request.id.sequence));
                }
                response
            }
            KVSOperation::Keyless(Keyless::Read) => self.total(),
            KVSOperation::Custom(op)
                if !op.is_write
                    && let Entries::Lattice(store) = &*entries =>
            {
                store.get(&op.key).map_or_else(KVSResponse::nothing, Stored::read_whole)
            }
            KVSOperation::MGet(keys) => entries.as_storage().read_several(keys),
            KVSOperation::GetAll => {
                let map = self.sharding.as_ref().map(|sharding| sharding.map());
                let shard = map.and_then(|map| map.view().shard_of(cx.me())).map_or("all", |shard| shard.name.as_str());
                let epoch = map.map_or(1, |map| map.view().epoch);
                KVSResponse::All { shard: shard.into(), epoch, items: entries.as_storage().all() }
            }
            _ => self.write(request, cx),
        }
    }

    fn write(&mut self, request: &Request, cx: &mut Context<'_, Self>) -> KVSResponse {
        let retained_by = match &request.op {
            KVSOperation::Delete(_) => {
                self.gossip.as_ref().and_then(|gossip| gossip.draw_retention_sites(&mut cx.part()))
            }
            _ => None,
        };
        let epoch = self.sharding.as_ref().map_or(0, |sharding| sharding.map().view().epoch);
        let crashes = cx.incarnation();
        let incarnation = if cx.rule(ServerRule::NewIncarnation, crashes > 0) { crashes } else { 0 };
        let me = ReplicaId { node: cx.me(), incarnation, epoch };
        let read = self.context_of(request);
        let replica = Replica {
            id: me,
            wall_clock: Duration::from_micros(cx.wall_clock().as_us()),
            context: &read,
            request: if cx.rule(ServerRule::OwnWrites, true) { Some(request.id) } else { None },
            seen: &request.seen,
            retained_by: retained_by.as_deref(),
            // The store has them.
            clocks: Clocks::default(),
        };
        let WriteOutcome { response, has_changed } = self.entries.write(&request.op, replica);
        if let (true, Entries::Lattice(store), Some(gossip)) = (has_changed, &self.entries, &mut self.gossip)
            && let Some(key) = store.key_of(&request.op)
        {
            if let (Some(second), Some(stored)) = (&mut self.second_store, store.get(&key)) {
                second.merge(&key, stored);
            }
            gossip.on_local_change(me, &key, store, &mut cx.durably_if(self.options.syncs_first()).part());
        }
        self.check_new_versions(cx);
        response
    }

    /// Reads the set or the counter.
    fn total(&self) -> KVSResponse {
        let total = match self.snapshot.as_deref().unwrap_or(&self.entries) {
            Entries::Lattice(store) => store.object_values(),
            Entries::Core(_) => None,
        };
        total.map_or(KVSResponse::Refused(KVStoreError::Unsupported), |values| KVSResponse::GetResult {
            values,
            context: VectorClock::default(),
        })
    }

    fn park(&mut self, from: NodeId, request: &Arc<Request>, is_proxied: bool) {
        self.parked.insert(request.id.client, ParkedRequest { from, request: request.clone(), is_proxied });
    }

    /// Serves the waiting requests that no longer need to wait.
    fn serve_parked(&mut self, cx: &mut Context<'_, Self>) {
        let mut ready = Vec::new();
        for (client, ParkedRequest { request, is_proxied, .. }) in &self.parked {
            let is_coming = self.sharding.as_ref().is_some_and(|sharding| sharding.is_coming(request, *is_proxied));
            if !is_coming && self.has_seen_updates(request, cx) {
                ready.push(*client);
            }
        }
        for client in ready {
            if let Some(ParkedRequest { from, request, is_proxied }) = self.parked.remove(&client) {
                self.serve(from, &request, is_proxied, cx);
            }
        }
    }

    /// Sends a response. If needed, waits until the disk is synced: a crash must not undo a write that the response
    /// confirms or shows.
    #[track_caller]
    fn reply(&self, to: NodeId, response: Arc<Response>, cx: &mut Context<'_, Self>) {
        cx.durably_if(self.options.syncs_first()).send_common(to, Message::Response(response));
    }

    /// Passes an event to gossip. Then serves the requests that have waited for the values that it brought.
    fn replicate(&mut self, event: Event<gossip::Message, gossip::Timer>, cx: &mut Context<'_, Self>) {
        if let (Entries::Lattice(store), Some(gossip)) = (&mut self.entries, &mut self.gossip) {
            // Sync before gossiping. Otherwise a crash could undo a write that others have received, and the client's
            // retry would become a second write, newer than any write made since.
            let dormant = self.options.journal.then(|| gossip.dormant().clone());
            let mut outgoing = cx.durably_if(self.options.syncs_first());
            if self.second_store.is_some()
                && matches!(&event, Event::Receive { message, .. } if !message.items().is_empty())
            {
                outgoing.mark(KEPT_APART, 0);
            }
            gossip.step(event, self.second_store.as_deref_mut().unwrap_or(store), &mut outgoing.part());
            if dormant.is_some_and(|dormant| *gossip.dormant() != dormant) {
                self.checkpoint(cx);
            }
        }
        self.check_new_versions(cx);
        self.serve_parked(cx);
    }

    /// Passes an event to sharding. Then serves the requests that have waited for the keys that it brought.
    fn shard(&mut self, event: Event<sharding::Message, sharding::Timer>, cx: &mut Context<'_, Self>) {
        let Some(sharding) = &mut self.sharding else { return };
        let mut host = HostState::new(&mut self.entries, self.gossip.as_mut());
        let refused = sharding.step(event, &mut host, &mut cx.part());
        if host.is_changed {
            self.show_new_versions(cx);
            self.checkpoint(cx);
        }
        if let Some(Forwarded { request, client, .. }) = refused {
            self.serve(client, &request, false, cx);
        }
        self.serve_parked(cx);
    }
}
