//! The steps of which all clients are made: number a request, send it to the right servers, retry it, and tell the
//! user.

use alloc::collections::VecDeque;
use alloc::sync::Arc;
use alloc::vec::Vec;

use serde::{Serialize, Serializer};

use super::{ClientLibrary, ClientNode, ClientOptions, ClientTimer, ReadContext};
use crate::data::SortedMap;
use crate::message::{Call, Message, Return};
use crate::model::transaction::TransactionOp;
use crate::model::{
    ClientId, KVSOperation, KVSResponse, KVStoreError, Key, KeyEntry, Merge, Outcome, Request, RequestId, Response,
    Seen, Value, VectorClock, Workload, numbered_key,
};
use crate::process::{Context, Mark, NodeId, StoreContext};
use crate::routing::ClientRouter;
use crate::routing::view::ShardView;

/// The client retries after a timeout.
pub const RETRIED: Mark = Mark("no reply: retries");
/// The client has given up; the outcome of the operation is unknown.
pub const GAVE_UP: Mark = Mark("request timed out: outcome unknown");

/// The client has learned that another shard owns its key.
pub const REROUTED: Mark = Mark("wrong shard: contacts the owner");

/// A server has redirected the client to another server.
pub const REDIRECTED: Mark = Mark("redirected: contacts the other server");

/// A read of several keys reads some of them again.
pub const SECOND_ROUND: Mark = Mark("the values depend on newer versions: reads those, too");

/// The maximum number of redirects that a client follows before it waits for the retry timer.
const REDIRECTS_MAX: u32 = 4;

/// The maximum number of refusals by wrong shards that a client acts on before it waits for the retry timer. Without
/// it, a network that duplicates messages lets requests and refusals multiply forever while the servers disagree about
/// the owner.
const REROUTES_MAX: u32 = 10;

/// A request that waits for its response.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PendingOperation {
    /// The request as a whole.
    pub request: Arc<Request>,
    /// The requests sent for it: one, or for a read of several keys one per shard.
    asked: Vec<SentRequest>,
    /// The results of a multi-key read so far.
    answered: SortedMap<Key, KeyEntry>,
    retries: u32,
    /// The user's call that it belongs to.
    #[serde(rename = "is_named", serialize_with = "names_server")]
    pub call: Arc<Call>,
    /// The number of redirects since the last retry.
    redirects: u32,
    /// The number of refusals by wrong shards since the last retry.
    #[serde(skip)]
    reroutes: u32,
}

impl PendingOperation {
    /// Returns the request that was sent last, and its server. If there are several, the first.
    pub fn sent(&self) -> Option<(&Arc<Request>, NodeId)> {
        self.asked.first().map(|asked| (&asked.request, asked.server))
    }

    /// Whether the user has chosen the server.
    fn is_named(&self) -> bool {
        self.call.to.is_some()
    }
}

/// Serializes only whether the call names a server: its operation is already in the request.
fn names_server<S: Serializer>(call: &Arc<Call>, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_bool(call.to.is_some())
}

/// A request that was sent and has no response yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct SentRequest {
    /// The server to which the request was last sent.
    server: NodeId,
    /// The server with which the last attempt began, before any redirects. The next attempt begins with the server
    /// after this one. Otherwise, servers that all redirect to a dead leader could trap the client.
    began_at: NodeId,
    request: Arc<Request>,
}

impl SentRequest {
    fn new(server: NodeId, request: Arc<Request>) -> Self {
        Self { server, began_at: server, request }
    }
}

/// A client's connection to a store: its session, its router, and at most one pending request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Connection {
    #[serde(skip)]
    pub(super) options: ClientOptions,
    pub(super) router: ClientRouter,
    /// The current session. A new one begins when the outcome of an operation stays unknown.
    pub(super) session: u32,
    last_sequence: u32,
    pub(super) pending: Option<PendingOperation>,
    pub(super) waiting: VecDeque<Arc<Call>>,
    /// The causal context read for each key.
    contexts: SortedMap<Key, VectorClock>,
    /// The versions and updates, of all keys, that the session has seen.
    seen: Seen,
    /// The kind of data that random requests read and write.
    #[serde(skip)]
    pub(super) workload: Workload,
    values_invented: u32,
}

impl Connection {
    pub(super) fn new(options: ClientOptions, router: ClientRouter, workload: Workload) -> Self {
        Self {
            options,
            router,
            session: 0,
            last_sequence: 0,
            pending: None,
            waiting: VecDeque::new(),
            contexts: SortedMap::new(),
            seen: Seen::default(),
            workload,
            values_invented: 0,
        }
    }

    /// Returns the client's options.
    pub fn options(&self) -> &ClientOptions {
        &self.options
    }

    /// Returns the user's calls that have not begun, oldest first.
    pub fn waiting(&mut self) -> &mut VecDeque<Arc<Call>> {
        &mut self.waiting
    }

    /// Returns the operations of those calls.
    pub fn waiting_operations(&self) -> impl Iterator<Item = &KVSOperation> {
        self.waiting.iter().map(|call| &call.op)
    }

    /// Returns the pending request if it has this ID.
    pub fn pending_for(&self, id: RequestId) -> Option<&PendingOperation> {
        self.pending.as_ref().filter(|pending| pending.request.id == id)
    }

    /// Returns the user's call that the pending request belongs to. It also names the server if the client would keep
    /// to that one in any run, so that a changed run with the same calls contacts the same servers.
    pub fn call(&self) -> Option<Call> {
        let pending = self.pending.as_ref()?;
        let kept = match &*pending.asked {
            [asked] if self.router.has_fixed_targets() => Some(asked.began_at),
            _ => None,
        };
        Some(Call { op: pending.call.op.clone(), to: pending.call.to.or(kept) })
    }

    /// Begins an operation of the user: gives it the next ID, and enters it into the history. It lasts until its
    /// outcome is [reported](Self::report).
    #[track_caller]
    pub fn announce(&mut self, op: KVSOperation, cx: &mut Context<'_, ClientNode>) -> Arc<Request> {
        let request = self.new_request(op, cx);
        cx.send(NodeId::OUTSIDE, Message::Called(request.clone()));
        request
    }

    /// Makes a request with the next ID. The history has only those that are [announced](Self::announce).
    pub fn new_request(&mut self, op: KVSOperation, cx: &Context<'_, ClientNode>) -> Arc<Request> {
        self.last_sequence += 1;
        let client = ClientId { node: cx.me(), session: self.session };
        let context = op.key().and_then(|key| self.contexts.get(key)).cloned().unwrap_or_default();
        Arc::new(Request {
            id: RequestId { client, sequence: self.last_sequence },
            op,
            called: cx.wall_clock(),
            context,
            seen: self.seen.clone(),
            epoch: self.router.map().view().epoch,
        })
    }

    /// Sends a request for the first time, to the server `to` or to those that the router chooses. It is pending from
    /// now on, and the retry timer runs.
    pub fn send(
        &mut self,
        request: Arc<Request>,
        to: Option<NodeId>,
        call: Arc<Call>,
        library: &mut (impl ClientLibrary + ?Sized),
        cx: &mut Context<'_, ClientNode>,
    ) {
        let asked = match to {
            Some(server) => [SentRequest::new(server, request.clone())].into(),
            None => self.route(&request),
        };
        for SentRequest { server, request, .. } in &asked {
            library.transmit(*server, request, cx);
        }
        self.router.rotate();
        cx.set_timer(ClientTimer::Retry, self.options.retry_after);
        self.pending = Some(PendingOperation {
            request,
            asked,
            answered: SortedMap::new(),
            retries: 0,
            call,
            redirects: 0,
            reroutes: 0,
        });
    }

    /// Goes on with another operation under the ID of the pending request. Retries repeat this one.
    pub fn follow_up(
        &mut self,
        server: NodeId,
        op: KVSOperation,
        library: &mut impl ClientLibrary,
        cx: &mut Context<'_, ClientNode>,
    ) {
        let Some(pending) = &mut self.pending else { return };
        let request = Arc::new(Request { op, ..(*pending.request).clone() });
        library.transmit(server, &request, cx);
        pending.asked = vec![SentRequest::new(server, request)];
        cx.set_timer(ClientTimer::Retry, self.options.retry_after);
    }

    /// Chooses the servers for a request: the proxy, or one for each shard that owns some of its keys.
    fn route(&self, request: &Arc<Request>) -> Vec<SentRequest> {
        if let Some(proxy) = self.router.proxy() {
            return vec![SentRequest::new(proxy, request.clone())];
        }
        let ask = |(shard, part)| Some(SentRequest::new(self.router.server_for(request, shard)?, part));
        request.split(&|key| self.router.shard(key)).into_iter().filter_map(ask).collect()
    }

    /// Lets the session and the router learn from a response. Returns false for a duplicate, and for a response to an
    /// older request.
    pub fn accept(&mut self, from: NodeId, response: &Response) -> bool {
        let Some(pending) = self.pending_for(response.id) else { return false };
        let request = pending.request.clone();
        if !pending.is_named() {
            match response.result {
                KVSResponse::Refused(KVStoreError::Declined) => self.router.on_declined(from),
                _ => self.router.on_response(from),
            }
        }
        self.record_seen(&request.op, response);
        true
    }

    /// [Accepts](Self::accept) a response. Returns the result if the pending request has it now: with the first
    /// response, or for a read of several keys when all keys have been answered.
    pub fn collect(
        &mut self,
        from: NodeId,
        response: &Response,
        cx: &mut Context<'_, ClientNode>,
    ) -> Option<KVSResponse> {
        if !self.accept(from, response) {
            return None;
        }
        let whole = self.pending.as_ref()?.request.clone();
        let (KVSOperation::MGet(keys), KVSResponse::Items(items)) = (&whole.op, &response.result) else {
            return Some(response.result.clone());
        };
        let mut pending = self.pending.take()?;
        let is_complete = |pending: &PendingOperation| keys.iter().all(|key| pending.answered.contains_key(key));
        pending.answered.extend(items.iter().map(|item| (item.key.clone(), item.clone())));
        pending.asked.retain(|asked| asked.server != from || !answers(items, &asked.request.op));
        if is_complete(&pending) {
            self.read_dependencies(&mut pending, cx);
        }
        let result = is_complete(&pending).then(|| KVSResponse::Items(pending.answered.values().cloned().collect()));
        self.pending = Some(pending);
        result
    }

    /// Stops waiting for the pending request, and returns it.
    pub fn take_pending(&mut self, cx: &mut Context<'_, ClientNode>) -> Option<PendingOperation> {
        cx.cancel_timer(ClientTimer::Retry);
        self.pending.take()
    }

    /// Ends the pending request, and reports this result for it.
    #[track_caller]
    pub fn succeed(&mut self, result: KVSResponse, cx: &mut Context<'_, ClientNode>) {
        if let Some(pending) = self.take_pending(cx) {
            self.report(pending.request.id, Outcome::Ok(result), cx);
        }
    }

    /// Tells the user how an [announced](Self::announce) operation has ended.
    #[track_caller]
    pub fn report(&self, id: RequestId, outcome: Outcome, cx: &mut Context<'_, ClientNode>) {
        cx.send(NodeId::OUTSIDE, Message::Returned(Arc::new(Return { id, outcome })));
    }

    /// Reads a key again if its value is older than a version that another value in the result depends on. The second
    /// read waits for that version. This is the second round of `get_trans` in Lloyd et al. 2011, section 5.
    fn read_dependencies(&self, pending: &mut PendingOperation, cx: &mut Context<'_, ClientNode>) {
        if self.options.read_context != ReadContext::Carried {
            return;
        }
        let Some(seen) = &self.seen.versions else { return };
        let is_stale = |kept: &&KeyEntry| seen.0.get(&kept.key).is_some_and(|version| kept.version < Some(*version));
        let stale: Vec<Key> = pending.answered.values().filter(is_stale).map(|kept| kept.key.clone()).collect();
        if stale.is_empty() {
            return;
        }
        for key in &stale {
            pending.answered.remove(key);
        }
        cx.mark(SECOND_ROUND, stale.len() as u64);
        let op = KVSOperation::MGet(stale.into());
        let seen = self.seen.clone();
        pending.asked = self.route(&Request { op, seen, ..(*pending.request).clone() }.into());
        for SentRequest { server, request, .. } in &pending.asked {
            cx.send(*server, Message::Request(request.clone()));
        }
    }

    /// Records what the session has seen with a response.
    fn record_seen(&mut self, op: &KVSOperation, response: &Response) {
        if let (KVSOperation::Get(key), KVSResponse::GetResult { context, .. }) = (op, &response.result) {
            self.contexts.entry(key.clone()).or_default().merge(context);
        }
        for KeyEntry { key, context, .. } in response.result.items() {
            self.contexts.entry(key.clone()).or_default().merge(context);
        }
        self.seen.updates.merge(&response.seen.updates);
        self.seen.time = self.seen.time.max(response.seen.time);
        let Some(new) = &response.seen.versions else { return };
        self.seen.versions = match self.options.read_context {
            ReadContext::Nearest => Some(new.clone()),
            ReadContext::Carried => {
                let mut all = self.seen.versions.take().unwrap_or_default();
                Arc::make_mut(&mut all).merge(new);
                Some(all)
            }
        };
    }

    /// Handles a refusal: the server does not own the key. Contacts the owner by the newest shard map.
    pub(super) fn on_wrong_shard(
        &mut self,
        from: NodeId,
        id: RequestId,
        epoch: u32,
        hint: &Arc<ShardView>,
        cx: &mut Context<'_, ClientNode>,
    ) {
        self.router.install(hint);
        let may_reroute = |pending: &&mut PendingOperation| pending.request.id == id && pending.reroutes < REROUTES_MAX;
        let Some(pending) = self.pending.as_mut().filter(may_reroute) else { return };
        // Ignore the refusal if the request is newer than the server's shard map: the server may still become the owner
        // and execute a late copy.
        let is_refused = |asked: &SentRequest| asked.server == from && asked.request.epoch <= epoch;
        let Some(index) = pending.asked.iter().position(is_refused) else { return };
        let refused = pending.asked[index].clone();
        let newest = self.router.map().view().epoch;
        let request = Arc::new(Request { epoch: newest, ..(*refused.request).clone() });
        let again = self.route(&request);
        if again.iter().any(|asked| asked.server == from && asked.request == refused.request) {
            // This server already has exactly this request. The retry timer will send it again.
            return;
        }
        cx.mark(REROUTED, u64::from(id.sequence));
        for SentRequest { server, request, .. } in &again {
            cx.send(*server, Message::Request(request.clone()));
        }
        if let Some(pending) = &mut self.pending {
            pending.reroutes += 1;
            pending.asked.splice(index..=index, again);
        }
    }

    /// Handles a redirect. If the server names another one, contacts that; otherwise waits for the retry timer.
    pub(super) fn on_redirect(
        &mut self,
        from: NodeId,
        id: RequestId,
        to: Option<NodeId>,
        cx: &mut Context<'_, ClientNode>,
    ) {
        let Some(pending) = self.pending.as_mut().filter(|pending| pending.request.id == id) else { return };
        let Some(asked) = pending.asked.iter_mut().find(|asked| asked.server == from) else { return };
        // Limit the redirects: two servers that each consider the other the leader would send the client back and
        // forth.
        let Some(to) = to.filter(|to| *to != from && pending.redirects < REDIRECTS_MAX) else { return };
        pending.redirects += 1;
        cx.mark(REDIRECTED, u64::from(id.sequence));
        cx.send(to, Message::Request(asked.request.clone()));
        asked.server = to;
        if !pending.is_named() {
            self.router.follow(to);
        }
    }

    /// Sends the pending request again, with the same ID. The router decides whether it goes to another server.
    ///
    /// After the last retry, returns the request instead, which is then no longer pending.
    #[must_use]
    pub fn retry(
        &mut self,
        library: &mut (impl ClientLibrary + ?Sized),
        cx: &mut Context<'_, ClientNode>,
    ) -> Option<PendingOperation> {
        let pending = self.pending.as_mut()?;
        let sequence = u64::from(pending.request.id.sequence);
        let is_named = pending.is_named();
        if pending.retries >= self.options.retries {
            cx.mark(GAVE_UP, sequence);
            if !is_named && let Some(asked) = pending.asked.first() {
                self.router.on_give_up(asked.server);
            }
            return self.pending.take();
        }
        pending.retries += 1;
        pending.redirects = 0;
        pending.reroutes = 0;
        cx.mark(RETRIED, sequence);
        for asked in &mut pending.asked {
            let next = match &asked.request.op {
                // There is only one timestamp server.
                KVSOperation::Transaction(TransactionOp::Timestamp) => asked.began_at,
                op => self.router.retry_target(asked.began_at, is_named, op.is_write()),
            };
            if next != asked.began_at && !is_named {
                self.router.prefer(next);
            }
            asked.began_at = next;
            asked.server = next;
            library.transmit(next, &asked.request, cx);
        }
        cx.set_timer(ClientTimer::Retry, self.options.retry_after);
        None
    }

    /// Reports that a request has got no response. If a copy of it may still take effect, its outcome is unknown.
    #[track_caller]
    pub fn give_up(&mut self, pending: &PendingOperation, may_take_effect: bool, cx: &mut Context<'_, ClientNode>) {
        if may_take_effect {
            self.start_session();
        }
        let outcome = if may_take_effect { Outcome::Maybe } else { Outcome::Unavailable };
        self.report(pending.request.id, outcome, cx);
    }

    /// Begins a new session, after an operation that may still take effect at any time. Later operations must not count
    /// as following it.
    pub fn start_session(&mut self) {
        self.session += 1;
        self.last_sequence = 0;
        // New operations don't wait for what only the old session has seen. `contexts` stays: the client has read these
        // values.
        self.seen = Seen { time: self.seen.time, ..Seen::default() };
    }

    /// Makes a read or a write of the key with this number, as random traffic does.
    pub(super) fn invent_operation(&mut self, key: u32, is_read: bool, me: NodeId) -> Option<KVSOperation> {
        // At most ten clients, whose numbers follow each other, so that each value is sent only once.
        let number = (self.values_invented + 1) * 10 + me.0 % 10;
        let request = self.workload.request(is_read, number);
        self.values_invented += u32::from(request.is_some() || !is_read);
        if request.is_some() {
            return request;
        }
        let key = numbered_key(key);
        if is_read {
            return Some(KVSOperation::Get(key));
        }
        let value = format!("{}.{}", me.0, self.values_invented);
        Some(KVSOperation::Put(key, Value::new(&value).ok()?))
    }
}

/// Whether the response covers every key of the request.
fn answers(items: &[KeyEntry], op: &KVSOperation) -> bool {
    op.keys().iter().all(|key| items.iter().any(|item| item.key == *key))
}
