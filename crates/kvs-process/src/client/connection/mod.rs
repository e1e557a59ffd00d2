//! The building blocks from which every [`ClientLibrary`] is made.
//!
//! An operation normally goes through four steps. [`Connection::announce`] gives it a request ID, [`Connection::send`]
//! sends the request to the right servers, [`Connection::collect`] gathers the responses, and [`Connection::succeed`]
//! reports the result to the user, which is the person or test that drives the client. While no response arrives,
//! [`Connection::retry`] resends the request.
//!
//! Requests are numbered within a *session*, a sequence of operations in which each ends before the next begins.

mod health_check;
pub(super) mod library;
mod pending;
mod responses;
mod retries;

use alloc::collections::VecDeque;
use alloc::sync::Arc;
use alloc::vec::Vec;

use serde::Serialize;

use self::library::ClientLibrary;
pub use self::pending::PendingOperation;
use self::pending::{HealthCheck, SentRequest};
pub use self::responses::SECOND_ROUND;
pub use self::retries::{FAILED_OVER, GAVE_UP, REDIRECTED, REROUTED, RETRIED};
use super::{ClientNode, ClientOptions, ClientTimer};
use crate::data::SortedMap;
use crate::message::{Call, Message, Return};
use crate::model::{
    ClientId, KVSOperation, KVSResponse, Key, Outcome, Request, RequestId, Seen, Value, VectorClock, Workload,
    numbered_key,
};
use crate::process::{Context, NodeId};
use crate::routing::ClientRouter;

/// The most clients for which generated operations get unique numbers. A client numbers them
/// `count * CLIENTS_MAX + node % CLIENTS_MAX`, and clients have consecutive node IDs. [`Workload::request`] relies on
/// this being 10.
const CLIENTS_MAX: u32 = 10;

/// A client's connection to a store: its session, its router, and at most one pending request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Connection {
    #[serde(skip)]
    pub(super) options: ClientOptions,
    pub(super) router: ClientRouter,
    /// The current session. A new one begins when the outcome of an operation stays unknown.
    pub(super) session: u32,
    /// The sequence number of the session's latest request.
    last_sequence: u32,
    pub(super) pending: Option<PendingOperation>,
    /// The user's calls that have not begun, oldest first.
    pub(super) waiting_calls: VecDeque<Arc<Call>>,
    /// For each key, a vector clock that covers the writes which the client has read. The client sends it with its next
    /// write of that key, so that the server knows which values the write replaces.
    contexts: SortedMap<Key, VectorClock>,
    /// A summary of the writes, to any key, that this session has observed. The client sends it with every request, so
    /// that a causally consistent store can avoid answering from a state that lacks those writes.
    seen: Seen,
    /// The kind of data that random requests read and write.
    #[serde(skip)]
    pub(super) workload: Workload,
    /// The prefix of the keys of random requests.
    #[serde(skip)]
    pub(super) key_prefix: &'static str,
    /// A counter that gives each randomly generated write a unique value.
    generated_count: u32,
}

impl Connection {
    pub(super) fn new(options: ClientOptions, router: ClientRouter, workload: Workload) -> Self {
        Self {
            options,
            router,
            session: 0,
            last_sequence: 0,
            pending: None,
            waiting_calls: VecDeque::new(),
            contexts: SortedMap::new(),
            seen: Seen::default(),
            workload,
            key_prefix: "",
            generated_count: 0,
        }
    }

    /// Returns the key that has this number in random requests, such as `k1`.
    pub fn traffic_key(&self, number: u32) -> Key {
        let key = numbered_key(number);
        if self.key_prefix.is_empty() {
            return key;
        }
        Key::abridged(&format!("{}{}", self.key_prefix, key.as_str()))
    }

    /// Returns the client's options.
    pub fn options(&self) -> &ClientOptions {
        &self.options
    }

    /// Returns the user's calls that have not begun, oldest first.
    pub fn waiting_calls_mut(&mut self) -> &mut VecDeque<Arc<Call>> {
        &mut self.waiting_calls
    }

    /// Returns the operations of the calls that have not begun, oldest first.
    pub fn waiting_operations(&self) -> impl Iterator<Item = &KVSOperation> {
        self.waiting_calls.iter().map(|call| &call.op)
    }

    /// Returns the pending request if it has this ID.
    pub fn pending_for(&self, id: RequestId) -> Option<&PendingOperation> {
        self.pending.as_ref().filter(|pending| pending.request.id == id)
    }

    /// Returns the user's call that caused the pending request.
    ///
    /// The returned call names the server that the router has chosen, unless that choice depends on responses or
    /// timeouts. Replaying the call in an edited run then reaches the same server as in the original run.
    pub fn call(&self) -> Option<Call> {
        let pending = self.pending.as_ref()?;
        let fixed_server = match &*pending.in_flight {
            [sent] if self.router.has_fixed_targets() => Some(sent.initial_server),
            _ => None,
        };
        Some(Call {
            op: pending.call.op.clone(),
            to: pending.call.to.or(fixed_server),
        })
    }

    /// Begins one of the user's operations: gives it the next request ID, and enters it into the run's history. The
    /// operation stays open until its outcome is [reported](Self::report).
    #[track_caller]
    pub fn announce(&mut self, op: KVSOperation, cx: &mut Context<'_, ClientNode>) -> Arc<Request> {
        let request = self.new_request(op, cx);
        cx.send(NodeId::OUTSIDE, Message::Called(request.clone()));
        request
    }

    /// Creates a request with the next ID. Unlike [`announce`](Self::announce), this doesn't enter it into the history.
    pub fn new_request(&mut self, op: KVSOperation, cx: &Context<'_, ClientNode>) -> Arc<Request> {
        self.last_sequence += 1;
        let client = ClientId {
            node: cx.me(),
            session: self.session,
        };
        let context = op
            .key()
            .and_then(|key| self.contexts.get(key))
            .cloned()
            .unwrap_or_default();
        Arc::new(Request {
            id: RequestId {
                client,
                sequence: self.last_sequence,
            },
            op,
            called: cx.wall_clock(),
            context,
            seen: self.seen.clone(),
            epoch: self.router.map().view().epoch,
        })
    }

    /// Sends a request for the first time, makes it the pending request, and starts the retry timer. If `to` is None,
    /// the router chooses the servers.
    pub fn send(
        &mut self,
        request: Arc<Request>,
        to: Option<NodeId>,
        call: Arc<Call>,
        library: &mut (impl ClientLibrary + ?Sized),
        cx: &mut Context<'_, ClientNode>,
    ) {
        let mut in_flight = match to {
            Some(server) => vec![SentRequest::new(server, request.clone())],
            None => self.route(&request),
        };
        for sent in &mut in_flight {
            if to.is_none() && request.op.is_write() && self.router.needs_health_check(sent.server) {
                sent.health_check = Some(HealthCheck::Unanswered);
            }
            sent.transmit(library, cx);
        }

        self.router.rotate();
        cx.set_timer(ClientTimer::Retry, self.options.retry_after);
        self.pending = Some(PendingOperation {
            request,
            in_flight,
            partial_results: SortedMap::new(),
            retries: 0,
            call,
            redirects: 0,
            reroutes: 0,
        });
    }

    /// Chooses where to send a request. If there is a proxy, it gets the whole request. Otherwise, the request is split
    /// by key, and each part goes to a server of the shard that owns it.
    fn route(&self, request: &Arc<Request>) -> Vec<SentRequest> {
        if let Some(proxy) = self.router.proxy() {
            return vec![SentRequest::new(proxy, request.clone())];
        }
        let mut requests = Vec::new();
        for (shard, part) in request.split(&|key| self.router.shard(key)) {
            if let Some(server) = self.router.server_for(request, shard) {
                requests.push(SentRequest::new(server, part));
            }
        }
        requests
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

    /// Begins a new session. Call this after abandoning an operation that may still take effect at any time, because
    /// later operations must not count as happening after the abandoned one.
    pub fn start_session(&mut self) {
        self.session += 1;
        self.last_sequence = 0;
        // A client that fails over relies on `seen` to find its earlier writes at the next server.
        if self.router.fails_over() {
            return;
        }
        // New operations shouldn't wait for versions that only the old session has seen. `contexts` is kept, because
        // the client has still read those values.
        self.seen = Seen {
            time: self.seen.time,
            ..Seen::default()
        };
    }

    /// Generates a read or a write for random traffic. `key` is the number of a key, such as 2 for `k2`.
    pub(super) fn generate_operation(&mut self, key: u32, is_read: bool, me: NodeId) -> Option<KVSOperation> {
        // A workload that is not a map, such as a counter, generates its own operations from a unique number.
        let unique_number = (self.generated_count + 1) * CLIENTS_MAX + me.0 % CLIENTS_MAX;
        if let Some(op) = self.workload.request(is_read, unique_number) {
            self.generated_count += 1;
            return Some(op);
        }

        let key = self.traffic_key(key);
        if is_read {
            return Some(KVSOperation::Get(key));
        }
        self.generated_count += 1;
        let value = format!("{}.{}", me.0, self.generated_count);
        Some(KVSOperation::Put(key, Value::new(&value).ok()?))
    }
}
