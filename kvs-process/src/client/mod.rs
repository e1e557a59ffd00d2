//! The client: runs one operation at a time and retries it with the same request ID until a response arrives or it
//! gives up.

mod bank;
mod clerk;
mod open_requests;
mod packet_loss;
mod subscriber;
mod timestamps;
mod transaction;

use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::sync::Arc;
use alloc::vec::Vec;

use bank::Transfer;
use clerk::Clerk;
pub use clerk::{
    COPIES_POSSIBLE, ClerkOptions, Create, FIRST_COPY, IN_ANOTHER_LIFE, MAY_HAVE_ARRIVED, MAY_STILL_ARRIVE, NEVER_LEFT,
    NEVER_THERE, OVERWRITES, OnMismatch, PUT_ON_TOP, Recovery, TAKEN_FOR_SUCCESS,
};
use open_requests::OpenRequests;
use serde::{Serialize, Serializer};
use strum::{IntoStaticStr, VariantNames};
use transaction::{Coordinator, Next};

pub use self::packet_loss::PacketLossWrapper;
pub use self::subscriber::Subscription;
pub use self::timestamps::{RESERVED, TimestampServer};
use crate::data::SortedMap;
use crate::message::{Call, ClerkMessage, Fill, Label, Message, Return, Timer, Traffic, sharding};
use crate::model::transaction::{Answer, TransactionOp};
use crate::model::{
    ClientId, KVSOperation, KVSResponse, KVStoreError, Kept, Key, Merge, Outcome, Request, RequestId, Response, Seen,
    Value, VectorClock, Workload, numbered_key,
};
use crate::options::{CLIENTS, Condition, Needs, choices, options};
use crate::process::{Context, Detached, Event, Host, Mark, NodeId, Protocol};
use crate::routing::Router;
use crate::routing::view::View;
use crate::store::component::transactions::TransactionOptions;
use crate::time::Span;

const CAUSAL_VALUES: &[Condition] = &[Condition::Is("values", "causal")];

options! {
    /// How a client behaves.
    pub struct ClientOptions {
        /// All that the client has read, or only the result of its last read.
        #[option(CLIENTS.named("read-context", "Writes depend on").needs(Needs::MergedValues).only_with(CAUSAL_VALUES))]
        pub read_context: ReadContext = ReadContext::Carried,
        /// How long a client waits for a reply before it retries.
        #[option(CLIENTS.named("retry-after", "Retry after").between(10, 60_000))]
        pub retry_after: Span = Span::from_ms(300),
        /// How often a client retries before the request times out.
        #[option(CLIENTS.named("retries", "Retries").between(0, 100))]
        pub retries: u32 = 8,
        /// In versioned stores: how the clerk behaves.
        pub clerk: Option<ClerkOptions> = None,
    }
}

choices! {
    /// The reads on which a client's write depends.
    pub enum ReadContext {
        /// Everything that the client has ever read or written.
        Carried = ("carried", "All that was read"),
        /// Only the client's last read or write.
        Nearest = ("nearest", "The last read"),
    }
}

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
/// it, a network that duplicates messages lets requests and refusals multiply for ever while the servers disagree about
/// the owner.
const REROUTES_MAX: u32 = 10;

/// The timers of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, IntoStaticStr, VariantNames)]
pub enum ClientTimer {
    /// The request has got no reply in time.
    Retry,
    /// The next request of random traffic is due.
    NextRequest,
    /// The subscriptions must be renewed.
    Renew,
    /// The next request of open traffic arrives.
    Arrival,
    /// One of the requests of open traffic has got no reply in time.
    OpenRetry,
}

impl ClientTimer {
    fn label(&self) -> Label<'_> {
        let words = match self {
            Self::Retry => "time to ask again",
            Self::NextRequest | Self::Arrival => "time for the next request",
            Self::Renew => "renews its subscription",
            Self::OpenRetry => "got no reply in time",
        };
        Label::new(self.into(), words)
    }
}

type ClientEvent = Event<Message, ClientTimer>;

impl Protocol for Client {
    type Message = Message;
    type Timer = ClientTimer;
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct PendingOperation {
    request: Arc<Request>,
    /// The requests sent for it: one, or for a read of several keys one per shard.
    asked: Vec<SentRequest>,
    /// The results of a multi-key read so far.
    answered: SortedMap<Key, Kept>,
    retries: u32,
    /// The user's order.
    #[serde(rename = "is_named", serialize_with = "names_server")]
    call: Arc<Call>,
    /// The number of redirects since the last retry.
    redirects: u32,
    /// The number of refusals by wrong shards since the last retry.
    #[serde(skip)]
    reroutes: u32,
}

impl PendingOperation {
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

/// A client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Client {
    #[serde(skip)]
    pub(super) options: Arc<ClientOptions>,
    router: Router,
    /// The current session. A new one begins when the outcome of an operation stays unknown.
    session: u32,
    last_sequence: u32,
    pending: Option<PendingOperation>,
    waiting: VecDeque<Arc<Call>>,
    /// The causal context read for each key.
    contexts: SortedMap<Key, VectorClock>,
    /// The versions and updates, of all keys, that the session has seen.
    seen: Seen,
    traffic: Option<Traffic>,
    /// What random requests ask for.
    #[serde(skip)]
    workload: Workload,
    values_invented: u32,
    pub(super) subscriptions: Vec<Subscription>,
    pub(super) subscriptions_made: u32,
    /// In versioned stores: the clerk.
    #[serde(skip_serializing_if = "Option::is_none")]
    clerk: Option<Box<Clerk>>,
    /// In stores with transactions: what runs them, and the random transfer in progress.
    #[serde(skip_serializing_if = "Option::is_none")]
    coordinator: Option<Box<Coordinator>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    transfer: Option<Transfer>,
    /// If the servers run transactions: whether this client has one open, as far as it knows.
    #[serde(skip_serializing_if = "Option::is_none")]
    is_in_transaction: Option<bool>,
    /// The requests of open traffic.
    #[serde(skip_serializing_if = "Option::is_none")]
    open: Option<Box<OpenRequests>>,
}

impl Client {
    /// Creates a client that has not started.
    pub fn new(options: Arc<ClientOptions>, router: Router) -> Self {
        let clerk = options.clerk.clone().map(|options| Box::new(Clerk::new(options)));
        Self {
            options,
            router,
            session: 0,
            last_sequence: 0,
            pending: None,
            waiting: VecDeque::new(),
            contexts: SortedMap::new(),
            seen: Seen::default(),
            traffic: None,
            workload: Workload::Map,
            values_invented: 0,
            subscriptions: Vec::new(),
            subscriptions_made: 0,
            clerk,
            coordinator: None,
            transfer: None,
            is_in_transaction: None,
            open: None,
        }
    }

    /// Makes the client run transactions, with timestamps from this server.
    #[must_use]
    pub fn with_transactions(self, options: TransactionOptions, timestamp_server: NodeId) -> Self {
        Self { coordinator: Some(Coordinator::new(options, timestamp_server).into()), ..self }
    }

    /// Makes the client leave its transactions to the servers.
    #[must_use]
    pub(crate) fn sending_transactions(self) -> Self {
        Self { is_in_transaction: Some(false), ..self }
    }

    #[must_use]
    pub(crate) fn asking_for(self, workload: Workload) -> Self {
        Self { workload, ..self }
    }

    /// Sets the number of the first session. A client process that restarts needs a new number. Otherwise it would
    /// reuse the request IDs of its previous run.
    #[must_use]
    pub fn in_session(self, session: u32) -> Self {
        Self { session, ..self }
    }

    /// Makes the client ask only these servers, unless a shard has none of them. It asks `first` before the others.
    #[must_use]
    pub fn asking(self, first: NodeId, is_up: impl Fn(NodeId) -> bool) -> Self {
        Self { router: self.router.among(first, is_up), ..self }
    }

    /// Returns the operation in progress and the server contacted; if there are several servers, the first.
    pub fn pending(&self) -> Option<(&Request, NodeId)> {
        let pending = self.pending.as_ref()?;
        Some((&*pending.request, pending.asked.first()?.server))
    }

    /// Whether the user has begun a transaction that has not ended.
    pub fn has_begun(&self) -> bool {
        self.is_in_transaction == Some(true)
            || self.coordinator.as_ref().is_some_and(|coordinator| coordinator.has_begun())
    }

    /// Returns the user's order for the operation in progress. It also names the server if the client would keep to
    /// that one in any run, so that a changed run with the same orders contacts the same servers.
    pub fn call(&self) -> Option<Call> {
        let pending = self.pending.as_ref()?;
        if self.coordinator.as_ref().is_some_and(|coordinator| !coordinator.has_operation()) {
            return None;
        }
        let kept = match &*pending.asked {
            [asked] if self.router.keeps_to_servers() => Some(asked.began_at),
            _ => None,
        };
        Some(Call { op: pending.call.op.clone(), to: pending.call.to.or(kept) })
    }

    /// Returns the router with the client's shard map.
    pub fn router(&self) -> &Router {
        &self.router
    }

    /// Whether all requests of this client have ended.
    pub fn is_idle(&self) -> bool {
        self.pending.is_none() && self.waiting.is_empty() && self.open.as_ref().is_none_or(|open| open.are_done())
    }

    /// Returns the number of operations that wait for the current one to end.
    pub fn waiting(&self) -> usize {
        self.waiting.len()
    }

    pub(super) fn run(&mut self, event: Event, mut host: Host<'_>) {
        let event = match event {
            Event::Boot => Event::Boot,
            Event::Receive { from, message } => Event::Receive { from, message },
            Event::Timer(timer) => match timer.get() {
                Some(timer) => Event::Timer(*timer),
                None => return debug_assert!(false, "{timer:?} is no timer of a client"),
            },
        };
        let erase_timer = |timer| Timer::new(timer, ClientTimer::label);
        self.step(event, &mut Detached::new(Vec::new()).context(host.reborrow(), |message, _| message, erase_timer));
    }

    fn step(&mut self, event: ClientEvent, cx: &mut Context<'_, Client>) {
        let Some(event) = self.take_open(event, cx) else { return };
        match event {
            Event::Receive { message: Message::OpenTraffic(message), .. } => self.on_open_traffic(message, cx),
            Event::Timer(ClientTimer::Arrival) => self.on_arrival(cx),
            Event::Timer(ClientTimer::OpenRetry) => {
                if let Some(open) = &mut self.open {
                    open.on_retry(cx);
                }
            }
            Event::Receive { message: Message::Invoke(call), .. } => {
                self.waiting.push_back(call);
                self.begin_next(cx);
            }
            Event::Receive { message: Message::Traffic(traffic), .. } => self.on_traffic(traffic, cx),
            Event::Receive { message: Message::Fill(fill), .. } => self.on_fill(fill, cx),
            Event::Receive { from, message: Message::Clerk(ClerkMessage::Answer { response, incarnation }) } => {
                self.on_answer(from, &response, incarnation, cx);
            }
            Event::Receive { from, message: Message::Response(response) } => self.on_response(from, &response, cx),
            Event::Receive { from, message: Message::Sharding(sharding::Message::WrongShard { id, epoch, hint }) } => {
                self.on_wrong_shard(from, id, epoch, &hint, cx);
            }
            Event::Receive { message: Message::Sharding(sharding::Message::View { views }), .. } => {
                for view in &*views {
                    self.router.install(view);
                }
            }
            Event::Receive { from, message: Message::Redirect { id, to } } => self.on_redirect(from, id, to, cx),
            Event::Receive { message: Message::Watch(watch), .. } => self.on_watch(&watch, cx),
            Event::Receive { message: Message::PacketLoss(loss), .. } => {
                if let Some(clerk) = &mut self.clerk {
                    clerk.drop_requests(loss.requests);
                }
            }
            Event::Receive { from, message: Message::Subscription(message) } => {
                self.on_subscription(from, &message, cx);
            }
            Event::Timer(ClientTimer::Renew) => self.on_renew(cx),
            Event::Timer(ClientTimer::Retry) => self.on_retry(cx),
            Event::Timer(ClientTimer::NextRequest) => self.on_next_request(cx),
            // Messages for servers.
            Event::Boot | Event::Receive { .. } => {}
        }
    }

    /// Starts the next waiting operation, unless one is in progress.
    fn begin_next(&mut self, cx: &mut Context<'_, Client>) {
        if self.pending.is_some() {
            return;
        }
        if self.coordinator.is_some()
            && let Some(call) = self.waiting.front().cloned()
        {
            return self.go_on(Next::Idle, call, cx);
        }
        let Some(call) = self.waiting.pop_front() else {
            return;
        };
        let op = match &mut self.clerk {
            Some(clerk) => clerk.begin(call.op.clone()),
            None => call.op.clone(),
        };
        let request = self.new_request(op, cx);
        cx.send(NodeId::OUTSIDE, Message::Called(request.clone()));
        self.send(request, call.to, call, cx);
    }

    /// Makes a request with the next ID.
    fn new_request(&mut self, op: KVSOperation, cx: &Context<'_, Client>) -> Arc<Request> {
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

    /// Sends a request for the first time: to this server, or to those that the router chooses.
    fn send(&mut self, request: Arc<Request>, to: Option<NodeId>, call: Arc<Call>, cx: &mut Context<'_, Client>) {
        let asked = match to {
            Some(server) => [SentRequest::new(server, request.clone())].into(),
            None => self.route(&request),
        };
        for SentRequest { server, request, .. } in &asked {
            clerk::ask(&mut self.clerk, *server, request, cx);
        }
        self.router.turn();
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

    /// Takes the next steps of a transaction, until one needs a response.
    fn go_on(&mut self, mut next: Next, mut call: Arc<Call>, cx: &mut Context<'_, Client>) {
        while let Some(coordinator) = &mut self.coordinator {
            next = match next {
                Next::Ask(op @ TransactionOp::Timestamp) if coordinator.has_own_timestamps() => {
                    let timestamp = Answer::Timestamp(cx.wall_clock().as_us());
                    coordinator.answered(&op, &KVSResponse::Transaction(timestamp), cx.now())
                }
                Next::Ask(op) => {
                    let server = if op.key().is_some() { call.to } else { Some(coordinator.timestamp_server()) };
                    let request = self.new_request(KVSOperation::Transaction(op), cx);
                    return self.send(request, server, call, cx);
                }
                Next::End(id, outcome) => {
                    let next = coordinator.next(cx.now());
                    self.continue_transfer(&outcome);
                    cx.send(NodeId::OUTSIDE, Message::Returned(Arc::new(Return { id, outcome })));
                    next
                }
                Next::Idle => {
                    let Some(next_call) = self.next_order() else { return };
                    call = next_call;
                    let request = self.new_request(call.op.clone(), cx);
                    cx.send(NodeId::OUTSIDE, Message::Called(request.clone()));
                    let Some(coordinator) = &mut self.coordinator else {
                        debug_assert!(false, "only a client with a coordinator takes its next step");
                        return;
                    };
                    coordinator.begin(request.id, request.op.clone());
                    coordinator.next(cx.now())
                }
            };
        }
    }

    fn on_transaction_response(
        &mut self,
        pending: PendingOperation,
        response: &Response,
        cx: &mut Context<'_, Client>,
    ) {
        let (Some(coordinator), KVSOperation::Transaction(asked)) = (&mut self.coordinator, &pending.request.op) else {
            return;
        };
        let next = coordinator.answered(asked, &response.result, cx.now());
        if coordinator.is_waiting() {
            // The retry timer asks again.
            let pause = Span::from_ms(50 + u64::from(cx.random_below(100)));
            cx.set_timer(ClientTimer::Retry, pause);
            self.pending = Some(pending);
            return;
        }
        cx.cancel_timer(ClientTimer::Retry);
        self.go_on(next, pending.call, cx);
    }

    /// Chooses the servers for a request: the proxy, or one for each shard that owns some of its keys.
    fn route(&self, request: &Arc<Request>) -> Vec<SentRequest> {
        if let Some(proxy) = self.router.proxy() {
            return vec![SentRequest::new(proxy, request.clone())];
        }
        let ask = |(shard, part)| Some(SentRequest::new(self.router.server_for(request, shard)?, part));
        request.split(&|key| self.router.shard(key)).into_iter().filter_map(ask).collect()
    }

    /// Handles a response. The first response ends the operation; a read of several keys ends when all keys have been
    /// answered. Ignores duplicates and responses to older operations.
    fn on_response(&mut self, from: NodeId, response: &Response, cx: &mut Context<'_, Client>) {
        let Some(mut pending) = self.pending.take_if(|pending| pending.request.id == response.id) else {
            return;
        };
        self.record_seen(&pending.request.op, response);
        match response.result {
            _ if pending.is_named() => {}
            KVSResponse::Refused(KVStoreError::Declined) => self.router.declined(from),
            _ => self.router.answered(from),
        }
        if self.coordinator.is_some() {
            return self.on_transaction_response(pending, response, cx);
        }
        let whole = pending.request.clone();
        if let Some(is_open) = &mut self.is_in_transaction {
            match (&whole.op, response.result.refusal()) {
                (KVSOperation::Transaction(TransactionOp::Begin), refusal) => *is_open |= refusal.is_none(),
                (KVSOperation::Transaction(_), _) | (_, Some(KVStoreError::NoTransaction)) => *is_open = false,
                _ => {}
            }
        }
        if let (KVSOperation::MGet(keys), KVSResponse::Items(items)) = (&whole.op, &response.result) {
            pending.answered.extend(items.iter().map(|item| (item.key.clone(), item.clone())));
            pending.asked.retain(|asked| asked.server != from || !answers(items, &asked.request.op));
            if keys.iter().all(|key| pending.answered.contains_key(key)) {
                self.read_dependencies(&mut pending, cx);
            }
            if !keys.iter().all(|key| pending.answered.contains_key(key)) {
                self.pending = Some(pending);
                return;
            }
            let items = core::mem::take(&mut pending.answered).into_values().collect();
            cx.cancel_timer(ClientTimer::Retry);
            self.end(response.id, Outcome::Ok(KVSResponse::Items(items)), cx);
            return;
        }
        cx.cancel_timer(ClientTimer::Retry);
        self.end(response.id, Outcome::Ok(response.result.clone()), cx);
    }

    /// Reads a key again if its value is older than a version that another value in the result depends on. The second
    /// read waits for that version. This is the second round of `get_trans` in Lloyd et al. 2011, section 5.
    fn read_dependencies(&self, pending: &mut PendingOperation, cx: &mut Context<'_, Client>) {
        if self.options.read_context != ReadContext::Carried {
            return;
        }
        let Some(seen) = &self.seen.versions else { return };
        let is_stale = |kept: &&Kept| seen.0.get(&kept.key).is_some_and(|version| kept.version < Some(*version));
        let stale: Vec<Key> = pending.answered.values().filter(is_stale).map(|kept| kept.key.clone()).collect();
        if stale.is_empty() {
            return;
        }
        for key in &stale {
            pending.answered.remove(key);
        }
        cx.mark(SECOND_ROUND, stale.len() as u64);
        let (op, seen) = (KVSOperation::MGet(stale.into()), self.seen.clone());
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
        for Kept { key, context, .. } in response.result.items() {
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
    fn on_wrong_shard(
        &mut self,
        from: NodeId,
        id: RequestId,
        epoch: u32,
        hint: &Arc<View>,
        cx: &mut Context<'_, Client>,
    ) {
        self.router.install(hint);
        let is_it = |pending: &&mut PendingOperation| pending.request.id == id && pending.reroutes < REROUTES_MAX;
        let Some(pending) = self.pending.as_mut().filter(is_it) else { return };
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
    fn on_redirect(&mut self, from: NodeId, id: RequestId, to: Option<NodeId>, cx: &mut Context<'_, Client>) {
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

    /// Retries with the same request ID, or gives up. The router decides whether the retry goes to another server.
    fn on_retry(&mut self, cx: &mut Context<'_, Client>) {
        if let Some(coordinator) = self.coordinator.as_mut().filter(|coordinator| coordinator.is_waiting()) {
            let next = coordinator.next(cx.now());
            let Some(PendingOperation { call, .. }) = self.pending.take() else { return };
            return self.go_on(next, call, cx);
        }
        let Some(pending) = &mut self.pending else {
            return;
        };
        let id = pending.request.id;
        if pending.retries < self.options.retries {
            pending.retries += 1;
            (pending.redirects, pending.reroutes) = (0, 0);
            cx.mark(RETRIED, u64::from(id.sequence));
            let is_named = pending.is_named();
            for asked in &mut pending.asked {
                let next = match &asked.request.op {
                    // There is only one timestamp server.
                    KVSOperation::Transaction(TransactionOp::Timestamp) => asked.began_at,
                    op => self.router.after(asked.began_at, is_named, op.is_write()),
                };
                if next != asked.began_at && !is_named {
                    self.router.keep_to(next);
                }
                (asked.began_at, asked.server) = (next, next);
                clerk::ask(&mut self.clerk, asked.server, &asked.request, cx);
            }
            cx.set_timer(ClientTimer::Retry, self.options.retry_after);
            return;
        }
        cx.mark(GAVE_UP, u64::from(id.sequence));
        self.give_up(cx);
    }

    /// Ends the operation in progress without a result. A write has an unknown outcome, because a copy of it may still
    /// be executed.
    fn give_up(&mut self, cx: &mut Context<'_, Client>) {
        let Some(pending) = self.pending.take() else { return };
        let id = pending.request.id;
        if !pending.is_named()
            && let Some(asked) = pending.asked.first()
        {
            self.router.timed_out(asked.server);
        }
        if let (Some(coordinator), KVSOperation::Transaction(asked)) = (&mut self.coordinator, &pending.request.op) {
            let next = coordinator.gave_up(asked, cx.now());
            return self.go_on(next, pending.call, cx);
        }
        let was_sent = self.clerk.as_ref().is_none_or(|clerk| clerk.was_sent());
        let had_no_effect = !pending.request.op.is_write() || !was_sent;
        // A late begin or abort must not hit a later transaction.
        if !had_no_effect || self.is_in_transaction.is_some() {
            self.start_session();
        }
        self.end(id, if had_no_effect { Outcome::Unavailable } else { Outcome::Maybe }, cx);
    }

    fn start_session(&mut self) {
        // The old operation may still take effect at any time, so later operations must not count as following it in
        // the same session.
        self.session += 1;
        self.is_in_transaction = self.is_in_transaction.and(Some(false));
        self.last_sequence = 0;
        // New operations don't wait for what only the old session has seen. `contexts` stays: the client has read these
        // values.
        self.seen = Seen { time: self.seen.time, ..Seen::default() };
    }

    fn end(&mut self, id: RequestId, outcome: Outcome, cx: &mut Context<'_, Client>) {
        cx.send(NodeId::OUTSIDE, Message::Returned(Arc::new(Return { id, outcome })));
        self.begin_next(cx);
    }

    fn on_traffic(&mut self, traffic: Option<Traffic>, cx: &mut Context<'_, Client>) {
        self.traffic = traffic;
        match traffic {
            // Start at a random time, so that clients don't all send at once.
            Some(Traffic { every, .. }) => {
                let every_us = u32::try_from(every.as_us()).unwrap_or(u32::MAX);
                let phase = Span::from_us(u64::from(cx.random_below(every_us)));
                cx.set_timer(ClientTimer::NextRequest, phase);
            }
            None => cx.cancel_timer(ClientTimer::NextRequest),
        }
    }

    fn on_next_request(&mut self, cx: &mut Context<'_, Client>) {
        let Some(traffic @ Traffic { every, keys, reads_percent }) = self.traffic else {
            return;
        };
        cx.set_timer(ClientTimer::NextRequest, every);
        // Skip this request if the last operation is still in progress.
        if self.pending.is_some() {
            return;
        }
        if let Some(coordinator) = &self.coordinator {
            if !coordinator.has_begun() {
                self.begin_at_bank(traffic, cx);
            }
            return;
        }
        let (key, is_read) = (cx.random_below(keys) + 1, cx.random_below(100) < reads_percent);
        let op = match self.is_in_transaction {
            Some(false) => Some(KVSOperation::Transaction(TransactionOp::Begin)),
            Some(true) if cx.random_below(3) == 0 => Some(KVSOperation::Transaction(TransactionOp::Commit)),
            _ => self.invent_operation(key, is_read, cx.me()),
        };
        let Some(op) = op else { return };
        self.waiting.push_back(Arc::new(Call { op, to: None }));
        self.begin_next(cx);
    }

    /// Makes a read or a write of the key with this number, as random traffic does.
    fn invent_operation(&mut self, key: u32, is_read: bool, me: NodeId) -> Option<KVSOperation> {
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

    fn on_fill(&mut self, Fill { keys, clients, index }: Fill, cx: &mut Context<'_, Client>) {
        for number in (1..=keys).filter(|number| (number - 1) % clients.max(1) == index) {
            let (key, value) = (numbered_key(number), Value::abridged(&format!("{}.{number}", cx.me().0)));
            self.waiting.push_back(Arc::new(Call { op: KVSOperation::Put(key, value), to: None }));
        }
        self.begin_next(cx);
    }
}

/// Whether the response covers every key of the request.
fn answers(items: &[Kept], op: &KVSOperation) -> bool {
    op.keys().iter().all(|key| items.iter().any(|item| item.key == *key))
}
